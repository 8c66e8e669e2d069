// What the box office asks about money before it sells or changes an order. Refund records take their amounts from that.

import { earlierOrders } from "../orders/links.js";
import { METHODS, amountField, priceFields, pricesOf } from "../orders/money.js";
import { readOrder } from "../orders/order.js";
import { selectField } from "../ui/forms.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Lines, Order, Price } from "../types.js" */
/** @typedef {{paid_with?: string, paid?: {amount: number, lines?: Price[]}, value?: Price[]}} Money */
/** @typedef {{elements: HTMLElement[], read: () => Money}} Fields */
/** @typedef {{hasPrices: boolean, ask: (lines: Lines) => Fields}} Till */

/** It offers the next customer the last way of payment, and the last price of each item. @param {Catalog} items @returns {Till} */
export function tillOfSales(items) {
  let [method, known] = ["cash", /** @type {Price[]} */ ([])];

  /** @param {Lines} lines */
  function ask(lines) {
    const [how, prices] = [selectField("Paid with", Object.entries(METHODS), method), priceFields(lines, known, items, true)];
    function read() {
      const stated = prices.read();
      [method, known] = [how.text(), [...(stated ?? []), ...known.filter(({ sku }) => !lines.some((line) => line.sku === sku))]];
      return { paid_with: method, paid: stated && { amount: stated.reduce((sum, { amount }) => sum + amount, 0), lines: stated } };
    }
    return { elements: [how.element, prices.element], read };
  }
  return { hasPrices: false, ask };
}

/** What the buyer keeps or gives up has its price, so it asks only if she gets more. @param {Catalog} items @param {Order} order */
export async function tillOfChange(items, order) {
  const chain = [order, ...(pricesOf(order) ? [] : (await earlierOrders(order, readOrder)).earlier)];
  const known = chain.map(pricesOf).find(Boolean);

  /** @param {Lines} lines @returns {Fields} */
  function ask(lines) {
    const getsMore = lines.some(({ sku, quantity }) => quantity > (order.lines.find((line) => line.sku === sku)?.quantity ?? 0));
    if (!known || !getsMore) return { elements: [], read: () => ({}) };
    const hint = "Leave it empty if there is none, or if your shop charges it.";
    const prices = priceFields(lines, known, items, false);
    const surcharge = amountField("Surcharge that you collect, in cents", { isOptional: true, hint });
    function read() {
      const [value, amount] = [prices.read(), surcharge.read()];
      return { value, paid: amount ? { amount } : undefined };
    }
    return { elements: [prices.element, surcharge.element], read };
  }
  return { hasPrices: Boolean(known), ask };
}
