// What the outbox sends. Each call may be repeated, also by two processes at once.

import { type Orders, RefusedError } from "holdfast-sdk";
import { type Goods, linesOf, surplus } from "./goods.js";
import { digest } from "./hold.js";

/** Returns false if the payment must be refunded. Any error leaves that open. */
export async function confirm(orders: Pick<Orders, "confirm">, id: string, payment: string, signal?: AbortSignal): Promise<boolean> {
  try {
    await orders.confirm(id, { payment }, { signal });
    return true;
  } catch (error) {
    if (error instanceof RefusedError && typeof error.problem.refund_required === "boolean") return !error.refundRequired;
    throw error;
  }
}

/** Cancels the units that a confirmed order has beyond `wanted`. */
export async function reduce(orders: Pick<Orders, "get" | "cancel" | "cancelUnits">, id: string, wanted: Goods, signal?: AbortSignal) {
  const order = await orders.get(id, { signal });
  if (order.status === "held") throw new Error("This node has not applied the confirm yet.");
  const extra = surplus(order.lines, wanted);
  if (order.status !== "confirmed" || extra.length === 0) return;
  if (linesOf(wanted).length === 0) return void (await orders.cancel(id, { anyAge: true, signal }));
  // The key names the units before the return. Of two returns that were computed from the same units, only one takes effect.
  await orders.cancelUnits(id, extra, { anyAge: true, idempotencyKey: `${id}/${digest(linesOf(order.lines))}`, signal });
}

/** Ends a hold, unless it has ended. */
export async function release(orders: Pick<Orders, "release">, id: string | null, signal?: AbortSignal): Promise<void> {
  try {
    if (id !== null) await orders.release(id, { signal });
  } catch (error) {
    if (!(error instanceof RefusedError && ["order-state", "hold-expired", "unknown-order"].includes(error.code ?? ""))) throw error;
  }
}
