// A shop's rule for money: each payment buys its order, or gets a record of a refund, which the shop pays once by its id.
//
// A shop that had the old rule switches at a cluster time. Stamps never go back, so a time names one position of the feed. Unlike a log
// index, every process of the shop can know it before it is reached, so that no refund falls under both rules or under neither.
// If that time has passed when `follow` first runs, old code may have refunded the records in between, so those go to a person.

import type { Caller } from "./caller.js";
import { ClusterChangedError, RefusedError, UsageError } from "./errors.js";
import { Feed, refundOf } from "./feed.js";
import { type CallOptions, only } from "./options.js";
import type { Orders } from "./orders.js";
import { recordsBegin, recordsOf } from "./refunds.js";
import { prepare, unixMs } from "./request.js";
import type { ConfirmOrder, FeedEvent, Order, Paid, RefundRecord, RefundRecords, ServerTime, Time } from "./types.js";

/**
 * The time of the switch, that of the last record, the cluster, and the id of the last event. A shop that switches also has the log index
 * of its first start. Python's SDK writes the same.
 */
const POSITION = /^(\d+)\/(\d+)\/(\w*)\/(\d+-\d+)(?:\/(\d+))?$/;
/** The highest position of an event within its log entry. */
const LAST_IN_ENTRY = 65_535;
const MAY_BE_OLD = "It may pay for a cancel or return from before your switch. Refund only what the older rules have not refunded.";
const BEFORE_START = "It fell due before follow first ran. Refund it unless your shop has done so, by the older rules or under this id.";
const NO_AMOUNT = "Holdfast has no amounts of this payment. Work out what is due, and refund it by hand.";
/** The refusals of a chargeback's cancel that no repetition changes. */
const ORDER_IS_GONE = ["unknown-order", "order-dropped"];

/** For a shop that sends no amounts. */
export interface PaymentsOptions {
  /**
   * `"start"` for a shop that has never refunded by the old rule. Otherwise the time of its switch: a constant, which all its processes
   * have before that time comes.
   */
  since: "start" | Date | (Time & {});
  /** Pays the money back: the whole payment, or else the price of `lines`. It can get a record again, so pay each `id` only once. */
  refund: (record: RefundRecord) => unknown;
  /** Passes a case on to your staff. It can get an `id` again. */
  review: (review: Review) => unknown;
}

/** For a shop that confirms with `paid`. A record without amounts goes to `refund`, or without that function to `review`. */
export interface PartsOptions extends Omit<PaymentsOptions, "refund">, Partial<Pick<PaymentsOptions, "refund">> {
  /** Makes one refund at your provider. It can get a part again, so pay each `key` only once. */
  refundPart: (part: Part) => unknown;
}

/** What a record refunds from one payment. */
export interface Part {
  payment: string;
  amount: number;
  /** Your idempotency key at the provider. */
  key: string;
  record: RefundRecord;
}

/** A payment, and what it was made for. */
export type Notice = ConfirmOrder & { payment: string } & ({ paid: Paid } | { if_units: number });

/** A case that needs a person: a record that the shop cannot pay by itself, a gap in history, or a restore. */
export interface Review {
  id: string;
  /** What to check. Its words may change. */
  text: string;
  record?: RefundRecord;
}

export interface FollowOptions extends CallOptions {
  /** What `save` got last. Undefined or null at the first start. If `since` has passed by then, the records so far go to `review`. */
  position: string | undefined | null;
  /** Stores the position. It is called after your functions have succeeded. */
  save: (position: string) => unknown;
  /** `false` ends when it has caught up. */
  follow?: boolean;
}

/** Call `confirm` for each payment notice, and keep either `follow` running or pass each webhook to `handle`. A cancel needs no code. */
export class Payments {
  readonly #caller: Caller;
  readonly #orders: Orders;
  readonly #sinceMs: number;
  readonly #refund: PartsOptions["refund"];
  readonly #refundPart: PartsOptions["refundPart"] | undefined;
  readonly #review: PaymentsOptions["review"];

  constructor(caller: Caller, orders: Orders, options: (PaymentsOptions & Partial<PartsOptions>) | PartsOptions) {
    const { since, refund, refundPart, review } = only(options, "since", "refundPart", "refund", "review");
    if ([refund ?? refundPart, refundPart ?? refund, review].some((given) => typeof given !== "function"))
      throw new UsageError("Pass the functions review, and refundPart or refund.");
    this.#caller = caller;
    this.#orders = orders;
    this.#sinceMs = since === "start" ? 0 : Math.max(0, unixMs('Unless it is "start", since', since));
    this.#refund = refund;
    this.#refundPart = refundPart;
    this.#review = review;
  }

  /**
   * Returns the confirmed order, or undefined if the payment gets no goods now and its money is taken care of. After an error, let the
   * notice come again. It throws a `RefusedError` with `refundRequired` only for a refund that falls under the old rule.
   */
  async confirm(id: string, notice: Notice, options?: CallOptions): Promise<Order | undefined> {
    if ((notice?.paid ?? notice?.if_units) === undefined) throw new UsageError("Say what the payment was made for: pass paid or if_units.");
    try {
      // `Orders.confirm` refuses a payment that is undefined.
      const order = await this.#orders.confirm(id, { ...notice, payment: notice.payment }, options);
      await this.#payUnlisted(order.refund, options?.signal);
      return order;
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
      if (!this.#isOurs(error.refund) && error.problem.refund_required !== false) throw error;
      await this.#payUnlisted(error.refund, options?.signal);
      return undefined;
    }
  }

  /**
   * For a payment whose money has left: by a chargeback, or a whole refund in your provider's dashboard. It cancels what that payment has
   * bought, also after an exchange, and refunds nothing from it. `id` is the order of its checkout. After an error, call it again.
   */
  async chargeback(id: string, payment: string, options: CallOptions = {}): Promise<void> {
    const { signal } = only(options, "signal");
    try {
      await this.#orders.cancel(id, { settled: true, payment, anyAge: true, signal });
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
      // Another payment has bought the order.
      if (error.code === "order-state" && error.problem.pointer === "/payment") return;
      if (ORDER_IS_GONE.includes(error.code ?? "")) {
        const text = `The money of ${payment} has left, but Holdfast does not have its order ${id}. Void what it has bought.`;
        return void (await this.#review({ id: `chargeback-${payment}`, text }));
      }
      const next = error.code === "order-replaced" && (await this.#orders.get(id, { signal })).replaced_by;
      if (!next) throw error;
      await this.chargeback(next, payment, options);
    }
  }

  /**
   * Handles each record from `position` on, one after another. It throws if a function of yours throws, or if no node serves the feed for
   * `retryForMs`. Then call it again with the stored position. After a restore it calls `review`, and goes on.
   */
  async follow(options: FollowOptions): Promise<void> {
    const { position, save, follow, signal } = only(options, "position", "save", "follow", "signal");
    if (!("position" in options) || typeof save !== "function") throw new UsageError("Pass the stored position, and the function save.");
    let { doneMs, clusterId, after, started } = this.#parse(position);
    for (;;) {
      const [admin, { first_index: from, next_index: next }] = await this.#begin(signal);
      started ??= this.#sinceMs === 0 ? 0 : next;
      const tail = started ? `/${started}` : "";
      const isFresh = !after;
      if (isFresh) {
        after = `${Math.max(from - 1, 0)}-${LAST_IN_ENTRY}`;
        // At once, so that the next start notices another `since`.
        await save(`${this.#sinceMs}/${doneMs}//${after}${tail}`);
      }
      const feed = new Feed(this.#caller, { refunds: true, imported: false, follow }, { after, clusterId, signal }, admin);
      const store = () => save(`${this.#sinceMs}/${doneMs}/${feed.clusterId ?? ""}/${feed.lastId}${tail}`);
      try {
        for await (const event of feed) {
          if (!(await this.#handle(event, doneMs, started, signal))) continue;
          if (refundOf(event)) doneMs = Date.parse(event.at);
          await store();
        }
        return void (await store());
      } catch (error) {
        if (!isRestore(error) || (isFresh && !feed.clusterId)) throw error;
      }
      // Restored history has the same records up to its end. New ones are later than all that were handled, unless a clock is wrong.
      const now = (await this.#caller.reply({ ...prepare("readTime", {}, { signal }), admin })).body as ServerTime;
      if (now.now_ms < doneMs) doneMs = this.#sinceMs;
      const text =
        `The cluster was restored. Refunds go on from ${new Date(doneMs).toISOString()}. ` +
        "Compare the list of refunds with your own: an order that you have refunded may be valid again.";
      await this.#review({ id: `restore-${feed.clusterId ?? ""}-${feed.lastId}`, text });
      [clusterId, after] = [undefined, undefined];
    }
  }

  /** Handles the event of a webhook, as `follow` would. It ignores all types but `refund-due` and `history-gap`. */
  async handle(event: FeedEvent): Promise<void> {
    await this.#handle(event, this.#sinceMs, 0);
  }

  /** For a shop that switches: whether its old code must refund this cancel. Pass the response of the cancel, or its event. */
  async usesOldRule(cancel: Order | FeedEvent, options: CallOptions = {}): Promise<boolean> {
    if (!("type" in cancel)) return !this.#isOurs(cancel.refund);
    // The upgrade of the cluster may have ended after the time of the switch.
    return Date.parse(cancel.at) < this.#sinceMs || cancel.index < (await this.#begin(only(options, "signal").signal))[1].first_index;
  }

  #isOurs(record: RefundRecord | null | undefined): record is RefundRecord {
    return !!record && Date.parse(record.at) >= this.#sinceMs;
  }

  async #payUnlisted(record: RefundRecord | null | undefined, signal?: AbortSignal): Promise<void> {
    if (this.#isOurs(record) && record.only_here) await this.#pay(record, signal);
  }

  async #pay(record: RefundRecord, signal?: AbortSignal, started = 0): Promise<void> {
    const isEarly = record.index < started && record.payments.length > 0;
    const text = record.check || (isEarly && BEFORE_START) || ((await this.#mayBeOld(record, signal)) && MAY_BE_OLD);
    if (text) return void (await this.#review({ id: record.id, text, record }));
    // Nothing is due: the money has left already, or a later record has taken this one's place.
    if (record.payments.length === 0) return;
    const parts = (record.parts ?? []).map((part) => ({ ...part, payment: part.payment ?? "", record }));
    if (this.#refundPart && parts.length > 0) for (const part of parts) await this.#refundPart(part);
    else if (this.#refund) await this.#refund(record);
    else await this.#review({ id: record.id, text: NO_AMOUNT, record });
  }

  /** Whether it may pay for a cancel from before the switch, which the old rule owes. */
  async #mayBeOld({ order, earlier }: RefundRecord, signal?: AbortSignal): Promise<boolean> {
    if (this.#sinceMs === 0 || !earlier?.length) return false;
    try {
      const [admin] = await this.#begin(signal);
      const ours = (await recordsOf(this.#caller, admin, order, signal)).filter((record) => this.#isOurs(record));
      return !earlier.every((id) => ours.some((record) => record.id === id));
    } catch (error) {
      // A shop that only gets webhooks may have no right to the list.
      if (error instanceof RefusedError && error.code === "forbidden") return true;
      throw error;
    }
  }

  /** Returns whether the event is a record or a gap from `fromMs` on. */
  async #handle(event: FeedEvent, fromMs: number, started: number, signal?: AbortSignal): Promise<boolean> {
    const [record, gap] = [refundOf(event), event.type === "history-gap" ? event.gap : undefined];
    if (!(record || gap) || Date.parse(gap?.dropped_before ?? event.at) < fromMs) return false;
    if (record) await this.#pay(record, signal, started);
    if (!gap) return true;
    const text = `History lacks the log entries ${gap.from} to ${gap.through}. Look in your shop for refunds that fell due in them.`;
    await this.#review({ id: `gap-${gap.from}-${gap.through}`, text });
    return true;
  }

  /** Whether to use the admin listener, and where records begin. The api listener sends less, but only to a key. */
  async #begin(signal: AbortSignal | undefined): Promise<[boolean, RefundRecords]> {
    try {
      if (this.#caller.hasApi) return [false, await recordsBegin(this.#caller, false, signal)];
    } catch (error) {
      if (!(error instanceof RefusedError && error.code === "forbidden" && this.#caller.hasAdmin)) throw error;
    }
    // The feed makes a cluster begin to write records, but the list of this listener does not.
    await new Feed(this.#caller, { refunds: true, imported: false, follow: false }, { signal }, true).forEach(() => {});
    return [true, await recordsBegin(this.#caller, true, signal)];
  }

  #parse(position: FollowOptions["position"]): { doneMs: number; clusterId?: string; after?: string; started?: number } {
    if (position === undefined || position === null) return { doneMs: this.#sinceMs };
    const [, sinceMs, doneMs, clusterId, after, started] = POSITION.exec(position) ?? [];
    if (!after) throw new UsageError("position must be a text that save has got.");
    if (Number(sinceMs) !== this.#sinceMs) {
      const stored = sinceMs === "0" ? '"start"' : new Date(Number(sinceMs)).toISOString();
      throw new UsageError(`This position was stored with since ${stored}. Keep that value, or refunds are lost or paid twice.`);
    }
    return { doneMs: Number(doneMs), clusterId: clusterId || undefined, after, started: Number(started ?? 0) };
  }
}

/** A restored cluster that has not reached the position yet refuses it, before it says which cluster it is. */
function isRestore(error: unknown): boolean {
  return error instanceof ClusterChangedError || (error instanceof RefusedError && error.problem.pointer === "header/last-event-id");
}
