// Whether a proxy may have sent a copy of an attempt to another node, where it can still succeed.

import { codeOf } from "./errors.js";
import type { Reply } from "./transport.js";
import type { Problem } from "./types.js";

/** Conflicts that a copy meets too, because orders and places never return to an earlier state. */
const LASTING = ["hold-expired", "order-state", "more-than-left", "order-erased", "order-replaced", "place-state", "older-member"];

/** A proxy drops one of a node's two hop-by-hop headers. A shop's mock of a node sends neither. */
export function wasDeliveredOnce({ response: { headers } }: Reply): boolean {
  if (headers.get("holdfast-delivery") === "once") return true;
  if (headers.has("server") || headers.has("via")) return false;
  return !headers.has("holdfast-delivery") || (headers.get("keep-alive") === "direct" && headers.has("connection"));
}

/** Only a problem that depends on the node or the moment can, and not one of the request alone. */
export function mayHideCopy(problem: Problem, reply: Reply, untilMs: number): boolean {
  const status = problem.status ?? 0;
  if (untilMs === 0 || wasDeliveredOnce(reply)) return false;
  if (status === 429 || status >= 500) return true;
  return untilMs === Infinity ? [404, 409, 412].includes(status) : status === 409 && !isLasting(problem);
}

/** Whether the request itself is wrong, so that an attempt without an answer had no effect either. Attempts differ in their headers. */
export function refusesEveryCopy(problem: Problem): boolean {
  return codeOf(problem) === "malformed" && !problem.pointer?.startsWith("header/");
}

/** A held or expired order can still be paid. Then a copy could cancel or replace it. */
function isLasting(problem: Problem): boolean {
  const code = codeOf(problem) ?? "";
  return LASTING.includes(code) && problem.order_status !== "held" && (code !== "hold-expired" || problem.refund_required === true);
}
