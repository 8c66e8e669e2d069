// A field for each option with which a node reads a file. The node's messages name options of the command line, such as `--encoding`.
// Here they name the field instead, and reveal it.

import { h, patch } from "../ui/dom.js";
import { option, selectField, textField } from "../ui/forms.js";

/** @import { Reading } from "../types.js" */
/** An empty `value` gives no option. Another one follows its name: `=Sizes`. @typedef {[value: string, text: string]} Choice */
/**
 * With `choices` it is a list, with `ticked` a box, and otherwise a text.
 * @template {Reading} R
 * @typedef {object} Option
 * @property {string} label
 * @property {string} [hint]
 * @property {(read: R) => Choice[]} [choices]
 * @property {(read: R) => string} [ticked] what follows its name
 * @property {(value: string) => string} [hintFor] the hint of a box, from what follows its name
 * @property {boolean} [isList] a text with commas between several values
 * @property {boolean} [isOfTable] it means nothing for a table with other columns
 * @property {(read: R) => unknown} [fits] whether it applies to this file at all
 * @property {(read: R) => unknown} [isNeeded] whether it is shown although no message names it
 */

/** Those that a node may guess or propose, and Unicode. */
const ENCODINGS = {
  Unicode: "UTF-8 UTF-16LE UTF-16BE",
  "Western European": "windows-1252 macintosh",
  "Central European": "windows-1250 ISO-8859-2",
  Cyrillic: "windows-1251 KOI8-U IBM866 ISO-8859-5",
  Greek: "windows-1253 ISO-8859-7",
  Turkish: "windows-1254",
  Hebrew: "windows-1255 ISO-8859-8",
  Arabic: "windows-1256 ISO-8859-6",
  Baltic: "windows-1257 ISO-8859-4 ISO-8859-13",
  Thai: "windows-874",
  Vietnamese: "windows-1258",
  Japanese: "Shift_JIS EUC-JP",
  Chinese: "GBK Big5",
  Korean: "EUC-KR",
};
/** A quoted cell, or an option with the verb before it and the value that it proposes. */
const MENTION = /"((?:[^"\\]|\\.)*)"|(add |with )?--([a-z-]*[a-z])(?: ('(?:[^']|'\\'')*'|(?!and |or )[^\s']*[^\s.,']))?/g;

/** @param {string} first the text for no choice @param {string[]} names @returns {Choice[]} */
export const choicesOf = (first, names) => [["", first], ...names.map((name) => /** @type {Choice} */ ([`=${name}`, name]))];

/** @param {Reading} read */
export const lacksHeadings = ({ outline }) => outline.headings[0] === "Column 1";

/** Without headings, a column is known by its first cell. @param {Reading} read @param {string} heading */
export const columnName = (read, heading) =>
  lacksHeadings(read) ? `${heading}: ${read.outline.examples[read.outline.headings.indexOf(heading)]?.slice(0, 40) ?? ""}` : heading;

/** @param {Reading} read @returns {Choice[]} */
export const columnsOf = (read) => read.outline.headings.filter(Boolean).map((heading) => [`=${heading}`, columnName(read, heading)]);

/** @type {Record<string, Option<Reading>>} */
export const OF_FILE = {
  sheet: {
    label: "Sheet",
    choices: ({ outline }) => choicesOf("Automatic", outline.sheets),
    fits: ({ outline }) => outline.sheets.length > 1,
    isNeeded: () => true,
  },
  encoding: {
    label: "Encoding",
    choices: (read) => [
      ["", read.guessed_encoding ? `Guessed: ${read.guessed_encoding}` : "Automatic"],
      ...Object.entries(ENCODINGS).flatMap(([script, names]) =>
        names.split(" ").map((name) => /** @type {Choice} */ ([`=${name}`, `${script}: ${name}`])),
      ),
    ],
    fits: ({ outline }) => outline.sheets.length === 0,
    isNeeded: (read) => read.guessed_encoding,
  },
};

/** @template {Reading} R @param {Record<string, Option<R>>} options by their names @param {(name: string) => void} follow a change */
export function optionFields(options, follow) {
  const fields = Object.entries(options).map(([name, about]) => ({ name, about, ...fieldOf(about, () => follow(name)) }));
  const more = h("button", { type: "button", class: "quiet", onclick: () => unfold(true) }, "More ways to read it");
  const elements = fields.map((field) => field.element);
  const element = h("div", { class: "stack", hidden: true }, h("div", "pair", elements), more);
  /** @type {Parameters<typeof show>} */
  let shown = [undefined, []];
  let isUnfolded = false;

  /** @param {boolean} isWanted */
  function unfold(isWanted) {
    const folded = fields.filter((field) => field.element.hidden);
    isUnfolded = isWanted;
    show(...shown);
    if (isWanted) folded.find((field) => !field.element.hidden)?.control.focus();
  }

  /** @param {R | undefined} read @param {string[]} messages all that it has */
  function show(read, messages) {
    shown = [read, messages];
    element.hidden = !read;
    if (!read) return;
    const named = new Set(messages.flatMap((message) => [...message.matchAll(MENTION)].map((found) => found[3])));
    const fits = (/** @type {Option<R>} */ about) => !about.fits || about.fits(read);
    for (const { name, about, element, control, offer, values } of fields) {
      offer(read);
      const isInUse = values().length > 0 || control === document.activeElement;
      element.hidden = !(isInUse || named.has(name) || (fits(about) && (isUnfolded || about.isNeeded?.(read))));
    }
    more.hidden = !fields.some(({ element, about }) => element.hidden && fits(about));
  }

  /** A message of the node as a sentence for this form. @param {string} message */
  function worded(message) {
    const text = message.replace(MENTION, (whole, cell, verb, name, value, at) => {
      if (cell !== undefined) return `“${cell.replace(/\\(["\\])/g, "$1")}”`;
      if (!Object.hasOwn(options, name)) return whole;
      const label = `“${options[name].label}”`;
      const plain = value?.replace(/^'(.*)'$/, "$1").replaceAll("'\\''", "'");
      const isInList = /add --[^.]*(,| or) $/.test(message.slice(0, at));
      if (!verb) return plain ? `${label} ${isInList ? `to ${plain}` : value}` : label;
      if (verb === "with ") return plain ? `with ${label} set to ${plain}` : `under ${label}`;
      return plain ? `set ${label} to ${plain}` : `set ${label}`;
    });
    const tidy = text
      .replace(/`(holdfast .*?)`/g, "“$1”")
      .replace(/(column of the \w+) under “(\1)”/i, "“$2”")
      .replace(/ Its headings are “.*/, "");
    return tidy && `${tidy[0].toUpperCase()}${tidy.slice(1)}${tidy.endsWith(".") ? "" : "."}`;
  }

  /** @param {boolean} isOfTable only the options that name parts of a table */
  function reset(isOfTable) {
    for (const { about, clear } of fields) if (about.isOfTable || !isOfTable) clear();
    if (!isOfTable) unfold(false);
  }

  const values = () => fields.flatMap(({ name, values }) => values().map((value) => `--${name}${value}`));
  return { element, values, show, worded, reset };
}

/** @template {Reading} R @param {Option<R>} about @param {() => void} follow */
function fieldOf({ label, hint, hintFor, choices, ticked, isList }, follow) {
  const other = () => (ticked ? option(label, hint ?? "", {}) : textField(label, { hint }));
  const { element, control, note } = choices ? selectField(label, [], "", { hint }) : other();
  const isTicked = () => control.matches(":checked");
  control.addEventListener("input", follow);

  function values() {
    if (ticked) return isTicked() ? [control.value] : [];
    if (choices) return control.value ? [control.value] : [];
    return (isList ? control.value.split(",") : [control.value]).flatMap((text) => (text.trim() ? `=${text.trim()}` : []));
  }

  /** @param {R} read */
  function offer(read) {
    if (ticked && !isTicked()) control.value = ticked(read);
    if (hintFor) patch(note, hintFor(control.value));
    if (!choices) return;
    const [chosen, all] = [control.value, choices(read)];
    if (!all.some(([value]) => value === chosen)) all.push([chosen, chosen.slice(1)]);
    patch(control, ...all.map(([value, text]) => h("option", { value }, text)));
    control.value = chosen;
  }

  return { element, control, values, offer, clear: () => void Object.assign(control, ticked ? { checked: false } : { value: "" }) };
}
