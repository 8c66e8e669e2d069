// Carries a job in its address. Each node is another origin with a storage of its own, so only the address reaches the console of the next.

import { address, parameters } from "../address.js";
import { MAX_ADDRESS_CHARS } from "../limits.js";

/** @import { Item, Plan } from "./job.js" */

/** Anybody can write an address, so it may set nothing that the forms do not. */
const HOURS = ["opens_at", "closes_at"];
const SHARED = ["per_buyer_limit", "hold_ttl_ms", ...HOURS];
const OF_SALE = ["title", "stock", "plan", "stops", "picture", "per_buyer_limit"];
const OF_ITEM = ["kind", "sale", "plan", "stops", "picture", "per_buyer_limit", "hold_ttl_ms", "max_hold_ttl_ms", "late_confirm"];

/** @param {string} id @param {Plan} plan */
export function jobAddress(id, plan) {
  const whole = address(["new", id], { job: JSON.stringify(plan) });
  return whole.length <= MAX_ADDRESS_CHARS ? whole : address(["new", id]);
}

/** @param {unknown} value */
const isText = (value) => typeof value === "string";

/** @param {unknown} time */
const isTime = (time) => time === null || (isText(time) && !Number.isNaN(Date.parse(time)));

/** @param {unknown} value @param {string[]} names */
const hasOnly = (value, names) =>
  value instanceof Object && Object.entries(value).every(([name, one]) => names.includes(name) && (!name.endsWith("_at") || isTime(one)));

/** @param {Item} item */
const isItem = ([sku, title, units, own]) =>
  isText(sku) && isText(title) && (units === null || Number.isInteger(units)) && hasOnly(own ?? {}, OF_ITEM);

/** Whether a job changes only its own sale and what it creates. @param {Plan} plan */
function staysWithin({ sale, items, blocks = [] }) {
  const names = new Set([sale, ...items.map(([sku]) => sku)]);
  const blocksOwn = blocks.every(([sku, seats]) => names.has(sku) && seats.every(isText));
  return blocksOwn && items.every(([, , , own]) => names.has(own?.sale ?? sale));
}

/** The plan in the present address, unless it is cut off or damaged. */
export function carriedPlan() {
  try {
    /** @type {Plan} */
    const plan = JSON.parse(parameters().job ?? "");
    const { label, items, shared, sale = "", creates = {}, schedule = {} } = plan;
    const hasSettings = hasOnly(shared, SHARED) && hasOnly(creates, OF_SALE) && hasOnly(schedule, HOURS);
    return isText(label) && isText(sale) && items.every(isItem) && hasSettings && staysWithin(plan) ? plan : undefined;
  } catch {
    // It is no JSON, or lacks a list.
    return undefined;
  }
}
