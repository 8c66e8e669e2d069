// Prints what a released TypeScript SDK makes of the orders of released.py, whose ids are its arguments.

import { Holdfast, type Order, RefusedError } from "holdfast-sdk";

const holdfast = new Holdfast({ api: process.env.HOLDFAST_API, admin: process.env.HOLDFAST_ADMIN });
const ids = process.argv.slice(2);
const [cart = "", paid = "", upgraded = ""] = ids;
const state = ({ status, lines }: Order) => [status, ...(lines[0]?.seats ?? [])];
const [feed, orders, list, histories]: [ById, ById, ById, ById] = [{}, {}, {}, {}];
type ById = Record<string, string[]>;

for await (const event of holdfast.events({ from: 0 })) {
  if (event.type === "stock-adjusted" && event.sku === "demo") break;
  if ("order" in event && event.order instanceof Object) feed[event.order.id] = [...(feed[event.order.id] ?? []), event.type];
}
for await (const order of holdfast.orders.list({ buyer: "ann", limit: 1 })) list[order.id] = state(order);
const links: unknown[][] = [];
for (const id of ids) {
  const order: Order & { replaces?: unknown; replaced_by?: unknown } = await holdfast.orders.get(id);
  orders[id] = state(order);
  links.push([order.replaces, order.replaced_by]);
  histories[id] = (await holdfast.orders.history(id)).events.map(({ type }) => type);
}

function refusal(error: unknown): unknown {
  if (error instanceof RefusedError) return [error.code, error.refundRequired];
  throw error;
}

const CROWD = 20;
const crowd = await Promise.all(
  Array.from({ length: CROWD }, async (_, number) => {
    const held = await holdfast.orders.create({ buyer: `fan-${number}`, lines: [{ sku: "crowd", quantity: 1 }] });
    const { status, buyer, payment } = await holdfast.orders.confirm(held.id, { payment: `pay-${number}` });
    return [status, buyer, payment];
  }),
);

const same = { buyer: "ann", lines: [{ sku: "hall", quantity: 1, seats: ["1-C"] }], confirm: true };
const [again, writeOff] = [{ ...same, replaces: paid }, { ...same, replaces: upgraded, restock: false }];
const stale = { stock: 9, if_stock: 8, reason: "count" };
const refusals = [
  await holdfast.orders.cancel(paid).catch(refusal),
  await holdfast.orders.create(again, { idempotencyKey: "ts-1" }).catch(refusal),
  await holdfast.orders.confirm(paid, { payment: "pay-1" }).catch(refusal),
  await holdfast.orders.create(writeOff, { idempotencyKey: "ts-2" }).catch(refusal),
  await holdfast.skus.adjust("demo", stale, { idempotencyKey: "ts-3" }).catch(refusal),
];
const release = (await holdfast.orders.release(cart)).status;
console.log(JSON.stringify({ crowd, feed, orders, links, list, histories, release, refusals }));
