// Loads the translations that come with Holdfast. Until they arrive, the page is in English.

import { backoff } from "./backoff.js";
import { pause } from "./clock.js";
import { ENGLISH } from "./texts/en.js";

const SCRIPT = "/shop/page/texts.js";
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
  // A browser remembers that an address has failed.
  const { TRANSLATIONS } = await import(failures ? `${SCRIPT}?${failures}` : SCRIPT).catch(() => ({}));
  Object.assign(TEXTS, TRANSLATIONS);
  if (TRANSLATIONS) return loaded();
  due = Date.now() + backoff(failures++);
}

/** @param {string} language @param {() => void} loaded */
export async function loadTranslations(language, loaded) {
  if (BUILT_IN.includes(language) && !TEXTS[language] && Date.now() >= due) await Promise.race([load(loaded), pause(PATIENCE_MS)]);
}
