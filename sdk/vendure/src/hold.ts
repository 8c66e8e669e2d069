// Gives a cart its hold. This runs inside a transaction that may roll back, so each step must find what an earlier one left behind.

import { type Order, type Orders, RefusedError } from "holdfast-sdk";
import { surplus, type Units } from "./goods.js";
import { HOLD_MARGIN_MS, MAX_ENDED_HOLDS, MAX_OTHER_HOLDS } from "./limits.js";
import { isDropped, isRefusal, LONGEST, place, replacing } from "./place.js";

const LONG = { hold_ttl_ms: LONGEST, metadata: { long: true } };
const SHORTAGES = ["buyer-limit", "sold-out", "insufficient-stock"];

export interface Cart {
  /** Vendure's code of the order. */
  code: string;
  buyer: string;
  lines: Units[];
  /** Whether it gets the longest hold that its SKUs allow. */
  isLong?: boolean;
  /** Whether the cart may take this offer of a line. */
  mayAdopt(offer: Order): Promise<boolean>;
  /** Whether the cart may end this hold of another cart of its buyer. */
  mayTakeOver(hold: Order): Promise<boolean>;
}

export interface Hold {
  holdId: string | null;
  /** Part of the idempotency key. The key of an ended hold is used up. */
  attempt: number;
  expiresAt?: string | null;
}

/** Keeps, adopts, replaces or creates the hold. `last` is the last committed result. A refusal leaves the old hold as it was. */
export async function hold(orders: Pick<Orders, "get" | "page" | "create">, cart: Cart, last: Hold, signal?: AbortSignal): Promise<Hold> {
  const known = await held(orders, last.holdId, signal);
  const serves = (order: Order) => fits(order, cart) && (!cart.isLong || isLong(order) || isOffer(order));
  if (known && serves(known)) return result(known, last.attempt);

  // A cart does not replace an offer. It stays the buyer's until it expires.
  let old = known && !isOffer(known) ? known : undefined;
  const others: Order[] = [];
  for (const order of (await orders.page({ buyer: cart.buyer, status: "held" }, { signal })).orders) {
    const isOwn = order.reference === cart.code;
    if (serves(order) && (isOwn || (isOffer(order) && (await cart.mayAdopt(order))))) return result(order, last.attempt);
    if (isOwn) old ??= order;
    else if (!isOffer(order) && !isLong(order)) others.push(order);
  }

  try {
    return await create(orders, cart, old, last.attempt, signal);
  } catch (error) {
    // Only the longer time was refused.
    if (old && fits(old, cart) && isRefusal(error)) return result(old, last.attempt);
    if (old || !(error instanceof RefusedError && SHORTAGES.includes(error.code ?? ""))) throw error;
    // Her own hold may be in the way. The replacement keeps its deadline, so changing carts gains no time.
    for (const other of others.slice(0, MAX_OTHER_HOLDS)) {
      if (!(await cart.mayTakeOver(other))) continue;
      try {
        return await create(orders, cart, other, last.attempt, signal);
      } catch (next) {
        if (!(next instanceof RefusedError)) throw next;
      }
    }
    throw error;
  }
}

async function create(orders: Pick<Orders, "create">, cart: Cart, old: Order | undefined, first: number, signal?: AbortSignal) {
  const { code, buyer, lines } = cart;
  // Without `if_held`, a hold that was paid since its read would get a pending exchange, and the cart's payment would end that order.
  const request = { buyer, lines, reference: code, ...(old && { ...replacing(old), if_held: true }), ...(cart.isLong && LONG) };
  for (let attempt = first; attempt <= first + MAX_ENDED_HOLDS; attempt++) {
    const order = await place(orders, request, `${code}/${attempt}`, signal);
    if (order.status === "held") return result(order, attempt);
    if (order.status === "confirmed") throw new Error(`Holdfast's order ${order.id} is confirmed before its payment.`);
  }
  throw new Error(`More than ${MAX_ENDED_HOLDS} holds of this order have ended.`);
}

function result(order: Order, attempt: number): Hold {
  return { holdId: order.id, attempt, expiresAt: order.expires_at };
}

/** Makes a hold last until `untilMs`, or as long as Holdfast allows. `nowMs` is a cluster time from before the call. */
export async function prolong(orders: Pick<Orders, "extend">, id: string, untilMs: number, nowMs: number, signal?: AbortSignal) {
  const extend = (ms: number) => orders.extend(id, { until: new Date(ms), signal });
  try {
    return await extend(untilMs);
  } catch (error) {
    const limit = error instanceof RefusedError && error.code === "malformed" && error.problem.limit;
    if (typeof limit !== "number") throw error;
    return extend(nowMs + limit - HOLD_MARGIN_MS);
  }
}

/** The order, if it is still held. A drop of history never takes such an order. */
export async function held(orders: Pick<Orders, "get">, id: string | null, signal?: AbortSignal): Promise<Order | undefined> {
  try {
    const order = id === null ? undefined : await orders.get(id, { signal });
    return order?.status === "held" ? order : undefined;
  } catch (error) {
    if (isDropped(error) || (error instanceof RefusedError && error.code === "unknown-order")) return undefined;
    throw error;
  }
}

export function fits(order: Order, { buyer, lines }: Pick<Cart, "buyer" | "lines">): boolean {
  return order.buyer === buyer && surplus(order.lines, lines).length === 0 && surplus(lines, order.lines).length === 0;
}

export function isOffer(order: Order): boolean {
  return order.node === 0;
}

function isLong(order: Order): boolean {
  return order.metadata?.long === true;
}
