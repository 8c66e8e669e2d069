// The calls of lines, and of places in them.

import type { Caller } from "./caller.js";
import { needsRound, withRound } from "./drand.js";
import { RefusedError } from "./errors.js";
import { POLL_PAUSE_MS } from "./limits.js";
import { type CallOptions, only, whole } from "./options.js";
import { sleep } from "./pace.js";
import { walk } from "./pages.js";
import { prepare } from "./request.js";
import { timers } from "./timers.js";
import type {
  JoinLine,
  LineBoard,
  LinePlace,
  ListPlacesQuery,
  PlacePage,
  ReadRollQuery,
  Removals,
  RemoveBuyers,
  RollPage,
  SetLine,
  SetNotice,
  TagGroups,
} from "./types.js";

export interface WaitOptions extends CallOptions {
  /** Default: no limit. */
  timeoutMs?: number;
  /** Goes on waiting when the place is `final`, for a cancellation or new stock. */
  pastFinal?: boolean;
}

export interface LineOptions extends CallOptions {
  /** The presale whose line is meant. Default: the SKU's own line. */
  presale?: string | null;
}

export interface LeaveOptions extends CallOptions {
  /** Also leaves a place with `confirm` that has got its order. */
  keepOrder?: boolean;
}

/** The parts of a call that name a line, and the call's other options. */
function named(id: string, options: LineOptions = {}): [{ id: string; query: { presale?: string } }, CallOptions] {
  const { presale, signal } = only(options, "presale", "signal");
  return [{ id, query: { presale: presale ?? undefined } }, { signal }];
}

export class Lines {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** Joins the line of a SKU, or with `choices` that of a sale. It can be repeated: a buyer who has a place gets that place. */
  join(sku: string, body: JoinLine, options?: CallOptions): Promise<LinePlace> {
    return this.#caller.call("joinLine", { id: sku, body }, options);
  }

  /** The public board. */
  async board(sku: string, options?: LineOptions): Promise<LineBoard> {
    return this.#caller.call("readBoard", ...named(sku, options));
  }

  /** One page of the public roll. Its `next` is `from` of the next one. */
  roll(sku: string, query: ReadRollQuery = {}, options?: CallOptions): Promise<RollPage> {
    // A front caches only this order of the parameters.
    return this.#caller.call("readRoll", { id: sku, query: { presale: undefined, ...query } }, options);
  }

  /**
   * Gives a SKU or a presale a line, or replaces the settings of its line. For operators. The beacon `drand` becomes the first round of
   * drand that is ten minutes after `draw_at`, and only that round's signature draws the line.
   */
  async set(sku: string, body: SetLine, options?: LineOptions): Promise<LineBoard> {
    const [line, rest] = named(sku, options);
    const rounded = body && needsRound(body) ? withRound(body) : undefined;
    // A line that has this text already keeps it, because its beacon cannot change once a buyer has joined.
    const isNew = rounded && (await this.#beacon(sku, options)) !== body.beacon;
    return this.#caller.call("setLine", { ...line, body: isNew ? rounded : body }, rest);
  }

  async #beacon(sku: string, options?: LineOptions): Promise<string | null | undefined> {
    try {
      const { body } = await this.#caller.reply({ ...prepare("readBoard", ...named(sku, options)), admin: true });
      const board = body as LineBoard;
      return board.ended ? undefined : board.draw?.beacon;
    } catch (error) {
      if (error instanceof RefusedError) return undefined;
      throw error;
    }
  }

  /** Draws a line with the public number that its beacon names. For operators. */
  async draw(sku: string, beacon: string, options?: LineOptions): Promise<LineBoard> {
    const [line, rest] = named(sku, options);
    return this.#caller.call("drawLine", { ...line, body: { beacon } }, rest);
  }

  /** Ends a line, and forgets its places. Its orders stay. For operators. */
  async end(sku: string, options?: LineOptions): Promise<LineBoard> {
    return this.#caller.call("endLine", ...named(sku, options));
  }

  /** Removes up to 1,000 buyers, so that they cannot join again, or takes that back. The public record shows it. For operators. */
  async removeBuyers(sku: string, body: RemoveBuyers, options?: LineOptions): Promise<Removals> {
    const [line, rest] = named(sku, options);
    return this.#caller.call("removeBuyers", { ...line, body }, rest);
  }

  /** The largest groups of places that share a tag. For operators. */
  async tags(sku: string, options?: LineOptions): Promise<TagGroups> {
    return this.#caller.call("readTags", ...named(sku, options));
  }

  /** Posts a notice on the public board, in place of any earlier one. For operators. */
  async setNotice(sku: string, body: SetNotice, options?: LineOptions): Promise<LineBoard> {
    const [line, rest] = named(sku, options);
    return this.#caller.call("setNotice", { ...line, body }, rest);
  }

  /** Takes the notice off the board. For operators. */
  async clearNotice(sku: string, options?: LineOptions): Promise<LineBoard> {
    return this.#caller.call("clearNotice", ...named(sku, options));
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

  /** Leaves the line. A paid order stays, and its buyer can join again. With a held offer it is refused as `place-state`: release that. */
  async leave(id: string, options: LeaveOptions = {}): Promise<LinePlace> {
    const { keepOrder, signal } = only(options, "keepOrder", "signal");
    return this.#caller.call("leaveLine", { id, query: { keep_order: keepOrder || undefined } }, { signal });
  }

  /** Lowers the quantity of a waiting place, which keeps its turn. */
  lower(id: string, quantity: number, options?: CallOptions): Promise<LinePlace> {
    return this.#caller.call("lowerPlace", { id, body: { quantity } }, options);
  }

  /** Lets a waiting place take other goods too, and keeps its turn. Pass all its choices: only one that is finally sold out can go. */
  choose(id: string, choices: string[], options?: CallOptions): Promise<LinePlace> {
    return this.#caller.call("changeChoices", { id, body: { choices } }, options);
  }

  /** A buyer's latest place in a line, if there is one. */
  async find(sku: string, buyer: string, options?: LineOptions): Promise<LinePlace | undefined> {
    const [{ query }, rest] = named(sku, options);
    return (await this.page(sku, { ...query, buyer }, rest)).places.at(-1);
  }

  /** Removes a buyer's place for good, which the public record shows. For shops. */
  async remove(sku: string, buyer: string, options?: LineOptions): Promise<LinePlace> {
    const [{ query }, rest] = named(sku, options);
    return this.#caller.call("removePlace", { id: sku, query: { ...query, buyer } }, rest);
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
