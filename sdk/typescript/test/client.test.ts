// What the scenarios cannot say: signals, calls at the same time, functions for keys, wrong arguments, streams that stay open.

import assert from "node:assert/strict";
import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import {
  asSaleEvent,
  ClusterChangedError,
  Holdfast,
  OutcomeUnknownError,
  ProtocolError,
  UnavailableError,
  UsageError,
} from "../src/index.js";
import { Nodes } from "../src/nodes.js";
import { MessageReader } from "../src/sse.js";
import { foreignField } from "../src/subject.js";
import { act, down, FILE, node, ORDER, type Seen, serve } from "./script.js";

const KEY = { idempotencyKey: "k" };
const PATIENT = { attemptTimeoutMs: 5000 };
const EVENT = FILE.answers["feed, with a new type"]?.text?.split("\n\n")[1];

async function first<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item;
  return undefined;
}

describe("a call", { concurrency: true }, () => {
  it("that is aborted leaves its attempt open", async (test) => {
    const controller = new AbortController();
    const { url } = await node(test, [() => controller.abort("enough"), "sold out, early"]);
    const { orders } = new Holdfast({ api: url, retryBurst: 0, ...PATIENT });
    await assert.rejects(orders.create(ORDER, { ...KEY, signal: controller.signal }), (reason) => reason === "enough");
    await assert.rejects(orders.create(ORDER, KEY), OutcomeUnknownError);
  });

  it("is not refused while another with its key is under way", async (test) => {
    let second: unknown;
    const heldAfterSecond = async (response: ServerResponse) => {
      second = await holdfast.orders.create(ORDER, KEY).catch((error) => error);
      act("held", response);
    };
    const holdfast: Holdfast = new Holdfast({
      api: (await node(test, [heldAfterSecond, "sold out, early"])).url,
      retryBurst: 0,
      ...PATIENT,
    });
    assert.equal((await holdfast.orders.create(ORDER, KEY)).id, "o-1");
    assert.ok(second instanceof OutcomeUnknownError);
  });

  it("without a key gets one of its own, which an unknown outcome names", async (test) => {
    const { url, seen } = await node(test, ["held", "lose"]);
    const { orders } = new Holdfast({ api: url, retryBurst: 1, ...PATIENT });
    await orders.create(ORDER);
    const error = await orders.create(ORDER).catch((error) => error);
    const [other, ...keys] = seen.map(({ headers }) => headers["idempotency-key"]);
    assert.deepEqual(keys, [error.idempotencyKey, error.idempotencyKey]);
    assert.notEqual(other, keys[0]);
  });

  it("asks for a new token once when the old one is refused", async (test) => {
    const { url, seen } = await node(test, ["held", "unauthorized", "held", "unauthorized"]);
    let tokens = 0;
    const { orders } = new Holdfast({ api: url, key: async () => `t${++tokens}`, ...PATIENT });
    await orders.create(ORDER);
    await orders.create(ORDER);
    await assert.rejects(orders.create(ORDER), { code: "unauthorized" });
    assert.equal(seen.map(({ headers }) => headers.authorization?.slice(7)).join(), "t1,t1,t2,t2,t3");
  });

  it("with a token of its own neither sends nor renews the client's", async (test) => {
    const { url, seen } = await node(test, ["order", "unauthorized", "order"]);
    let tokens = 0;
    const holdfast = new Holdfast({ api: url, key: () => `t${++tokens}`, ...PATIENT });
    await holdfast.orders.get("o-1");
    await assert.rejects(holdfast.holdings("drop", { token: "anns" }), { code: "unauthorized" });
    await holdfast.orders.get("o-1");
    assert.equal(seen.map(({ headers }) => headers.authorization?.slice(7)).join(), "t1,anns,t1");
  });

  it("still tells of an open attempt when the function for the key fails", async (test) => {
    const { url } = await node(test, ["lose", "unauthorized"]);
    const [tokens, cause] = [["t1"], new Error("signed out")];
    const { orders } = new Holdfast({ api: url, key: () => tokens.pop() ?? Promise.reject(cause), ...PATIENT });
    await assert.rejects(orders.create(ORDER), { name: "OutcomeUnknownError", cause });
    await assert.rejects(orders.create(ORDER), { name: "UnavailableError", cause });
  });

  it("ends although the function for the key hangs, and the next call asks it again", async (test) => {
    const { url } = await node(test, ["order"]);
    const [never, controller] = [new Promise<string>(() => {}), new AbortController()];
    const waiting = new Holdfast({ api: url, key: () => never, retryForMs: 3000 }).orders.get("o-1", { signal: controller.signal });
    await sleep(10);
    controller.abort("enough");
    assert.equal(await Promise.race([waiting.catch((reason) => reason), sleep(1000)]), "enough");
    const tokens = [never];
    const { orders } = new Holdfast({ api: url, key: () => tokens.pop() ?? "t", attemptTimeoutMs: 2000, retryForMs: 0 });
    await assert.rejects(orders.get("o-1"), UnavailableError);
    assert.equal((await orders.get("o-1")).id, "o-1");
  });

  it("that waits for a place asks only for the rest of its time after a lost answer", async (test) => {
    const { url, seen } = await node(test, ["waiting", (response) => setTimeout(() => response.destroy(), 1000), "served"]);
    await new Holdfast({ api: url, ...PATIENT }).places.wait("p-1", { timeoutMs: 20_000 });
    const [lost = 0, again = 0] = seen.slice(1).map(({ line }) => Number(line.split("wait_ms=")[1]));
    assert.ok(again <= lost - 990, `${lost} ms, and then ${again} ms`);
  });

  it("has sent nothing to a node that is down", async (test) => {
    const { url } = await down(test);
    await assert.rejects(new Holdfast({ admin: url, retryBurst: 1 }).skus.close("tee"), UnavailableError);
  });

  it("does not accept the answer to another request", async (test) => {
    const answering = async (answer: string) => new Holdfast({ api: (await node(test, [answer])).url, ...PATIENT });
    const calls: [string, (holdfast: Holdfast) => Promise<unknown>][] = [
      ["held", ({ orders }) => orders.create({ ...ORDER, buyer: "bob" })],
      ["held", ({ orders }) => orders.create({ ...ORDER, lines: [{ sku: "cap", quantity: 1 }] })],
      ["order", ({ orders }) => orders.release("o-2")],
      ["confirmed", ({ orders }) => orders.confirm("o-1", { payment: "pay-2" })],
      ["last page", ({ orders }) => orders.page({ buyer: "bob" })],
      ["waiting", ({ lines }) => lines.join("cap", { buyer: "ann" })],
      ["waiting", ({ places }) => places.get("p-2")],
    ];
    for (const [answer, call] of calls) await assert.rejects(call(await answering(answer)), /^ProtocolError: .*another/, String(call));
    const [result] = await (await answering("batch of one")).orders.createMany([{ ...ORDER, buyer: "bob" }]);
    assert.ok(result instanceof ProtocolError);
    assert.equal(foreignField({ id: "AB", sku: "o\u0308", buyer: "ann" }, { id: "ab", sku: "ö", buyer: "" }), undefined);
  });

  it("that is wrong sends nothing", async (test) => {
    const { url, seen } = await node(test, ["order"]);
    const holdfast = new Holdfast({ api: url, admin: url });
    const calls = [
      () => holdfast.orders.get(".."),
      () => holdfast.orders.get("\ud800"),
      () => holdfast.orders.release(undefined as never),
      () => holdfast.orders.cancel("o-1", { lines: ORDER.lines } as never),
      () => holdfast.orders.cancelUnits("o-1", undefined as never, KEY),
      () => holdfast.orders.cancelUnits("o-1", ORDER.lines, undefined as never),
      () => holdfast.orders.releaseUnits("o-1", ORDER.lines, undefined as never),
      () => holdfast.skus.adjust("tee", { delta: 1, reason: "found" }, undefined as never),
      () => holdfast.orders.create({ ...ORDER, confirm: true }),
      () => holdfast.orders.create({ ...ORDER, hold_ttl_ms: 0 }),
      () => holdfast.orders.createMany([ORDER, { ...ORDER, confirm: true }]),
      () => holdfast.orders.confirm("o-1", { payment: undefined }),
      () => holdfast.orders.confirm("o-1", { payment: "p", paid: undefined }),
      () => holdfast.orders.confirm("o-1", { payment: "p", paid: { amount: 12.5 } }),
      () => holdfast.orders.cancel("o-1", { settled: true, payment: undefined }),
      async () => holdfast.payments({ since: "start", review() {} } as never),
      () => holdfast.payments({ since: "start", refundPart() {}, review() {} }).confirm("o-1", { payment: "p" } as never),
      () => holdfast.orders.create(ORDER, { idempotencyKey: "" }),
      () => holdfast.orders.create(ORDER, { idempotency_key: "k" } as never),
      () => holdfast.orders.create({ ...ORDER, hold_ttl_ms: Number.NaN }),
      () => holdfast.orders.create({ ...ORDER, replaces: undefined }),
      () => holdfast.orders.createMany([{ ...ORDER, replaces: null as never }]),
      () => holdfast.orders.create({ ...ORDER, replaces: "o-1", if_units: undefined }),
      () => holdfast.orders.createMany([{ ...ORDER, if_units: null }]),
      () => holdfast.orders.cancel("o-1", { restock: "no" as never }),
      () => holdfast.orders.releaseUnits("o-1", ORDER.lines, { ...KEY, restock: false } as never),
      () => holdfast.skus.adjust("tee", { stock: 3, if_stock: undefined, reason: "count" }, KEY),
      () => holdfast.orders.createMany(Array(8193).fill(ORDER)),
      () => holdfast.skus.update("tee", 1, { closes_at: new Date("soon") }),
      () => holdfast.skus.update("tee", null as never, { title: "Tee" }),
      () => first(holdfast.orders.list({ buyer: undefined })),
      () => holdfast.holdings("drop", { token: undefined }),
      async () => holdfast.events({ buyer: undefined }),
      async () => holdfast.events({}, { after: "7" }),
      () => new Holdfast({ api: url }).orders.page(),
    ];
    for (const call of calls) await assert.rejects(call, UsageError, String(call));
    assert.deepEqual(seen, []);
  });
});

it("a client refuses wrong settings, and shows no secret", () => {
  const api = "node-1:7110";
  for (const address of ["", "http://a:1/v1", "ftp://a", "http://ann:secret@a:1", "a b"]) {
    assert.throws(() => new Holdfast({ api: address }), /^UsageError: Address 1 (?!.*secret)/);
  }
  for (const options of [{}, { api, key: "" }, { api, key: "a\nb" }, { api, attemptTimeoutMs: 0 }, { api, timeout: 1 }]) {
    assert.throws(() => new Holdfast(options), UsageError);
  }
  assert.throws(() => new Holdfast({ api, joinCalls: "no" as never }), UsageError);
  assert.doesNotMatch(inspect(new Holdfast({ api: `${api}, https://[::1]:7110/`, key: "secret\n" }), { depth: null }), /secret/);
});

it("an address without a scheme is plain HTTP only on this machine", () => {
  const url = (address: string) => new Nodes("api", address).current();
  for (const near of ["127.0.0.1:7110", "127.8.0.2:7110", "LOCALHOST:7110", "[::1]:7110"])
    assert.equal(url(near), `http://${near.toLowerCase()}`);
  for (const far of ["10.0.0.1:7110", "a:80", "0.0.0.0:7110", "[fe80::1]:7110", "127.0.0.1.example:7110", "localhost.example:7110"])
    assert.equal(url(far), `https://${far}`);
  assert.equal(url("http://10.0.0.1:7110"), "http://10.0.0.1:7110");
});

it("a list of orders does not pass over lost history", async (test) => {
  const { url } = await node(test, [(response) => response.end('{"orders":[],"gaps":[{"from":3,"through":4}]}')]);
  await assert.rejects(first(new Holdfast({ admin: url, ...PATIENT }).orders.list()), /history is lost/);
});

it("a client refuses a wrong authority if a node needs it", (test) => {
  test.after(() => delete process.env.HOLDFAST_CA);
  for (const file of ["missing.pem", "sdk/scenarios.json"]) {
    process.env.HOLDFAST_CA = file;
    new Holdfast({ api: "http://127.0.0.1:7110" });
    assert.throws(() => new Holdfast({ api: "https://127.0.0.1:7110" }), UsageError);
  }
});

describe("a feed", { concurrency: true }, () => {
  it("leaves a silent node, but not one that is only slower than an attempt", async (test) => {
    const silent = await node(test, [(response) => response.writeHead(200).write("id: 6-0\n\n")]);
    const slow = await node(test, [
      (response) => response.writeHead(200).write(":\n\n", () => setTimeout(() => response.write(`${EVENT}\n\n`), 1200)),
    ]);
    const feed = new Holdfast({ admin: [silent.url, slow.url], attemptTimeoutMs: 1000 }).events({}, { silenceMs: 2000 });
    assert.equal((await first(feed))?.type, "sold-out");
    assert.deepEqual([feed.lastId, slow.seen.map(({ headers }) => headers["last-event-id"])], ["8-0", ["6-0"]]);
  });

  it("ends only when it has caught up", async (test) => {
    const { url, seen } = await node(test, [
      (response) => response.writeHead(200).end(`${EVENT?.replaceAll("sold-out", "sale-paused")}\n\n`),
      (response) => response.writeHead(200).end("id: 8-0\n\nid: 9-65535\nevent: caught-up\n\n"),
    ]);
    const feed = new Holdfast({ admin: url, ...PATIENT }).events({ sales: true, follow: false });
    const types = [];
    for await (const event of feed) types.push(asSaleEvent(event)?.type);
    assert.deepEqual([types, feed.lastId, seen.length], [["sale-paused"], "9-65535", 2]);
  });

  it("closes its connection when the loop ends or the signal fires", async (test) => {
    const closed: Promise<unknown>[] = [];
    const open = (response: ServerResponse) => closed.push(once(response, "close")) && response.writeHead(200).write(`${EVENT}\n\n`);
    const holdfast = new Holdfast({ api: (await node(test, [open])).url, ...PATIENT });
    await first(holdfast.events({ buyer: "ann" }));
    const controller = new AbortController();
    const follow = async () => {
      for await (const _ of holdfast.events({ buyer: "ann" }, { signal: controller.signal })) setTimeout(() => controller.abort());
    };
    await assert.rejects(follow, { name: "AbortError" });
    assert.equal((await Promise.all(closed)).length, 2);
  });

  it("goes on behind a stored id, but not in another cluster", async (test) => {
    const of = (cluster: string) => (response: ServerResponse) =>
      response.writeHead(200, { "holdfast-cluster": cluster }).end(`${EVENT}\n\n`);
    const { url, seen } = await node(test, [of("a"), of("b")]);
    const feed = new Holdfast({ admin: url, ...PATIENT }).events({}, { after: "7-1" });
    await first(feed);
    await assert.rejects(first(feed), ClusterChangedError);
    assert.deepEqual([feed.clusterId, seen.map(({ headers }) => headers["last-event-id"])], ["a", ["7-1", "8-0"]]);
  });

  it("stops before an imported order unless its caller has chosen", async (test) => {
    const { url } = await node(test, [(response) => response.end(`${EVENT?.replace('"type"', '"imported":true,"type"')}\n\n`)]);
    const holdfast = new Holdfast({ admin: url, ...PATIENT });
    const feed = holdfast.events({}, { after: "7-1" });
    await assert.rejects(first(feed), /^UsageError.*imported: false/);
    assert.equal(feed.lastId, "7-1");
    assert.equal((await first(holdfast.events({ imported: true }, { after: feed.lastId })))?.index, 8);
  });

  it("repeats the event whose handler failed", async (test) => {
    const { url } = await node(test, ["feed, without an event", "feed, with a new type"]);
    const [feed, handled] = [new Holdfast({ admin: url, ...PATIENT }).events(), [] as string[]];
    const handle = async ({ index }: { index: number }) => {
      if (handled.push(`${index} ${feed.lastId}`) !== 2) throw new RangeError();
    };
    for (const lastId of ["6-65535", "7-0", "7-0"]) {
      await assert.rejects(feed.forEach(handle), RangeError);
      assert.equal(feed.lastId, lastId);
    }
    assert.deepEqual(handled, ["7 7-0", "7 7-0", "8 8-0", "8 8-0"]);
  });

  it("takes the empty feeds of a proxy for an outage", async (test) => {
    const { url } = await node(test, ["feed, without an event", (response) => response.end("retry: 5000\n\n"), "feed, overlapping"]);
    const feed = new Holdfast({ admin: url, retryForMs: 0, ...PATIENT }).events({}, { after: "6-65535" });
    await assert.rejects(first(feed), UnavailableError);
    assert.equal((await first(feed))?.index, 7);
  });

  it("may be cut anywhere, but has no endless line", () => {
    const bytes = new TextEncoder().encode("id: 1-0\r\ndata: größe\r\ndata:2\r\n\r\ndata: unfinished");
    for (let cut = 0; cut <= bytes.length; cut++) {
      const reader = new MessageReader();
      assert.deepEqual([...reader.push(bytes.slice(0, cut)), ...reader.push(bytes.slice(cut))], [{ id: "1-0", data: "größe\n2" }]);
    }
    assert.throws(() => [...new MessageReader().push(new Uint8Array(2 ** 20 + 1))], ProtocolError);
  });
});

it("a dropped order is refused at once and without a refund, alone and joined", async (test) => {
  const problem = { type: "urn:holdfast:problem:order-dropped", status: 410 };
  const seen: Seen[] = [];
  const api = await serve(test, (calls, response) => {
    seen.push(...calls);
    const joined = { status: 200, json: { results: calls.map(() => ({ problem })) } };
    act(calls[0]?.isJoined ? joined : { status: 410, json: problem }, response);
  });
  const { orders } = new Holdfast({ api, ...PATIENT });
  const calls = [orders.get("o"), orders.cancel("o"), ...["a", "b", "c", "d"].map((id) => orders.confirm(id))];
  await Promise.all(calls.map((call) => assert.rejects(call, { name: "RefusedError", code: "order-dropped", refundRequired: false })));
  assert.equal(seen.length, calls.length);
  assert.ok(seen.some((call) => call.isJoined));
});

it("a malformed request is refused although an attempt was lost, unless that may have been another request", async (test) => {
  const client = async (...steps: string[]) => {
    const { url } = await node(test, steps);
    return new Holdfast({ api: url, admin: url, retryBurst: 1, attemptTimeoutMs: 60_000 });
  };
  const [key, refused, unknown] = [{ idempotencyKey: "k" }, { name: "RefusedError", code: "malformed" }, { name: "OutcomeUnknownError" }];
  await assert.rejects((await client("lose", "malformed")).orders.create(ORDER), refused);
  await assert.rejects((await client("key in progress", "malformed")).orders.create(ORDER), unknown);
  await assert.rejects((await client("lose", "malformed")).skus.close("tee"), unknown);
  for (const [again, expected] of [
    [ORDER, refused],
    [{ ...ORDER, reference: "other" }, unknown],
  ] as const) {
    const { orders } = await client("lose", "lose", "malformed");
    await assert.rejects(orders.create(ORDER, key), unknown);
    await assert.rejects(orders.create(again, key), expected);
  }
});
