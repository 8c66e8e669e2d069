// What frameworks do to a package: they load it several times, and they throw through it.

import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { describe, it } from "node:test";
import * as errors from "../src/errors.js";
import { Holdfast, OutcomeUnknownError, UnavailableError } from "../src/index.js";
import { node, ORDER } from "./script.js";

const copy: typeof errors = await import(`${new URL("../src/errors.js", import.meta.url)}?copy`);
const classesOf = (module: object) => Object.entries(module).filter(([name]) => name.endsWith("Error"));

describe("another copy of the package", () => {
  it("recognizes each error as its own class, and as no other", () => {
    assert.notEqual(copy.RefusedError, errors.RefusedError);
    for (const [name, Thrown] of classesOf(errors)) {
      const matches = classesOf(copy).filter(([, Caught]) => new Thrown({}) instanceof Caught);
      assert.deepEqual(new Set(matches.map(([each]) => each)), new Set(["HoldfastError", name]));
    }
  });

  it("recognizes the refusal of a client that outlived its own copy", async (test) => {
    const { orders } = new Holdfast({ api: (await node(test, ["other payment"])).url, attemptTimeoutMs: 5000 });
    const error = await orders.confirm("o-1", { payment: "pay-2" }).catch((thrown) => thrown);
    assert.ok(error instanceof copy.RefusedError && error.refundRequired);
  });

  it("takes nothing else for its errors, and leaves a program's subclass alone", () => {
    class Own extends copy.UsageError {}
    const namesake = Object.assign(new Error(), { name: "UsageError" });
    for (const other of [namesake, null, undefined, "UsageError", 0]) assert.ok(!((other as unknown) instanceof copy.UsageError));
    assert.ok(new Own() instanceof Own && new Own() instanceof errors.UsageError && !(new errors.UsageError() instanceof Own));
  });
});

const marked = (fields: object) => Object.assign(new Error("for the framework"), fields);
const SIGNALS = {
  "a dynamic page": marked({ digest: "DYNAMIC_SERVER_USAGE" }),
  "the end of a prerender": marked({ digest: "HANGING_PROMISE_REJECTION" }),
  "a redirect of Next.js": marked({ digest: "NEXT_REDIRECT;replace;/login;307;" }),
  "a page that must be static": marked({ code: "NEXT_STATIC_GEN_BAILOUT" }),
  "a postponed render": marked({ $$typeof: Symbol.for("react.postpone") }),
  "a redirect of SvelteKit": { status: 303, location: "/login" },
  "a redirect as a response": new Response(null, { status: 302, headers: { location: "/login" } }),
};

describe("a framework's signal", () => {
  for (const [name, signal] of Object.entries(SIGNALS)) {
    it(`passes through at once: ${name}`, async (test) => {
      const { url } = await node(test, ["order"]);
      const fails = test.mock.fn(() => Promise.reject(signal));
      const wraps = test.mock.fn(() => Promise.reject(new Error("wrapped", { cause: signal })));
      for (const settings of [{ fetch: fails }, { fetch: wraps }, { key: fails }]) {
        const { orders } = new Holdfast({ api: url, ...settings });
        for (const call of [() => orders.get("o-1"), () => orders.create(ORDER), () => orders.createMany([ORDER])]) {
          await assert.rejects(call(), (error) => error === signal);
        }
      }
      assert.deepEqual([fails.mock.callCount(), wraps.mock.callCount()], [6, 3]);
    });
  }

  it("passes through after the attempt's time, and does not make the client leave its node", async (test) => {
    const [first, second] = [await node(test, ["order"]), await node(test, ["order"])];
    const signal = SIGNALS["the end of a prerender"];
    const asked: string[] = [];
    const hangs: typeof fetch = (url, init) => {
      asked.push(new URL(String(url)).origin);
      return new Promise((_, reject) => init?.signal?.addEventListener("abort", () => reject(signal)));
    };
    const { orders } = new Holdfast({ api: [first.url, second.url], fetch: hangs, attemptTimeoutMs: 1 });
    for (const id of ["o-1", "o-2"]) await assert.rejects(orders.get(id), (error) => error === signal);
    assert.deepEqual(asked, [first.url, first.url]);
  });

  it("leaves its attempt open", async (test) => {
    const { url } = await node(test, ["held", "sold out, early"]);
    const signal = SIGNALS["a redirect of Next.js"];
    const redirects: typeof fetch = async (target, init) => {
      const response = await fetch(target, init);
      if (response.status === 201) throw signal;
      return response;
    };
    const { orders } = new Holdfast({ api: url, fetch: redirects, attemptTimeoutMs: 20_000, retryBurst: 0 });
    await assert.rejects(orders.create(ORDER, { idempotencyKey: "cart" }), (error) => error === signal);
    await assert.rejects(orders.create(ORDER, { idempotencyKey: "cart" }), OutcomeUnknownError);
  });

  it("from the function for the key reaches only the visitor for whom that ran", async (test) => {
    const visitor = new AsyncLocalStorage<string>();
    const signal = SIGNALS["a redirect of Next.js"];
    const key = async () => (visitor.getStore() === "ann" ? Promise.reject(signal) : "shop.1.secret");
    const { orders } = new Holdfast({ api: (await node(test, ["order"])).url, key, attemptTimeoutMs: 5000 });
    const [ann, bob] = await Promise.all(["ann", "bob"].map((name) => visitor.run(name, () => orders.get("o-1").catch((error) => error))));
    assert.ok(ann === signal && bob.id === "o-1");
  });

  it("is not a failure that only looks like one", async (test) => {
    const { url } = await node(test, ["order"]);
    for (const failure of [marked({ digest: "2718281828" }), marked({ code: "ECONNRESET" }), new Response(null, { status: 503 }), null]) {
      const fails = test.mock.fn(() => Promise.reject(failure));
      await assert.rejects(new Holdfast({ api: url, fetch: fails, retryBurst: 1 }).orders.get("o-1"), UnavailableError);
      assert.equal(fails.mock.callCount(), 2);
    }
  });
});
