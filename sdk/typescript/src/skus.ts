// The calls of SKUs.

import type { Caller } from "./caller.js";
import { UsageError } from "./errors.js";
import { type CallOptions, type KeyedOptions, only, whole } from "./options.js";
import { finished, walk } from "./pages.js";
import * as plain from "./plain.js";
import { keyOrRandom, keyed } from "./request.js";
import { isObject } from "./transport.js";
import type {
  AdjustStock,
  Availability,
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
  /** Ends nothing but a close, as after a stock count. */
  onlyClose?: boolean;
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
  async adjust(sku: string, body: AdjustStock, options: KeyedOptions = {}): Promise<Sku> {
    // A condition that is undefined by mistake would overwrite another job's change.
    if (isObject(body) && "if_stock" in body) whole("if_stock", body.if_stock ?? Number.NaN, 0, Number.MAX_SAFE_INTEGER);
    const [idempotencyKey, rest] = keyed(options);
    return this.#caller.call("adjustStock", { id: sku, body, idempotencyKey }, rest);
  }

  /** Stops the sale at once. */
  close(sku: string, options?: CallOptions): Promise<Sku> {
    return this.#caller.call("closeSku", { id: sku }, options);
  }

  /** Resumes the sale at once. Without `onlyClose` this also ends a pause or a call-off, unless the sale was closed during that. */
  async open(sku: string, options: OpenOptions = {}): Promise<Sku> {
    const { onlyClose = false, signal } = only(options, "onlyClose", "signal");
    if (typeof onlyClose !== "boolean") throw new UsageError("onlyClose must be true or false.");
    const body = onlyClose ? { only_close: true } : undefined;
    return this.#caller.call("openSku", { id: sku, body, idempotencyKey: keyOrRandom(undefined) }, { signal });
  }

  /** One page of the cancels of paid units, also of a list that is incomplete. */
  refundsPage(sku: string, query: ListRefundsQuery = {}, options?: CallOptions): Promise<RefundList> {
    return this.#caller.call("listRefunds", { id: sku, query }, options);
  }

  /** All cancels of paid units. Only those with `in_call_off` belong to a call-off. Throws if that is unfinished, or if history is lost. */
  refunds(sku: string, query: ListRefundsQuery = {}, options?: CallOptions): AsyncGenerator<Refund, void> {
    const read = (cursor: string | undefined) => this.refundsPage(sku, { ...query, cursor }, options);
    return walk(query.cursor ?? undefined, read, ({ call_off, units_left, gaps, refunds }) => {
      if (gaps?.length)
        throw new UsageError("The list of refunds is incomplete. A part of history is lost. refundsPage reads it as it is.");
      return finished(refunds, call_off && units_left);
    });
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
