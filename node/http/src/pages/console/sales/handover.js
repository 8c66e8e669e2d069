// Carries a job in its address. Each node is another origin with a storage of its own, so only the address reaches the console of the next.

import { address, parameters } from "../address.js";
import { MAX_ADDRESS_CHARS } from "../limits.js";

/** @import { Plan } from "./job.js" */

/** Anybody can write an address, so it may set nothing that the forms do not. */
const SETTINGS = ["title", "stock", "plan", "stops", "per_buyer_limit", "hold_ttl_ms", "opens_at", "closes_at"];

/** @param {string} id @param {Plan} plan */
export function jobAddress(id, plan) {
  const whole = address(["new", id], { job: JSON.stringify(plan) });
  return whole.length <= MAX_ADDRESS_CHARS ? whole : address(["new", id]);
}

/** @param {unknown} value */
const isText = (value) => typeof value === "string";

/** @param {unknown} time */
const isTime = (time) => time === null || (isText(time) && !Number.isNaN(Date.parse(time)));

/** @param {unknown} value */
const isSettings = (value) =>
  value instanceof Object &&
  Object.entries(value).every(([name, one]) => SETTINGS.includes(name) && (!name.endsWith("_at") || isTime(one)));

/** @param {unknown} item */
const isItem = (item) => Array.isArray(item) && isText(item[0]) && isText(item[1]) && (item[2] === null || Number.isInteger(item[2]));

/** The plan in the present address, unless it is cut off or damaged. @returns {Plan | undefined} */
export function carriedPlan() {
  try {
    const { label, items, shared, sale, creates, schedule } = JSON.parse(parameters().job ?? "");
    const hasSettings = [shared, creates ?? {}, schedule ?? {}].every(isSettings);
    if (isText(label) && isText(sale ?? "") && items.every(isItem) && hasSettings) return { label, items, shared, sale, creates, schedule };
  } catch {
    // It is no JSON, or has no list of items.
  }
}
