// Which calls share a request, and when it goes. The scenarios say what becomes of its response.

import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import type { ServerResponse } from "node:http";
import { it, type TestContext } from "node:test";
import { type CreateOrder, Holdfast, type HoldfastOptions } from "../src/index.js";
import { JOIN_SLOT_MS, MAX_ATTEMPTS, MAX_JOINED_BYTES, MAX_JOINED_CALLS, MAX_JOINED_ID_LENGTH } from "../src/limits.js";
import { Orders } from "../src/orders.js";
import { timers } from "../src/timers.js";
import { type Answer, act, FILE, node, ORDER, resultOf, type Seen, serve } from "./script.js";

const PATIENT = { attemptTimeoutMs: 60_000 };

/** A client and its node, which answers when the test says so. No slot is freed by time until the test calls `elapse`. */
async function shop(test: TestContext, options: HoldfastOptions = {}) {
  const requests: { calls: Seen[]; answer(): void }[] = [];
  const [arrivals, slotTimers, usual] = [new EventEmitter(), [] as (() => void)[], setTimeout];
  let isOpen = false;
  test.mock.method(timers, "setTimeout", (...[then, ms, ...rest]: Parameters<typeof setTimeout>) =>
    ms === JOIN_SLOT_MS ? void slotTimers.push(then) : usual(then, ms, ...rest),
  );
  const api = await serve(test, (calls, response) => {
    requests.push({ calls, answer: () => response.writableEnded || succeed(calls, response) });
    if (isOpen) succeed(calls, response);
    arrivals.emit("request");
  });
  const holdfast = new Holdfast({ api, ...PATIENT, ...options });
  const { orders } = holdfast;
  return {
    holdfast,
    requests,
    create: (count: number, more: Partial<CreateOrder> = {}) =>
      Array.from({ length: count }, (_, number) => orders.create({ ...ORDER, buyer: `b-${number}`, ...more })),
    elapse: () => slotTimers.shift()?.(),
    /** The calls in each request, once so many requests have come. Fewest first. */
    async sizes(count = 0) {
      while (requests.length < count) await once(arrivals, "request");
      return requests.map(({ calls }) => calls.length).sort((one, other) => one - other);
    },
    async finish<T>(calls: Promise<T>[]) {
      isOpen = true;
      for (const { answer } of requests) answer();
      return Promise.all(calls);
    },
  };
}

function succeed(calls: Seen[], response: ServerResponse): void {
  const orders = calls.map(({ line, body }) => ({
    ...(FILE.answers.held?.json as object),
    ...(body as object),
    id: line.split("/")[3] ?? "o",
  }));
  response.end(JSON.stringify(calls[0]?.isJoined ? { results: orders.map((order) => ({ order })) } : orders[0]));
}

/** A node that answers each order with `steps`, and then holds it. */
function stepping(test: TestContext, steps: string[]): Promise<string> {
  const taken = new Map<unknown, number>();
  return serve(test, (calls, response) => {
    const round = taken.get(calls[0]?.headers["idempotency-key"]) ?? 0;
    for (const { headers } of calls) taken.set(headers["idempotency-key"], round + 1);
    const step = steps[round] ?? "held";
    if (!calls[0]?.isJoined || step === "lose") act(step, response);
    else response.end(JSON.stringify({ results: calls.map(() => resultOf(FILE.answers[step] as Answer)) }));
  });
}

it("two calls go alone at once, and the others share the next free slot", async (test) => {
  const { create, sizes, requests, finish } = await shop(test, { key: "shop-web.1.secret" });
  const calls = create(7);
  assert.deepEqual(await sizes(2), [1, 1]);
  assert.ok(requests.every(({ calls }) => !calls[0]?.isJoined));
  requests[0]?.answer();
  assert.deepEqual(await sizes(3), [1, 1, 5]);
  assert.equal(requests[2]?.calls[0]?.headers.authorization, "Bearer shop-web.1.secret");
  assert.equal((await finish(calls)).map(({ buyer }) => buyer).join(), "b-0,b-1,b-2,b-3,b-4,b-5,b-6");
});

it("a request that hangs frees its slot, and one waiting call goes as a single request", async (test) => {
  const { create, sizes, requests, elapse, finish } = await shop(test);
  const calls = create(3);
  await sizes(2);
  elapse();
  await sizes(3);
  assert.ok(requests.every(({ calls }) => !calls[0]?.isJoined));
  // A slot is freed only once: the late answer does not make a third.
  await finish(calls);
  await finish(create(4));
  assert.deepEqual(await sizes(), [1, 1, 1, 1, 1, 2]);
});

it("confirms have slots of their own, and keep their payments", async (test) => {
  const { holdfast, create, sizes, finish } = await shop(test);
  const calls = create(2);
  const bodies = [undefined, undefined, { payment: 'a"\\' }, {}, undefined];
  const confirms = bodies.map((body, number) => holdfast.orders.confirm(`o-${number}`, body));
  await sizes(4);
  const confirmed = (await finish([...confirms, ...calls])).slice(2, 5);
  assert.deepEqual(
    confirmed.map(({ id, payment }) => `${id} ${payment}`),
    ['o-2 a"\\', "o-3 undefined", "o-4 undefined"],
  );
  assert.deepEqual(await sizes(), [1, 1, 1, 1, 3]);
});

it("a request that is full of calls needs no slot", async (test) => {
  const { create, sizes, finish } = await shop(test);
  const calls = create(2 + MAX_JOINED_CALLS + 3);
  assert.deepEqual(await sizes(3), [1, 1, MAX_JOINED_CALLS]);
  await finish(calls);
  assert.deepEqual(await sizes(), [1, 1, 3, MAX_JOINED_CALLS]);
});

it("nor does one that is full of bytes, and an order that is larger goes alone", async (test) => {
  const { create, sizes, finish } = await shop(test);
  const calls = [...create(6, { reference: "ö".repeat(MAX_JOINED_BYTES / 8) }), ...create(1, { reference: "o".repeat(MAX_JOINED_BYTES) })];
  assert.deepEqual(await sizes(4), [1, 1, 1, 3]);
  await finish(calls);
});

const APART: [string, HoldfastOptions, object?][] = [
  ["with joinCalls: false", { joinCalls: false }],
  ["with a buyer's token", { key: "eyJh.eyJz.c2ln" }],
  ["with a token from a function", { key: () => "eyJh.eyJz.c2ln" }],
  ["through the shop's fetch", { fetch }],
  ...[{ replaces: "o" }, { if_units: 1 }, { any_age: true }, { restock: false }, { house: true }, { idempotency_key: "k" }].map(
    (fields): [string, HoldfastOptions, object] => [`with ${Object.keys(fields)}`, {}, fields],
  ),
];
for (const [name, options, fields] of APART) {
  it(`orders ${name} are not joined`, async (test) => {
    const { create, sizes, finish } = await shop(test, options);
    for (let round = 0; round < 2; round++) await finish(create(5, fields));
    assert.deepEqual(await sizes(), Array(10).fill(1));
  });
}

it("orders are not joined in a Node that cannot leave its caller's context", async (test) => {
  const usual = process.getBuiltinModule;
  Reflect.set(process, "getBuiltinModule", undefined);
  test.after(() => Reflect.set(process, "getBuiltinModule", usual));
  const { create, sizes, finish } = await shop(test, {});
  for (let round = 0; round < 2; round++) await finish(create(5));
  assert.deepEqual(await sizes(), Array(10).fill(1));
});

it("orders with a shop's key from a function are joined once it is known", async (test) => {
  const { create, sizes, finish } = await shop(test, { key: async () => "shop-web.1.secret" });
  await finish(create(1));
  await finish(create(5));
  assert.deepEqual(await sizes(), [1, 1, 1, 3]);
});

it("a call that is cancelled while it waits for a slot or a turn is not sent", async (test) => {
  const { holdfast, create, sizes, elapse, requests, finish } = await shop(test);
  const others = [...create(2), ...create(MAX_ATTEMPTS - 2, { house: true })];
  const cancellers = [new AbortController(), new AbortController()];
  const calls = cancellers.map(({ signal }) => holdfast.orders.create({ ...ORDER, buyer: "gone" }, { signal }).catch((reason) => reason));
  others.push(...create(2));
  await sizes(MAX_ATTEMPTS);
  cancellers[0]?.abort("early");
  elapse();
  cancellers[1]?.abort("late");
  assert.deepEqual(await Promise.all(calls), ["early", "late"]);
  await finish(others);
  assert.equal((await sizes()).at(-1), 2);
  assert.doesNotMatch(JSON.stringify(requests), /gone/);
});

it("a call that is cancelled at the moment when it should send the request does not hold the others up", async (test) => {
  const { orders } = new Holdfast({ api: await serve(test, succeed), ...PATIENT });
  const canceller = new AbortController();
  Orders.gather(orders, 2);
  const [oldest, other] = [orders.create(ORDER, { signal: canceller.signal }), orders.create({ ...ORDER, buyer: "bob" })];
  canceller.abort("gone");
  await assert.rejects(oldest, (reason) => reason === "gone");
  assert.equal((await other).buyer, "bob");
});

it("a lost request costs one retry, not one for each call", async (test) => {
  const { url } = await node(test, ["lose", "held"]);
  const { orders } = new Holdfast({ api: url, retryBurst: 1, ...PATIENT });
  Orders.gather(orders, 20);
  await Promise.all(Array.from({ length: 20 }, () => orders.create(ORDER)));
});

it("so do results that ask for a retry, and each further round of refusals that are not final", async (test) => {
  for (const steps of [["no leader"], ["limited for 300 ms", "limited for 300 ms"], ["lose", "sold out, early"]]) {
    for (const [retryBurst, expected] of [
      [steps.length, "held"],
      [steps.length - 1, "failed"],
    ] as const) {
      const { orders } = new Holdfast({ api: await stepping(test, steps), retryBurst, ...PATIENT, attemptTimeoutMs: 5000 });
      Orders.gather(orders, 20);
      const calls = Array.from({ length: 20 }, () => orders.create(ORDER).catch(() => ({ status: "failed" })));
      assert.deepEqual(new Set((await Promise.all(calls)).map(({ status }) => status)), new Set([expected]), `${steps}`);
    }
  }
});

it("retries share requests again, and each request that fails costs one retry", async (test) => {
  const rounds = new Map<unknown, number>();
  const api = await serve(test, (calls, response) => {
    const keys = calls.map(({ headers }) => headers["idempotency-key"]);
    for (const key of keys) rounds.set(key, (rounds.get(key) ?? 0) + 1);
    if (keys.some((key) => (rounds.get(key) ?? 0) <= 3)) act("no leader", response);
    else succeed(calls, response);
  });
  const { orders } = new Holdfast({ api, retryBurst: 60, ...PATIENT });
  await Promise.all(Array.from({ length: 200 }, () => orders.create(ORDER)));
});

it("calls that are repeated in separate requests pay for each that fails", async (test) => {
  const { orders } = new Holdfast({ api: await stepping(test, ["no leader", "no leader"]), retryBurst: 6, ...PATIENT });
  Orders.gather(orders, 20);
  const ends = await Promise.allSettled(Array.from({ length: 20 }, () => orders.create(ORDER)));
  assert.equal(ends.filter(({ status }) => status === "fulfilled").length, 5);
});

it("a confirm with amounts is joined, unless they could spoil the request", async (test) => {
  const { url, seen } = await node(test, ["confirmed"]);
  const { orders } = new Holdfast({ api: url, ...PATIENT });
  Orders.gather(orders, 1);
  const line = { amount: 900, sku: 'a"}', quantity: 2 };
  const spoiled = [[{ ...line, amount: 9.5 }], [{ ...line, quantity: 0 }], [{ ...line, seats: [] }], [{ sku: "a" }], Array(17).fill(line)];
  for (const lines of [undefined, [line, line], ...spoiled]) await orders.confirm("o-1", { paid: { lines, amount: 1800 } });
  assert.deepEqual(
    seen.map(({ isJoined }) => !!isJoined),
    [true, true, ...spoiled.map(() => false)],
  );
});

it("a confirm with an id that could spoil the request goes alone", async (test) => {
  const { url, seen } = await node(test, ["too old"]);
  const { orders } = new Holdfast({ api: url, ...PATIENT });
  Orders.gather(orders, 1);
  for (const length of [MAX_JOINED_ID_LENGTH, 9000]) await assert.rejects(orders.confirm("x".repeat(length)), { code: "unknown-order" });
  assert.deepEqual(
    seen.map(({ isJoined }) => isJoined),
    [true, undefined],
  );
});

it("a joined refusal has the problem of a single one", async (test) => {
  const { orders } = new Holdfast({ api: (await node(test, ["sold out"])).url, ...PATIENT });
  const alone = await orders.create(ORDER).catch((error) => error);
  Orders.gather(orders, 1);
  await assert.rejects(orders.create(ORDER), { name: "RefusedError", problem: alone.problem });
});

it("results that changed places are nobody's success", async (test) => {
  const api = await serve(test, (calls, response) => succeed(calls.reverse(), response));
  const { orders } = new Holdfast({ api, retryBurst: 0, ...PATIENT });
  Orders.gather(orders, 2);
  const calls = ["ann", "bob"].map((buyer) => orders.create({ ...ORDER, buyer }, { idempotencyKey: "k" }));
  await Promise.all(calls.map((call) => assert.rejects(call, /^ProtocolError: .*another buyer/)));
});
