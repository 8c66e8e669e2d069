// Reads single cells by the rules of `holdfast sku import`. What a spreadsheet has damaged, or what has two meanings, is refused.

import { MAX_SKU_BYTES, MAX_STOCK, MAX_TITLE_CHARS } from "../limits.js";
import { number, quoted } from "../ui/words.js";

const ROUNDED = /^\d+([.,]\d+)?e\+\d+$/i;
const FORMULA_ERROR = /^#(N\/[AD]|NV|¡?[A-Z/0]+[!?])$/;
const MAY_BE_THOUSANDS = /^[1-9]\d{0,2}$/;
/** The bytes from 0x80 on, as windows-1252 shows them. */
const WESTERN = new TextDecoder("windows-1252").decode(Uint8Array.from({ length: 128 }, (_, place) => 128 + place));

/** Exports write `'-5`, `'00123` or `="00123"`, so that a spreadsheet sees neither a formula nor a number. @param {string} cell */
export const unguarded = (cell) => cell.match(/^'([=+\-@].*|\d+)$/s)?.[1] ?? cell.match(/^="(.*)"$/s)?.[1] ?? cell;

/** In some notation, whole or not. @param {string} text */
export const isNumber = (text) => /\d/.test(text) && /^[\d\s.,'’-]+$/.test(text);

/** A name as the cluster keeps it. It stays text: `00123` keeps its zeros. @param {string} cell */
export const nameOf = (cell) => unguarded(cell).normalize().replaceAll("\u00a0", " ");

/** On one line, and cut to the length that the cluster accepts. @param {string} cell */
export function titleOf(cell) {
  const whole = [
    ...unguarded(cell)
      .replace(/[\s\p{Cc}]+/gu, " ")
      .trim()
      .normalize(),
  ];
  return { title: whole.slice(0, MAX_TITLE_CHARS).join(""), isCut: whole.length > MAX_TITLE_CHARS };
}

/** Whether it has lost letters, or is UTF-8 that was read as Western text, like `MÃ¼tze`. @param {string} text */
export function isGarbled(text) {
  if (text.includes("\ufffd")) return true;
  if (!/[ÂÃÄÅÐÑâãä-é]/.test(text)) return false;
  const bytes = [...text].map((letter) => (letter < "\x80" ? letter.charCodeAt(0) : 128 + WESTERN.indexOf(letter)));
  return !bytes.includes(127) && !new TextDecoder().decode(Uint8Array.from(bytes)).includes("\ufffd");
}

/** What a spreadsheet has done to a name, if anything. @param {string} name */
export function damageOf(name) {
  if (ROUNDED.test(name))
    return `${quoted(name)} is a number that the spreadsheet has rounded. Format the column as text and enter it again.`;
  if (FORMULA_ERROR.test(name)) return `${name} is the error of a formula, not a name.`;
  return isGarbled(name) ? `${quoted(name)} is garbled by a wrong encoding.` : "";
}

/** Why the cluster would refuse this name, if it would. @param {string} name */
export function problemOfName(name) {
  if (new TextEncoder().encode(name).length > MAX_SKU_BYTES) return `A SKU may have at most ${MAX_SKU_BYTES} bytes.`;
  if (/[^\S ]|[\p{Cc}\p{Cs}\p{Default_Ignorable_Code_Point}]|^ | $/u.test(name)) return `${quoted(name)} has an invisible character.`;
  return name === "." || name === ".." ? "A SKU cannot be only dots." : "";
}

/**
 * The decimal mark of a column in which a program wrote every number with three decimals, if one cannot be thousands: `0.000`.
 * @param {string[]} cells
 */
export function markOfColumn(cells) {
  const numbers = cells.map((cell) => unguarded(cell).replace(/^-/, "")).filter(isNumber);
  return [".", ","].find((mark) => {
    const parts = numbers.map((text) => text.split(mark));
    return parts.every((part) => part.length === 2 && part[1].length === 3) && parts.some(([whole]) => !MAY_BE_THOUSANDS.test(whole));
  });
}

/**
 * A whole number in any country's notation, unless two countries would read it differently and no decimal `mark` decides.
 * @param {string} cell @param {string} [mark] @returns {{units?: number, problem?: string, isAmbiguous?: boolean}}
 */
export function unitsOf(cell, mark) {
  const text = unguarded(cell);
  if (text.startsWith("+")) return { problem: `${quoted(cell)} looks like a change. Write the total.` };
  if (/^[-−]\s*\d/.test(text)) return { problem: `${quoted(cell)} is negative.` };
  if (ROUNDED.test(text)) return { problem: `${quoted(cell)} may be rounded. Write all its digits.` };
  const notWhole = { problem: `${quoted(cell)} is not a whole number of units.` };
  const last = Math.max(text.lastIndexOf("."), text.lastIndexOf(","));
  const [before, sign, after] = [text.slice(0, last), text[last], text.slice(last + 1)];
  let whole = text;
  if (last >= 0 && !before.includes(sign)) {
    const maySeparate = MAY_BE_THOUSANDS.test(before) && /^\d{3}$/.test(after);
    if (maySeparate && !mark) {
      return { problem: `${text} can mean ${before}${after} or ${text.replace(/[.,]?0*$/, "")}.`, isAmbiguous: true };
    }
    if (!maySeparate || mark === sign) {
      if (!/^0*$/.test(after)) return notWhole;
      whole = before;
    }
  }
  if (!/^(\d+|\d{1,3}([\s.,'’]\d{3})+)$/.test(whole)) return notWhole;
  const units = Number(whole.replace(/\D/g, ""));
  return units <= MAX_STOCK ? { units } : { problem: `${quoted(cell)} is more than the ${number(MAX_STOCK)} units that an item can have.` };
}
