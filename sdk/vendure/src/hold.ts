// Gives a cart its hold. This runs inside a transaction that may roll back, so each step must find what an earlier one left behind.

import { createHash } from "node:crypto";
import { type Order, type Orders, RefusedError } from "holdfast-sdk";
import { surplus, type Units } from "./goods.js";
import { MAX_ENDED_HOLDS } from "./limits.js";

export interface Cart {
  /** Vendure's code of the order. */
  code: string;
  buyer: string;
  lines: Units[];
  /** Whether the cart may take this offer of a line. */
  mayAdopt(offer: Order): Promise<boolean>;
}

export interface Hold {
  holdId: string | null;
  /** Part of the idempotency key. The key of an ended hold is used up. */
  attempt: number;
  expiresAt?: string | null;
}

/** Keeps, adopts, replaces or creates the hold. `last` is the last committed result. A refusal leaves the old hold as it was. */
export async function hold(orders: Pick<Orders, "get" | "page" | "create">, cart: Cart, last: Hold, signal?: AbortSignal): Promise<Hold> {
  const { code, buyer, lines } = cart;
  const known = await held(orders, last.holdId, signal);
  const result = (order: Order, attempt = last.attempt) => ({ holdId: order.id, attempt, expiresAt: order.expires_at });
  if (known && fits(known, cart)) return result(known);

  // An offer cannot be replaced. It stays the buyer's until it expires.
  let old = known && !isOffer(known) ? known : undefined;
  for (const order of (await orders.page({ buyer, status: "held" }, { signal })).orders) {
    const isOwn = order.reference === code;
    if (fits(order, cart) && (isOwn || (isOffer(order) && (await cart.mayAdopt(order))))) return result(order);
    if (isOwn) old ??= order;
  }

  const request = { buyer, lines, reference: code, ...(old && { replaces: old.id }) };
  for (let attempt = last.attempt; attempt <= last.attempt + MAX_ENDED_HOLDS; attempt++) {
    const order = await orders.create(request, { idempotencyKey: `${code}/${attempt}/${digest(request)}`, signal });
    if (order.status === "held") return result(order, attempt);
    if (order.status === "confirmed") throw new Error(`Holdfast's order ${order.id} is confirmed before its payment.`);
  }
  throw new Error(`More than ${MAX_ENDED_HOLDS} holds of this order have ended.`);
}

/** The order, if it is still held. */
export async function held(orders: Pick<Orders, "get">, id: string | null, signal?: AbortSignal): Promise<Order | undefined> {
  try {
    const order = id === null ? undefined : await orders.get(id, { signal });
    return order?.status === "held" ? order : undefined;
  } catch (error) {
    if (error instanceof RefusedError && error.code === "unknown-order") return undefined;
    throw error;
  }
}

export function fits(order: Order, { buyer, lines }: Pick<Cart, "buyer" | "lines">): boolean {
  return order.buyer === buyer && surplus(order.lines, lines).length === 0 && surplus(lines, order.lines).length === 0;
}

export function isOffer(order: Order): boolean {
  return order.node === 0;
}

export function digest(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 32);
}
