// The shop as a buyer uses it, at a real cluster whose clock the tests advance. Each test has its own size and buyers.

import assert from "node:assert/strict";
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { after, before, test } from "node:test";
import { DevCluster } from "holdfast-sdk/testing";

const HOLD_MS = 600_000;
let home: string;
let cluster: DevCluster;
let shop: ChildProcess;

before(async () => {
  cluster = await DevCluster.start({ keys: true });
  // A cluster of one node leaves the ports of a second one free, and no other test's cluster takes them.
  const port = String(Number(new URL(cluster.env.HOLDFAST_API).port) + 10);
  home = `http://127.0.0.1:${port}/`;
  const env = { ...cluster.env, SHOP_PORT: port, SHOP_HOLD_SECONDS: String(HOLD_MS / 1000) };
  await once(fork(new URL("drop.js", import.meta.url), { env: { ...env, HOLDFAST_KEY: cluster.operatorKey } }), "exit");
  shop = fork(new URL("shop.js", import.meta.url), { env, stdio: ["ignore", "pipe", "inherit", "ipc"] });
  const [said] = await Promise.race([once(shop.stdout ?? shop, "data"), once(shop, "exit")]);
  assert.match(String(said), /^shop/, "the shop did not start");
});

after(() => {
  shop?.kill();
  return cluster?.stop();
});

async function post(url: URL | string, form: Record<string, string>, cookie = ""): Promise<Headers> {
  return (await fetch(url, { method: "POST", body: new URLSearchParams(form), headers: { cookie }, redirect: "manual" })).headers;
}

/** Signs in and asks for a pair. `next` is where the shop sends her. */
async function hold(name: string, size: number) {
  const cookie = (await post(`${home}sign-in`, { name })).get("set-cookie") ?? "";
  const send = async (path: string, form: Record<string, string>) => {
    const next = new URL((await post(home + path, form, cookie)).get("location") ?? "", home);
    /** Returns the shop's page afterwards. */
    const pay = async (notice = "now") => {
      await post(next, { session: next.searchParams.get("session") ?? "", notice });
      return (await fetch(home, { headers: { cookie } })).text();
    };
    return { next, pay };
  };
  return { ...(await send("hold", { cart: name, size: `aero-${size}` })), send };
}

test("a repeated notice refunds nothing", async () => {
  const ann = await hold("ann", 40);
  assert.match(await ann.pay(), /EU 40 is paid/);
  assert.doesNotMatch(await ann.pay(), /refunded/);
});

test("a late payment buys its pair if one is left", async () => {
  const bob = await hold("bob", 41);
  await cluster.advance(2 * HOLD_MS);
  assert.equal((await cluster.client.skus.get("aero-41")).held, 0);
  assert.match(await bob.pay(), /EU 41 is paid/);
});

test("a late payment is refunded if the last pair has gone", async () => {
  const cy = await hold("cy", 46);
  assert.equal((await hold("di", 46)).next.search, "?note=sold-out");
  await cluster.advance(HOLD_MS + 1000);
  assert.match(await (await hold("di", 46)).pay(), /EU 46 is paid/);
  assert.match(await cy.pay(), /We refunded it/);
});

test("a dearer size waits for its surcharge, which is refunded if the first payment is charged back", async () => {
  const gus = await hold("gus", 43);
  const order = /Order (\w+)/.exec(await gus.pay())?.[1] ?? "";
  const upgrade = await gus.send("change", { order, cart: "upgrade", size: "aero-47" });
  assert.match(await (await fetch(upgrade.next)).text(), /Pay €20</);
  assert.equal((await cluster.client.orders.get(order)).status, "confirmed");
  assert.match(await upgrade.pay(), /EU 47 is paid/);
  assert.match(await gus.pay("dispute"), /Your size/);
  const { refunds } = await cluster.client.refunds.page({ order });
  assert.deepEqual([refunds.length, refunds[0]?.amount], [1, 2000]);
});

test("a pause stops new buyers, and keeps a hold for its payment", async (context) => {
  const eve = await hold("eve", 42);
  await cluster.client.skus.pause("aero");
  context.after(() => cluster.client.skus.resume("aero"));
  await cluster.advance(2 * HOLD_MS);
  assert.equal((await hold("fay", 42)).next.search, "?note=closed");
  assert.match(await eve.pay(), /EU 42 is paid/);
});
