// Reads a list of buyers: one on each line, or a table with a column "buyer", as the export of a line has.

import { MAX_BUYERS_FILE_BYTES, MAX_BUYER_CHARS, MAX_LISTED_BUYERS } from "../limits.js";
import { Wrong } from "../ui/forms.js";
import { number, quoted } from "../ui/words.js";

/** @typedef {[line: number, name: string]} Listed */

/** Throws a `Wrong`. @param {File} file */
export async function textOf(file) {
  if (file.size > MAX_BUYERS_FILE_BYTES) throw new Wrong(`The file may have at most ${MAX_BUYERS_FILE_BYTES >> 20} MiB.`);
  const content = await file.arrayBuffer().catch(() => undefined);
  if (!content) throw new Wrong("This file has changed or cannot be read. Choose it again.");
  const start = new Uint8Array(content.slice(0, 4)).join();
  if (start === "80,75,3,4") throw new Wrong("This is a workbook. Save it as a CSV file, or copy the column of names and paste it.");
  return new TextDecoder(start.startsWith("255,254") ? "utf-16le" : start.startsWith("254,255") ? "utf-16be" : "utf-8").decode(content);
}

/** Each name once, in the order of the text. Throws a `Wrong`. @param {string} text */
export function buyersIn(text) {
  const names = /** @type {Set<string>} */ (new Set());
  for (const [line, name] of listed(text.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n"))) {
    if (name.length > MAX_BUYER_CHARS || /[^!-~]/.test(name)) {
      const rule = `A buyer has at most ${MAX_BUYER_CHARS} characters, without spaces or accents. A table needs a column “buyer”.`;
      throw new Wrong(`Line ${number(line)} has ${quoted(name)}. ${rule}`);
    }
    if (name) names.add(name);
    if (names.size > MAX_LISTED_BUYERS) throw new Wrong(`A list can have at most ${number(MAX_LISTED_BUYERS)} buyers. Divide it.`);
  }
  if (names.size === 0) throw new Wrong("Name at least one buyer.");
  return [...names];
}

/** @param {string} cell */
const unquoted = (cell) => (/^".*"$/s.test(cell) ? cell.slice(1, -1).replaceAll('""', '"') : cell);

/** An export puts an apostrophe before what a spreadsheet would run, such as the + of a telephone number. @param {string} cell */
const unguarded = (cell) => cell.replace(/(^|[,;|])'(?="*[-=+@])/g, "$1");

/** @param {string} text @returns {Generator<Listed>} */
function* listed(text) {
  const [first] = text.split("\n", 1);
  const separator = /[,;\t]/.exec(first)?.[0] ?? ",";
  const column = first.split(separator).findIndex((heading) => /^buyers?$/i.test(unquoted(heading.trim())));
  // Without a heading a line is one name, which may have any separator in it.
  const cells = column < 0 ? /([^\n]*)(\n|$)/g : new RegExp(`("[^"]*(?:""[^"]*)*"|[^${separator}\n]*)(${separator}|\n|$)`, "g");
  let [line, at] = [1, 0];
  for (const [, cell, end] of text.matchAll(cells)) {
    if (column < 0) yield [line, unquoted(cell.trim())];
    else if (at === column && line > 1) yield [line, unguarded(unquoted(cell.trim()).trim())];
    [line, at] = end === "\n" ? [line + 1, 0] : [line, at + 1];
  }
}
