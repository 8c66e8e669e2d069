// No request goes in the async context of a buyer who is not alone in it, and each call is a span. tests/sdk/runtimes.py has real OpenTelemetry.

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { ServerResponse } from "node:http";
import { it, type TestContext } from "node:test";
import { Holdfast } from "../src/index.js";
import { Orders } from "../src/orders.js";
import { act, FILE, node, ORDER, type Seen, serve } from "./script.js";

const PATIENT = { attemptTimeoutMs: 60_000 };
const checkout = new AsyncLocalStorage<string>();

function hold(calls: Seen[], response: ServerResponse): void {
  const orders = calls.map(({ body }) => ({ ...(FILE.answers.held?.json as object), ...(body as object) }));
  response.end(JSON.stringify(calls[0]?.isJoined ? { results: orders.map((order) => ({ order })) } : orders[0]));
}

/** For each order request, its buyers and the context in which undici got it. */
async function buyAtOnce(test: TestContext, api: string, buyers: string[]): Promise<string[]> {
  const seen: string[] = [];
  const note = (message: unknown) => {
    const { method, body } = (message as { request: { method: string; body: unknown } }).request;
    if (method === "POST") seen.push(`${String(body).match(/(?<="buyer":")\w+/g)} in ${checkout.getStore()}`);
  };
  subscribe("undici:request:create", note);
  test.after(() => unsubscribe("undici:request:create", note));
  const { orders } = checkout.run("zoe", () => new Holdfast({ api, ...PATIENT }));
  await Promise.all(buyers.map((buyer) => checkout.run(buyer, () => orders.create({ ...ORDER, buyer }))));
  return seen.sort();
}

it("a call that has waited for a slot goes in its own context", async (test) => {
  assert.deepEqual(await buyAtOnce(test, await serve(test, hold), ["a", "b", "c"]), ["a in a", "b in b", "c in c"]);
});

it("a joined request goes in nobody's context, and the calls that a proxy sends back in their own", async (test) => {
  const api = await serve(test, (calls, response) => (calls[0]?.isJoined ? act("malformed", response) : hold(calls, response)));
  assert.deepEqual(await buyAtOnce(test, api, ["a", "b", "c", "d"]), ["a in a", "b in b", "c in c", "c,d in undefined", "d in d"]);
});

it("a replaced fetch gets each call alone, in its context", async (test) => {
  const [usual, seen] = [fetch, [] as string[]];
  test.mock.method(globalThis, "fetch", (url: string, init: RequestInit) => {
    if (init.body) seen.push(`${JSON.parse(String(init.body)).buyer} in ${checkout.getStore()}`);
    return usual(url, init);
  });
  await buyAtOnce(test, await serve(test, hold), ["a", "b", "c", "d"]);
  assert.deepEqual(seen.sort(), ["a in a", "b in b", "c in c", "d in d"]);
});

it("a span and an error have the request's id, and only a failure is an error of the span", async (test) => {
  const spans: Record<string, unknown>[] = [];
  const startActiveSpan = (name: string, _: object, work: (span: object) => unknown) => {
    const told: Record<string, unknown> = { name };
    return work({
      spanContext: () => ({ traceId: "a".repeat(32), spanId: "b".repeat(16), traceFlags: 1 }),
      setAttribute: (attribute: string, value: string) => Reflect.set(told, attribute, value),
      setStatus: (status: object) => Object.assign(told, status),
      end: () => spans.push(told),
    });
  };
  const api = Symbol.for("opentelemetry.js.api.1");
  Reflect.set(globalThis, api, { trace: { getTracer: () => ({ startActiveSpan }) } });
  test.after(() => Reflect.deleteProperty(globalThis, api));
  const steps = ["held", "sold out", "no leader", "batch, malformed"].map((step, number) => (response: ServerResponse) => {
    act(step, response.setHeader("x-request-id", `r-${number}`));
  });
  const { url, seen } = await node(test, steps);
  const { orders } = new Holdfast({ api: url, retryBurst: 0, ...PATIENT });
  await orders.create(ORDER);
  await assert.rejects(orders.create(ORDER), { name: "RefusedError", requestId: "r-1" });
  await assert.rejects(orders.create(ORDER), { name: "UnavailableError", requestId: "r-2" });
  assert.equal(Reflect.get((await orders.createMany([ORDER]))[0] ?? {}, "requestId"), "r-3");
  Orders.gather(orders, 1);
  await assert.rejects(orders.create(ORDER), { name: "RefusedError", requestId: "r-3" });
  const name = "holdfast createOrder";
  assert.deepEqual(spans, [
    { name, "holdfast.request_id": "r-0" },
    { name, "holdfast.request_id": "r-1", "holdfast.problem": "sold-out" },
    { name, "holdfast.request_id": "r-2", "holdfast.problem": "no-leader", "error.type": "UnavailableError", code: 2 },
    { name: "holdfast createOrders", "holdfast.request_id": "r-3" },
    { name, "holdfast.request_id": "r-3", "holdfast.problem": "malformed" },
  ]);
  assert.deepEqual(
    seen.map(({ headers }) => headers.traceparent),
    [...Array(4).fill(`00-${"a".repeat(32)}-${"b".repeat(16)}-01`), undefined],
  );
});

it("a request has one traceparent and one tracestate, whether a subscriber of undici adds them or only listens", async (test) => {
  const ids = { traceId: "a".repeat(32), spanId: "b".repeat(16), traceFlags: 1, traceState: { serialize: () => "shop=1" } };
  const startActiveSpan = (_: string, __: object, work: (span: object) => unknown) => work({ spanContext: () => ids, end() {} });
  const api = Symbol.for("opentelemetry.js.api.1");
  Reflect.set(globalThis, api, { trace: { getTracer: () => ({ startActiveSpan }) } });
  test.after(() => Reflect.deleteProperty(globalThis, api));
  const { url, seen } = await node(test, ["held"]);
  for (const added of [[], ["traceparent", "tracestate"]]) {
    const listener = (message: unknown) => {
      for (const name of added) (message as { request: { addHeader(name: string, value: string): void } }).request.addHeader(name, "theirs");
    };
    subscribe("undici:request:create", listener);
    test.after(() => unsubscribe("undici:request:create", listener));
    for (const way of [{}, { fetch }]) await new Holdfast({ api: url, ...PATIENT, ...way }).orders.create(ORDER);
  }
  const own = `00-${ids.traceId}-${ids.spanId}-01 shop=1`;
  assert.deepEqual(
    seen.map(({ headers }) => `${headers.traceparent} ${headers.tracestate}`),
    [own, own, "theirs theirs", "theirs theirs"],
  );
});
