// Calls a sale off, as `holdfast order cancel --sku` does: closes it, and returns its units from all orders.
//
// It keeps no state. What is left to do is what the cluster lists as held or sold, so anybody can go on after an interruption.

import { call, insist, isFailure, newKey, skuPath, withQuery } from "../api.js";
import { CALLS_AT_ONCE, CALL_OFF_ROUNDS, LARGEST_PAGE, MAX_CALLED_OFF_ORDERS } from "../limits.js";
import { needsAnyAge } from "../orders/unanswered.js";
import { listSkus, readSku } from "../sales/changes.js";
import { inTurns } from "../sales/job.js";
import { Wrong } from "../ui/forms.js";
import { counted, number } from "../ui/words.js";

/** @import { Line, Order, OrderFacts, OrderList } from "../types.js" */
/**
 * `keptFrom` is the time before which an operator has dropped all orders.
 * @typedef {{orders: (Order & OrderFacts)[], hasGaps: boolean, keptFrom?: string, isOurs: (order: Order, line: Line) => boolean}} Listing
 */
/** Shows how far the work is, and throws to end it. @typedef {(text: string, done?: number, all?: number) => void} Progress */

/** Other refusals, such as that of a key, would be the same for every order. */
const OF_ONE_ORDER = ["unknown-order", "order-dropped", "order-state", "hold-expired", "more-than-left", "order-erased", "order-replaced"];

/** @param {string} name */
async function readItems(name) {
  const sku = await insist(() => readSku(name));
  return (sku.kind ? await listSkus(name) : [sku]).filter(({ kind }) => !kind);
}

/** A late payment takes units even from a closed sale, so that is turned off too. @param {string} name */
export async function endSale(name) {
  await insist(() => call(skuPath(name, "/close"), { method: "POST" }));
  const late = (await readItems(name)).filter(({ late_confirm }) => late_confirm !== "refuse");
  const change = { method: "PATCH", body: { late_confirm: "refuse" }, headers: { "If-Match": "*" } };
  await inTurns(late, CALLS_AT_ONCE, ({ sku }) => insist(() => call(skuPath(sku), change)));
}

/**
 * Orders of all statuses: with a list for each, one that is paid meanwhile could be in neither.
 * @param {string} sku @param {Progress} progress
 */
export async function readOrders(sku, progress) {
  const items = new Set((await readItems(sku)).map((item) => item.sku));
  /** @type {Listing} */
  const listing = { orders: [], hasGaps: false, isOurs: ({ retired }, line) => items.has(line.sku) && !retired?.includes(line.sku) };
  for (let cursor = /** @type {string | null | undefined} */ (""); typeof cursor === "string"; ) {
    progress(`Reading the orders: ${number(listing.orders.length)} so far.`);
    const path = withQuery("/v1/orders", { sku, cursor, facts: "true", limit: LARGEST_PAGE });
    /** @type {OrderList} */
    const page = await insist(() => call(path));
    const facts = new Map(page.facts?.map((one) => [one.id, one]));
    listing.orders.push(...page.orders.map((order) => ({ ...order, ...facts.get(order.id) })));
    listing.hasGaps ||= Boolean(page.gaps?.length);
    listing.keptFrom = page.history_begin?.at;
    cursor = page.next;
    if (listing.orders.length > MAX_CALLED_OFF_ORDERS)
      throw new Wrong(`This page takes ${number(MAX_CALLED_OFF_ORDERS)} orders. Ask an operator to run “holdfast order cancel --sku”.`);
  }
  return listing;
}

/**
 * A hold goes whole: its buyer may be paying for all of it. A part names all units of its items, so a repeat is refused whatever its key.
 * @param {Order} order @param {Listing} listing @param {true} [any_age] @returns {Promise<void>}
 */
async function returnUnits(order, listing, any_age) {
  const ours = order.lines.filter((line) => listing.isOurs(order, line)).map(({ sku, quantity }) => ({ sku, quantity }));
  const lines = order.status === "confirmed" && ours.length < order.lines.length ? ours : undefined;
  const path = `/v1/orders/${order.id}/${order.status === "held" ? "release" : "cancel"}`;
  const request = { ...((lines || any_age) && { body: { lines, any_age } }), ...(lines && { headers: { "Idempotency-Key": newKey() } }) };
  await insist(() => call(path, { method: "POST", ...request })).catch((error) => {
    if (any_age || !needsAnyAge(error)) throw error;
    return returnUnits(order, listing, true);
  });
}

/**
 * Each round lists the orders anew, and so finds those that were paid, changed or replaced meanwhile.
 * @param {string} sku @param {Progress} progress @returns {Promise<{listing: Listing, refused: {order: Order, why: string}[]}>}
 */
export async function returnAll(sku, progress) {
  const refusals = /** @type {Map<string, string>} */ (new Map());
  /** The next round does not list these. */
  const dropped = /** @type {Order[]} */ ([]);
  const withReason = (/** @type {Order} */ order) => ({ order, why: refusals.get(order.id) ?? "It has changed meanwhile." });
  for (let round = 0; ; round++) {
    const listing = await readOrders(sku, progress);
    const isLive = (/** @type {Order} */ { status }) => status === "held" || status === "confirmed";
    const open = listing.orders.filter((order) => isLive(order) && order.lines.some((line) => listing.isOurs(order, line)));
    if (open.length === 0 || round === CALL_OFF_ROUNDS)
      return { listing, refused: [...open, ...dropped].map(withReason) };
    let done = 0;
    await inTurns(open, CALLS_AT_ONCE, async (order) => {
      progress(`Cancelling: ${number(done)} of ${counted(open.length, "order")}. Keep this page open.`, done, open.length);
      await returnUnits(order, listing).catch((error) => {
        if (!isFailure(error, ...OF_ONE_ORDER)) throw error;
        if (error.type === "order-dropped" && !dropped.some(({ id }) => id === order.id)) dropped.push(order);
        refusals.set(order.id, error.message);
      });
      done++;
    });
  }
}

/** The units that orders still have. A list may be behind or have gaps, but an audit counts them all. @param {string} sku */
export async function unitsInOrders(sku) {
  /** @typedef {{kind?: string, retired?: boolean, held: number, confirmed: number}} Units */
  /** @type {Units & {skus?: Units[]}} */
  const audit = await insist(() => call(skuPath(sku, "/audit")));
  const items = [audit, ...(audit.skus ?? [])].filter(({ kind, retired }) => kind !== "sale" && !retired);
  return items.reduce((sum, { held, confirmed }) => sum + held + confirmed, 0);
}
