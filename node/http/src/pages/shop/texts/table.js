// Every text of the shop page, by language. A shop replaces texts, or adds a language, in its settings.

import { GERMAN } from "./de.js";
import { ENGLISH } from "./en.js";
import { CHINESE } from "./zh.js";

/** @typedef {keyof typeof ENGLISH} TextName */

/** @type {Record<string, typeof ENGLISH>} */
export const TEXTS = { en: ENGLISH, de: GERMAN, zh: CHINESE };
