// The shop's routes at a real cluster, with a shop's rights. Each test has its own cluster, and advances its clock instead of waiting.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Order, Review } from "holdfast-sdk";
import { DevCluster } from "holdfast-sdk/testing";
import { beforeEach, expect, test, vi } from "vitest";
import { POST as buyRoute } from "./app/buy/route";
import { POST as cancelRoute } from "./app/cancel/route";
import { POST as hooksRoute } from "./app/hooks/route";
import { POST as noticeRoute } from "./app/notice/route";
import * as database from "./lib/stand-ins/database";
import * as provider from "./lib/stand-ins/provider";

const MINUTE = 60_000;
let cluster: DevCluster;
vi.setConfig({ hookTimeout: MINUTE, testTimeout: MINUTE });

beforeEach(async () => {
  const data = await mkdtemp(join(tmpdir(), "socks-"));
  cluster = await DevCluster.start({ keys: true });
  globalThis.holdfastClient = cluster.shopClient;
  Object.assign(process.env, cluster.env, { SHOP_DATA: data });
  for (const sku of ["socks", "slippers"]) await cluster.client.skus.create({ sku, stock: 3 });
  return () => Promise.all([cluster.stop(), rm(data, { recursive: true })]);
});

function form(fields: Record<string, string>, buyer = "ann"): Request {
  return new Request("http://shop.test/", { method: "POST", body: new URLSearchParams(fields), headers: { cookie: `buyer=${buyer}` } });
}

/** Returns where the shop sends her. */
async function buy(buyer: string, socks: number, slippers = 0): Promise<string> {
  return (await buyRoute(form({ cart: "cart-1", socks: String(socks), slippers: String(slippers) }, buyer))).headers.get("location") ?? "";
}

async function paymentAt(checkout: string): Promise<provider.Payment> {
  return (await provider.payment(checkout.replace("/provider/", ""))) ?? expect.unreachable(`${checkout} is no checkout`);
}

const notify = ({ id }: provider.Payment) => noticeRoute(form({ payment: id }));
const statusOf = async ({ order }: provider.Payment) => (await cluster.client.orders.get(order)).status;
const socks = (quantity: number) => [{ sku: "socks", quantity }];
const cases = () => database.all<Review>("for-staff");

async function refunds(): Promise<{ payment: string; cents: number }[]> {
  const rows = await database.all<provider.Refund>("provider-refunds");
  return rows.filter(({ refusal }) => !refusal).map(({ payment, cents }) => ({ payment, cents }));
}

/** Pays, and sends the notice twice. */
async function pay(checkout: string): Promise<provider.Payment> {
  const payment = await paymentAt(checkout);
  await provider.pay(payment);
  for (const _ of [1, 2]) expect((await notify(payment)).status).toBe(204);
  return payment;
}

/** Delivers the next webhook of this type twice. */
async function deliver(type: string): Promise<void> {
  const webhook = await cluster.nextWebhook(type);
  for (const _ of [1, 2]) expect((await hooksRoute(new Request("http://shop.test/", { method: "POST", ...webhook }))).status).toBe(204);
}

test("a payment in the checkout's last minute is shipped once", async () => {
  const checkout = await buy("ann", 3);
  await cluster.advance(29 * MINUTE);
  expect(await buy("bob", 1)).toBe("/?note=sold-out");
  const payment = await pay(checkout);
  await deliver("order-confirmed");
  expect((await database.all<Order>("shipments")).map((order) => order.payment)).toEqual([payment.id]);
  expect(await refunds()).toEqual([]);
});

test("a late payment is refunded once, although its notice and its record arrive twice", async () => {
  const checkout = await buy("ann", 2);
  await cluster.advance(36 * MINUTE);
  const payment = await pay(checkout);
  await deliver("refund-due");
  expect([await statusOf(payment), await refunds()]).toEqual(["expired", [{ payment: payment.id, cents: 2850 }]]);
});

test("the same form with another number of pairs makes another order", async () => {
  const [first, second] = [await paymentAt(await buy("ann", 1)), await paymentAt(await buy("ann", 2))];
  expect([first.order === second.order, second.cents]).toEqual([false, 2850]);
});

test("a second payment is refunded", async () => {
  const checkouts = [await buy("ann", 1), await buy("ann", 1)];
  await pay(checkouts[0]);
  const second = await pay(checkouts[1]);
  await deliver("refund-due");
  expect([await statusOf(second), await refunds()]).toEqual(["confirmed", [{ payment: second.id, cents: 1650 }]]);
});

test("a payment for other units than the order has is refunded", async () => {
  const checkout = await buy("ann", 2);
  const held = (await paymentAt(checkout)).order;
  await cluster.shopClient.orders.releaseUnits(held, [{ sku: "socks", quantity: 1 }], { idempotencyKey: "staff-1" });
  const payment = await pay(checkout);
  await deliver("refund-due");
  expect([await statusOf(payment), await refunds()]).toEqual(["held", [{ payment: payment.id, cents: 2850 }]]);
});

test("a return and a cancel each refund their own prices, and the last one the shipping", async () => {
  const payment = await pay(await buy("ann", 3, 1));
  await cluster.client.orders.cancelUnits(payment.order, [{ sku: "slippers", quantity: 1 }], { idempotencyKey: "staff-2" });
  await deliver("refund-due");
  expect(await refunds()).toEqual([{ payment: payment.id, cents: 2900 }]);
  await cancelRoute(form({ order: payment.order }));
  await deliver("refund-due");
  await notify(payment);
  expect([await statusOf(payment), await provider.refundedCents(payment.id)]).toEqual(["cancelled", 6950]);
});

test("units that staff take back or exchange are stopped, and those of a hold are not", async () => {
  const { orders } = cluster.client;
  await orders.releaseUnits((await orders.create({ buyer: "bob", lines: socks(2) })).id, socks(1), { idempotencyKey: "staff-3" });
  await deliver("order-reduced");
  const { order } = await pay(await buy("ann", 2));
  await orders.cancelUnits(order, socks(1), { idempotencyKey: "staff-4" });
  await deliver("order-reduced");
  await orders.create({ buyer: "cy", lines: socks(1), replaces: order, if_units: 1, confirm: true }, { idempotencyKey: "staff-5" });
  await deliver("order-cancelled");
  expect(await database.all("stops")).toMatchObject([{ order, lines: socks(1) }, { order, lines: socks(1) }]);
});

test("an unpaid notice, a forged webhook and another buyer change nothing", async () => {
  const checkout = await buy("ann", 1);
  await notify(await paymentAt(checkout));
  expect(await statusOf(await paymentAt(checkout))).toBe("held");
  const payment = await pay(checkout);
  const { body, headers } = await cluster.nextWebhook("order-confirmed");
  const forged = await hooksRoute(new Request("http://shop.test/", { method: "POST", body: body.replace("ann", "bob"), headers }));
  await cancelRoute(form({ order: payment.order }, "bob"));
  expect([forged.status, await database.all("shipments"), await statusOf(payment)]).toEqual([401, [], "confirmed"]);
});

test("a record that Holdfast cannot decide goes to staff", async () => {
  const payment = await pay(await buy("ann", 1));
  await cluster.advance(48 * 60 * MINUTE);
  await cluster.client.eraseBuyer({ buyer: "ann" });
  await cluster.client.orders.cancel(payment.order, { anyAge: true });
  await deliver("refund-due");
  expect([await cases(), await refunds()]).toMatchObject([[{ record: { order: payment.order } }], []]);
});

test("the refund of a sale for cash, or of one without amounts, goes to staff", async () => {
  for (const entered of [{ paid_with: "cash" as const }, { payment: "terminal-1" }]) {
    const sale = { buyer: "bob", lines: socks(1), confirm: true, entered };
    await cluster.client.orders.cancel((await cluster.client.orders.create(sale, { idempotencyKey: crypto.randomUUID() })).id);
    await deliver("refund-due");
  }
  expect([await cases(), await refunds()]).toMatchObject([[{ record: { buyer: "bob" } }, { record: { buyer: "bob" } }], []]);
});

test("the cancel of an exchange refunds its surcharge and the first payment", async () => {
  const first = await pay(await buy("ann", 1));
  const exchange = { buyer: "ann", lines: [{ sku: "slippers", quantity: 1 }], value: [{ sku: "slippers", quantity: 1, amount: 2900 }] };
  const { id } = await cluster.shopClient.orders.create({ ...exchange, replaces: first.order });
  const surcharge = await pay(await provider.openCheckout({ order: id, lines: [], cents: 1700, endsAt: Date.now() + 31 * MINUTE }));
  await cancelRoute(form({ order: id }));
  await deliver("refund-due");
  expect([await provider.refundedCents(first.id), await provider.refundedCents(surcharge.id), await cases()]).toEqual([1650, 1700, []]);
});

test("a chargeback cancels the order, and refunds nothing", async () => {
  const payment = await pay(await buy("ann", 1));
  await provider.dispute(payment);
  for (const _ of [1, 2]) await notify(payment);
  await deliver("refund-due");
  expect([await statusOf(payment), await refunds(), await cases()]).toEqual(["cancelled", [], []]);
});

test("a refund that the provider refuses goes to staff", async () => {
  const payment = await pay(await buy("ann", 1));
  await cancelRoute(form({ order: payment.order }));
  await provider.dispute(payment);
  await deliver("refund-due");
  expect([await cases(), await refunds()]).toMatchObject([[{ text: expect.stringContaining("disputed") }], []]);
});

test("a refund that fails later goes to staff", async () => {
  const payment = await pay(await buy("ann", 1));
  await cancelRoute(form({ order: payment.order }));
  await deliver("refund-due");
  await provider.failRefunds(payment);
  for (const _ of [1, 2]) await notify(payment);
  expect([await cases(), await provider.refundedCents(payment.id)]).toMatchObject([[{ text: expect.stringContaining("failed") }], 0]);
});
