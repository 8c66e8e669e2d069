// Shows how each line of a list was read, before anything is created. Lines that need attention come first.

import { PREVIEW_ROWS } from "../limits.js";
import { h, patch } from "../ui/dom.js";
import { amount, chip, notice, pager, table } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { columnName, lacksHeadings } from "./options.js";

/** @import { Entry, ItemsPreview } from "../types.js" */

const MOST_UNREAD_NAMED = 12;

/** @param {Entry} entry */
const urgency = ({ action, note }) => (action === "wrong" ? 0 : note ? 1 : 2);

/** @param {(message: string) => string} worded */
export function preview(worded) {
  const [summary, body] = [h("p", { role: "status" }), h("div", "stack")];
  const element = h("div", { id: "preview", class: "stack", hidden: true }, h("div", {}, h("h3", {}, "Preview"), summary), body);

  /** @param {ItemsPreview | undefined} read */
  function draw(read, offset = 0) {
    const entries = [...(read?.entries ?? [])].sort((a, b) => urgency(a) - urgency(b));
    element.hidden = entries.length === 0;
    patch(summary, read && !read.problem && sum(entries));
    const rows = entries.slice(offset, offset + PREVIEW_ROWS).map((entry) => row({ ...entry, note: worded(entry.note) }));
    const ofShop = "Its numbers become the stock as they are. Check that they leave out what is sold.";
    patch(
      body,
      read?.shop && notice("info", h("p", {}, `This is an export of ${read.shop}. ${ofShop}`)),
      read?.warning && notice("warn", h("p", {}, worded(read.warning))),
      read && h("p", "soft", method(read)),
      table("Preview", ["Title", "SKU", "Units#", "Line#"], rows),
      pager(offset, PREVIEW_ROWS, entries.length, (to) => draw(read, to)),
    );
  }
  return { element, draw };
}

/** @param {Entry[]} entries */
function sum(entries) {
  const [good, wrong, skipped] = ["new", "wrong", "skipped"].map((action) => entries.filter((entry) => entry.action === action));
  const units = good.reduce((all, entry) => all + (entry.stock ?? 0), 0);
  const open = good.filter((entry) => entry.stock === undefined).length;
  return [
    h("b", {}, `${counted(good.length, "item")}${open < good.length ? ` with ${counted(units, "unit")}` : ""}.`),
    open > 0 && ` ${number(open)} limited only by the sale’s capacity.`,
    skipped.length > 0 && ` ${counted(skipped.length, "line")} left out.`,
    wrong.length > 0 && h("b", "bad", ` ${counted(wrong.length, "wrong line")}.`),
  ];
}

/** @param {ItemsPreview} read */
function method(read) {
  const { sku_column, stock_column = "", guessed_encoding } = read;
  const name = (/** @type {string} */ heading) => quoted(columnName(read, heading));
  const unread = read.unread_columns ?? [];
  const more = unread.length > MOST_UNREAD_NAMED ? ` and ${unread.length - MOST_UNREAD_NAMED} more` : "";
  return [
    lacksHeadings(read) ? "The list has no headings." : `The units are from ${name(stock_column)}.`,
    !sku_column && " The SKUs are made from the titles.",
    unread.length > 0 && ` Not read: ${unread.slice(0, MOST_UNREAD_NAMED).map(name).join(", ")}${more}.`,
    guessed_encoding && ` It was read as ${guessed_encoding}, which is a guess: if a name looks wrong, choose another encoding.`,
  ];
}

/** @param {Entry} entry */
function row({ line, sku, title, stock, action, note }) {
  const mark = action === "wrong" ? chip("wrong", "bad") : action === "skipped" ? chip("left out", "quiet") : note && chip("check", "warn");
  const name = h("th", { scope: "row" }, h("bdi", {}, title || "–"), note && h("p", "soft", mark, ` ${note}`));
  const numbers = [action === "new" && stock === undefined ? amount("", "no limit") : amount("units", stock ?? "–"), amount("line", line)];
  return h("tr", { "data-key": line, "data-action": action }, name, h("td", "wide", h("code", {}, sku.slice(0, 200))), numbers);
}
