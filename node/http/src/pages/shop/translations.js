// Loads the translations that come with Holdfast. Until they arrive, the page is in English.

import { loader } from "./loading.js";
import { ENGLISH } from "./texts/en.js";

export const BUILT_IN = ["en", "de", "zh"];
/** @type {Record<string, Record<string, string>>} */
export const TEXTS = { en: ENGLISH };

const load = loader("/shop/page/texts.js");

/** @param {string} language @param {() => void} loaded */
export async function loadTranslations(language, loaded) {
  if (!BUILT_IN.includes(language) || TEXTS[language]) return;
  await load(({ TRANSLATIONS }) => {
    Object.assign(TEXTS, TRANSLATIONS);
    loaded();
  });
}
