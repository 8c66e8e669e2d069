// Finds a response that belongs to another request, as from a broken proxy or cache.

import { isObject } from "./transport.js";

const COMPARED = ["id", "sku", "buyer", "reference", "payment"];

/** A field in which the answer contradicts the request. An empty one does not: the buyer may be erased. */
export function foreignField(asked: unknown, answer: unknown): string | undefined {
  if (!isObject(asked) || !isObject(answer)) return undefined;
  for (const name of COMPARED) {
    if (asked[name] === undefined || asked[name] === answer[name]) continue;
    // A cancel whose money has left may name any payment of the order's chain, or one that bought nothing.
    if (name === "payment" && asked.settled === true) continue;
    const [ours, theirs] = [normal(name, asked[name]), normal(name, answer[name])];
    if (ours && theirs && ours !== theirs) return name;
  }
  // A replayed order lacks the lines that were returned since.
  const ordered = "id" in asked ? [] : skus(asked);
  if (ordered.length > 0 && skus(answer).some((sku) => !ordered.includes(sku))) return "sku";
  if (!answer.orders && !answer.places) return undefined;
  return [...objects(answer.orders), ...objects(answer.places)].map((each) => foreignField(asked, each)).find(Boolean);
}

function skus(order: Record<string, unknown>): string[] {
  return objects(order.lines).map((line) => normal("sku", line.sku));
}

function objects(value: unknown): Record<string, unknown>[] {
  return Array.isArray(value) ? value.filter(isObject) : [];
}

/** As a node writes it. */
function normal(name: string, value: unknown): string {
  const text = typeof value === "string" ? value.normalize() : "";
  return name === "id" ? text.toLowerCase() : text;
}
