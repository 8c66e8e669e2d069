// The page that changes an order, the box office of a sale, and the first page of door staff.

import { address, go, saleAddress } from "../address.js";
import { isAtDoor, may } from "../api.js";
import { now } from "../cluster/watch.js";
import { LAST_CLOSED_MS, LAST_CLOSED_SALES } from "../limits.js";
import { buyerText, readOrder } from "../orders/order.js";
import { catalog } from "../sales/catalog.js";
import { isDraft, isOver, nameOf } from "../sales/state.js";
import { readTable, skuTable } from "../sales/table.js";
import { h, patch } from "../ui/dom.js";
import { button, card, heading, link, messageView, notice } from "../ui/parts.js";
import { moment } from "../ui/zones.js";
import { counter, unitsOf } from "./counter.js";

/** @import { Order, Row, Tab, View } from "../types.js" */

/** @param {Order} order */
export const canChange = ({ status, erased, retired }) =>
  may("createOrder") && !isAtDoor() && status === "confirmed" && !erased && !retired?.length;

/** @param {string} id @returns {Promise<View>} */
export async function changeView(id) {
  const [seen, items] = [await readOrder(id), catalog()];
  if (!may("createOrder")) return messageView("Not with this key", "Your key does not allow what this page does.");
  const back = address(["orders", seen.id]);
  const top = heading("Change the order", { back: [back, `Order of ${buyerText(seen)}`] });
  if (seen.erased || seen.retired?.length || seen.status === "held")
    return messageView("This order cannot be changed", "It is not paid yet, its buyer is erased, or it has a retired item.");
  await Promise.all(seen.lines.map(({ sku }) => items.read(sku)));
  const first = (seen.lines.find(({ seats }) => seats) ?? seen.lines[0]).sku;
  const form = await counter(items, items.topOf(first)?.sku ?? first, seen);

  /** @param {Order} order as it is now */
  function outdated(order) {
    const because = (/** @type {string} */ text, /** @type {HTMLElement} */ way) => notice("warn", h("p", {}, text), way);
    if (order.replaced_by)
      return because("Another order has replaced this one.", button(address(["orders", order.replaced_by]), "Show the new order"));
    if (!canChange(order)) return because("This order can no longer be changed.", button(back, "Show the order"));
    const again = h("button", { type: "button", onclick: () => go() }, "Start again");
    return unitsOf(order) === unitsOf(seen) ? undefined : because("A part of this order was cancelled meanwhile.", again);
  }

  const refresh = async () => form.refresh(outdated(await readOrder(id)));
  return { title: "Change the order", element: h("div", "stack", top, form.element), refresh, end: form.end };
}

/** @param {Row} row @returns {Promise<Tab>} */
export async function boxOfficeTab({ sku }) {
  const items = catalog();
  await items.read(sku);
  const form = await counter(items, sku);
  return { ...form, refresh: () => form.refresh() };
}

/** The box office of `sku`, or of the only sale. Otherwise the sales to choose from. @param {string} [sku] @returns {Promise<View>} */
export async function doorView(sku) {
  const { skus, matching } = await readTable({ sku, limit: 1 });
  if (matching !== 1) return choiceView();
  const [row] = skus;
  if (isDraft(row)) return messageView("Not on sale yet", "This sale is a draft.");
  const tab = await boxOfficeTab(row);
  const actions = button(address(["orders"], { sku: row.sku }), "Find an order");
  const top = heading(nameOf(row), { below: row.title && row.sku, actions });
  return { title: nameOf(row), element: h("div", "stack sale", top, tab.element), refresh: async () => tab.refresh?.(row), end: tab.end };
}

/** Tonight's sale often closes before the doors open, and the table lists it behind all running ones. @returns {View} */
function choiceView() {
  const closed = h("div", { id: "closed-last", class: "unless-empty" });
  const sales = skuTable("Choose a sale", undefined, () => h("p", "soft", "Nothing is on sale yet."));
  async function refresh() {
    const [{ skus }] = await Promise.all([readTable({ phase: "ended", limit: LAST_CLOSED_SALES }), sales.refresh()]);
    const links = skus.filter(mayBeTonight).map((row) => h("li", {}, link(saleAddress(row.sku), nameOf(row)), closing(row)));
    patch(closed, links.length > 0 && card("Closed last", h("ul", "stack", links)));
  }
  const element = h("div", "stack", heading("Box office"), closed, sales.element);
  return { title: "Box office", element, refresh, followsParameters: true };
}

/** @param {Row} row */
const mayBeTonight = ({ halt, closes_at }) => !halt && (!closes_at || now() - Date.parse(closes_at) < LAST_CLOSED_MS);

/** @param {Row} row */
const closing = (row) => h("p", "soft", row.closes_at && isOver(row) ? `${row.sku}, closed ${moment(row.closes_at)}` : row.sku);
