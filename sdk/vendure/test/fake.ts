// Orders in memory, with Holdfast's rules for keys and replacements. It has no stock. The trial has real nodes.

import { type CreateOrder, type Order, type Orders, type Problem, RefusedError, type ReturnLine } from "holdfast-sdk";
import { surplus, total } from "../src/goods.js";

export function refusal(code: string, fields: Problem = {}): RefusedError {
  return new RefusedError({ type: `urn:holdfast:problem:${code}`, status: 409, ...fields });
}

export function fakeOrders() {
  const all: Order[] = [];
  const keys = new Map<string | undefined, { request: string; id: string }>();
  const dropped = new Set<string>();
  const find = (id: string) => {
    if (dropped.has(id)) throw refusal("order-dropped", { status: 410 });
    const order = all.find((order) => order.id === id);
    if (!order) throw refusal("unknown-order", { status: 404 });
    return order;
  };
  const once = (key: string | undefined, body: unknown, act: () => Order) => {
    const request = JSON.stringify(body);
    const first = keys.get(key) ?? { request, id: act().id };
    keys.set(key, first);
    if (first.request !== request) throw refusal("idempotency-key-reused", { status: 422 });
    return structuredClone(find(first.id));
  };
  const add = ({ buyer, lines, reference, replaces, confirm, metadata, if_units }: CreateOrder, node = 1) => {
    const id = `o${all.length}`;
    if (replaces && typeof if_units === "number" && if_units !== total(find(replaces).lines)) throw refusal("order-stale", { status: 412 });
    if (replaces) Object.assign(find(replaces), { status: confirm ? "cancelled" : "released", replaced_by: id });
    const units = lines.map(({ sku, quantity }) => ({ sku, quantity }));
    const times = { created_at: "1970-01-01T00:00:00Z", expires_at: "1970-01-01T00:10:00Z" };
    const status = confirm ? "confirmed" : "held";
    const order: Order = { id, status, buyer, lines: units, reference, replaces, metadata, node, index: 1, ...times };
    all.push(order);
    return order;
  };
  const calls = {
    create: async (body, options) => ({ ...once(options?.idempotencyKey, body, () => add(body)), replayed: false }),
    get: async (id) => structuredClone(find(id)),
    page: async (query) => ({ orders: all.filter((order) => order.buyer === query?.buyer && order.status === query.status), index: 1 }),
    async confirm(id, body) {
      if (find(id).status === "expired") throw refusal("hold-expired", { refund_required: true });
      if (find(id).status === "released") throw refusal("order-state", { refund_required: true });
      return Object.assign(find(id), { status: "confirmed", payment: body?.payment });
    },
    async release(id) {
      if (find(id).status !== "held") throw refusal("order-state");
      return Object.assign(find(id), { status: "released" });
    },
    cancel: async (id) => Object.assign(find(id), { status: "cancelled" }),
    cancelUnits: async (id, lines: ReturnLine[], options) =>
      once(options?.idempotencyKey, lines, () => Object.assign(find(id), { lines: surplus(find(id).lines, lines) })),
  } satisfies Partial<Orders>;
  return { all, add, find, dropped, calls };
}
