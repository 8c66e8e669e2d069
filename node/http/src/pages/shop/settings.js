// What the shop has set: the attributes of <main>, or else its settings.json. Both come from the shop's own host; a link can set neither.

import { backoff, retryAfter } from "./backoff.js";
import { stored } from "./store.js";

/** @import { Look, Settings } from "./types.js" */

const SETTINGS_URL = "/shop/page/settings.json";
/** The last settings, for a reload while the shop is down. */
const SAVED = "\nsettings";
const attributes = document.querySelector("main")?.dataset ?? {};
/** @type {Settings} */
let settingsFile = {};
let failures = 0;
let due = 0;

/** Returns whether the settings are known. Without them the page could take a shop's customer for a guest. */
export async function loadSettings() {
  if (Date.now() < due) return false;
  try {
    const answer = await fetch(SETTINGS_URL, { signal: AbortSignal.timeout(10000) });
    due = Date.now() + retryAfter(answer);
    if (answer.status >= 500 || answer.status === 429) throw new Error(`status ${answer.status}`);
    // The shop.conf of 0.2.0 answers with the page itself.
    const isThere = answer.status === 200 && !answer.headers.get("Content-Type")?.includes("html");
    settingsFile = (isThere && (await answer.json())) || {};
    if (settingsFile.token_url || stored(SAVED)) stored(SAVED, settingsFile);
    return true;
  } catch (error) {
    console.error(`${SETTINGS_URL} cannot be read:`, error);
    // A single failure must not keep a buyer from the opening.
    due = Math.max(due, failures ? Date.now() + backoff(failures - 1) : 0);
    failures++;
    if (!(error instanceof SyntaxError)) settingsFile = stored(SAVED) ?? {};
    return Boolean(shop.tokenUrl() || attributes.buyer);
  }
}

/** @param {unknown[]} values */
const firstText = (...values) => String(values.find((value) => value && typeof value === "string") ?? "");

export const shop = {
  buyer: () => firstText(attributes.buyer),
  tokenUrl: () => firstText(attributes.tokenUrl, settingsFile.token_url),
  checkout: () => firstText(attributes.checkout, settingsFile.checkout),
  signIn: () => firstText(attributes.signIn, settingsFile.sign_in, "/"),
  language: () => firstText(attributes.language, settingsFile.language),
  logo: () => firstText(settingsFile.logo),
  stylesheet: () => firstText(settingsFile.stylesheet),
  links: () => [settingsFile.links ?? []].flat().filter(Boolean),
  texts: () => settingsFile.texts ?? {},
};

/** What the shop has set for exactly this SKU. @param {keyof Look} part @param {string} sku */
export const ownLook = (part, sku) => firstText(settingsFile.skus?.[sku]?.[part]);

/** @param {keyof Look} part @param {string[]} skus The most specific first. */
export const lookOf = (part, skus) => firstText(attributes[part], ...skus.map((sku) => ownLook(part, sku)), settingsFile[part]);

/** The SKU of this page: empty if the address names none. */
export function namedSku() {
  try {
    return attributes.sku || decodeURIComponent(location.pathname.replace(/^\/shop\/|\/+$/g, "").replace(/.*\//, ""));
  } catch {
    return "";
  }
}
