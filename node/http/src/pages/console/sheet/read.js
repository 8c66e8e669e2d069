// From text to a list of items. Every row gets an entry that says how it was read: none is dropped or changed silently.

import { MAX_TITLE_CHARS } from "../limits.js";
import { quoted } from "../ui/words.js";
import { damageOf, isGarbled, isNumber, markOfColumn, nameOf, problemOfName, titleOf, unitsOf } from "./cells.js";
import { isHeader, layoutOf, productsOf } from "./columns.js";
import { rows } from "./text.js";

/** @import { Columns, Layout } from "./columns.js" */
/** @import { Row } from "./text.js" */
/**
 * @typedef {object} Entry
 * @property {number} line
 * @property {string} sku
 * @property {string} title
 * @property {number} [units] absent: no limit of its own
 * @property {"new" | "wrong" | "skipped"} action
 * @property {string} note
 */
/**
 * @typedef {object} Choices
 * @property {string} prefix begins the SKU of an item that has only a title
 * @property {boolean} mayLackUnits whether a sale's capacity bounds the items
 * @property {string} [mark] the decimal mark
 * @property {Columns} [columns]
 */
/**
 * @typedef {object} Sheet
 * @property {Layout} layout
 * @property {Entry[]} entries
 * @property {string[]} unread the headings of the columns that are not used
 * @property {boolean} isAmbiguous whether a number needs a decimal mark
 * @property {boolean} isOfShop
 * @property {string} problem that concerns all of it
 */

const SUMS = `total totals subtotal sum summe gesamt gesamtsumme zwischensumme insgesamt ergebnis gesamtergebnis totaal eindtotaal subtotaal
  sous-total somme totale suma razem celkem summa totalt yhteensä összesen toplam итого всего σύνολο 合計 合计 总计 합계`.split(/\s+/);

/** A part of a SKU that is made from a title. @param {string} text */
export const slug = (text) =>
  text
    .toLowerCase()
    .replace(/[^\p{L}\p{M}\p{N}.+½⅓⅔]+/gu, "-")
    .replace(/^[-.]+|[-.]+$/g, "");

/** The columns that the user can choose from. @param {Layout} layout */
export const columnNames = ({ header, samples = [] }) => header?.cells ?? samples.map((cell, column) => `Column ${column + 1}: ${cell}`);

/** @param {string} written @param {Choices} choices @returns {Sheet} */
export function readSheet(written, choices) {
  const text = written.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n");
  const found = layoutOf(text);
  const layout = { ...found, columns: ((found.header || found.samples) && choices.columns) || found.columns };
  const { header, columns, separator } = layout;
  /** @type {Sheet} */
  const sheet = { layout, entries: [], unread: [], isAmbiguous: false, isOfShop: false, problem: problemOfColumns(layout) };
  if (sheet.problem) return sheet;

  const all = [...rows(text, separator)].filter((row) => row.line !== header?.line);
  const products = productsOf(header?.cells ?? [], all, columns);
  const read = [...Object.values(columns), ...products.read];
  sheet.unread = columnNames(layout).filter((heading, column) => heading && !read.includes(column));
  sheet.isOfShop = products.read.some((column) => column >= 0);
  const mark = choices.mark || markOfColumn(all.map((row) => row.cells[columns.units] ?? ""));

  sheet.entries = all.map((row) => {
    const { title, isCut } = titleOf(products.title(row));
    const named = columns.sku >= 0 ? nameOf(row.cells[columns.sku] ?? "") : slug(title);
    const sku = columns.sku < 0 && named && choices.prefix ? `${choices.prefix}-${named}` : named;
    const cell = row.cells[columns.units] ?? "";
    const { units, problem, isAmbiguous } = cell ? unitsOf(cell, mark) : { problem: choices.mayLackUnits ? "" : lackOfUnits(layout) };
    /** @type {(action: Entry["action"], note: string) => Entry} */
    const entry = (action, note) => ({ line: row.line, sku, title, units, action, note });
    const spoiled = spoilsOthers(row, layout);
    sheet.problem ||= spoiled && `Line ${row.line}: ${spoiled}`;
    if (spoiled) return entry("wrong", spoiled);
    if (header && row.line < header.line) return { ...entry("skipped", `${quoted(row.text)} is above the headings.`), sku: "", title: "" };
    if (header && isSameRow(row, header)) return entry("skipped", "It repeats the headings.");
    const shift = shifted(row, layout);
    if (shift) return { ...entry("wrong", shift), units: undefined };
    const off = products.whyLeftOut(row);
    if (off) return entry("skipped", off);
    sheet.isAmbiguous ||= isAmbiguous === true;
    const lack = named ? "" : columns.sku < 0 ? "It has no name." : "It has no SKU.";
    const garbled = isGarbled(title) ? `${quoted(title)} is garbled by a wrong encoding.` : "";
    const wrong = lack || damageOf(columns.sku < 0 ? title : sku) || garbled || problemOfName(sku) || problem;
    if (wrong) return entry("wrong", wrong);
    if (columns.title === columns.units + 1 && maySplit(row, layout))
      return entry("new", `If you mean ${cell},${title} units, leave out the comma.`);
    if (hasRows(row, layout)) return entry("new", `A quoted cell goes on to line ${lastLine(row)}, so these lines are one row.`);
    return entry("new", isCut ? `The title is cut to ${MAX_TITLE_CHARS} characters.` : "");
  });
  skipSums(sheet.entries, columns);
  refuseDuplicates(sheet.entries);
  return sheet;
}

/** @param {Layout} layout */
function problemOfColumns({ header, samples, columns: { sku, title, units } }) {
  if (header?.isOpen) return `Line ${header.line}: A quotation mark is not closed.`;
  if (units < 0) return `${samples ? "A column may be a price. " : ""}Choose the column that has the units.`;
  if (sku < 0 && title < 0) return "Choose the column that has the SKUs or the titles.";
  return units === sku || units === title ? "The units need a column of their own." : "";
}

/** @param {Layout} layout */
const lackOfUnits = ({ header }) =>
  header ? "It has no number of units." : "It has no units. Write the size, a comma and the units: 42, 100";

/** @param {Row} row @param {Row} other */
const isSameRow = (row, other) => row.cells.join("\n").toLowerCase() === other.cells.join("\n").toLowerCase();

/** A fault after which the following rows cannot be trusted. @param {Row} row @param {Layout} layout */
function spoilsOthers(row, layout) {
  const { header, columns } = layout;
  if (row.isOpen) return "A quotation mark is not closed. Is the file cut off?";
  if (header && isHeader(row) && !isSameRow(row, header)) return "A second table with other columns begins here. Give each its own file.";
  const [joins, isOdd] = [hasRows(row, layout), row.text.split('"').length % 2 === 0];
  if (row.isStray && (joins || isOdd)) return `A quotation mark is not closed, so the lines up to ${lastLine(row)} are read as one.`;
  if (!joins) return "";
  // Two stray marks can make valid CSV, and the lines of a note can look like rows. A cell in a column that is not read is believed.
  const joined = `Quotation marks join the lines up to ${lastLine(row)}`;
  if (row.isDitto) return `${joined}. Write values in place of ditto marks.`;
  const isRead = Object.values(columns).some((column) => row.cells[column]?.includes("\n"));
  return isRead ? `${joined}, which look like rows. Remove the marks or the line breaks.` : "";
}

/** @param {Row} row */
const lastLine = (row) => row.line + row.text.split("\n").length - 1;

/** Whether the first line of a row and a later one could be rows by themselves. @param {Row} row @param {Layout} layout */
function hasRows(row, { separator, width, columns }) {
  const lines = row.text.split("\n").map((line) => line.split(separator));
  const isRow = (/** @type {string[]} */ cells) =>
    cells.length >= width && [0, cells.length - width].some((more) => isNumber(cells[columns.units + more].replaceAll('"', "")));
  return lines.length > 1 && isRow(lines[0]) && lines.slice(1).some(isRow);
}

/** `1,200` without quotation marks is two cells. @param {Row} row @param {Layout} layout */
const maySplit = ({ cells }, { separator, columns }) =>
  separator === "," && /^\d{3}$/.test(cells[columns.units + 1] ?? "") && isNumber(cells[columns.units]);

/** Why the cells of a row may not be in their columns. @param {Row} row @param {Layout} layout */
function shifted(row, layout) {
  const [{ cells, text }, { header, separator, width, columns }] = [row, layout];
  const advice = separator === "," ? "Write numbers without commas, and put text with a comma in quotation marks." : "";
  if (cells.slice(width).some(Boolean) || (maySplit(row, layout) && (cells.length > width || !header?.cells[columns.units + 1]))) {
    return `It has more than ${width} cells. ${advice}`.trim();
  }
  if (!header && width === 3 && separator === "," && /^\d+$/.test(cells[1] ?? "") && cells[2]) {
    return "A comma may be part of a number here. Use semicolons between the cells, or add the headings SKU, Title, Units.";
  }
  if (!header && width === 3 && cells.length < 3) return "The first line has three cells, and this one has fewer.";
  if (cells.length < width && text.includes(`${separator}"${separator}"${separator}`)) return "Write values in place of ditto marks.";
  return "";
}

/**
 * A sum would put all units on sale a second time. `Total units` is one only if its number adds up: `Total Recall` is a film.
 * @param {Entry[]} entries @param {Columns} columns
 */
function skipSums(entries, columns) {
  let [all, sinceLast, count] = [0, 0, 0];
  for (const entry of entries.filter(({ action }) => action !== "skipped")) {
    const words = ((columns.sku >= 0 && entry.sku) || entry.title)
      .toLowerCase()
      .replace(/[: ]+$/, "")
      .split(" ");
    const hasLabel = words.some((word) => SUMS.includes(word));
    const addsUp = count > 0 && (entry.units === all || entry.units === sinceLast);
    if ((hasLabel && (words.length === 1 || addsUp)) || (addsUp && count > 1 && !entry.sku && !entry.title)) {
      Object.assign(entry, { action: "skipped", note: "A sum, not an item." });
      sinceLast = 0;
      continue;
    }
    const isBareLast = entry === entries.at(-1) && addsUp && count > 2 && /^\p{L}{4,}$/u.test(words.join(""));
    if (entry.action === "new" && (hasLabel || isBareLast)) entry.note ||= "If this row is a sum, delete it.";
    [all, sinceLast, count] = [all + (entry.units ?? 0), sinceLast + (entry.units ?? 0), count + 1];
  }
}

/** Neither row is taken: nobody knows whether their units add up. @param {Entry[]} entries */
function refuseDuplicates(entries) {
  const first = /** @type {Map<string, Entry>} */ (new Map());
  for (const entry of entries.filter(({ action, sku }) => action !== "skipped" && sku)) {
    const other = first.get(entry.sku);
    if (!other) first.set(entry.sku, entry);
    for (const [one, twin] of other
      ? [
          [entry, other],
          [other, entry],
        ]
      : []) {
      if (one.action === "new") Object.assign(one, { action: "wrong", note: `Line ${twin.line} has the same SKU.` });
    }
  }
}
