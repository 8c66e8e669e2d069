// The scenarios that the clients of all languages pass. sdk/README.md describes their file.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { blockedSeats, freeSeats, Holdfast, OutcomeUnknownError, ProtocolError, RefusedError, UnavailableError } from "../src/index.js";
import { type Call, down, FILE, NOW_MS, node, ORDER, type Seen } from "./script.js";

describe("the scenarios of all clients", { concurrency: 8 }, () => {
  for (const { name, settings = {}, time, nodes: scripts, calls, requests } of FILE.scenarios) {
    it(name, async (test) => {
      const nodes = await Promise.all(scripts.map((steps) => (steps === "down" ? down(test) : node(test, steps, time))));
      const [urls, attemptTimeoutMs] = [nodes.map(({ url }) => url), settings.attempt_timeout_ms ?? 5000];
      const { key, retry_burst: retryBurst = 20, max_puzzle_bits: maxPuzzleBits } = settings;
      const holdfast = new Holdfast({ api: urls, admin: urls, key, attemptTimeoutMs, retryForMs: 30_000, retryBurst, maxPuzzleBits });
      for (const call of calls) {
        const began = performance.now();
        const got = outcome(await perform(holdfast, call).catch((error) => error));
        assert.deepEqual(cut(got, call.expect), call.expect);
        assert.ok(performance.now() - began >= (call.at_least_ms ?? 0), "it did not wait");
      }
      const got = nodes.map(({ seen }, n) =>
        typeof requests[n] === "number" ? seen.length : seen.map((one) => told(one, seen[0], attemptTimeoutMs)),
      );
      assert.deepEqual(cut(got, requests), requests);
    });
  }
});

async function perform(holdfast: Holdfast, given: Call): Promise<unknown> {
  const { call, key, keys, id, sku, buyer, payment, from, count, line, rows, seats, journey } = given;
  const order = { ...ORDER, ...given.with };
  const ids: string[] = [];
  switch (call) {
    case "place":
      return holdfast.orders.create(order, { idempotencyKey: key });
    case "place_many":
      return (await holdfast.orders.createMany(keys.map((each) => ({ ...order, idempotency_key: each })))).map(outcome);
    case "confirm":
      return holdfast.orders.confirm(id, { payment });
    case "release":
    case "cancel":
    case "extend":
      return holdfast.orders[call](id);
    case "cancel_units":
      return holdfast.orders.cancelUnits(id, ORDER.lines, { idempotencyKey: key });
    case "cancel_any_age":
      return holdfast.orders.cancel(id, { anyAge: true });
    case "cancel_units_any_age":
      return holdfast.orders.cancelUnits(id, ORDER.lines, { idempotencyKey: key, anyAge: true });
    case "write_off":
      return holdfast.orders.cancel(id, { restock: false });
    case "write_off_units":
      return holdfast.orders.cancelUnits(id, ORDER.lines, { idempotencyKey: key, anyAge: true, restock: false });
    case "get":
      return holdfast.orders.get(id);
    case "adjust":
      return holdfast.skus.adjust(sku, given.adjustment, { idempotencyKey: key });
    case "remove_plan":
      return holdfast.plans.remove(id, { forget_names: given.forget_names });
    case "retire":
      return holdfast.skus.retire(sku);
    case "erase":
      return holdfast.eraseBuyer({ buyer });
    case "create_sku":
      return holdfast.skus.create({ sku, stock: 1 });
    case "availability":
      return holdfast.skus.availability(sku, { consistency: "linearizable" });
    case "place_line":
      return holdfast.orders.create({ buyer: "ann", lines: [line] }, { idempotencyKey: key });
    case "cancel_line":
      return holdfast.orders.cancelUnits(id, [line], { idempotencyKey: key });
    case "add_plan":
      return holdfast.plans.add({ rows });
    case "seats": {
      const map = await holdfast.skus.map(sku, { from: journey[0], to: journey[1], blocked: true, consistency: "local" });
      const plan = await holdfast.plans.get(map.plan);
      return { free: freeSeats(plan, map), blocked: blockedSeats(plan, map) };
    }
    case "journey":
      return holdfast.skus.availability(sku, { from: journey[0], to: journey[1], consistency: "local" });
    case "block":
      return holdfast.skus.adjust(sku, { block: seats, reason: "press" }, { idempotencyKey: key });
    case "join":
      return holdfast.lines.join(sku, { buyer: "ann" });
    case "wait":
      return holdfast.places.wait(id);
    case "list":
      for await (const order of holdfast.orders.list({ buyer })) ids.push(order.id);
      return ids;
    case "events":
      for await (const event of holdfast.events({ from })) if (ids.push(`${event.index}-${event.position}`) === count) break;
      return ids;
    default:
      throw new Error(`there is no call ${call}`);
  }
}

function outcome(result: unknown): unknown {
  if (result instanceof RefusedError) return { error: "refused", code: result.code, refund_required: result.refundRequired };
  if (result instanceof UnavailableError) return { error: "unavailable", code: result.code };
  if (result instanceof OutcomeUnknownError) return { error: "unknown", key: result.idempotencyKey };
  if (result instanceof ProtocolError) return { error: "protocol" };
  if (result instanceof Error) throw result;
  return { ok: result };
}

function told({ line, headers, body }: Seen, first: Seen | undefined, attemptTimeoutMs: number): unknown {
  const deadline = Number(headers["apply-before"]);
  return {
    line,
    body,
    key: headers["idempotency-key"],
    authorization: headers.authorization,
    last_event_id: headers["last-event-id"],
    solution: headers["holdfast-solution"],
    first_deadline: headers["apply-before"] === first?.headers["apply-before"],
    bounded: deadline >= NOW_MS + attemptTimeoutMs - 1 && deadline < NOW_MS + 60_000,
  };
}

/** `got` without the fields that `expected` lacks. */
function cut(got: unknown, expected: unknown): unknown {
  if (Array.isArray(got) && Array.isArray(expected)) return got.map((item, position) => cut(item, expected[position]));
  if (!(got instanceof Object && expected instanceof Object)) return got ?? null;
  return Object.fromEntries(Object.entries(expected).map(([name, field]) => [name, cut(Reflect.get(got, name), field)]));
}
