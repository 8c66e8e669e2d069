// The scenarios that the clients of all languages pass. sdk/README.md describes their file.

import assert from "node:assert/strict";
import type { ServerResponse } from "node:http";
import { after, describe, it, type TestContext } from "node:test";
import { OutcomeUnknownError, ProtocolError, RefusedError, UnavailableError, UsageError } from "../src/errors.js";
import { blockedSeats, freeSeats, Holdfast, type Part, type RefundRecord } from "../src/index.js";
import { Orders } from "../src/orders.js";
import type { Answer, Call, JoinedScenario, Scenario, Seen } from "./script.js";
import { act, down, FILE, NOW_MS, node, ORDER, resultOf, serve } from "./script.js";

const SCENARIOS = [...FILE.scenarios, ...FILE.sdk_scenarios];

describe("the scenarios of all clients", { concurrency: 8 }, () => {
  for (const scenario of SCENARIOS) it(scenario.name, async (test) => assert.equal(await run(test, scenario, false), 0));
});

describe("the same with joined calls", { concurrency: 8 }, () => {
  let joined = 0;
  for (const scenario of SCENARIOS) {
    it(scenario.name, async (test) => {
      const count = await run(test, { ...scenario, ...scenario.joined }, true);
      joined += count;
    });
  }
  after(() => assert.ok(joined > FILE.scenarios.length / 2, `only ${joined} calls were joined`));
});

describe("the scenarios that only joined calls have", { concurrency: 8 }, () => {
  for (const scenario of FILE.joined_scenarios) it(scenario.name, (test) => runTogether(test, scenario));
});

/** Returns how many calls came joined. */
async function run(test: TestContext, scenario: Scenario, isJoined: boolean): Promise<number> {
  const { settings, time, nodes: scripts, calls, requests } = scenario;
  const nodes = await Promise.all(scripts.map((steps) => (steps === "down" ? down(test) : node(test, steps, time))));
  const holdfast = client(nodes.map(({ url }) => url).join(), settings);
  if (isJoined) Orders.gather(holdfast.orders, 1);
  for (const call of calls) await check(holdfast, call);
  const got = nodes.map(({ seen }, n) =>
    typeof requests[n] === "number" ? seen.length : seen.map((one) => told(one, seen[0], settings?.attempt_timeout_ms ?? 5000)),
  );
  assert.deepEqual(cut(got, requests), requests);
  return nodes.flatMap(({ seen }) => seen).filter((one) => one.isJoined).length;
}

async function runTogether(test: TestContext, scenario: JoinedScenario): Promise<void> {
  const { together, calls = [], steps, whole } = scenario;
  const seen: Record<string, string[]> = {};
  const taken: Record<string, number> = {};
  const canceller = new AbortController();
  const cancelled: Promise<unknown>[] = [];
  const take = (name: string): Answer => {
    const number = taken[name] ?? 0;
    taken[name] = number + 1;
    const answer = FILE.answers[steps[name]?.[number] ?? steps[name]?.at(-1) ?? ""] as Answer;
    return answer.status < 300 ? { ...answer, json: { ...(answer.json as object), id: name } } : answer;
  };
  let joinedRequests = 0;
  const handle = async (items: Seen[], response: ServerResponse) => {
    const isJoined = items[0]?.isJoined;
    const names = items.map(({ headers, line }) => String(headers["idempotency-key"] ?? line.split("/")[3]));
    for (const name of names) seen[name] = [...(seen[name] ?? []), isJoined ? "joined" : "alone"];
    if (!isJoined) return act(take(String(names[0])), response);
    const isFirst = joinedRequests++ === 0;
    canceller.abort("enough");
    await Promise.allSettled(cancelled);
    if (isFirst && whole && whole !== "short") return act(whole, response);
    const results = names.map((name) => resultOf(take(name))).slice(0, isFirst && whole ? -1 : undefined);
    response.writeHead(200, { "holdfast-stamp": "1600000", ...(isFirst && scenario.headers) }).end(JSON.stringify({ results }));
  };
  const holdfast = client(await serve(test, handle, scenario.time), scenario.settings);
  Orders.gather(holdfast.orders, together.length);
  const begun = together.map((call) => {
    if (!call.cancel) return check(holdfast, call);
    const ended = assert.rejects(perform(holdfast, call, canceller.signal), (reason) => reason === "enough");
    cancelled.push(ended);
    return ended;
  });
  await Promise.all(begun);
  Orders.gather(holdfast.orders, 1);
  for (const call of calls) await check(holdfast, call);
  assert.deepEqual(seen, scenario.seen);
}

function client(api: string, settings: Scenario["settings"] = {}): Holdfast {
  const { key, attempt_timeout_ms: attemptTimeoutMs = 5000, retry_burst: retryBurst = 20, max_puzzle_bits: maxPuzzleBits } = settings;
  return new Holdfast({ api, admin: api, key, attemptTimeoutMs, retryForMs: 30_000, retryBurst, maxPuzzleBits });
}

async function check(holdfast: Holdfast, call: Call): Promise<void> {
  const began = performance.now();
  const got = outcome(await perform(holdfast, call).catch((error) => error));
  assert.deepEqual(cut(got, call.expect), call.expect);
  assert.ok(performance.now() - began >= (call.at_least_ms ?? 0), "it did not wait");
}

async function perform(holdfast: Holdfast, given: Call, signal?: AbortSignal): Promise<unknown> {
  const { call, key, keys, id, sku, buyer, payment, from, count, line, rows, seats, journey } = given;
  const order = { ...ORDER, ...given.with };
  const ids: string[] = [];
  switch (call) {
    case "place":
      return holdfast.orders.create(order, { idempotencyKey: key, signal });
    case "place_many":
      return (await holdfast.orders.createMany(keys.map((each) => ({ ...order, idempotency_key: each })))).map(outcome);
    case "confirm":
      return holdfast.orders.confirm(id, { payment, ...given.with }, { signal });
    case "extend_until":
      return holdfast.orders.extend(id, { until: given.until });
    case "notice":
    case "chargeback":
    case "follow":
      return pay(holdfast, given);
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

/** What a shop does for this call, in order. */
async function pay(holdfast: Holdfast, { call, id, payment, since, position, fails, functions = ["record"] }: Call): Promise<string[]> {
  const did: string[] = [];
  const refund = async (key: string, what: string) => (key === fails ? Promise.reject("failed") : did.push(`refund ${what}`));
  const byRecord = { refund: (record: RefundRecord) => refund(record.id, record.id) };
  const byPart = { refundPart: ({ payment, amount, key }: Part) => refund(key, `${amount} of ${payment} as ${key}`) };
  const payments = holdfast.payments({
    since,
    ...(functions.includes("part") ? { ...byPart, ...(functions.includes("record") && byRecord) } : byRecord),
    review: (review) => did.push(`review ${review.id}`),
  });
  try {
    if (call === "follow") await payments.follow({ position, save: (text) => did.push(`save ${text}`), follow: false });
    else if (call === "chargeback") await payments.chargeback(id, payment);
    else did.push((await payments.confirm(id, { payment, if_units: 1 }))?.status ?? "no goods");
  } catch (error) {
    if (error !== "failed") throw error;
    did.push(error);
  }
  return did;
}

function outcome(result: unknown): unknown {
  if (result instanceof RefusedError)
    return { error: "refused", code: result.code, refund_required: result.refundRequired, refund: result.refund?.id };
  if (result instanceof UsageError) return { error: "usage" };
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
