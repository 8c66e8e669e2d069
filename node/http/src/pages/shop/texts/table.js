// The translations, which the page loads only for a buyer who reads one. A shop's copy of the page loads those of a later build, so a
// text that a release has used keeps its name and its values. A translation may so have texts that English has dropped. It may also have
// its own wordings for tickets.

import { GERMAN } from "./de.js";
import { CHINESE } from "./zh.js";

/** @typedef {keyof typeof import("./en.js").ENGLISH | keyof typeof import("../proof/texts.js").PROOF_TEXTS} TextName */

export const TRANSLATIONS = { de: GERMAN, zh: CHINESE };
