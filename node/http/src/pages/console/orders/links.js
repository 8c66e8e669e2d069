// Shows which order has replaced which. A payment stays with its order, so a refund has to follow these links back.

import { address } from "../address.js";
import { unless } from "../api.js";
import { EARLIER_ORDERS } from "../limits.js";
import { h } from "../ui/dom.js";
import { button, link, notice } from "../ui/parts.js";

/** @import { Links, Order } from "../types.js" */

/** @param {string} id */
export const orderLink = (id) => link(address(["orders", id]), h("code", {}, id));

/** @param {Links} links */
export const linkLines = ({ replaces, replaced_by, pending_exchange }) => [
  replaces && h("p", "soft", pending_exchange ? "Unpaid exchange for " : "Replaces ", orderLink(replaces)),
  replaced_by && h("p", "soft", "Replaced by ", orderLink(replaced_by)),
];

/**
 * The paid orders that this one has replaced, newest first, and the id of the first that was not read.
 * @param {Order} order @param {(id: string) => Promise<Order>} read
 */
export async function earlierOrders({ replaces }, read) {
  const earlier = /** @type {Order[]} */ ([]);
  let id = replaces;
  while (id && earlier.length < EARLIER_ORDERS) {
    const old = await read(id).catch(unless());
    if (!old) break;
    // A hold, as were all orders before it.
    if (old.status === "released") return { earlier };
    earlier.push(old);
    id = old.replaces;
  }
  return { earlier, unread: id };
}

/** @param {Order} order */
export function replacedNotice({ status, replaced_by }) {
  if (!replaced_by) return undefined;
  const money = status === "cancelled" ? " That is no reason for a refund: what was paid counts for the new one." : "";
  const text = `Another order has replaced this one.${money} To return the units, cancel the new order.`;
  return notice("info", h("p", {}, text), button(address(["orders", replaced_by]), "Show the new order"));
}
