// The plugin in a real Vendure on SQLite, through its APIs. Holdfast is a fake.

import assert from "node:assert/strict";
import { after, before, mock, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { INestApplication } from "@nestjs/common";
import {
  ConfigService,
  Logger,
  manualFulfillmentHandler,
  type Order,
  OrderService,
  PaymentService,
  type RequestContext,
  RequestContextService,
  TransactionalConnection,
  VendurePlugin,
} from "@vendure/core";
import { Holdfast, UnavailableError } from "holdfast-sdk";
import { MoreThan, Not } from "typeorm";
import { type Result, Session } from "../example/session.js";
import { open } from "../example/store.js";
import { CallOffWatch } from "../src/call-off-watch.js";
import { HoldfastLink, HoldfastPlugin } from "../src/index.js";
import { POLL_MS } from "../src/limits.js";
import { fakeOrders, refusal } from "./fake.js";

const [TEE, SOCKS, INSTANT, GONE] = [1, 2, 3, 4];
const fake = fakeOrders();
let app: INestApplication;
let holdfast: Holdfast;
let admin: Session;
let url: string;
let laterHook = async (_: { ctx: RequestContext; order: Order }) => {};

@VendurePlugin({
  compatibility: "*",
  configuration(config) {
    config.orderOptions.process.push({ onTransitionEnd: (_from, _to, data) => laterHook(data) });
    return config;
  },
})
class Later {}

before(async () => {
  // The plugin's check at the start comes before the fake.
  const fetch = mock.fn<typeof globalThis.fetch>(() => assert.fail("a call is not faked"));
  fetch.mock.mockImplementationOnce(async () => Response.json({ orders: [], index: 0 }));
  const plugins = [HoldfastPlugin.init({ api: "http://127.0.0.1", fetch }), Later];
  const products = ["tee", "socks", "instant", "gone"];
  app = await open({ plugins, products, dbConnectionOptions: { type: "sqljs", synchronize: true }, port: 0, password: "for tests" });
  holdfast = app.get(Holdfast);
  Object.assign(holdfast.orders, fake.calls);
  mock.method(holdfast, "time", async () => ({ now_ms: 0 }));
  mock.method(holdfast.skus, "availability", async (sku: string) => {
    if (sku === "gone") throw new UnavailableError("down");
    return { sku, available: 100, held: 0, state: "open", hold_ttl_ms: sku === "instant" ? 0 : 600_000 };
  });
  url = await app.getUrl();
  admin = new Session(`${url}/admin-api`);
  await admin.ask('mutation { login(username: "superadmin", password: "for tests") { __typename } }');
});

after(() => app.close());

let guests = 0;

async function atCheckout(units: Record<number, number>) {
  const guest = new Session(`${url}/shop-api`);
  await guest.fill(`guest${guests++}`, units);
  const order = await guest.checkOut();
  return { guest, order, hold: () => fake.all.filter((hold) => hold.reference === order.code).at(-1) ?? assert.fail("no hold") };
}

const links = () => app.get(TransactionalConnection).rawConnection.getRepository(HoldfastLink);
const provider = () => app.get(ConfigService).paymentOptions.paymentMethodHandlers[0] ?? assert.fail("no provider");

async function sent(order: Result): Promise<string> {
  for (const end = Date.now() + 60_000; Date.now() < end; await sleep(50)) {
    const link = await links().findOneByOrFail({ orderId: order.id });
    if (link.dueMs === null) return link.status;
  }
  assert.fail("the outbox has not sent the order");
}

interface Placed {
  state: string;
  lines: { id: string }[];
  payments: { state: string; amount: number; refunds: { state: string; total: number }[] }[];
  history: { items: { data: { note: string } }[] };
}

function read(order: Result): Promise<Placed> {
  const notes = 'history(options: { filter: { type: { eq: "ORDER_NOTE" } } }) { items { data } }';
  return admin.ask(`{ order(id: ${order.id}) { state lines { id } payments { state amount refunds { state total } } ${notes} } }`);
}

/** `meanwhile` runs in the next charge. It uses that transaction, because SQLite has no second one. */
function duringCharge(t: TestContext, meanwhile: (ctx: RequestContext, orders: OrderService) => Promise<unknown>): void {
  const charge = t.mock.method(provider(), "createPayment", async (...args: Parameters<ReturnType<typeof provider>["createPayment"]>) => {
    charge.mock.restore();
    await meanwhile(args[0], app.get(OrderService));
    return provider().createPayment(...args);
  });
}

/** Returns a function that checks that the order has one note, which was also logged as an error. */
function alerts(t: TestContext) {
  const errors = t.mock.method(Logger, "error", () => {});
  return async (order: Result, text: RegExp) => {
    const notes = (await read(order)).history.items.map((item) => item.data.note);
    assert.match(notes.join(), text);
    assert.deepEqual([notes.length, errors.mock.calls.map((call) => call.arguments[0])], [1, notes]);
  };
}

/** Somebody else has bought the units. Returns the function that frees them. */
function sellOut(t: TestContext): () => void {
  const create = t.mock.method(holdfast.orders, "create", () => Promise.reject(refusal("sold-out", { sku: "tee" })));
  return () => create.mock.restore();
}

/** Makes the outbox try the row now, and waits until that try has begun. */
async function hurry(order: Result, tries: number): Promise<void> {
  await links().update({ orderId: order.id }, { dueMs: 0, tries, revision: () => "revision + 1" });
  while (await links().existsBy({ orderId: order.id, dueMs: 0 })) await sleep(50);
}

test("nothing is confirmed while a later hook runs, or after it has thrown", async () => {
  const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
  laterHook = () => sleep(3 * POLL_MS).then(() => Promise.reject(new Error("planted")));
  await assert.rejects(guest.pay("card"), /planted/);
  laterHook = async () => {};
  assert.equal(hold().status, "held");
  assert.equal((await guest.pay("card")).state, "PaymentSettled");
  assert.deepEqual([await sent(order), hold().status, hold().payment], ["confirmed", "confirmed", order.code]);
});

test("an order ships only after the confirm, which is repeated, and after the check for a call-off", async (t) => {
  const { guest, order } = await atCheckout({ [TEE]: 1 });
  const down = t.mock.method(holdfast.orders, "confirm", () => Promise.reject(new UnavailableError("down")));
  await guest.pay("hosted");
  const lines = `[{ orderLineId: ${(await read(order)).lines[0]?.id}, quantity: 1 }]`;
  const handler = '{ code: "manual-fulfillment", arguments: [{ name: "method", value: "post" }, { name: "trackingCode", value: "1" }] }';
  const fields = "... on Fulfillment { state } ... on CreateFulfillmentError { reason: fulfillmentHandlerError }";
  const ship = () => admin.ask(`mutation { addFulfillmentToOrder(input: { lines: ${lines}, handler: ${handler} }) { ${fields} } }`);
  assert.match((await ship()).reason ?? "", /has not confirmed/);
  while (down.mock.callCount() === 0) await sleep(50);
  down.mock.restore();
  assert.equal(await sent(order), "confirmed");
  const unread = t.mock.method(holdfast.orders, "get", () => Promise.reject(new UnavailableError("down")));
  assert.match((await ship()).reason ?? "", /unknown whether this order is called off/);
  unread.mock.restore();
  assert.equal((await ship()).state, "Pending");
});

/** Pays an order. A call-off then cancels it at this time, and is over before the next poll. */
async function calledOff(t: TestContext, units: Record<number, number>, at: Date) {
  const { guest, order, hold } = await atCheckout(units);
  await guest.pay("card");
  await sent(order);
  hold().status = "cancelled";
  const facts = [{ id: hold().id, ended_at: at.toISOString(), in_call_off: true }];
  t.mock.method(holdfast.orders, "page", async () => ({ orders: [hold()], facts }));
  const reopened = t.mock.method(holdfast.skus, "availability", async (sku: string) => ({ sku, call_off_index: guests }));
  await app.get(CallOffWatch).poll(t.signal);
  reopened.mock.restore();
  await links().update({ status: "confirmed", orderId: Not(order.id) }, { dueMs: null });
  return order;
}

test("a call-off from before the plugin's first start gives a paid order one note, and moves no money", async (t) => {
  const hasOneAlert = alerts(t);
  const order = await calledOff(t, { [TEE]: 1 }, new Date(performance.timeOrigin));
  assert.deepEqual([await sent(order), (await read(order)).payments[0]?.refunds], ["confirmed", []]);
  await hasOneAlert(order, /has cancelled 1 of tee/);
});

test("a later one refunds only its own units of a mixed order", async (t) => {
  const order = await calledOff(t, { [TEE]: 2, [SOCKS]: 1 }, new Date());
  assert.equal(await sent(order), "confirmed");
  const { state, payments, history } = await read(order);
  assert.deepEqual([state, payments[0]?.refunds, history.items], ["PaymentSettled", [{ state: "Settled", total: 23_800 }], []]);
});

test("the refund of a part whose outcome is unknown gets a note, and no second try", async (t) => {
  const hasOneAlert = alerts(t);
  const refund = t.mock.method(provider(), "createRefund", () => Promise.reject(new Error("planted")));
  const order = await calledOff(t, { [TEE]: 1, [SOCKS]: 1 }, new Date());
  while (refund.mock.callCount() === 0) await sleep(50);
  await hurry(order, 0);
  assert.deepEqual([await sent(order), refund.mock.callCount()], ["confirmed", 1]);
  await hasOneAlert(order, /may not have been returned/);
});

test("a fulfillment at the payment ships nothing, and keeps the payment", async (t) => {
  const shipped = t.mock.method(manualFulfillmentHandler, "createFulfillment");
  const { guest, order } = await atCheckout({ [TEE]: 1 });
  laterHook = async ({ ctx, order }) => {
    const lines = order.lines.map(({ id, quantity }) => ({ orderLineId: id, quantity }));
    const handler = { code: manualFulfillmentHandler.code, arguments: ["method", "trackingCode"].map((name) => ({ name, value: "x" })) };
    await app.get(OrderService).createFulfillment(ctx, { lines, handler });
  };
  const paid = await guest.pay("card").finally(() => {
    laterHook = async () => {};
  });
  assert.deepEqual([paid.state, shipped.mock.callCount(), await sent(order)], ["PaymentSettled", 0, "confirmed"]);
});

test("confirms that have piled up are sent side by side", async (t) => {
  const down = t.mock.method(holdfast.orders, "confirm");
  down.mock.mockImplementation(() => Promise.reject(new UnavailableError("down")));
  const carts = [await atCheckout({ [TEE]: 1 }), await atCheckout({ [TEE]: 1 })];
  for (const { guest } of carts) await guest.pay("hosted");
  while (new Set(down.mock.calls.map((call) => call.arguments[0])).size < 2) await sleep(50);
  await links().update({ status: "paid" }, { dueMs: 0 });
  let [running, most] = [0, 0];
  down.mock.mockImplementation(async (id, body) => {
    most = Math.max(most, ++running);
    await sleep(POLL_MS);
    running--;
    return fake.calls.confirm(id, body);
  });
  for (const { order } of carts) assert.equal(await sent(order), "confirmed");
  assert.equal(most, 2);
});

test("an expired hold stops a charge, and a late payment goes back if the units are gone", async (t) => {
  for (const metadata of [{}, { state: "Authorized" }, { refund: "Failed" }]) {
    const { guest, order, hold } = await atCheckout({ [TEE]: 1, [SOCKS]: 1 });
    hold().status = "expired";
    const free = sellOut(t);
    assert.equal((await guest.pay("card")).reason, "holdfast-hold-expired");
    await guest.pay("hosted", metadata);
    assert.equal(await sent(order), "refunded");
    const { state, payments, history } = await read(order);
    const amount = payments[0]?.amount;
    const refunds = metadata.state ? [] : [{ state: metadata.refund ?? "Settled", total: amount }];
    assert.deepEqual([state, payments], ["Cancelled", [{ state: metadata.state ? "Cancelled" : "Settled", amount, refunds }]]);
    assert.equal(history.items.length, metadata.refund ? 1 : 0);
    free();
  }
});

test("a late payment buys units that are free, also after an outage", async (t) => {
  const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
  hold().status = "expired";
  const down = t.mock.method(holdfast.orders, "create", () => Promise.reject(new UnavailableError("down")));
  await guest.pay("hosted");
  while (down.mock.callCount() === 0) await sleep(50);
  down.mock.restore();
  await hurry(order, 0);
  assert.deepEqual([await sent(order), hold().status, hold().payment], ["confirmed", "confirmed", order.code]);
});

test("staff learn of an authorization that its handler cannot cancel", async (t) => {
  const alerted = alerts(t);
  const cancel = Reflect.get(provider(), "cancelPaymentFn");
  t.after(() => Reflect.set(provider(), "cancelPaymentFn", cancel));
  Reflect.set(provider(), "cancelPaymentFn", undefined);
  const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
  hold().status = "expired";
  sellOut(t);
  await guest.pay("hosted", { state: "Authorized" });
  assert.deepEqual([await sent(order), (await read(order)).payments[0]?.state], ["refunded", "Authorized"]);
  await alerted(order, /may not have been returned/);
});

test("a refund whose answer is lost is not asked for again", async (t) => {
  const refund = t.mock.method(provider(), "createRefund");
  refund.mock.mockImplementationOnce(() => Promise.reject(new Error("lost")));
  const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
  hold().status = "expired";
  sellOut(t);
  await guest.pay("hosted");
  assert.deepEqual([await sent(order), refund.mock.callCount()], ["refunded", 1]);
  assert.match((await read(order)).history.items[0]?.data.note ?? "", /may not have been returned/);
});

test("a payment goes back if its order was cancelled or reopened during the charge", async (t) => {
  for (const to of ["Cancelled", "AddingItems"] as const) {
    const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
    duringCharge(t, (ctx, orders) => orders.transitionToState(ctx, order.id, to));
    await guest.pay("card");
    assert.deepEqual([await sent(order), hold().status], ["refunded", "released"]);
    const { state, payments } = await read(order);
    assert.deepEqual([state, payments[0]?.refunds], ["Cancelled", [{ state: "Settled", total: payments[0]?.amount }]]);
  }
});

test("a payment that comes after a refund goes back too, and the first is not refunded again", async (t) => {
  const refund = t.mock.method(provider(), "createRefund");
  const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
  const ctx = await app.get(RequestContextService).create({ apiType: "admin" });
  const stale = (await app.get(OrderService).findOne(ctx, order.id)) ?? assert.fail("no order");
  hold().status = "expired";
  sellOut(t);
  await guest.pay("hosted");
  await sent(order);
  await app.get(PaymentService).createPayment(ctx, stale, 100, "hosted", {});
  assert.deepEqual([await sent(order), refund.mock.callCount()], ["refunded", 2]);
  for (const { amount, refunds } of (await read(order)).payments) assert.deepEqual(refunds, [{ state: "Settled", total: amount }]);
});

test("staff learn of a payment whose cart lost its hold during the charge", async (t) => {
  const alerted = alerts(t);
  const { guest, order } = await atCheckout({ [TEE]: 1, [SOCKS]: 1 });
  duringCharge(t, async (ctx, orders) => {
    await orders.transitionToState(ctx, order.id, "AddingItems");
    const line = (await orders.findOne(ctx, order.id))?.lines.find((line) => line.productVariantId === TEE) ?? assert.fail("no line");
    await orders.removeItemFromOrder(ctx, order.id, line.id);
    await orders.transitionToState(ctx, order.id, "ArrangingPayment");
    await orders.transitionToState(ctx, order.id, "AddingItems");
  });
  await guest.pay("card");
  await alerted(order, /has a payment/);
});

test("a partial payment keeps its hold, and staff learn of it if the hold ends", async (t) => {
  const alerted = alerts(t);
  const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
  t.mock.method(provider(), "createPayment", async () => ({ method: "card", amount: 100, state: "Settled", metadata: {} }));
  await guest.pay("card");
  while (!(await links().existsBy({ orderId: order.id, tries: 0, revision: MoreThan(1) }))) await sleep(50);
  assert.deepEqual([hold().status, (await read(order)).history.items], ["held", []]);
  hold().status = "expired";
  await hurry(order, 0);
  assert.equal(await sent(order), "held");
  await alerted(order, /has a payment/);
});

test("a guest who changed after the hold buys under her new name, or is refunded if Holdfast refuses her", async (t) => {
  for (const how of ["hosted", "card", "refused"]) {
    const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
    const first = hold();
    await guest.fill(`other${guests++}`, {});
    if (how === "refused") sellOut(t);
    await guest.pay(how === "card" ? "card" : "hosted");
    const ends = how === "refused" ? ["refunded", "released", true] : ["confirmed", "confirmed", false];
    assert.deepEqual([await sent(order), hold().status, hold().buyer === first.buyer, first.status], [...ends, "released"]);
  }
});

test("staff learn once of a row that keeps failing, and it is still repeated", async (t) => {
  const alerted = alerts(t);
  const down = t.mock.method(holdfast.orders, "confirm", () => Promise.reject(refusal("unauthorized")));
  const { guest, order } = await atCheckout({ [TEE]: 1 });
  await guest.pay("hosted");
  for (const tries of [100, 101]) await hurry(order, tries);
  down.mock.restore();
  await hurry(order, 102);
  assert.equal(await sent(order), "confirmed");
  await alerted(order, /keeps failing/);
});

test("the end of a hold is shown without waiting for a Holdfast that is down", async (t) => {
  const { guest, order } = await atCheckout({ [TEE]: 1 });
  // Timers fire in order, also on a busy machine.
  t.mock.method(holdfast.orders, "get").mock.mockImplementation(async (id, options) => {
    await sleep(1000, undefined, { signal: options?.signal });
    return { ...(await fake.calls.get(id)), expires_at: "1999-01-01T00:00:00Z" };
  });
  assert.ok(order.holdfastExpiresAt);
  assert.equal((await guest.ask("{ activeOrder { holdfastExpiresAt } }")).holdfastExpiresAt, order.holdfastExpiresAt);
});

test("a hold is extended before a charge only if it ends soon", async (t) => {
  const extend = t.mock.method(holdfast.orders, "extend", fake.calls.get);
  const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
  await guest.ask("{ eligiblePaymentMethods { code } }");
  assert.equal(extend.mock.callCount(), 0);
  hold().expires_at = "1970-01-01T00:00:30Z";
  await guest.pay("card");
  assert.deepEqual([extend.mock.callCount(), await sent(order)], [1, "confirmed"]);
});

test("an offer whose extension is used up gains a fixed time before a charge", async (t) => {
  const extend = t.mock.method(holdfast.orders, "extend", (id: string) => fake.calls.get(id));
  const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
  Object.assign(hold(), { node: 0, expires_at: "1970-01-01T00:00:30Z" });
  await links().update({ orderId: order.id }, { expiresAt: hold().expires_at });
  await guest.ask("{ eligiblePaymentMethods { code } }");
  await guest.pay("card");
  const times = (extend.mock.calls as { arguments: unknown[] }[]).flatMap((call) => Object(call.arguments[1]).until?.getTime() ?? []);
  assert.deepEqual([times, await sent(order)], [[330_000, 330_000], "confirmed"]);
});

test("an order that is paid with more units than its hold gets them, or is refunded", async (t) => {
  for (const isFree of [true, false]) {
    const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
    // As after a request that added a unit while another began the checkout.
    await app.get(TransactionalConnection).rawConnection.query("UPDATE order_line SET quantity = 2 WHERE orderId = ?", [order.id]);
    if (!isFree) sellOut(t);
    await guest.pay("hosted");
    const ends = isFree ? ["confirmed", "confirmed", 2] : ["refunded", "released", 1];
    assert.deepEqual([await sent(order), hold().status, hold().lines[0]?.quantity], ends);
  }
});

/** A paid order in the state `Modifying`. */
async function modifying(units: Record<number, number>) {
  const { guest, order, hold } = await atCheckout(units);
  await guest.pay("card");
  if (TEE in units) await sent(order);
  await admin.ask(`mutation { transitionOrderToState(id: ${order.id}, state: "Modifying") { __typename } }`);
  const line = (await read(order)).lines[0]?.id;
  const { payments } = await admin.ask<{ payments: Result[] }>(`{ order(id: ${order.id}) { payments { id } } }`);
  return {
    order,
    hold,
    modify: (change: string) => admin.ask(`mutation { modifyOrder(input: { orderId: ${order.id}, ${change} }) { __typename } }`),
    to: (quantity: number) => `adjustOrderLines: [{ orderLineId: ${line}, quantity: ${quantity} }]`,
    refund: `refunds: [{ paymentId: ${payments[0]?.id}, amount: 11900 }]`,
  };
}

test("staff can take units from a paid order, and add those that Holdfast grants", async (t) => {
  const { order, hold, modify, to, refund } = await modifying({ [TEE]: 3 });
  const free = sellOut(t);
  await assert.rejects(modify(`dryRun: false, ${to(4)}`), /holdfast-sold-out for tee/);
  free();
  await assert.rejects(modify(`dryRun: true, ${to(104)}`), /holdfast-insufficient-stock for tee/);
  for (const quantity of [1, 4]) await modify(`dryRun: true, ${to(quantity)}`);
  await modify(`dryRun: false, ${to(2)}, ${refund}`);
  await sent(order);
  assert.deepEqual([hold().lines, hold().replaces], [[{ sku: "tee", quantity: 2 }], undefined]);
  await modify(`dryRun: false, ${to(5)}`);
  assert.deepEqual([await sent(order), hold().status, hold().lines], ["confirmed", "confirmed", [{ sku: "tee", quantity: 5 }]]);
});

test("an order without Holdfast's units cannot get any", async () => {
  const { modify } = await modifying({ [SOCKS]: 1 });
  await assert.rejects(modify(`dryRun: false, addItems: [{ productVariantId: ${TEE}, quantity: 1 }]`), /cannot get more units/);
});

test("the outbox completes a change that Holdfast has not answered", async (t) => {
  const { order, hold, modify, to } = await modifying({ [TEE]: 1 });
  t.mock.method(holdfast.orders, "create").mock.mockImplementationOnce(() => Promise.reject(new UnavailableError("down")));
  await modify(`dryRun: false, ${to(2)}`);
  assert.deepEqual([await sent(order), hold().lines], ["confirmed", [{ sku: "tee", quantity: 2 }]]);
});

test("a change that Holdfast refuses refunds nothing", async (t) => {
  const paidBack = t.mock.method(provider(), "createRefund");
  const { order, hold, modify, to, refund } = await modifying({ [TEE]: 3 });
  const change = `dryRun: false, ${to(1)}, addItems: [{ productVariantId: ${INSTANT}, quantity: 1 }], ${refund}`;
  const free = sellOut(t);
  await assert.rejects(modify(change), /holdfast-sold-out/);
  assert.deepEqual([paidBack.mock.callCount(), (await read(order)).lines.length], [0, 1]);
  free();
  await modify(change);
  assert.deepEqual([await sent(order), hold().lines.length, paidBack.mock.callCount()], ["confirmed", 2, 1]);
});

test("a change that Holdfast refuses only after its refund stays, with a note, until staff take it back", async (t) => {
  const alerted = alerts(t);
  const { order, hold, modify, to, refund } = await modifying({ [TEE]: 3 });
  const create = t.mock.method(holdfast.orders, "create", () => Promise.reject(refusal("sold-out", { sku: "tee" })));
  create.mock.mockImplementationOnce(() => Promise.reject(new UnavailableError("down")));
  await modify(`dryRun: false, ${to(1)}, addItems: [{ productVariantId: ${INSTANT}, quantity: 1 }], ${refund}`);
  while (!(await links().existsBy({ orderId: order.id, status: "changing", isReported: true }))) await sleep(50);
  await alerted(order, /refuses a change/);
  const { lines, payments } = await read(order);
  assert.equal(payments[0]?.refunds.length, 1);
  await modify(`dryRun: false, adjustOrderLines: [{ orderLineId: ${lines[1]?.id}, quantity: 0 }], ${refund}`);
  assert.deepEqual([await sent(order), hold().lines], ["confirmed", [{ sku: "tee", quantity: 1 }]]);
});

test("a cancelled checkout releases its hold, and a cancelled order its units", async () => {
  for (const isPaid of [false, true]) {
    const { guest, order, hold } = await atCheckout({ [TEE]: 1 });
    if (isPaid) await guest.pay("card").then(() => sent(order));
    await admin.ask(`mutation { cancelOrder(input: { orderId: ${order.id} }) { __typename } }`);
    await sent(order);
    assert.equal(hold().status, isPaid ? "cancelled" : "released");
  }
});

test("without a quorum only one checkout waits", async (t) => {
  const create = t.mock.method(holdfast.orders, "create");
  create.mock.mockImplementation((_, options) => sleep(60_000, undefined as never, { signal: options?.signal }));
  const second = new Session(`${url}/shop-api`);
  await second.fill("second", { [TEE]: 1 });
  const first = await atCheckout({ [TEE]: 1 });
  const waiting = first.guest.checkOut();
  while (create.mock.callCount() < 2) await sleep(10);
  const reasons = [first.order.reason, (await second.checkOut()).reason, (await waiting).reason];
  assert.deepEqual([new Set(reasons), create.mock.callCount()], [new Set(["holdfast-unavailable"]), 2]);
});

test("a SKU that cannot be read or held is refused, and other products sell", async () => {
  const holds = fake.all.length;
  for (const variant of [INSTANT, GONE]) assert.equal((await atCheckout({ [variant]: 1 })).order.reason, "holdfast-unavailable");
  assert.equal((await (await atCheckout({ [SOCKS]: 1 })).guest.pay("card")).state, "PaymentSettled");
  assert.equal(fake.all.length, holds);
});
