// Finds the separator, the headings and the columns of a sheet, and the rows that a shop's export marks as not for sale.

import { HEADER_WITHIN_ROWS, MAX_COLUMNS } from "../limits.js";
import { isNumber, unguarded } from "./cells.js";
import { SEPARATORS, rows } from "./text.js";

/** @import { Row } from "./text.js" */
/** @typedef {{sku: number, title: number, units: number}} Columns positions; -1 for none */
/**
 * `samples` are the first cells of a list without headings, if one of its columns may be a price.
 * @typedef {{separator: string, header?: Row, samples?: string[], width: number, columns: Columns}} Layout
 */

/** Headings are equal whatever their case, blanks and punctuation. @param {string} heading */
const folded = (heading) =>
  heading
    .normalize()
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, "");

const HEADINGS = {
  sku: /^(sku|variantsku|quotaname|artikelnummer)$/,
  title: /^(title|name|itemname|item|size|ticket|kind|titel|größe)$/,
  // Never Shopify's `On hand`: it includes units that are sold and not yet shipped.
  units:
    /^(stock|units|quantity|qty|(variant)?inventory(qty|quantity)|available(noteditable)?|current(availability|quantity.*)|bestand|menge)$/,
};
const VARIANT = /^(option[123]value|variationname)$/;
const YES = /^(y|yes|true|wahr|vrai|1([.,]0+)?)$/;
const NO = /^(n|no|false|falsch|faux|0([.,]0+)?)$/;

const ACTIVE = /^(active|unlisted|enabled|publish(ed)?|in stock|)$/;

/** @typedef {[heading: RegExp, applies: (value: string) => boolean]} Rule */

/** Values that keep a product off sale, with its variants. @type {Rule[]} */
const OFF_SALE = [
  [/^(status|poststatus|productonline|published(ononlinestore)?)$/, (value) => !YES.test(value) && !ACTIVE.test(value)],
  [/^((is)?instock|stockstatus|sellable)$/, (value) => NO.test(value) || value === "outofstock"],
  [/^archived$/, (value) => YES.test(value)],
  [/^squareonlineitemvisibility$/, (value) => value === "unavailable"],
];
/** Values with which the number of a row means nothing. @type {Rule[]} */
const UNCOUNTED = [
  [/^producttype$/, (value) => /^(configurable|bundle|grouped)$/.test(value)],
  [/^storeviewcode$/, (value) => value !== ""],
  [/^(variant)?inventorytracker$/, (value) => value === ""],
  [/^managestock$/, (value) => NO.test(value)],
];

/** @param {string[]} headings @param {RegExp} pattern */
const matching = (headings, pattern) => headings.flatMap((heading, column) => (pattern.test(folded(heading)) ? [column] : []));

/** @param {string} text @param {string} separator */
function firstRows(text, separator) {
  const found = [];
  for (const row of rows(text, separator)) if (found.push(row) === HEADER_WITHIN_ROWS) break;
  return found.filter((row) => row.cells.length <= MAX_COLUMNS);
}

/** Whether a cell looks like money, or a second number could be the units. @param {string[]} cells @param {string} separator */
function mayHavePrice(cells, separator) {
  const isMoney = (/** @type {string} */ cell) => {
    const bare = cell.replace(/\p{Sc}|\b(EUR|USD|GBP|CHF)\b/u, "");
    return isNumber(bare) && (bare !== cell || /[.,](\d\d|-+)$/.test(bare));
  };
  // Between commas, two whole numbers may be one, so the line is wrong anyway.
  const hasTwoNumbers = cells.length === 3 && cells.slice(1).every(isNumber) && !(separator === "," && /^\d+$/.test(cells[1]));
  return hasTwoNumbers || cells.some(isMoney);
}

/**
 * Without headings, rows are `size, units` or `SKU, title, units`. The user chooses the units if a column may be a price, and a column
 * that several headings could name.
 * @param {string} text @returns {Layout}
 */
export function layoutOf(text) {
  const tries = Object.keys(SEPARATORS).map((separator) => ({ separator, first: firstRows(text, separator) }));
  const known = tries.flatMap(({ separator, first }) => first.filter(isHeader).map((header) => ({ separator, header })));
  const split = (/** @type {Row[]} */ first) => first.filter((row) => row.cells.length > 1).length;
  const { separator, first } = tries.reduce((best, next) => (split(next.first) > split(best.first) ? next : best));
  const [top] = first;
  // A first row without a digit cannot have units.
  const unknown = top?.cells.length > 1 && top.cells.every((cell) => !/\d/.test(cell)) && top.cells.at(-1) && { separator, header: top };
  const headed = known.sort((a, b) => a.header.line - b.header.line)[0] ?? unknown;
  if (!headed) {
    const width = top?.cells.length === 3 && (top.cells[2] || !isNumber(top.cells[1])) ? 3 : 2;
    if (first.some(({ cells }) => mayHavePrice(cells, separator))) {
      const samples = Array.from({ length: width }, (_, column) => top.cells[column] ?? "");
      return { separator, samples, width, columns: { sku: -1, title: 0, units: -1 } };
    }
    return { separator, width, columns: width === 3 ? { sku: 0, title: 1, units: 2 } : { sku: -1, title: 0, units: 1 } };
  }
  const headings = headed.header.cells;
  const only = (/** @type {RegExp} */ pattern) => (matching(headings, pattern).length === 1 ? matching(headings, pattern)[0] : -1);
  const title = matching(headings, HEADINGS.title)[0] ?? -1;
  return { ...headed, width: headings.length, columns: { sku: only(HEADINGS.sku), title, units: only(HEADINGS.units) } };
}

/** @param {Row} row */
export function isHeader({ cells }) {
  const has = (/** @type {RegExp} */ pattern) => matching(cells, pattern).length > 0;
  return cells.length > 1 && has(HEADINGS.units) && (has(HEADINGS.sku) || has(HEADINGS.title));
}

/**
 * What the other columns of a shop's export say about a row. Only the first row of a product may have its title and its status.
 * @param {string[]} headings @param {Row[]} all @param {Columns} columns
 */
export function productsOf(headings, all, columns) {
  const column = (/** @type {RegExp} */ pattern) => matching(headings, pattern)[0] ?? -1;
  const [handle, parent, id] = [/^(url)?handle$/, /^parent$/, /^id$/].map(column);
  const [children, usesDefault] = [/^configurablevariations$/, /^useconfigmanagestock$/].map(column);
  const placed = (/** @type {Rule[]} */ rules) =>
    rules.flatMap(([pattern, applies]) => matching(headings, pattern).map((at) => ({ at, applies })));
  const [offSale, uncounted] = [placed(OFF_SALE), placed(UNCOUNTED)];
  const variants = matching(headings, VARIANT);
  /** By the name under which its variants find it: Shopify's handle, WooCommerce's SKU or id, or in Magento their own SKUs. */
  const products = /** @type {Map<string, Row>} */ (new Map());
  for (const row of all) {
    const listed = row.cells[children]?.split(/[|,]/).flatMap((pair) => (pair.startsWith("sku=") ? pair.slice(4) : [])) ?? [];
    const names = handle >= 0 ? [row.cells[handle]] : parent >= 0 ? [row.cells[columns.sku], `id:${row.cells[id]}`] : listed;
    for (const name of names) if (name && !products.has(name)) products.set(name, row);
  }
  const product = (/** @type {Row} */ row) => products.get(row.cells[handle] ?? row.cells[parent] ?? row.cells[columns.sku]) ?? row;
  /** @param {Row} row @param {typeof offSale} rules @param {string} meaning */
  const reason = ({ cells }, rules, meaning) => {
    const isOverruled = (/** @type {number} */ at) => folded(headings[at]) === "managestock" && YES.test(cells[usesDefault] ?? "");
    const rule = rules.find(({ at, applies }) => applies(unguarded(cells[at] ?? "").toLowerCase()) && !isOverruled(at));
    return rule && `${meaning}: ${headings[rule.at]} is ${cells[rule.at] || "empty"}.`;
  };
  return {
    read: [handle, children, usesDefault, ...variants, ...[...offSale, ...uncounted].map((rule) => rule.at)],
    whyLeftOut: (/** @type {Row} */ row) =>
      reason(row, offSale, "Not for sale") ??
      reason(product(row), offSale, "Its product is not for sale") ??
      reason(row, uncounted, "The shop counts no units in this row"),
    title: (/** @type {Row} */ row) => {
      const options = variants.map((column) => row.cells[column]).filter((cell) => cell && !/^(Default Title|Regular)$/.test(cell));
      return [row.cells[columns.title] || (handle >= 0 && product(row).cells[columns.title]), ...options].filter(Boolean).join(", ");
    },
  };
}
