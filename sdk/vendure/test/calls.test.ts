// The calls to Holdfast after rollbacks, lost answers and races.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type CreateOrder, type Orders, OutcomeUnknownError, type RefundRecord } from "holdfast-sdk";
import { Gate } from "../src/gate.js";
import { linesOf } from "../src/goods.js";
import { type Cart, hold, prolong } from "../src/hold.js";
import { doubtOf, LONGEST, place } from "../src/place.js";
import { confirm, exchange, newest, reduce } from "../src/settle.js";
import { fakeOrders, refusal } from "./fake.js";

const NONE = { holdId: null, attempt: 0 };
const tees = (quantity: number) => ({ sku: "tee", quantity });
const cart = (quantity: number, more: Partial<Cart> = {}) => ({
  code: "A",
  buyer: "ann",
  lines: [tees(quantity)],
  mayAdopt: async () => true,
  mayTakeOver: async () => true,
  ...more,
});

test("variants of one SKU make one line", () => {
  assert.deepEqual(linesOf({ 1: tees(1), 2: { sku: "cap", quantity: 0 }, 3: tees(2) }), [tees(3)]);
});

test("a checkout finds the hold of a rolled-back one, also if the list lags", async () => {
  const { calls, all } = fakeOrders();
  const first = await hold(calls, cart(1), NONE);
  assert.deepEqual(await hold(calls, cart(1), NONE), first);
  assert.deepEqual(await hold({ ...calls, page: async () => ({ orders: [], index: 0 }) }, cart(1), NONE), first);
  assert.equal(all.length, 1);
});

test("a changed cart replaces its hold, also one that a rollback has forgotten", async () => {
  const { calls, all } = fakeOrders();
  const committed = await hold(calls, cart(1), NONE);
  await hold(calls, cart(2), committed);
  assert.equal((await hold(calls, cart(3), committed)).holdId, "o2");
  const chain = all.map((order) => `${order.status} ${order.replaces}`);
  assert.deepEqual(chain, ["released undefined", "released o0", "held o1"]);
});

test("another buyer of the cart replaces its hold", async () => {
  const { calls, all } = fakeOrders();
  await hold(calls, cart(1, { buyer: "bob" }), await hold(calls, cart(1), NONE));
  assert.deepEqual(
    all.map((order) => `${order.buyer} ${order.status}`),
    ["ann released", "bob held"],
  );
});

test("an ended hold needs the next attempt", async () => {
  const { calls, find } = fakeOrders();
  const first = await hold(calls, cart(1), NONE);
  find("o0").status = "expired";
  assert.deepEqual(await hold(calls, cart(1), first), { holdId: "o1", attempt: 1, expiresAt: find("o1").expires_at });
});

test("a cart takes neither the hold of another cart nor an offer that does not fit", async () => {
  const { calls, add, all } = fakeOrders();
  await hold(calls, cart(1, { code: "B" }), NONE);
  add({ buyer: "ann", lines: [tees(2)] }, 0);
  add({ buyer: "bob", lines: [tees(1)] }, 0);
  assert.equal((await hold(calls, cart(1), NONE)).holdId, "o3");
  assert.ok(all.every((order) => order.status === "held"));
});

test("an offer is adopted only if the cart may, and is never replaced", async () => {
  const { calls, add } = fakeOrders();
  const offer = add({ buyer: "ann", lines: [tees(1)] }, 0);
  const adopted = await hold(calls, cart(1), NONE);
  assert.equal(adopted.holdId, offer.id);
  assert.notEqual((await hold(calls, cart(1, { code: "B", mayAdopt: async () => false }), NONE)).holdId, offer.id);
  await hold(calls, cart(2), adopted);
  assert.equal(offer.status, "held");
});

test("after a time-out one call at a time passes, until one ends in time", async () => {
  const gate = new Gate();
  const two = () => Promise.all([1, 2].map((number) => gate.pass(new AbortController().signal, async () => number)));
  await assert.rejects(gate.pass(AbortSignal.abort(), async (signal) => signal.throwIfAborted()));
  assert.deepEqual(await two(), [1, undefined]);
  assert.deepEqual(await two(), [1, 2]);
});

test("only refund_required calls for a refund", async () => {
  const after = (error: Error) => confirm({ ...fakeOrders().calls, confirm: () => Promise.reject(error) }, "o0", "A", {});
  assert.equal(await after(refusal("hold-expired", { refund_required: true })), false);
  assert.equal(await after(refusal("order-state", { refund_required: false })), true);
  const doubtful = refusal("hold-expired", { refund: { check: "It may have bought its goods." } as RefundRecord });
  for (const error of [refusal("unauthorized"), new OutcomeUnknownError("lost"), doubtful]) await assert.rejects(after(error), error);
  assert.deepEqual([doubtful, refusal("unauthorized")].map(doubtOf), ["It may have bought its goods.", undefined]);
});

test("a payment buys only a hold that has its units", async (t) => {
  const { calls, add } = fakeOrders();
  const sent = t.mock.method(calls, "confirm");
  const { id } = add({ buyer: "ann", lines: [tees(2)] });
  assert.equal(await confirm(calls, id, "A", { 1: tees(3) }), false);
  assert.equal(await confirm(calls, id, "A", { 1: tees(1) }), true);
  assert.deepEqual(sent.mock.calls.map((call) => call.arguments[1]), [{ payment: "A", if_units: 2 }]);
});

test("a hold is prolonged as far as the cluster can", async () => {
  const order = fakeOrders().add({ buyer: "ann", lines: [tees(1)] });
  const extend: Orders["extend"] = async (_, { until } = {}) => {
    if (Number(until) > 65_000) throw refusal("malformed", { status: 400, pointer: "/until", limit: 60_000 });
    return { ...order, expires_at: String(Number(until)) };
  };
  assert.equal((await prolong({ extend }, order.id, 30_000, 5000)).expires_at, "30000");
  assert.equal((await prolong({ extend }, order.id, 900_000, 5000)).expires_at, "64000");
});

test("two returns that saw the same units cannot add up", async () => {
  const { calls, add } = fakeOrders();
  const order = Object.assign(add({ buyer: "ann", lines: [tees(4)] }), { status: "confirmed" });
  const reducing = async (left: number) => {
    const seen = await newest(calls, order.id);
    return () => reduce(calls, seen, { 1: tees(left) });
  };
  const [first, second] = await Promise.allSettled([await reducing(3), await reducing(2)].map((go) => go()));
  assert.deepEqual([first?.status, second?.status, order.lines], ["fulfilled", "rejected", [tees(3)]]);
  await (await reducing(2))();
  await (await reducing(2))();
  assert.deepEqual(order.lines, [tees(2)]);
});

test("a return is not finished by a node that lacks the confirm", async () => {
  const { calls, add } = fakeOrders();
  await assert.rejects(reduce(calls, add({ buyer: "ann", lines: [tees(2)] }), {}), /not applied/);
});

test("a cart takes over its buyer's other hold only if that is in the way, and if it may", async () => {
  const { calls, all } = fakeOrders();
  const create: typeof calls.create = (body, options) =>
    body.replaces || all.length === 0 ? calls.create(body, options) : Promise.reject(refusal("buyer-limit"));
  const limited = { ...calls, create };
  await hold(limited, cart(1), NONE);
  await assert.rejects(hold(limited, cart(1, { code: "B", mayTakeOver: async () => false }), NONE), { code: "buyer-limit" });
  await hold(limited, cart(1, { code: "B", isLong: true }), NONE);
  await assert.rejects(hold(limited, cart(1, { code: "C" }), NONE), { code: "buyer-limit" });
  assert.deepEqual(
    all.map((order) => `${order.reference} ${order.status}`),
    ["A released", "B held"],
  );
});

test("a hold is made long once", async () => {
  const { calls, all } = fakeOrders();
  const long = await hold(calls, cart(1, { isLong: true }), await hold(calls, cart(1), NONE));
  assert.deepEqual([await hold(calls, cart(1, { isLong: true }), long), all.length], [long, 2]);
});

test("the longest hold is learned from refusals, and is never 0, which would confirm", async () => {
  const asked = async (more: Partial<CreateOrder>, ...limits: number[]) => {
    const times: unknown[] = [];
    const create = async (body: CreateOrder) => {
      times.push(body.hold_ttl_ms);
      if (limits.length > 0) throw refusal("malformed", { status: 400, pointer: "/hold_ttl_ms", limit: limits.shift() });
      return { ...fakeOrders().add({ buyer: "ann", lines: [] }), replayed: false };
    };
    await place({ create }, { buyer: "ann", lines: [], hold_ttl_ms: LONGEST, ...more }, "A");
    return times.slice(1);
  };
  assert.deepEqual(await asked({}, 9000, 5000), [9000, 5000]);
  assert.deepEqual(await asked({ replaces: "o0" }, 9000, 1000), [8000, undefined]);
  await assert.rejects(asked({}, 9000, 9000), { code: "malformed" });
});

test("a changed cart replaces only a hold, also at a node that does not know that condition", async () => {
  const { calls } = fakeOrders();
  const first = await hold(calls, cart(1), NONE);
  const conditions: unknown[] = [];
  const create: typeof calls.create = (body, options) => {
    conditions.push(body.if_held);
    return body.if_held ? Promise.reject(refusal("malformed", { status: 400, pointer: "/if_held" })) : calls.create(body, options);
  };
  await hold({ ...calls, create }, cart(2), first);
  assert.deepEqual(conditions, [true, undefined]);
});

test("a replacement cannot bring back units that were returned since it read the order", async () => {
  const { calls, add, all } = fakeOrders();
  const order = add({ buyer: "ann", lines: [tees(2)], confirm: true });
  const seen = await newest(calls, order.id);
  await reduce(calls, seen, { 1: tees(1) });
  await assert.rejects(exchange(calls, seen, { code: "A", buyer: "bob", goods: { 1: tees(2) } }), { code: "order-stale" });
  assert.equal(all.length, 1);
});
