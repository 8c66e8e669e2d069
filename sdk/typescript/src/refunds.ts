// The list of the records of refunds.

import type { Caller } from "./caller.js";
import type { CallOptions } from "./options.js";
import { complete, walk } from "./pages.js";
import { prepare } from "./request.js";
import type { ListRefundRecordsQuery, RefundRecord, RefundRecords } from "./types.js";

/** A page from this time on is empty, and so is cheap. */
const FAR_AHEAD = "2200-01-01T00:00:00Z";

/** For looking refunds up. To pay them, use `Payments`. A client without a key needs the admin listener. */
export class Refunds {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** One page of records, newest first. It also tells of lost or dropped history. */
  page(query: ListRefundRecordsQuery = {}, options?: CallOptions): Promise<RefundRecords> {
    return read(this.#caller, this.#caller.hasAdmin, query, options);
  }

  /** The records of all pages, for `for await`. Throws if history is lost. */
  list(query: ListRefundRecordsQuery = {}, options?: CallOptions): AsyncGenerator<RefundRecord, void> {
    const page = (cursor: string | undefined) => this.page({ ...query, cursor }, options);
    return walk(query.cursor ?? undefined, page, ({ gaps, refunds }) => complete(refunds, gaps, "page"));
  }
}

/** An empty page, for its `first_index` and `next_index`. It is refused while the cluster writes no records. */
export function recordsBegin(caller: Caller, admin: boolean, signal: AbortSignal | undefined): Promise<RefundRecords> {
  return read(caller, admin, { since: FAR_AHEAD }, { signal });
}

/** The records of an order and of its chain of replacements. They come in one page. */
export async function recordsOf(caller: Caller, admin: boolean, order: string, signal: AbortSignal | undefined): Promise<RefundRecord[]> {
  return (await read(caller, admin, { order }, { signal })).refunds;
}

async function read(caller: Caller, admin: boolean, query: ListRefundRecordsQuery, options?: CallOptions): Promise<RefundRecords> {
  return (await caller.reply({ ...prepare("listRefundRecords", { query }, options), admin })).body as RefundRecords;
}
