// The page that changes an order, and the box office of a sale.

import { address, go } from "../address.js";
import { may } from "../api.js";
import { buyerText, readOrder } from "../orders/order.js";
import { catalog } from "../sales/catalog.js";
import { h } from "../ui/dom.js";
import { button, heading, messageView, notice } from "../ui/parts.js";
import { counter, unitsOf } from "./counter.js";

/** @import { Order, Row, Tab, View } from "../types.js" */

/** @param {Order} order */
export const canChange = ({ status, erased, retired }) => may("createOrder") && status === "confirmed" && !erased && !retired?.length;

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
