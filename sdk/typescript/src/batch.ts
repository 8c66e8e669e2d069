// Places many independent orders in one request. Orders without a final answer are sent again, without the others.

import type { Answered, Caller } from "./caller.js";
import { OPERATIONS } from "./contract.js";
import { HoldfastError, ProtocolError } from "./errors.js";
import type { Fate, Setback } from "./fate.js";
import type { CallOptions } from "./options.js";
import { orderIdentity, prepare } from "./request.js";
import { foreignField } from "./subject.js";
import type { Trace } from "./trace.js";
import { hasFields, isObject, isProblem } from "./transport.js";
import type { KeyedOrder, Order } from "./types.js";

interface Entry {
  order: KeyedOrder;
  fate: Fate;
  outcome: Order | HoldfastError | Setback;
}

type OpenEntry = Entry & { outcome: Setback };

export async function placeAll(
  caller: Caller,
  orders: KeyedOrder[],
  options: CallOptions,
  trace: Trace,
): Promise<(Order | HoldfastError)[]> {
  const pace = caller.pace({ name: "createOrders", signal: options.signal });
  const entries: Entry[] = orders.map((order) => ({
    order,
    fate: caller.fates.enter(orderIdentity(order.buyer, order.idempotency_key), order.idempotency_key, order),
    outcome: { detail: "it was not sent", waitMs: 0 },
  }));
  const isOpen = (entry: Entry): entry is OpenEntry => isSetback(entry.outcome);
  try {
    for (let open = entries; ; ) {
      const request = prepare("createOrders", { body: { orders: open.map(({ order }) => order) } }, options);
      const fates = open.map(({ fate }) => fate);
      trace.address(request, caller.avoidsUndici);
      const attempt = await caller.inTurn(request, fates, pace);
      if ("reply" in attempt) trace.note(attempt.reply);
      for (const [position, entry] of open.entries()) {
        entry.outcome = "reply" in attempt ? judge(attempt, entry.fate, position, request.subject.orders as unknown[]) : attempt;
        if (entry.outcome instanceof HoldfastError) trace.explained(entry.outcome);
      }
      // One buyer who must wait for minutes does not end the retries of the others.
      const retried = open.filter(isOpen).filter(({ outcome }) => outcome.waitMs < pace.leftMs);
      const isRecheck = retried.every(({ fate }) => fate.rechecked);
      if (retried.length === 0 || !(await pace.pause(Math.max(...retried.map(({ outcome }) => outcome.waitMs)), isRecheck))) break;
      open = retried;
    }
    return entries.map(({ fate, outcome }) => (isSetback(outcome) ? trace.explained(fate.giveUp(outcome)) : outcome));
  } finally {
    for (const { fate } of entries) caller.fates.leave(fate);
  }
}

function isSetback(outcome: Entry["outcome"]): outcome is Setback {
  return !(outcome instanceof HoldfastError || "id" in outcome);
}

function judge({ reply, untilMs }: Answered, fate: Fate, position: number, sent: unknown[]): Entry["outcome"] {
  const count = sent.length;
  if (!reply.response.ok) return fate.judge(reply.problem, reply, untilMs);
  const results = isObject(reply.body) && reply.body.results;
  const result: unknown = Array.isArray(results) && results.length === count && results[position];
  if (isObject(result) && isProblem(result.problem)) return fate.judge(result.problem, reply, untilMs);
  if (!isObject(result) || !hasFields(result.order, OPERATIONS.createOrder.fields)) {
    return new ProtocolError(`no result for order ${position + 1} of ${count}`, fate.idempotencyKey);
  }
  const order = result.order as Order;
  const foreign = foreignField(sent[position], order);
  if (foreign) return new ProtocolError(`result ${position + 1} has another ${foreign} than its order`, fate.idempotencyKey);
  fate.succeed(order.index);
  return order;
}
