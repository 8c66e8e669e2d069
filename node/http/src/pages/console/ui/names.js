// The SKUs that forms make of what is typed.

import { MAX_SKU_BYTES } from "../limits.js";
import { quoted } from "./words.js";

/** A name that is made from a title. @param {string} text */
export const slug = (text) =>
  text
    .toLowerCase()
    .replace(/[^\p{L}\p{M}\p{N}.+½⅓⅔]+/gu, "-")
    .replace(/^[-.]+|[-.]+$/g, "");

/** Why the cluster would refuse this name, if it would. @param {string} name */
export function problemOfName(name) {
  if (new Blob([name]).size > MAX_SKU_BYTES) return `A SKU may have at most ${MAX_SKU_BYTES} bytes.`;
  if (/[^\S ]|[\p{Cc}\p{Cs}\p{Default_Ignorable_Code_Point}]|^ | $/u.test(name)) return `${quoted(name)} has an invisible character.`;
  return name === "." || name === ".." ? "A SKU cannot be only dots." : "";
}
