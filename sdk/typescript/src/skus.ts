// The calls of SKUs.

import type { Caller } from "./caller.js";
import { UsageError } from "./errors.js";
import { type CallOptions, only, type WithKey, whole } from "./options.js";
import { complete, finished, walk } from "./pages.js";
import * as plain from "./plain.js";
import { keyed, randomKey } from "./request.js";
import { isObject } from "./transport.js";
import type {
  AdjustStock,
  Availability,
  CallOff,
  CreateSku,
  ListRefundsQuery,
  ListSkusQuery,
  PatchSku,
  ReadAvailabilityQuery,
  ReadMapQuery,
  Refund,
  RefundList,
  Retirement,
  RetireSku,
  SaleReport,
  SeatMap,
  Sku,
  SkuList,
} from "./types.js";

export interface OpenOptions extends CallOptions {
  /** Ends nothing but a close. That is the default. */
  onlyClose?: boolean;
  /** Also ends a call-off, so that the show sells again. Cancelled orders stay cancelled. */
  endCallOff?: boolean;
}

/**
 * All but `availability` and `map` need the admin listener. Their changes have no deadline, so a refusal after an unanswered attempt is an
 * `OutcomeUnknownError`: read the SKU to find out.
 */
export class Skus extends plain.Skus {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    super(caller);
    this.#caller = caller;
  }

  /** How many units can be bought now; of a sale also those of each SKU under it; of a train for a journey. For everybody. */
  availability(sku: string, query: ReadAvailabilityQuery = {}, options?: CallOptions): Promise<Availability> {
    return this.#caller.call("readAvailability", { id: sku, query }, options);
  }

  /** Which seats are free, of a train for a journey. `freeSeats` names them. For everybody. */
  map(sku: string, query: ReadMapQuery = {}, options?: CallOptions): Promise<SeatMap> {
    return this.#caller.call("readMap", { id: sku, query }, options);
  }

  /** Puts stock or the seats of a `plan` on sale. With `kind: "sale"` it makes a sale, which the SKUs under it name as their `sale`. */
  create(body: CreateSku, options?: CallOptions): Promise<Sku> {
    return this.#caller.call("createSku", { body }, options);
  }

  get(sku: string, options?: CallOptions): Promise<Sku> {
    return this.#caller.call("readSku", { id: sku }, options);
  }

  /** One page of SKUs, in the order of their creation. */
  page(query: ListSkusQuery = {}, options?: CallOptions): Promise<SkuList> {
    return this.#caller.call("listSkus", { query }, options);
  }

  /** The SKUs of all pages, for `for await`. */
  list(query: ListSkusQuery = {}, options?: CallOptions): AsyncGenerator<Sku, void> {
    const read = (cursor: string | undefined) => this.page({ ...query, cursor }, options);
    return walk(query.cursor ?? undefined, read, (page) => page.skus);
  }

  /** Changes the settings if they are still at `version`. `null` removes a setting. */
  async update(sku: string, version: number, body: PatchSku, options?: CallOptions): Promise<Sku> {
    const headers = { "if-match": `"${whole("version", version, 0, Number.MAX_SAFE_INTEGER)}"` };
    return this.#caller.call("patchSku", { id: sku, body, headers }, options);
  }

  /**
   * Adds or removes stock with `delta`, sets it with `stock`, or takes seats off sale and back with `block` and `unblock`, at most once
   * for a key. If the stock is not `if_stock`, the refusal is `stock-stale`.
   */
  async adjust(sku: string, body: AdjustStock, options: WithKey): Promise<Sku> {
    // A condition that is undefined by mistake would overwrite another job's change.
    if (isObject(body) && "if_stock" in body) whole("if_stock", body.if_stock ?? Number.NaN, 0, Number.MAX_SAFE_INTEGER);
    const [idempotencyKey, rest] = keyed(options);
    return this.#caller.call("adjustStock", { id: sku, body, idempotencyKey }, rest);
  }

  /** Stops the sale at once. */
  close(sku: string, options?: CallOptions): Promise<Sku> {
    return this.#caller.call("closeSku", { id: sku }, options);
  }

  /** Ends a close at once. A pause stays until `resume`, and a call-off until `endCallOff`: the answer then has `halt`. */
  async open(sku: string, options: OpenOptions = {}): Promise<Sku> {
    const { onlyClose = false, endCallOff = false, signal } = only(options, "onlyClose", "endCallOff", "signal");
    if (typeof onlyClose !== "boolean" || typeof endCallOff !== "boolean") throw new UsageError("The options must be true or false.");
    // Without `only_close`, a cluster that has not finished its upgrade would end a pause or a call-off.
    const body = { only_close: onlyClose || !endCallOff || undefined, end_call_off: endCallOff || undefined };
    return this.#caller.call("openSku", { id: sku, body, idempotencyKey: randomKey() }, { signal });
  }

  /**
   * Calls a sale off at once: nobody can order, join or pay any more. With `orders: "refund"` the cluster then cancels its orders, which
   * `callOffProgress` follows. Without `orders` it cancels none, and raises an alarm until a later call decides.
   */
  async callOff(sku: string, { signal, ...body }: CallOff & CallOptions = {}): Promise<Sku> {
    return this.#caller.call("callOffSku", { id: sku, body: Object.keys(body).length > 0 ? body : undefined }, { signal });
  }

  /** One page of the cancels of paid units, also of a list that is incomplete. */
  refundsPage(sku: string, query: ListRefundsQuery = {}, options?: CallOptions): Promise<RefundList> {
    return this.#caller.call("listRefunds", { id: sku, query }, options);
  }

  /** All cancels of paid units. Only those with `in_call_off` belong to a call-off. Throws if that is unfinished, or if history is lost. */
  refunds(sku: string, query: ListRefundsQuery = {}, options?: CallOptions): AsyncGenerator<Refund, void> {
    const read = (cursor: string | undefined) => this.refundsPage(sku, { ...query, cursor }, options);
    return walk(query.cursor ?? undefined, read, ({ call_off, units_left, gaps, refunds }) =>
      finished(complete(refunds, gaps, "refundsPage"), call_off && units_left),
    );
  }

  /** The report of a sale, or of single goods. Each request computes a part, so a long history takes several. */
  async report(sku: string, options?: CallOptions): Promise<SaleReport> {
    for (;;) {
      const { report } = await this.reportProgress(sku, options);
      if (report) return report;
    }
  }

  /** Retires a closed SKU without holds, for good. Its name becomes free, and its orders stay. `dry_run` only shows the effect. */
  retire(sku: string, body: RetireSku = {}, options?: CallOptions): Promise<Retirement> {
    return this.#caller.call("retireSku", { id: sku, body }, options);
  }

  /** Removes a SKU of which no order has units. */
  async remove(sku: string, options?: CallOptions): Promise<void> {
    await this.#caller.call("removeSku", { id: sku }, options);
  }
}
