// Shows whose buyers a call-off refunds, and lets the merchant choose for the items that are retired or over, as `holdfast sku call-off`
// does. An item that stays sold is retired first, so that the cluster remembers the choice.

import { call, insist, isFailure, skuPath } from "../api.js";
import { now } from "../cluster/watch.js";
import { listSkus, readSku } from "../sales/changes.js";
import { haltWord, nameOf } from "../sales/state.js";
import { h } from "../ui/dom.js";
import { Wrong, selectField } from "../ui/forms.js";
import { amount, table } from "../ui/parts.js";
import { counted, quoted } from "../ui/words.js";
import { moment } from "../ui/zones.js";

/** @import { Audit, Sku } from "../types.js" */
/**
 * `closesAt` is the first closing time of the item and the sales above it.
 * @typedef {{sku: string, name: string, paid: number, held: number, state: string, closesAt: number, isRetired: boolean}} Item
 */

/** @type {[value: string, text: string][]} */
const FATES = [
  ["", "Choose…"],
  ["refund", "Refund the buyers"],
  ["spare", "Keep the orders"],
];

/** The items of a sale, after its retired ones that have paid units. @param {string} name @returns {Promise<Item[]>} */
export async function readItems(name) {
  const sale = await insist(() => readSku(name));
  const under = sale.kind ? await listSkus(name) : [];
  /** @type {Audit | undefined} */
  const audit = sale.kind && (await insist(() => call(skuPath(name, "/audit"))));
  /** @param {Sku | undefined} sku @returns {number} */
  const closing = (sku) =>
    sku ? Math.min(sku.closes_at ? Date.parse(sku.closes_at) : Infinity, closing(under.find((above) => above.sku === sku.sale))) : Infinity;
  /** @type {Map<string, Item>} */
  const retired = new Map();
  for (const { sku, confirmed } of audit?.skus?.filter((it) => it.retired && !it.kind && it.confirmed > 0) ?? []) {
    const paid = confirmed + (retired.get(sku)?.paid ?? 0);
    retired.set(sku, { sku, name: sku, paid, held: 0, state: "retired", closesAt: 0, isRetired: true });
  }
  const present = [...under, sale].filter(({ kind }) => !kind).map((it) => {
    const state = it.halt ? haltWord(it.halt) : it.state === "open" ? "on sale" : it.state === "not_open" ? "not open yet" : "closed";
    const closesAt = Math.min(closing(it), closing(sale));
    return { sku: it.sku, name: nameOf(it), paid: it.confirmed, held: it.held, state, closesAt, isRetired: false };
  });
  return [...retired.values(), ...present];
}

/** @param {Item} item */
const closedAt = ({ closesAt }) => (closesAt <= now() ? closesAt : undefined);

/** @param {Item} item */
const stateOf = (item) => (!item.isRetired && closedAt(item) ? `over since ${moment(item.closesAt)}` : item.state);

/**
 * The items that only the merchant can decide on. A closing time that all items share tells none of them apart.
 * Retired items do not share it.
 * @param {Item[]} items
 */
export function doubtful(items) {
  const isMixed = items.some(({ isRetired }) => isRetired) || new Set(items.map(closedAt)).size > 1;
  return items.filter((item) => item.paid > 0 && (item.isRetired || (isMixed && closedAt(item))));
}

/** @param {Item[]} items */
export function itemTable(items, ifDoubtful = "you choose") {
  const open = doubtful(items);
  const rows = items.map((item) => {
    const fate = open.includes(item) ? ifDoubtful : item.paid > 0 ? "get a refund" : "–";
    const name = h("th", { scope: "row" }, h("bdi", {}, item.name));
    return h("tr", {}, name, h("td", "wide", stateOf(item)), amount("Paid", item.paid), h("td", "wide", fate));
  });
  return table("Who gets money back", ["Item", "State", "Paid#", "Its buyers"], rows);
}

/** A field for each doubtful item. None has a default, because neither choice can be undone. @param {Item[]} items */
export function fateFields(items) {
  const fields = doubtful(items).map((item) => {
    const kept = item.isRetired ? "" : " If you keep its orders, it is retired.";
    const hint = `It is ${stateOf(item)}, and has ${counted(item.paid, "paid unit")}.${kept}`;
    return { item, ...selectField(item.name, FATES, "", { hint }) };
  });
  const all = selectField("All items below", FATES, "");
  all.control.onchange = () => {
    for (const { control } of fields) control.value = all.control.value;
  };
  /** The items that stay sold. */
  function spared() {
    const open = fields.find(({ text }) => !text());
    if (open) throw open.wrong("Choose whether its buyers get their money back. Nothing was done.");
    const kept = fields.filter(({ text }) => text() === "spare").map(({ item }) => item);
    // Orders know retired items only by their SKUs.
    const twin = fields.find(({ item }) => item.isRetired && !kept.includes(item) && kept.some(({ sku }) => sku === item.sku));
    if (twin) throw twin.wrong("Another item has the same SKU: choose the same for both. Nothing was done.");
    return kept;
  }
  return { elements: [...(fields.length > 2 ? [all] : []), ...fields].map(({ element }) => element), spared };
}

/** Retires the items that stay sold, if the cluster would retire them all. It refuses that during a call-off. @param {Item[]} spared */
export async function retire(spared) {
  for (const body of [{ dry_run: true }, {}]) {
    for (const item of spared.filter(({ isRetired }) => !isRetired)) {
      await insist(() => call(skuPath(item.sku, "/retire"), { method: "POST", body })).catch((error) => {
        // An earlier attempt has retired it.
        if (isFailure(error, "unknown-sku")) return;
        if (!isFailure(error) || error.isUnknown) throw error;
        const otherWay = "No order was cancelled. You can also call off each of the other items on its own page.";
        throw new Wrong(`${quoted(item.name)} stays sold only if it can be retired. ${error.message} ${otherWay}`);
      });
    }
  }
}
