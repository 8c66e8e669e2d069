// Sends one new order, in the form that the nodes accept.

import { createHash } from "node:crypto";
import { type CreateOrder, type Order, type Orders, type Problem, RefusedError } from "holdfast-sdk";
import { total } from "./goods.js";
import { HOLD_MARGIN_MS } from "./limits.js";

/** As `hold_ttl_ms`: the longest that the SKUs allow. A shop's key cannot read that setting, but a refusal names it. */
export const LONGEST = Number.MAX_SAFE_INTEGER;

/** The fields that replace this order. They are refused if a part of it was returned since it was read. */
export function replacing(old: Order): Pick<CreateOrder, "replaces" | "if_units"> {
  return { replaces: old.id, if_units: total(old.lines) };
}

/** The idempotency key is `prefix` and a digest of the request. */
export async function place(orders: Pick<Orders, "create">, request: CreateOrder, prefix: string, signal?: AbortSignal): Promise<Order> {
  try {
    return await orders.create(request, { idempotencyKey: `${prefix}/${digest(request)}`, signal });
  } catch (error) {
    const next = error instanceof RefusedError && error.code === "malformed" && amend(request, error.problem);
    if (!next) throw error;
    return place(orders, next, prefix, signal);
  }
}

/** Each result asks for less than the request, so the repetitions end. */
function amend(request: CreateOrder, { pointer, limit }: Problem): CreateOrder | undefined {
  // Nodes of the previous release do not know this field, and never let a hold replace a paid order.
  if (pointer === "/if_held" && request.if_held) return { ...request, if_held: undefined };
  if (pointer !== "/hold_ttl_ms" || typeof limit !== "number" || !request.hold_ttl_ms || limit >= request.hold_ttl_ms) return;
  const time = request.replaces ? limit - HOLD_MARGIN_MS : limit;
  // 0 would confirm the order.
  return { ...request, hold_ttl_ms: time > 0 ? time : undefined };
}

/** Whether Holdfast does not sell these units to this buyer. Any other error is a fault or a race, and another try may succeed. */
export function isRefusal(error: unknown): error is RefusedError {
  if (!(error instanceof RefusedError) || !error.code) return false;
  if (["hold-expired", "order-state", "order-replaced", "older-member"].includes(error.code)) return false;
  return error.problem.status === 409 || error.code === "unknown-sku" || error.code === "malformed";
}

/** Whether the refusal lasts only until the sale is resumed, so that it is no reason for a refund. */
export function isPaused(error: unknown): boolean {
  return error instanceof RefusedError && error.code === "closed" && error.problem.rule === "paused";
}

/** Whether an operator has dropped the order with old history. It may have been paid, so this is no reason for a refund. */
export function isDropped(error: unknown): boolean {
  return error instanceof RefusedError && error.code === "order-dropped";
}

/** What a person must check, if Holdfast cannot tell whether a refused payment is to be refunded, as after a restore. */
export function doubtOf(error: unknown): string | undefined {
  return (error instanceof RefusedError && error.refund?.check) || undefined;
}

export function digest(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 32);
}
