// The calls of lines, and of places in them.

import type { Caller } from "./caller.js";
import { needsRound, withRound } from "./drand.js";
import { RefusedError } from "./errors.js";
import { POLL_PAUSE_MS } from "./limits.js";
import { type CallOptions, only, whole } from "./options.js";
import { sleep } from "./pace.js";
import { walk } from "./pages.js";
import * as plain from "./plain.js";
import { prepare } from "./request.js";
import { timers } from "./timers.js";
import type { JoinLine, LineBoard, LinePlace, ListPlacesQuery, PlacePage, ReadRollQuery, RollPage, SetLine } from "./types.js";

export interface WaitOptions extends CallOptions {
  /** Default: no limit. */
  timeoutMs?: number;
  /** Goes on waiting when the place is `final`, for a cancellation or new stock. */
  pastFinal?: boolean;
}

export class Lines extends plain.Lines {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    super(caller);
    this.#caller = caller;
  }

  /** Joins the line of a SKU, or with `choices` that of a sale. It can be repeated: a buyer who has a place gets that place. */
  join(sku: string, body: JoinLine, options?: CallOptions): Promise<LinePlace> {
    return this.#caller.call("joinLine", { id: sku, body }, options);
  }

  /** The public board. */
  board(sku: string, options?: CallOptions): Promise<LineBoard> {
    return this.#caller.call("readBoard", { id: sku }, options);
  }

  /** One page of the public roll. Its `next` is `from` of the next one. */
  roll(sku: string, query: ReadRollQuery = {}, options?: CallOptions): Promise<RollPage> {
    return this.#caller.call("readRoll", { id: sku, query }, options);
  }

  /**
   * Gives a SKU a line, or replaces the settings of its line. For operators. The beacon `drand` becomes the first round of drand that is
   * ten minutes after `draw_at`, and only that round's signature draws the line.
   */
  async set(sku: string, body: SetLine, options?: CallOptions): Promise<LineBoard> {
    const rounded = body && needsRound(body) ? withRound(body) : undefined;
    // A line that has this text already keeps it, because its beacon cannot change once a buyer has joined.
    const isNew = rounded && (await this.#beacon(sku, options)) !== body.beacon;
    return this.#caller.call("setLine", { id: sku, body: isNew ? rounded : body }, options);
  }

  async #beacon(sku: string, options?: CallOptions): Promise<string | null | undefined> {
    try {
      const { body } = await this.#caller.reply({ ...prepare("readBoard", { id: sku }, options), admin: true });
      return (body as LineBoard).draw?.beacon;
    } catch (error) {
      if (error instanceof RefusedError) return undefined;
      throw error;
    }
  }

  /** Draws a line with the public number that its beacon names. For operators. */
  draw(sku: string, beacon: string, options?: CallOptions): Promise<LineBoard> {
    return this.#caller.call("drawLine", { id: sku, body: { beacon } }, options);
  }

  /** Ends a line for ever, and forgets its places. Its orders stay. For operators. */
  end(sku: string, options?: CallOptions): Promise<LineBoard> {
    return this.#caller.call("endLine", { id: sku }, options);
  }
}

export class Places {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  get(id: string, options?: CallOptions): Promise<LinePlace> {
    return this.#caller.call("readPlace", { id }, options);
  }

  /** The place when it waits no more or is `final`, or as it is after `timeoutMs`. For a few buyers: a crowd reads the board instead. */
  async wait(id: string, options: WaitOptions = {}): Promise<LinePlace> {
    const { timeoutMs, pastFinal, signal } = only(options, "timeoutMs", "pastFinal", "signal");
    const waitUntil = timers.now() + (timeoutMs === undefined ? Infinity : whole("timeoutMs", timeoutMs, 0));
    // A node would delay its answer for a place that is final already.
    let place = await this.get(id, { signal });
    while (place.status === "waiting" && (pastFinal || !place.final) && timers.now() < waitUntil) {
      await sleep(POLL_PAUSE_MS, signal);
      place = await this.#caller.call("readPlace", { id, waitUntil }, { signal });
    }
    return place;
  }

  /** Leaves the line. If the turn came first, that is refused with `place-state`: release the order instead. */
  leave(id: string, options?: CallOptions): Promise<LinePlace> {
    return this.#caller.call("leaveLine", { id }, options);
  }

  /** Lowers the quantity of a waiting place, which keeps its turn. */
  lower(id: string, quantity: number, options?: CallOptions): Promise<LinePlace> {
    return this.#caller.call("lowerPlace", { id, body: { quantity } }, options);
  }

  /** Lets a waiting place take other goods too, and keeps its turn. Pass all its choices: only one that is finally sold out can go. */
  choose(id: string, choices: string[], options?: CallOptions): Promise<LinePlace> {
    return this.#caller.call("changeChoices", { id, body: { choices } }, options);
  }

  /** A buyer's latest place in the line of a SKU, if there is one. */
  async find(sku: string, buyer: string, options?: CallOptions): Promise<LinePlace | undefined> {
    return (await this.page(sku, { buyer }, options)).places.at(-1);
  }

  /** Removes a buyer's place for good, which the public record shows. For shops. */
  remove(sku: string, buyer: string, options?: CallOptions): Promise<LinePlace> {
    return this.#caller.call("removePlace", { id: sku, query: { buyer } }, options);
  }

  /** One page of the places of a line, by ticket. Without `buyer` it needs the admin listener. */
  page(sku: string, query: ListPlacesQuery = {}, options?: CallOptions): Promise<PlacePage> {
    return this.#caller.call("listPlaces", { id: sku, query }, options);
  }

  /** The places of all pages, for `for await`. */
  list(sku: string, query: ListPlacesQuery = {}, options?: CallOptions): AsyncGenerator<LinePlace, void> {
    const read = (from: number | undefined) => this.page(sku, { ...query, from }, options);
    return walk(query.from ?? undefined, read, (page) => page.places);
  }
}
