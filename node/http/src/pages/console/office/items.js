// Shows whose buyers a call-off refunds, and lets the merchant choose for the items that are retired or over. The node judges the items.

import { haltWord, nameOf } from "../sales/state.js";
import { h } from "../ui/dom.js";
import { selectField } from "../ui/forms.js";
import { amount, table } from "../ui/parts.js";
import { counted } from "../ui/words.js";
import { moment } from "../ui/zones.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { CallOffItem } from "../types.js" */

/** @type {[value: string, text: string][]} */
const FATES = [
  ["", "Choose…"],
  ["refund", "Refund the buyers"],
  ["spare", "Keep the orders"],
];

/** The name of a retired item may be in use again. @param {CallOffItem} item @param {Catalog} items */
const titleOf = (item, items) => nameOf((!item.retired && items.get(item.sku)) || item);

/** @param {CallOffItem} item @param {Catalog} items */
function stateOf({ sku, retired, closed_at }, items) {
  if (retired) return "retired";
  if (closed_at) return `over since ${moment(closed_at)}`;
  const { halt, state } = items.get(sku) ?? {};
  return halt ? haltWord(halt) : state === "open" ? "on sale" : state === "not_open" ? "not open yet" : "closed";
}

/** @param {CallOffItem[]} listed @param {Catalog} items */
export function itemTable(listed, items) {
  const rows = listed.map((item) => {
    const fate = item.paid === 0 ? "–" : !item.fate ? "you choose" : item.fate === "refund" ? "get a refund" : "get no refund";
    const name = h("th", { scope: "row" }, h("bdi", {}, titleOf(item, items)));
    return h("tr", {}, name, h("td", "wide", stateOf(item, items)), amount("Paid", item.paid), h("td", "wide", fate));
  });
  return rows.length > 0 && table("Who gets money back", ["Item", "State", "Paid#", "Its buyers"], rows);
}

/**
 * A field for each of these items. None has a default, because a refund cannot be undone. A request cannot tell the items of one SKU
 * apart, so they share a field.
 * @param {CallOffItem[]} open @param {Catalog} items
 */
export function fateFields(open, items) {
  const firsts = open.filter((item) => open.find(({ sku }) => sku === item.sku) === item);
  const fields = firsts.map((item) => {
    const paid = open.reduce((sum, other) => sum + (other.sku === item.sku ? other.paid : 0), 0);
    const hint = `It is ${stateOf(item, items)}, and has ${counted(paid, "paid unit")}.`;
    return { item, ...selectField(titleOf(item, items), FATES, "", { hint }) };
  });
  const all = selectField("All items below", FATES, "");
  all.control.onchange = () => {
    for (const { control } of fields) control.value = all.control.value;
  };
  /** The choices, as fields of the request. */
  function chosen() {
    const empty = fields.find(({ text }) => !text());
    if (empty) throw empty.wrong("Choose whether its buyers get their money back. Nothing was done.");
    const named = (/** @type {string} */ fate) => fields.filter(({ text }) => text() === fate).map(({ item }) => item.sku);
    return { refund: named("refund"), spare: named("spare") };
  }
  return { elements: [...(fields.length > 2 ? [all] : []), ...fields].map(({ element }) => element), chosen };
}
