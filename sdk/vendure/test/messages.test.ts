// What developers, merchants and buyers learn from the plugin, in a real Vendure on SQLite. Holdfast is a fake.

import assert from "node:assert/strict";
import { after, before, mock, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { INestApplication } from "@nestjs/common";
import { EventBus, Logger, manualFulfillmentHandler, OrderService, TransactionalConnection } from "@vendure/core";
import { Holdfast, UnavailableError } from "holdfast-sdk";
import { type Result, Session } from "../example/session.js";
import { open } from "../example/store.js";
import { HoldfastConfirmedEvent, HoldfastLink, HoldfastPlugin } from "../src/index.js";
import { fakeOrders, refusal } from "./fake.js";

const [TEE, SPARE] = [1, 2];
const fake = fakeOrders();
const errors = mock.method(Logger, "error", () => {});
let app: INestApplication;
let holdfast: Holdfast;
let admin: Session;
let url: string;

before(async () => {
  const problem = { type: "urn:holdfast:problem:unauthorized", title: "A valid key is required" };
  const plugins = [HoldfastPlugin.init({ api: "http://127.0.0.1", fetch: async () => Response.json(problem, { status: 401 }) })];
  const dbConnectionOptions = { type: "sqljs", synchronize: true } as const;
  app = await open({ plugins, products: ["tee", "spare"], dbConnectionOptions, port: 0, password: "for tests" });
  holdfast = app.get(Holdfast);
  Object.assign(holdfast.orders, fake.calls);
  mock.method(holdfast.skus, "availability", async (sku: string) => {
    if (sku === "down") throw new UnavailableError("down");
    if (sku === "typo") throw refusal("unknown-sku", { status: 404, detail: "There is no SKU typo." });
    if (sku === "tee ") throw refusal("malformed", { status: 400, detail: "It ends with a space." });
    const kind = sku === "sale" ? "sale" : undefined;
    return { sku, kind, available: 5, held: 0, state: "open", hold_ttl_ms: sku === "instant" ? 0 : 600_000 };
  });
  url = await app.getUrl();
  admin = new Session(`${url}/admin-api`);
  await admin.ask('mutation { login(username: "superadmin", password: "for tests") { __typename } }');
});

after(() => app.close());

const links = () => app.get(TransactionalConnection).rawConnection.getRepository(HoldfastLink);

async function until(isDone: () => boolean | Promise<boolean>): Promise<void> {
  for (const end = Date.now() + 30_000; !(await isDone()); await sleep(50)) assert.ok(Date.now() < end, `never: ${isDone}`);
}

const sent = () => until(async () => (await links().find()).every((link) => link.dueMs === null));

let guests = 0;

async function paid(quantity: number): Promise<Result> {
  const guest = new Session(`${url}/shop-api`);
  await guest.fill(`guest${guests++}`, { [TEE]: quantity });
  await guest.checkOut();
  return guest.pay("hosted");
}

test("a wrong key is logged at the start", () => {
  assert.match(errors.mock.calls.map((call) => call.arguments[0]).join(), /A valid key is required/);
});

test("a variant takes only a SKU that can be held, or any while Holdfast is down", async () => {
  const query = "mutation ($input: [UpdateProductVariantInput!]!) { updateProductVariants(input: $input) { id } }";
  const save = (holdfastSku: string | null) => admin.ask(query, { input: [{ id: SPARE, customFields: { holdfastSku } }] });
  await assert.rejects(save("typo"), /There is no SKU typo/);
  await assert.rejects(save("tee "), /ends with a space/);
  await assert.rejects(save("sale"), /is a sale/);
  await assert.rejects(save("instant"), /has no hold time/);
  for (const sku of ["down", "", null, "tee"]) await save(sku);
});

test("a cart cannot grow beyond the units that are left, and can always shrink", async () => {
  const guest = new Session(`${url}/shop-api`);
  const fields = "... on Order { lines { id } } ... on OrderInterceptorError { reason: interceptorError }";
  const change = (call: string) => guest.ask<Result & { lines: Result[] }>(`mutation { ${call} { ${fields} } }`);
  const add = (quantity: number) => change(`addItemToOrder(productVariantId: ${TEE}, quantity: ${quantity})`);
  const line = (await add(3)).lines[0]?.id;
  const adjust = (quantity: number) => change(`adjustOrderLine(orderLineId: ${line}, quantity: ${quantity})`);
  const reasons = [(await add(3)).reason, (await adjust(6)).reason, (await adjust(5)).reason];
  assert.deepEqual(reasons, ["holdfast-insufficient-stock", "holdfast-insufficient-stock", undefined]);
  // As if others had bought units meanwhile.
  await app.get(TransactionalConnection).rawConnection.query("UPDATE order_line SET quantity = 9 WHERE id = ?", [line]);
  assert.equal((await adjust(8)).reason, undefined);
});

test("a join that breaks the line's rules is the buyer's mistake, and no outage", async (t) => {
  t.mock.method(holdfast.lines, "join", () => Promise.reject(refusal("malformed", { status: 400, detail: "The quantity must be 1." })));
  const fan = new Session(`${url}/shop-api`);
  await fan.ask('mutation { registerCustomerAccount(input: { emailAddress: "fan@example.org", password: "for tests" }) { __typename } }');
  await fan.ask('mutation { login(username: "fan@example.org", password: "for tests") { __typename } }');
  await assert.rejects(fan.ask(`mutation { joinHoldfastLine(productVariantIds: [${TEE}], quantity: 2) { status } }`), /must be 1/);
});

test("an event says once that an order can ship, and never for one that is refunded", async (t) => {
  const events: HoldfastConfirmedEvent[] = [];
  const confirms = app.get(EventBus).ofType(HoldfastConfirmedEvent);
  const subscription = confirms.subscribe((event) => events.push(event));
  t.after(() => subscription.unsubscribe());
  const order = await paid(2);
  await sent();
  const { ctx, orderId } = events[0] ?? assert.fail("no event");
  const orders = app.get(OrderService);
  const lines = (await orders.findOne(ctx, orderId))?.lines.map(({ id }) => ({ orderLineId: id, quantity: 1 })) ?? [];
  const handler = { code: manualFulfillmentHandler.code, arguments: ["method", "trackingCode"].map((name) => ({ name, value: "x" })) };
  assert.equal(((await orders.createFulfillment(ctx, { lines, handler })) as { state?: string }).state, "Pending");

  await links().update({ orderId }, { dueMs: 0 });
  const create = t.mock.method(holdfast.orders, "create");
  t.mock.method(holdfast.orders, "confirm", (id: string) => {
    fake.find(id).status = "expired";
    create.mock.mockImplementation(() => Promise.reject(refusal("sold-out")));
    return fake.calls.confirm(id, {});
  });
  await paid(1);
  await sent();
  assert.deepEqual([events.length, String(orderId)], [1, order.id]);
});

test("many confirms at once cause no warning of a leak", async (t) => {
  const warn = t.mock.method(process, "emitWarning");
  const confirm = t.mock.method(holdfast.orders, "confirm");
  confirm.mock.mockImplementation(() => Promise.reject(new UnavailableError("down")));
  // Node warns from the eleventh listener on.
  for (let count = 0; count < 12; count++) await paid(1);
  await until(() => new Set(confirm.mock.calls.map((call) => call.arguments[0])).size === 12);
  confirm.mock.mockImplementation(async (id, body, options) => {
    await sleep(100, undefined, { signal: options?.signal });
    return fake.calls.confirm(id, body);
  });
  await links().update({ status: "paid" }, { dueMs: 0 });
  await sent();
  assert.doesNotMatch(warn.mock.calls.map((call) => call.arguments[0]).join(), /MaxListeners/);
});
