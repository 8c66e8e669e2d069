// Returns the units of a sale that is called off from all its orders, as `holdfast sku call-off` does.
//
// It keeps no state. What is left to do is what the cluster lists as held or sold, so anybody can go on after an interruption.

import { call, insist, isFailure, newKey, withQuery } from "../api.js";
import { CALLS_AT_ONCE, CALL_OFF_ROUNDS, LARGEST_PAGE } from "../limits.js";
import { needsAnyAge } from "../orders/unanswered.js";
import { inTurns } from "../sales/job.js";
import { counted } from "../ui/words.js";
import { readItems } from "./items.js";

/** @import { Line, Order, OrderList } from "../types.js" */
/** @import { Item } from "./items.js" */
/** Shows how far the work is, and throws to end it. @typedef {(text: string, done?: number, all?: number) => void} Progress */

/** Other refusals, such as that of a key, would be the same for every order. */
const OF_ONE_ORDER = ["unknown-order", "order-dropped", "order-state", "hold-expired", "more-than-left", "order-erased", "order-replaced"];
const NAMESAKE = "A retired item of it may be of another sale.";

/** Orders of all statuses: with a list for each, one that changes meanwhile could be in neither. @param {string} sku */
async function* pagesOfOrders(sku) {
  for (let cursor = /** @type {string | null | undefined} */ (""); typeof cursor === "string"; ) {
    const path = withQuery("/v1/orders", { sku, cursor, limit: LARGEST_PAGE });
    /** @type {OrderList} */
    const page = await insist(() => call(path));
    yield page;
    cursor = page.next;
  }
}

/**
 * A hold goes whole: its buyer may be paying for all of it. A part names all units of its items, so a repeat is refused whatever its key.
 * @param {Order} order @param {Line[]} ours @param {true} [any_age] @returns {Promise<void>}
 */
async function returnUnits(order, ours, any_age) {
  const isPart = order.status === "confirmed" && ours.length < order.lines.length;
  const lines = isPart ? ours.map(({ sku, quantity }) => ({ sku, quantity })) : undefined;
  const path = `/v1/orders/${order.id}/${order.status === "held" ? "release" : "cancel"}`;
  const request = { ...((lines || any_age) && { body: { lines, any_age } }), ...(lines && { headers: { "Idempotency-Key": newKey() } }) };
  await insist(() => call(path, { method: "POST", ...request })).catch((error) => {
    if (any_age || !needsAnyAge(error)) throw error;
    return returnUnits(order, ours, true);
  });
}

/**
 * The names of these retired items that a retired item of another sale may have too. A name is safe if all orders could be read, and have
 * no more units of it than this sale has sold.
 * @param {string} sku @param {Item[]} retired
 */
async function namesakes(sku, retired) {
  const left = new Map(retired.map((item) => [item.sku, item.paid]));
  for await (const page of retired.length > 0 ? pagesOfOrders(sku) : []) {
    if (page.gaps?.length || page.history_begin) return [...left.keys()];
    for (const order of page.orders.filter(({ status }) => status === "confirmed")) {
      const lines = order.lines.filter((line) => left.has(line.sku) && order.retired?.includes(line.sku));
      for (const line of lines) left.set(line.sku, (left.get(line.sku) ?? 0) - line.quantity);
    }
  }
  return [...left].filter(([, units]) => units < 0).map(([name]) => name);
}

/**
 * Each round lists the orders anew, and so finds those that were changed or replaced meanwhile.
 * @param {string} sku @param {string[]} refunded the retired items whose buyers are refunded too @param {Progress} progress
 * @returns {Promise<Map<string, string>>} the refusals of the last round, by order
 */
export async function returnAll(sku, refunded, progress) {
  const items = (await readItems(sku)).filter((item) => !item.isRetired || refunded.includes(item.sku));
  const [present, retired] = [false, true].map((isSo) => items.filter(({ isRetired }) => isRetired === isSo));
  const [names, retiredNames] = [present, retired].map((some) => new Set(some.map((item) => item.sku)));
  const [units, unsafe] = [items.reduce((sum, { held, paid }) => sum + held + paid, 0), await namesakes(sku, retired)];
  const oursOf = (/** @type {Order} */ order) =>
    order.lines.filter((line) => (order.retired?.includes(line.sku) ? retiredNames : names).has(line.sku));
  const isOpen = (/** @type {Order} */ order) => ["held", "confirmed"].includes(order.status ?? "") && oursOf(order).length > 0;
  const [refusals, done] = [/** @type {Map<string, string>} */ (new Map()), { orders: 0, units: 0 }];
  const show = () => progress(`Cancelling: ${counted(done.orders, "order")} so far. Keep this page open.`, done.units, units || 1);

  /** @param {Order} order */
  async function returnOne(order) {
    show();
    if (order.lines.length > 1 && order.retired?.some((name) => unsafe.includes(name))) return void refusals.set(order.id, NAMESAKE);
    try {
      await returnUnits(order, oursOf(order));
      done.orders++;
      for (const { quantity } of oursOf(order)) done.units += quantity;
    } catch (error) {
      if (!isFailure(error, ...OF_ONE_ORDER)) throw error;
      refusals.set(order.id, error.message);
    }
  }

  for (let round = 0, hasFound = true; hasFound && round < CALL_OFF_ROUNDS; round++) {
    hasFound = false;
    refusals.clear();
    for await (const { orders } of pagesOfOrders(sku)) {
      show();
      hasFound ||= orders.some(isOpen);
      await inTurns(orders.filter(isOpen), CALLS_AT_ONCE, returnOne);
    }
  }
  return refusals;
}
