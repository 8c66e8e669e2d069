// Holdfast inside Vendure.
//
// It promises: Holdfast confirms only payments that Vendure has committed; a paid order is confirmed, or cancelled and refunded; nothing
// ships before the confirm; a checkout without Holdfast's variants never waits for Holdfast, unless it has a hold to release.
//
// plugin, hooks, shop-api   what Vendure calls
// checkout, stock, gate     the work inside Vendure's requests
// link, outbox, refund      an order's row, and the work after its commit
// staff, confirmed          alerts, and the event for other plugins
// hold, settle, goods       the calls to Holdfast, which know nothing of Vendure

export { HoldfastConfirmedEvent } from "./confirmed.js";
export { HoldfastLink } from "./link.js";
export { HoldfastPlugin } from "./plugin.js";
