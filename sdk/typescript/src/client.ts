// The client.

import { Caller } from "./caller.js";
import { Feed, type FeedOptions } from "./feed.js";
import { bearer } from "./key.js";
import { Lines, Places } from "./lines.js";
import { type CallOptions, type HoldfastOptions, only } from "./options.js";
import { Orders } from "./orders.js";
import { type PartsOptions, Payments, type PaymentsOptions } from "./payments.js";
import { Cluster, Exports } from "./plain.js";
import { Plans } from "./plans.js";
import { Refunds } from "./refunds.js";
import { Skus } from "./skus.js";
import type { EraseBuyer, Erasure, FollowEventsQuery, Holdings, ServerTime } from "./types.js";

/**
 * Calls the nodes of one cluster. Make one and keep it: it remembers which node serves, and which attempts are still open.
 *
 * ```ts
 * const holdfast = new Holdfast({ api: ["http://127.0.0.1:7110", "http://127.0.0.1:7120"] });
 * const order = await holdfast.orders.create({ buyer: "ann", lines: [{ sku: "tee-m", quantity: 1 }] }, { idempotencyKey: "cart-1" });
 * await holdfast.orders.confirm(order.id, { payment: "pay-1" });
 * ```
 */
export class Holdfast {
  readonly orders: Orders;
  readonly skus: Skus;
  readonly plans: Plans;
  readonly lines: Lines;
  readonly places: Places;
  readonly refunds: Refunds;
  readonly exports: Exports;
  readonly cluster: Cluster;
  readonly #caller: Caller;

  /** Opens no connection yet. */
  constructor(options: HoldfastOptions) {
    this.#caller = new Caller(options);
    this.orders = new Orders(this.#caller);
    this.skus = new Skus(this.#caller);
    this.plans = new Plans(this.#caller);
    this.lines = new Lines(this.#caller);
    this.places = new Places(this.#caller);
    this.refunds = new Refunds(this.#caller);
    this.exports = new Exports(this.#caller);
    this.cluster = new Cluster(this.#caller);
  }

  /** A shop's code for money: it confirms payments, and calls your function for each refund that falls due. */
  payments(options: PartsOptions | PaymentsOptions): Payments {
    return new Payments(this.#caller, this.orders, options);
  }

  /** The change feed, for `for await`. Without `buyer` it has all events, and needs the admin listener. */
  events(query: FollowEventsQuery = {}, options: FeedOptions = {}): Feed {
    return new Feed(this.#caller, query, options);
  }

  /**
   * What a buyer has of a SKU or a sale: her held and confirmed orders, and her place. The buyer is that of `token`, or else that of the
   * client's own token: a shop's key names none.
   */
  async holdings(sku: string, options: CallOptions & { token?: string } = {}): Promise<Holdings> {
    const { token, signal } = only(options, "token", "signal");
    // A token that is undefined by mistake must not show what the client's own buyer has.
    const headers = "token" in options ? { authorization: bearer(token) } : undefined;
    return this.#caller.call("readHoldings", { id: sku, headers }, { signal });
  }

  /**
   * Removes a buyer's name and texts from all orders and places, for good. The units stay sold. `dry_run` only shows the effect. For
   * operators, on the admin listener. After an `OutcomeUnknownError`, call again: it erases the rest.
   */
  eraseBuyer(body: EraseBuyer, options?: CallOptions): Promise<Erasure> {
    return this.#caller.call("eraseBuyer", { body }, options);
  }

  /** Cluster time. Count down with it, not with the visitor's clock. */
  time(options?: CallOptions): Promise<ServerTime> {
    return this.#caller.call("readTime", {}, options);
  }
}
