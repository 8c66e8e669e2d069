// The change feed, continued at another node without losing or repeating an event.

import type { Caller } from "./caller.js";
import { ClusterChangedError, ProtocolError, UnavailableError, UsageError } from "./errors.js";
import { FEED_SILENCE_MS, LONGEST_PAUSE_MS } from "./limits.js";
import { type CallOptions, only, whole } from "./options.js";
import { type Pace, sleep } from "./pace.js";
import { prepare, type Request } from "./request.js";
import { MessageReader } from "./sse.js";
import { isObject, parse, type Stream } from "./transport.js";
import type { EventRefundDue, FeedEvent, FollowEventsQuery, RefundRecord, SaleEvent } from "./types.js";

const EVENT_ID = /^\d+-\d+$/;
const CAUGHT_UP = "caught-up";
const IMPORTED = "The next event is of an imported order. Pass imported: false if you ship, refund or send mail, and otherwise true.";

export interface FeedOptions extends CallOptions {
  /** A stored `lastId`: the feed goes on behind it. */
  after?: string;
  /** A stored `clusterId`: the feed of any other cluster is a `ClusterChangedError`. */
  clusterId?: string;
  /** A node that sends nothing for this time is left. Default: 35,000. */
  silenceMs?: number;
}

/**
 * With `follow: false` it ends when it has caught up. Otherwise leave the loop, or abort the signal. It throws if no node serves it for
 * `retryForMs`, and a new loop over the same feed goes on where the last one ended. Ignore types of events that you do not know.
 *
 * It throws a `UsageError` before an imported order, unless its query has `imported`. A reader that ships must not get such an order, and
 * one that counts must not miss it.
 */
export class Feed implements AsyncIterable<FeedEvent> {
  readonly #caller: Caller;
  readonly #request: Request;
  readonly #silenceMs: number;
  readonly #wantsImported: boolean;
  #lastId: string | undefined;
  #beforeLastId: string | undefined;
  #clusterId: string | undefined;

  constructor(caller: Caller, query: FollowEventsQuery, options: FeedOptions, prefersAdmin = caller.hasAdmin) {
    const { after, clusterId, silenceMs, signal } = only(options, "after", "clusterId", "silenceMs", "signal");
    if (after !== undefined && !EVENT_ID.test(after)) throw new UsageError('after must be the id of an event, like "17-0".');
    this.#caller = caller;
    this.#request = prepare("followEvents", { query, headers: { accept: "text/event-stream" } }, { signal });
    // The api listener has the refunds too, but no other events.
    if (query.refunds && !prefersAdmin) this.#request.admin = false;
    this.#silenceMs = whole("silenceMs", silenceMs ?? FEED_SILENCE_MS, 1);
    this.#wantsImported = query.imported === true;
    this.#lastId = after;
    this.#clusterId = clusterId;
  }

  /** The id of the last event, or of the place where the feed began or has caught up. Store it when you have processed the event. */
  get lastId(): string | undefined {
    return this.#lastId;
  }

  /** The cluster whose events these are. */
  get clusterId(): string | undefined {
    return this.#clusterId;
  }

  /**
   * Awaits the handler with one event after another. If it throws, the feed steps back, so the next call begins with that event. A loop
   * cannot do that: it does not tell the feed whether its body has failed.
   */
  async forEach(handler: (event: FeedEvent) => unknown): Promise<void> {
    for await (const event of this) {
      try {
        await handler(event);
      } catch (error) {
        this.#lastId = this.#beforeLastId;
        throw error;
      }
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<FeedEvent, void> {
    const request = this.#request;
    let outage: Pace | undefined;
    for (;;) {
      const headers = { ...request.headers, ...(this.#lastId && { "last-event-id": this.#lastId }) };
      const reply = (await this.#caller.reply({ ...request, headers })) as Stream;
      let [wasServed, hadEvents] = [false, false];
      try {
        for await (const event of this.#read(reply)) {
          if (event === CAUGHT_UP) return;
          wasServed = true;
          if (!event) continue;
          hadEvents = true;
          yield event;
          request.signal?.throwIfAborted();
        }
        request.signal?.throwIfAborted();
        // A node that shuts down ends its streams.
        this.#caller.nodes(request).leave(reply.node, reply.connection.signal.aborted);
      } finally {
        reply.connection.close();
      }
      // A node begins with an id. A proxy without nodes sends an empty feed, so that browsers come back.
      outage = wasServed ? undefined : (outage ?? this.#caller.pace(request));
      if (outage && !(await outage.pause(0))) throw new UnavailableError(`no node serves the feed at ${reply.node}`);
      if (wasServed && !hadEvents) await sleep(LONGEST_PAUSE_MS * Math.random(), request.signal);
    }
  }

  /** The new events of one connection, until it ends, breaks or falls silent. Undefined for an id without a new event. */
  async *#read({ response, connection }: Stream): AsyncGenerator<FeedEvent | typeof CAUGHT_UP | undefined, void> {
    const type = response.headers.get("content-type");
    if (type && !type.startsWith("text/event-stream")) throw new ProtocolError(`${type} came instead of the feed`);
    const clusterId = response.headers.get("holdfast-cluster");
    if (clusterId && this.#clusterId && clusterId !== this.#clusterId) throw new ClusterChangedError(clusterId);
    this.#clusterId ??= clusterId ?? undefined;
    const reader = new MessageReader();
    for (;;) {
      const piece = await connection.within(this.#silenceMs, () => connection.read(response)).catch(() => undefined);
      if (!piece) return;
      for (const message of reader.push(piece)) {
        const event = message.data === undefined ? undefined : asEvent(parse(message.data));
        const id = event ? `${event.index}-${event.position}` : message.id;
        if (id === undefined || !EVENT_ID.test(id)) continue;
        const isNew = isAfter(id, this.#lastId);
        if (isNew && event && "imported" in event && event.imported && !this.#wantsImported) throw new UsageError(IMPORTED);
        if (isNew) [this.#beforeLastId, this.#lastId] = [this.#lastId, id];
        if (message.event === CAUGHT_UP) yield CAUGHT_UP;
        else yield isNew ? event : undefined;
      }
    }
  }
}

/** The event with its exact type, if it is a pause, a postponement, a call-off or the end of one. `FeedEvent` does not list those. */
export function asSaleEvent(event: FeedEvent | SaleEvent): SaleEvent | undefined {
  return event.type.startsWith("sale-") ? (event as SaleEvent) : undefined;
}

/** The record of the event `refund-due`, from the feed or a webhook. `FeedEvent` does not list that event. */
export function refundOf(event: FeedEvent | SaleEvent | EventRefundDue): RefundRecord | undefined {
  return event.type === "refund-due" ? event.refund : undefined;
}

export function asEvent(value: unknown): FeedEvent {
  if (isObject(value) && typeof value.type === "string" && Number.isInteger(value.index) && Number.isInteger(value.position)) {
    return value as unknown as FeedEvent;
  }
  throw new ProtocolError("an event lacks its type, index or position");
}

function isAfter(id: string, other: string | undefined): boolean {
  const [index = 0, position = 0] = id.split("-").map(Number);
  const [otherIndex = -1, otherPosition = 0] = other?.split("-").map(Number) ?? [];
  return index > otherIndex || (index === otherIndex && position > otherPosition);
}
