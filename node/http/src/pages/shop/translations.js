// Loads the translations that come with Holdfast. Until they arrive, the page is in English.

import { backoff } from "./backoff.js";
import { pause } from "./clock.js";
import { ENGLISH } from "./texts/en.js";

/** The shop.conf of 0.6.0 and earlier passes on only the second, which has the translations too. */
const SCRIPTS = ["/shop/page/texts.js", "/shop/page/line.js"];
/** A look goes on without them after this. */
const PATIENCE_MS = 1500;

export const BUILT_IN = ["en", "de", "zh"];
/** @type {Record<string, Record<string, string>>} */
export const TEXTS = { en: ENGLISH };

let failures = 0;
let due = 0;

/** @param {() => void} loaded */
async function load(loaded) {
  due = Infinity;
  for (const script of SCRIPTS) {
    // A browser remembers that an address has failed.
    const { TRANSLATIONS } = await import(failures ? `${script}?${failures}` : script).catch(() => ({}));
    Object.assign(TEXTS, TRANSLATIONS);
    if (TRANSLATIONS) return loaded();
  }
  due = Date.now() + backoff(failures++);
}

/** @param {string} language @param {() => void} loaded */
export async function loadTranslations(language, loaded) {
  if (BUILT_IN.includes(language) && !TEXTS[language] && Date.now() >= due) await Promise.race([load(loaded), pause(PATIENCE_MS)]);
}
