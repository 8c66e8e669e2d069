// Shows which order has replaced which. A payment stays with its order, so a refund has to follow these links back.

import { address } from "../address.js";
import { h } from "../ui/dom.js";
import { button, link, notice } from "../ui/parts.js";

/** @import { Links, Order } from "../types.js" */

/** @param {string} id */
export const orderLink = (id) => link(address(["orders", id]), h("code", {}, id));

/** @param {Links} links */
export const linkLines = ({ replaces, replaced_by }) => [
  replaces && h("p", "soft", "Replaces ", orderLink(replaces)),
  replaced_by && h("p", "soft", "Replaced by ", orderLink(replaced_by)),
];

/** @param {Order} order */
export function replacedNotice({ status, replaced_by }) {
  if (!replaced_by) return undefined;
  const money = status === "cancelled" ? " That is no reason for a refund: what was paid counts for the new one." : "";
  const text = `Another order has replaced this one.${money} To return the units, cancel the new order.`;
  return notice("info", h("p", {}, text), button(address(["orders", replaced_by]), "Show the new order"));
}
