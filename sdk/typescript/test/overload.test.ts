// What calls do while the cluster sheds new orders.

import assert from "node:assert/strict";
import { it, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Holdfast, type HoldfastOptions } from "../src/index.js";
import { MAX_ATTEMPTS, SHEDDING_MS } from "../src/limits.js";
import { Orders } from "../src/orders.js";
import { type Answer, act, FILE, node, ORDER, resultOf, serve } from "./script.js";

/** A client whose node answers each order with `step`, by its key and the number of its attempt. */
async function shop(test: TestContext, options: HoldfastOptions, step: (key: string, attempt: number) => string) {
  const attempts = new Map<string, number>();
  const api = await serve(test, (calls, response) => {
    const answers = calls.map(({ headers }) => {
      const key = String(headers["idempotency-key"]);
      attempts.set(key, (attempts.get(key) ?? 0) + 1);
      return FILE.answers[step(key, attempts.get(key) ?? 0)] as Answer;
    });
    act(calls[0]?.isJoined ? { status: 200, json: { results: answers.map(resultOf) } } : (answers[0] as Answer), response);
  });
  const { orders } = new Holdfast({ api, attemptTimeoutMs: 20_000, ...options });
  Orders.gather(orders, 1);
  return (idempotencyKey: string) => orders.create(ORDER, { idempotencyKey });
}

for (const joinCalls of [true, false]) {
  it(`a rush displaces an old order, unless it has an open attempt (joinCalls: ${joinCalls})`, async (test) => {
    let isOver = false;
    const create = await shop(test, { joinCalls }, (key, attempt) => {
      if (isOver || key === "new") return "held";
      return key === "open" && attempt === 1 ? "outcome unknown" : "shed";
    });
    const [began, open] = [performance.now(), create("open")];
    const old = assert.rejects(create("old"), { name: "UnavailableError", code: "overloaded", retryAfterMs: 100 });
    while (performance.now() - began < 2 * SHEDDING_MS) await create("new").then(() => sleep(50));
    isOver = true;
    await Promise.all([old, open]);
  });
}

it("orders outlast a time in which the cluster serves nothing", async (test) => {
  const until = performance.now() + 1.5 * SHEDDING_MS;
  const create = await shop(test, {}, () => (performance.now() < until ? "shed" : "held"));
  await Promise.all(Array.from({ length: 15 }, (_, number) => sleep(200 * number).then(() => create(`k${number}`))));
});

it("a burst is worked off beyond its time and its budget", async (test) => {
  let nextAt = 0;
  const create = await shop(test, { retryForMs: 1500, retryBurst: 20 }, () => {
    if (performance.now() < nextAt) return "shed";
    nextAt = performance.now() + 150;
    return "held";
  });
  await Promise.all(Array.from({ length: 16 }, (_, number) => create(`k${number}`)));
});

it("a confirm does not wait for the turns of new orders", async (test) => {
  const { url, seen } = await node(test, [...Array(MAX_ATTEMPTS).fill("hang"), "too old"]);
  const { orders } = new Holdfast({ api: url, joinCalls: false, attemptTimeoutMs: 60_000, retryForMs: 0 });
  for (let count = 0; count < MAX_ATTEMPTS; count++) orders.create(ORDER).catch(() => {});
  while (seen.length < MAX_ATTEMPTS) await sleep(5);
  await assert.rejects(orders.confirm("o", {}, { signal: AbortSignal.timeout(10_000) }), { code: "unknown-order" });
});
