// Returns the units of a sale that is called off from all its orders, as `holdfast sku call-off` does.
//
// It keeps no state. What is left to do is what the cluster lists as held or sold, so anybody can go on after an interruption.

import { call, insist, isFailure, newKey, withQuery } from "../api.js";
import { CALLS_AT_ONCE, CALL_OFF_ROUNDS, LARGEST_PAGE } from "../limits.js";
import { needsAnyAge } from "../orders/unanswered.js";
import { listSkus, readSku } from "../sales/changes.js";
import { inTurns } from "../sales/job.js";
import { counted } from "../ui/words.js";

/** @import { Line, Order, OrderList } from "../types.js" */
/** Shows how far the work is, and throws to end it. @typedef {(text: string, done?: number, all?: number) => void} Progress */

/** Other refusals, such as that of a key, would be the same for every order. */
const OF_ONE_ORDER = ["unknown-order", "order-dropped", "order-state", "hold-expired", "more-than-left", "order-erased", "order-replaced"];

/** @param {string} name */
async function readItems(name) {
  const sku = await insist(() => readSku(name));
  return (sku.kind ? await listSkus(name) : [sku]).filter(({ kind }) => !kind);
}

/** Orders of all statuses: with a list for each, one that changes meanwhile could be in neither. @param {string} sku */
async function* pagesOfOrders(sku) {
  for (let cursor = /** @type {string | null | undefined} */ (""); typeof cursor === "string"; ) {
    const path = withQuery("/v1/orders", { sku, cursor, limit: LARGEST_PAGE });
    /** @type {OrderList} */
    const page = await insist(() => call(path));
    yield page.orders;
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
 * Each round lists the orders anew, and so finds those that were changed or replaced meanwhile.
 * @param {string} sku @param {Progress} progress @returns {Promise<Map<string, string>>} the refusals of the last round, by order
 */
export async function returnAll(sku, progress) {
  const items = await readItems(sku);
  const [names, units] = [new Set(items.map((item) => item.sku)), items.reduce((sum, { held, confirmed }) => sum + held + confirmed, 0)];
  const oursOf = (/** @type {Order} */ { lines, retired }) => lines.filter((line) => names.has(line.sku) && !retired?.includes(line.sku));
  const isOpen = (/** @type {Order} */ order) => ["held", "confirmed"].includes(order.status ?? "") && oursOf(order).length > 0;
  const [refusals, done] = [/** @type {Map<string, string>} */ (new Map()), { orders: 0, units: 0 }];
  const show = () => progress(`Cancelling: ${counted(done.orders, "order")} so far. Keep this page open.`, done.units, units || 1);

  /** @param {Order} order */
  async function returnOne(order) {
    show();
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
    for await (const orders of pagesOfOrders(sku)) {
      show();
      hasFound ||= orders.some(isOpen);
      await inTurns(orders.filter(isOpen), CALLS_AT_ONCE, returnOne);
    }
  }
  return refusals;
}
