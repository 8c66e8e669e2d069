// The table of sales, or of the items of one. The node sorts, filters, searches and pages it, and the address keeps these choices.

import { adjust, changed, parameters, saleAddress } from "../address.js";
import { call, may, withQuery } from "../api.js";
import { ROWS_ON_A_PAGE } from "../limits.js";
import { h, patch } from "../ui/dom.js";
import { amount, link, pager, table, unseenHeading } from "../ui/parts.js";
import { counted, quoted } from "../ui/words.js";
import { stockButton } from "./changes.js";
import { withClosedItems } from "./closed.js";
import { bar, leftText, nameOf, stateChip, stoppedItems } from "./state.js";
import { stopButtons } from "./stop.js";

/** @import { Row, Table } from "../types.js" */

/** The orders of the table, as the address names them. A minus turns one round. */
const SORTS = new Map([
  ["-created", "Newest first"],
  ["created", "Oldest first"],
  ["name", "SKU, A to Z"],
  ["-name", "SKU, Z to A"],
  ["opens", "Earliest opening"],
  ["-opens", "Latest opening"],
  ["-changed", "Changed last"],
  ["-confirmed", "Most sold"],
  ["confirmed", "Fewest sold"],
  ["-held", "Most held"],
  ["held", "Fewest held"],
  ["-left", "Most left"],
  ["left", "Fewest left"],
]);

const PHASES = new Map([
  ["paused", "Paused"],
  ["running", "Running"],
  ["upcoming", "Upcoming"],
  ["ended", "Ended"],
]);

/** @param {Record<string, string | number | undefined>} query @returns {Promise<Table>} */
export const readTable = (query) => call(withQuery("/v1/overview/skus", query));

/** A field for the parameter `q`. @param {string} label */
export function searchBox(label) {
  const element = h("input", { type: "search", maxlength: 200, placeholder: "Search", "aria-label": label });
  element.oninput = () => adjust({ q: element.value.trim(), from: "" });
  const follow = () => {
    if (element.value.trim() !== (parameters().q ?? "")) element.value = parameters().q ?? "";
  };
  return { element, follow };
}

/**
 * A list for one parameter. `follow` shows the choice of the address, and returns it.
 * @param {string} label @param {string} parameter @param {string} usual @param {Map<string, string>} others
 */
function chooser(label, parameter, usual, others) {
  const options = [["", usual], ...others].map(([value, text]) => h("option", { value }, text));
  const element = h("select", { "aria-label": label }, options);
  element.onchange = () => adjust({ [parameter]: element.value, from: "" });
  const follow = () => {
    const asked = parameters()[parameter] ?? "";
    const chosen = others.has(asked) ? asked : "";
    if (element.value !== chosen) element.value = chosen;
    return chosen;
  };
  return { element, follow };
}

/** @param {string} title @param {string | undefined} sale whose items it shows @param {() => import("../ui/dom.js").Child} whenEmpty */
export function skuTable(title, sale, whenEmpty) {
  const search = searchBox(sale ? "Find an item" : "Find a sale or item");
  const filter = chooser("Filter by state", "phase", "Any state", PHASES);
  const sorter = chooser("Sort by", "sort", sale ? "As created" : "Current first", SORTS);
  const body = h("div", { id: "sales", class: "live" });

  /** @returns {Promise<Table>} */
  async function refresh() {
    const { q, from } = parameters();
    const [phase, sort] = [filter.follow(), sorter.follow()];
    const offset = /^\d{1,9}$/.test(from ?? "") ? Number(from) : 0;
    search.follow();
    const order = { sort: sort.replace("-", "") || (sale && "created"), desc: sort.startsWith("-") ? "true" : "" };
    const read = await readTable({ sale, q: q?.slice(0, 200), phase, ...order, offset, limit: ROWS_ON_A_PAGE });
    read.skus = await Promise.all(read.skus.map(withClosedItems));
    if (offset > 0 && offset >= read.matching) adjust({ from: "" });
    const mayAct = may("adjustStock") || may("closeSku");
    const headings = [
      ["Name", "name"],
      ["State", "opens"],
      ["Sold", "-confirmed"],
      ["Held", "-held"],
      ["Left", "-left"],
    ];
    const head = [...headings.map(([text, first]) => sortHeading(text, first, sort)), ...(mayAct ? [unseenHeading("Actions")] : [])];
    const turn = (/** @type {number} */ to) => {
      location.hash = changed({ from: to || "" });
    };
    const none = q ? `Nothing ${phase && `that is ${phase} `}has ${quoted(q)} in its SKU or title.` : phase && `Nothing is ${phase}.`;
    patch(
      body,
      table(
        title,
        head,
        read.skus.map((row, at) => tableRow(row, sale, mayAct, followsItsSale(read.skus, at))),
      ),
      read.matching === 0 && h("div", "empty", none ? h("p", { role: "status" }, none) : whenEmpty()),
      pager(offset, ROWS_ON_A_PAGE, read.matching, turn),
    );
    return read;
  }

  const tools = h("div", "tools filters", search.element, filter.element, sorter.element);
  const element = h("section", "card stack", h("div", "top", h("h2", {}, title), tools), body);
  return { element, refresh };
}

/** @param {string} text @param {string} first the order that the first click gives @param {string} sort the present one */
function sortHeading(text, first, sort) {
  const isSorted = sort.replace("-", "") === first.replace("-", "");
  const next = sort !== first ? first : first.startsWith("-") ? first.slice(1) : `-${first}`;
  const direction = isSorted && (sort.startsWith("-") ? "descending" : "ascending");
  return h(
    "th",
    { scope: "col", class: first.startsWith("-") && "amount", "aria-sort": direction },
    link(changed({ sort: next, from: "" }), text),
  );
}

/** Whether a row stands below its inner sale, with only other items of that between them. @param {Row[]} rows @param {number} at */
function followsItsSale(rows, at) {
  const above = rows.slice(0, at).filter(({ sale }) => sale !== rows[at].sale);
  return above.length > 0 && above.at(-1)?.sku === rows[at].sale;
}

/** @param {Row} row @param {string | undefined} sale @param {boolean} mayAct @param {boolean} isInner */
function tableRow(row, sale, mayAct, isInner) {
  const details = [
    row.title && row.sku,
    row.is_sale && counted(row.goods, "item"),
    row.sale !== sale && !isInner && `in ${row.sale}`,
    row.closedUnits && `${counted(row.closedUnits, "unit")} in ${stoppedItems(row.closedAs)}`,
    row.waiting !== undefined && !row.sale && (row.waiting > 0 || !row.stopped) && `${counted(row.waiting, "buyer")} in the queue`,
  ];
  const name = h(
    "th",
    { scope: "row" },
    link(saleAddress(row.sku), h("bdi", {}, nameOf(row))),
    h("p", "soft", details.filter(Boolean).join(" · ")),
    row.seating && h("p", "soft", link(saleAddress(row.sku, "seats"), counted(row.seating.seats, "seat"))),
    bar(row),
  );
  const numbers = [amount("sold", row.confirmed), amount("held", row.held), amount("left", leftText(row))];
  // A sale's capacity is changed on its own page: here it would be taken for stock.
  const buttons = mayAct && h("td", "actions", h("div", "buttons", !row.is_sale && stockButton(row), stopButtons(row, true)));
  return h("tr", { "data-key": row.sku, class: isInner && "inner" }, name, h("td", "wide", stateChip(row)), numbers, buttons);
}
