// The calls for a paid or ended order. Each call may be repeated, also by two processes at once.

import { type Order, type Orders, RefusedError } from "holdfast-sdk";
import { type Goods, linesOf, surplus, total, type Units } from "./goods.js";
import { digest, place, replacing } from "./place.js";

/** The refusals of a release that show that the order is not held. */
const NOT_HELD = ["order-state", "hold-expired", "unknown-order", "order-dropped"];

/** Returns false if this order does not get the payment, as when it lacks some of the `paid` units. Any error leaves that open. */
export async function confirm(
  orders: Pick<Orders, "get" | "confirm">,
  id: string,
  payment: string,
  paid: Goods,
  signal?: AbortSignal,
): Promise<boolean> {
  // The hold may have more units than were paid for, which `reduce` cancels later. For an unknown order, the confirm decides.
  const order = await orders.get(id, { signal }).catch((error) => (error instanceof RefusedError ? undefined : Promise.reject(error)));
  // Its units only shrink, so `if_units` also stops an earlier try that is still under way.
  if ((order?.status === "held" || order?.status === "expired") && surplus(paid, order.lines).length > 0) return false;
  try {
    await orders.confirm(id, { payment, if_units: total(order?.lines ?? linesOf(paid)) }, { signal });
    return true;
  } catch (error) {
    if (error instanceof RefusedError && typeof error.problem.refund_required === "boolean") return !error.refundRequired;
    throw error;
  }
}

/** The newest order of this one's chain of replacements. A transaction that was rolled back may have added to the chain. */
export async function newest(orders: Pick<Orders, "get">, id: string, signal?: AbortSignal): Promise<Order> {
  const order = await orders.get(id, { signal });
  return order.replaced_by ? newest(orders, order.replaced_by, signal) : order;
}

/** The units of a paid order that were cancelled in Holdfast alone. */
export function lost(order: Order, wanted: Goods): Units[] {
  return surplus(wanted, order.status === "cancelled" ? [] : order.lines);
}

/** The units of this order that call-offs have cancelled from `sinceMs` on. None if Holdfast cannot tell, as for an erased buyer. */
export async function calledOff(orders: Pick<Orders, "page">, order: Order, sinceMs: number, signal?: AbortSignal): Promise<Units[]> {
  for (let cursor: string | undefined; !order.erased; ) {
    const page = await orders.page({ buyer: order.buyer, facts: true, cursor }, { signal });
    const [listed, facts] = [page.orders.find(({ id }) => id === order.id), page.facts?.find(({ id }) => id === order.id)];
    if (listed && facts) {
      if (surplus(listed.lines, order.lines).length > 0 || (order.status === "cancelled" && !facts.ended_at))
        throw new Error("This node has not recorded the cancel yet.");
      const cancels = [...(facts.returns ?? []), { ...facts, at: facts.ended_at ?? "", lines: listed.lines }];
      return linesOf(cancels.filter(({ in_call_off, at }) => in_call_off && Date.parse(at) >= sinceMs).flatMap(({ lines }) => lines));
    }
    if (!page.next) break;
    cursor = page.next;
  }
  return [];
}

/** Cancels the units that a confirmed order has beyond `wanted`. */
export async function reduce(orders: Pick<Orders, "cancel" | "cancelUnits">, order: Order, wanted: Goods, signal?: AbortSignal) {
  const { id } = order;
  if (order.status === "held") throw new Error("This node has not applied the confirm yet.");
  const extra = surplus(order.lines, wanted);
  if (order.status !== "confirmed" || extra.length === 0) return;
  if (linesOf(wanted).length === 0) return void (await orders.cancel(id, { anyAge: true, signal }));
  // The key names the units before the return. Of two returns that were computed from the same units, only one takes effect.
  await orders.cancelUnits(id, extra, { anyAge: true, idempotencyKey: `${id}/${digest(linesOf(order.lines))}`, signal });
}

export interface Purchase {
  /** Vendure's code of the order. */
  code: string;
  buyer: string | null;
  goods: Goods;
}

/** Replaces a confirmed order if it lacks units or has another buyer. Returns the order that has all the units. */
export async function exchange(orders: Pick<Orders, "create">, order: Order, wanted: Purchase, signal?: AbortSignal): Promise<Order> {
  const [buyer, lines] = [wanted.buyer ?? order.buyer, linesOf(wanted.goods)];
  const isCovered = order.status === "confirmed" && surplus(lines, order.lines).length === 0;
  if (lines.length === 0 || (isCovered && (order.erased || order.buyer === buyer))) return order;
  return place(orders, { buyer, lines, reference: wanted.code, confirm: true, any_age: true, ...replacing(order) }, order.id, signal);
}

/** Ends a hold, unless it has ended. */
export async function release(orders: Pick<Orders, "release">, id: string | null, signal?: AbortSignal): Promise<void> {
  try {
    if (id !== null) await orders.release(id, { signal });
  } catch (error) {
    if (!(error instanceof RefusedError && NOT_HELD.includes(error.code ?? ""))) throw error;
  }
}
