// Shows how each line of a list was read, before anything is created. Lines that need attention come first.

import { PREVIEW_ROWS } from "../limits.js";
import { h, patch } from "../ui/dom.js";
import { amount, chip, notice, pager, table } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { SEPARATORS } from "./text.js";

/** @import { Entry, Sheet } from "./read.js" */

const MOST_UNREAD_NAMED = 12;

/** @param {Entry} entry */
const urgency = ({ action, note }) => (action === "wrong" ? 0 : note ? 1 : 2);

export function preview() {
  const [summary, body] = [h("p", { role: "status" }), h("div", "stack")];
  const element = h("div", { id: "preview", class: "stack" }, h("div", {}, h("h3", {}, "Preview"), summary), body);

  /** @param {Sheet | undefined} sheet @param {string} problem of the file */
  function draw(sheet, problem, offset = 0) {
    const entries = [...(sheet?.entries ?? [])].sort((a, b) => urgency(a) - urgency(b));
    const refusal = problem || sheet?.problem;
    element.hidden = !sheet && !problem;
    patch(summary, refusal ? h("span", "bad", refusal) : sum(entries));
    const rows = entries.slice(offset, offset + PREVIEW_ROWS).map(row);
    patch(
      body,
      sheet && entries.length > 0 && h("p", "soft", method(sheet)),
      sheet?.isOfShop &&
        notice(
          "info",
          h("p", {}, "This looks like a shop’s export. Its numbers become the stock as they are. Check that they leave out what is sold."),
        ),
      table("Preview", ["Title", "SKU", "Units#", "Line#"], rows),
      pager(offset, PREVIEW_ROWS, entries.length, (to) => draw(sheet, problem, to)),
    );
  }
  return { element, draw };
}

/** @param {Entry[]} entries */
function sum(entries) {
  const [good, wrong, skipped] = ["new", "wrong", "skipped"].map((action) => entries.filter((entry) => entry.action === action));
  const units = good.reduce((all, entry) => all + (entry.units ?? 0), 0);
  const open = good.filter((entry) => entry.units === undefined).length;
  return [
    h("b", {}, `${counted(good.length, "item")}${open < good.length ? ` with ${counted(units, "unit")}` : ""}.`),
    open > 0 && ` ${number(open)} limited only by the sale’s capacity.`,
    skipped.length > 0 && ` ${counted(skipped.length, "line")} left out.`,
    wrong.length > 0 && h("b", "bad", ` ${counted(wrong.length, "wrong line")}.`),
  ];
}

/** @param {Sheet} sheet */
function method({ layout, unread }) {
  const separator = Object.entries(SEPARATORS).find(([sign]) => sign === layout.separator)?.[1];
  const columns = layout.header
    ? `Line ${layout.header.line} has the headings.`
    : layout.samples
      ? "The list has no headings."
      : `Each line is read as ${layout.width === 3 ? "SKU, title" : "title"} and units.`;
  const more = unread.length > MOST_UNREAD_NAMED ? ` and ${unread.length - MOST_UNREAD_NAMED} more` : "";
  const left = unread.length > 0 ? ` Not read: ${unread.slice(0, MOST_UNREAD_NAMED).map(quoted).join(", ")}${more}.` : "";
  return `${columns} Cells are separated by ${separator}.${left}`;
}

/** @param {Entry} entry */
function row({ line, sku, title, units, action, note }) {
  const mark = action === "wrong" ? chip("wrong", "bad") : action === "skipped" ? chip("left out", "quiet") : note && chip("check", "warn");
  const name = h("th", { scope: "row" }, h("bdi", {}, title || "–"), note && h("p", "soft", mark, ` ${note}`));
  const numbers = [amount("units", units ?? (action === "new" ? "no limit" : "–")), amount("line", line)];
  return h("tr", { "data-key": line, "data-action": action }, name, h("td", "wide", h("code", {}, sku.slice(0, 200))), numbers);
}
