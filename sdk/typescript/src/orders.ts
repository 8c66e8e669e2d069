// The calls of orders.

import { placeAll } from "./batch.js";
import type { Caller } from "./caller.js";
import { type HoldfastError, UsageError } from "./errors.js";
import { CONFIRMS, CREATES } from "./joined.js";
import { Joiner } from "./joiner.js";
import { MAX_AMOUNT, MAX_BATCH_ORDERS } from "./limits.js";
import { type CallOptions, type KeyedOptions, only, visible, type WithKey, whole } from "./options.js";
import { complete, walk } from "./pages.js";
import * as plain from "./plain.js";
import { keyed, orderIdentity, orderKey, prepare, unixMs } from "./request.js";
import { traced } from "./trace.js";
import { isObject } from "./transport.js";
import type {
  CancelOrder,
  ConfirmOrder,
  CreateOrder,
  HonourOrder,
  ListOrdersQuery,
  Order,
  OrderHistory,
  OrderList,
  ReturnLine,
  Time,
} from "./types.js";

/** An accepted order. It is durable on a majority of nodes. */
export interface PlacedOrder extends Order {
  /** Whether an earlier attempt or call with the same key had placed it. Then look at `status`: it may have ended. */
  replayed: boolean;
}

/** A node refuses one with `replaces`, a field that belongs to it, or `house`. Pass that to `create`. */
export interface BatchOrder extends CreateOrder {
  /** Only a hold may lack it, and then gets a random one. */
  idempotency_key?: string;
}

export interface CancelOptions extends CallOptions {
  /** Also cancel an order that is older than the cluster's cancel window, which is refused with `unknown-order` otherwise. */
  anyAge?: boolean;
  /** `false` keeps the units off sale: it takes them out of the stock, or blocks their seats. `true` sells even house seats. */
  restock?: boolean;
  /** The money has left already, by a chargeback or a refund at the provider. The record then has nothing to pay. */
  settled?: boolean;
  /** With `settled`: only the money of this payment has left. */
  payment?: string;
}

const CANCEL_OPTIONS = ["anyAge", "restock", "settled", "payment", "signal"] as const;

export interface ExtendOptions extends CallOptions {
  /** For shops: the hold lasts at least until this time, such as the end of the checkout. A time that is too late is refused. */
  until?: Time | Date;
}

/** After an `OutcomeUnknownError`, make the same call again, with the error's `idempotencyKey` if it has one. None happens twice. */
export class Orders extends plain.Orders {
  readonly #caller: Caller;
  readonly #creates: Joiner;
  readonly #confirms: Joiner;

  constructor(caller: Caller) {
    super(caller);
    this.#caller = caller;
    this.#creates = new Joiner(caller, CREATES);
    this.#confirms = new Joiner(caller, CONFIRMS);
  }

  /** For the tests of this package, which does not export the class. See `Joiner.gather`. */
  static gather(orders: Orders, calls: number): void {
    orders.#creates.gather(calls);
    orders.#confirms.gather(calls);
  }

  /**
   * Holds units, or buys them with `confirm`: all lines or none, and at most once for a buyer and a key. A line may name `seats`.
   * With `replaces` that order ends in the same step, and keeps its payment. A refusal leaves it as it was.
   * Send `if_units` with it: if the order no longer has so many units, the refusal is `order-stale`. Send `if_held` to edit a cart.
   * To exchange a paid order, state the new lines' `value`. Without `confirm`, the exchange is a hold that waits for its surcharge.
   * A buyer's token can replace only her offer from a line, with no more units than she was offered.
   */
  async create(order: CreateOrder, options: KeyedOptions = {}): Promise<PlacedOrder> {
    const { idempotencyKey: given, signal } = only(options, "idempotencyKey", "signal");
    const idempotencyKey = orderKey(order, "idempotencyKey", given);
    const identity = orderIdentity(visible("buyer", order?.buyer), idempotencyKey);
    checkReplaces(order);
    const request = prepare("createOrder", { body: order, idempotencyKey }, { signal });
    request.identity = identity;
    // A cluster without keys takes the orders of staff only there.
    request.admin = !!order.entered && this.#caller.hasAdmin;
    const { body, isReplay } = await this.#caller.reply(request, this.#creates);
    return Object.assign(body as Order, { replayed: isReplay });
  }

  /** Places up to 8,192 independent orders. Returns for each the order, or the error that `create` would throw. */
  async createMany(orders: readonly BatchOrder[], options: CallOptions = {}): Promise<(Order | HoldfastError)[]> {
    if (!Array.isArray(orders) || orders.length > MAX_BATCH_ORDERS)
      throw new UsageError(`Pass a list of up to ${MAX_BATCH_ORDERS} orders.`);
    orders.forEach(checkReplaces);
    const withKeys = orders.map((order) => ({ ...order, idempotency_key: orderKey(order, "idempotency_key", order.idempotency_key) }));
    return orders.length === 0 ? [] : traced("createOrders", (trace) => placeAll(this.#caller, withKeys, options, trace));
  }

  get(id: string, options?: CallOptions): Promise<Order> {
    return this.#caller.call("readOrder", { id }, options);
  }

  /** What happened to an order, oldest first. For viewers and staff, on the admin listener. */
  history(id: string, options?: CallOptions): Promise<OrderHistory> {
    return this.#caller.call("readOrderHistory", { id }, options);
  }

  /** One page of orders, newest first. Without `buyer` it needs the admin listener. */
  page(query: ListOrdersQuery = {}, options?: CallOptions): Promise<OrderList> {
    return this.#caller.call("listOrders", { query }, options);
  }

  /** The orders of all pages, for `for await`. Throws if history is lost. */
  list(query: ListOrdersQuery = {}, options?: CallOptions): AsyncGenerator<Order, void> {
    const read = (cursor: string | undefined) => this.page({ ...query, cursor }, options);
    return walk(query.cursor ?? undefined, read, (page) => complete(page.orders, page.gaps, "page"));
  }

  /**
   * Sells a held order, which keeps its first payment. `paid` or `if_units` says what that was made for. With `reseat` a late payment
   * accepts other seats. `Payments.confirm` also takes care of a refused payment.
   */
  async confirm(id: string, body?: ConfirmOrder, options?: CallOptions): Promise<Order> {
    // A payment that is undefined by mistake would let a second payment pass.
    if (isObject(body) && "payment" in body) visible("payment", body.payment);
    checkUnits(body, 2 ** 32 - 1);
    // Amounts that are undefined by mistake would let a payment for other goods pass.
    if (isObject(body) && "paid" in body) whole("paid.amount", (body as ConfirmOrder).paid?.amount ?? Number.NaN, 0, MAX_AMOUNT);
    if (body?.reseat !== undefined && typeof body.reseat !== "boolean") throw new UsageError("reseat must be true or false.");
    const request = prepare("confirmOrder", { id, body }, options);
    // An open attempt with other conditions can still spend this payment, so a refusal must wait for it too.
    request.identity = `confirm ${request.target} ${body?.payment ?? ""}`;
    return (await this.#caller.reply(request, this.#confirms)).body as Order;
  }

  /** For staff: confirms an expired order of any age for a payment that Holdfast has not refused. */
  async honour(id: string, body: HonourOrder, options?: CallOptions): Promise<Order> {
    // A cluster without keys takes the calls of staff only there.
    return (await this.#caller.reply({ ...prepare("honourOrder", { id, body }, options), admin: this.#caller.hasAdmin })).body as Order;
  }

  /** Adds the hold time of its SKUs to a hold, once. With `until` the hold lasts at least so long, or it throws. */
  async extend(id: string, options: ExtendOptions = {}): Promise<Order> {
    const { until, signal } = only(options, "until", "signal");
    if (!("until" in options)) return this.#caller.call("extendOrder", { id }, { signal });
    return this.#caller.call("extendOrder", { id, body: { until: new Date(unixMs("until", until)) } }, { signal });
  }

  /** Gives up a held order. Its units go back on sale, unless the answer has `replaced_by`: that order goes on. */
  release(id: string, options?: CallOptions): Promise<Order> {
    return this.#caller.call("releaseOrder", { id }, options);
  }

  /** Cancels a confirmed order. Its units go back on sale. After the refusal `order-replaced` the buyer has other goods: do not refund. */
  async cancel(id: string, options: CancelOptions = {}): Promise<Order> {
    const { signal } = only(options, ...CANCEL_OPTIONS);
    return this.#caller.call("cancelOrder", { id, body: termsOf(options) }, { signal });
  }

  /** Returns some units or named `seats` of a held order, at most once for a key. The order goes on with the rest. */
  releaseUnits(id: string, lines: ReturnLine[], options: WithKey): Promise<Order> {
    return this.#returnUnits("releaseOrder", id, lines, options);
  }

  /** Returns some units or named `seats` of a confirmed order, at most once for a key. The order goes on with the rest. */
  async cancelUnits(id: string, lines: ReturnLine[], options: WithKey & CancelOptions): Promise<Order> {
    const { idempotencyKey, signal, ...terms } = only(options ?? {}, ...CANCEL_OPTIONS, "idempotencyKey");
    return this.#returnUnits("cancelOrder", id, lines, { idempotencyKey, signal }, termsOf(terms));
  }

  async #returnUnits(name: Returning, id: string, lines: ReturnLine[], options: KeyedOptions, terms?: CancelOrder): Promise<Order> {
    // Without lines the node would return the whole order.
    if (!Array.isArray(lines) || lines.length === 0) throw new UsageError("Name at least one line to return.");
    const [idempotencyKey, rest] = keyed(options);
    return this.#caller.call(name, { id, body: { lines: lines.map(withoutJourney), ...terms }, idempotencyKey }, rest);
  }
}

type Returning = "releaseOrder" | "cancelOrder";

function checkReplaces(order: CreateOrder): void {
  if (!isObject(order)) return;
  // An id that is undefined by mistake would give the buyer both orders.
  if ("replaces" in order) visible("replaces", order.replaces);
  checkUnits(order, Number.MAX_SAFE_INTEGER);
}

/** A condition that is undefined by mistake would let a stale form or a payment for other units pass. */
function checkUnits(body: CreateOrder | ConfirmOrder | undefined, most: number): void {
  if (body && typeof body === "object" && "if_units" in body) whole("if_units", body.if_units ?? Number.NaN, 0, most);
}

/** An order's own line may have a journey. An order has each SKU once, so a return names none. */
function withoutJourney(line: ReturnLine): ReturnLine {
  const journey = { from: undefined, to: undefined };
  return isObject(line) ? { ...line, ...journey } : line;
}

function termsOf(options: CancelOptions): CancelOrder | undefined {
  const { anyAge = false, restock, settled = false } = options;
  for (const [name, value] of Object.entries({ anyAge, restock, settled }))
    if (value !== undefined && typeof value !== "boolean") throw new UsageError(`${name} must be true or false.`);
  const terms: CancelOrder = { ...(anyAge && { any_age: true }), ...(restock !== undefined && { restock }), ...(settled && { settled }) };
  // A payment that is undefined by mistake would settle the chain's other payments too.
  if ("payment" in options) terms.payment = visible("payment", options.payment);
  return Object.keys(terms).length > 0 ? terms : undefined;
}
