// The event for shops that fulfill automatically. A fulfillment at the payment is refused, because the confirm comes after its commit.

import { type ID, type RequestContext, VendureEvent } from "@vendure/core";

/** The order can ship. One server or worker publishes this, outside a transaction. As with Vendure's events, a crash can lose it. */
export class HoldfastConfirmedEvent extends VendureEvent {
  constructor(
    readonly ctx: RequestContext,
    readonly orderId: ID,
  ) {
    super();
  }
}
