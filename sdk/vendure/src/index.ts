// Holdfast inside Vendure.
//
// It promises: Holdfast confirms only payments that Vendure has committed; a paid order is confirmed, or cancelled and refunded; a charge
// that a webhook of Stripe or Mollie reports gets a payment or a note; nothing ships before the confirm; a checkout without Holdfast's
// variants never waits for Holdfast, unless it has a hold to release.
//
// plugin, hooks, shop-api, order-api, decorators   what Vendure calls
// checkout, payments, changes                      an order before, at and after its payment, inside Vendure's transactions
// request, stock, gate                             what those share
// intents, webhooks, providers                     around the plugins of Stripe and Mollie
// deletions                                        around the deletion of an order
// link, outbox, sales, refund                      an order's row, and the work after its commit
// call-off-watch, call-offs, unshipped             the orders of a call-off
// staff, confirmed, search                         alerts, the event for other plugins, and the search index
// hold, place, settle, goods                       the calls to Holdfast, which know nothing of Vendure

export { HoldfastConfirmedEvent } from "./confirmed.js";
export { HoldfastLink } from "./link.js";
export { HoldfastPlugin, type HoldfastPluginOptions } from "./plugin.js";
