// Why an order of the box office, or a change, was refused. The node's own sentences are for programmers.

import { counted } from "../ui/words.js";
import { haltText, titleOf } from "./rules.js";

/** @import { Failure } from "../api.js" */
/** @import { Catalog } from "../sales/catalog.js" */

export const APART = "The best seats may be apart";
const MEANWHILE = "so your change was not made. Go back to see how it is now.";

/** Empty if it has no words for the refusal. @param {Failure} failure @param {Catalog} items */
export function refusalText({ type, problem: { sku = "", rule, available = 0 } }, items) {
  const title = titleOf(items, sku);
  const kind = rule === "paused" ? "paused" : rule === "called-off" ? "called_off" : undefined;
  if (type === "closed" && kind) return haltText(items, { kind, sku });
  /** @type {Record<string, string>} */
  const texts = {
    "order-stale": `A part of this order was cancelled meanwhile, ${MEANWHILE}`,
    "order-replaced": `Somebody else has changed this order meanwhile, ${MEANWHILE}`,
    "order-state": `This order was cancelled meanwhile, ${MEANWHILE}`,
    "seat-taken": "One of these seats is no longer available, so nothing was done. Go back, and choose another.",
    "sold-out": `${title} has nothing left, so nothing was done.`,
    "insufficient-stock": `${title} has only ${counted(available, "unit")} left, so nothing was done.`,
    "not-together": `${title} has at most ${counted(available, "free seat")} side by side. Go back, and take fewer or tick “${APART}”.`,
    "unknown-sku": `${title} was deleted or retired meanwhile, so nothing was done.`,
    "idempotency-key-reused": "An earlier attempt of this form has gone through. Find it under Orders.",
  };
  return texts[type] ?? "";
}
