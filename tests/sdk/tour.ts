// Makes each call of the TypeScript SDK at a cluster that asks for keys, and allows a buyer one order unless a puzzle is solved.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { blockedSeats, freeSeats, Holdfast, HoldfastError, refundOf, signBuyerToken, verifyWebhook } from "holdfast-sdk";

const { HOLDFAST_API: api, HOLDFAST_ADMIN: admin, HOLDFAST_KEY: key = "", OPERATOR_KEY, WEBHOOK = "" } = process.env;
const operator = new Holdfast({ api, admin, key: OPERATOR_KEY });
const shop = new Holdfast({ api, admin, key });
const { orders, lines, places, plans, skus } = shop;
const sku = "ts / größe 5%?";
const units = (quantity: number) => [{ sku, quantity }];

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

await operator.skus.create({ sku, stock: 1, closes_at: new Date(1) });
assert.deepEqual([(await operator.skus.retire(sku, { dry_run: true })).applied, (await operator.skus.retire(sku)).applied], [false, true]);
const made = await operator.skus.create({ sku, stock: 9, opens_at: new Date(0) });
assert.equal((await operator.skus.update(sku, made.version, { title: "Tee", opens_at: null })).title, "Tee");
assert.equal((await operator.skus.adjust(sku, { delta: 1, reason: "found" }, { idempotencyKey: "ts-1" })).stock, 10);
assert.equal((await operator.skus.close(sku)).state, "closed");
assert.equal((await operator.skus.open(sku)).state, "open");
assert.equal((await operator.skus.get(sku)).stock, 10);
assert.equal((await all(operator.skus.list({ limit: 1 }))).at(-1)?.sku, sku);

const { id } = await orders.create({ buyer: "ts-1", lines: units(4), metadata: { gift: [true] } }, { idempotencyKey: '"a\\' });
assert.deepEqual((await orders.get(id)).metadata, { gift: [true] });
assert.equal((await orders.page({ buyer: "ts-1", key: '"a\\' })).orders[0]?.id, id);
assert.equal((await orders.extend(id)).status, "held");
assert.deepEqual((await orders.releaseUnits(id, units(1), { idempotencyKey: "ts-2" })).lines, units(3));
assert.equal((await orders.confirm(id, { payment: "p-1", if_units: 3 })).payment, "p-1");
await assert.rejects(orders.confirm(id, { payment: "p-2" }), { code: "order-state", refundRequired: true });
assert.deepEqual((await orders.cancelUnits(id, units(1), { anyAge: true, idempotencyKey: "ts-3" })).lines, units(2));
assert.equal((await skus.availability(sku, { consistency: "linearizable" })).available, 8);
assert.equal((await orders.cancel(id)).status, "cancelled");
assert.equal((await orders.cancel(id, { anyAge: true })).status, "cancelled");
await assert.rejects(operator.eraseBuyer({ buyer: "ts-1" }), { code: "buyer-active" });
assert.equal((await operator.eraseBuyer({ buyer: "ts-nobody", dry_run: true })).orders, 0);

const [placed, refused] = await orders.createMany([1, 11].map((quantity) => ({ buyer: `ts-batch-${quantity}`, lines: units(quantity) })));
assert.ok(placed && !(placed instanceof HoldfastError));
assert.equal(Reflect.get(refused ?? {}, "code"), "insufficient-stock");
assert.equal((await orders.release(placed.id)).status, "released");

const again = { buyer: "ts-1", lines: units(1) };
await assert.rejects(orders.create(again), { name: "UnavailableError", code: "rate-limited" });
const buyer = new Holdfast({ api, key: () => signBuyerToken(key, { buyer: "ts-1", expiresInSeconds: 3 }), maxPuzzleBits: 8 });
const second = await buyer.orders.create(again);
assert.equal((await all(orders.list({ sku, limit: 1 }))).length, 3);
// The feed outlives its first token.
const released = sleep(4000).then(() => orders.release(second.id));
const types = [];
for await (const event of buyer.events({ buyer: "ts-1", from: second.index })) if (types.push(event.type) === 2) break;
assert.deepEqual([types, (await released).status], [["order-held", "order-released"], "released"]);

const drawAt = new Date((await operator.time()).now_ms + 3000);
await operator.lines.set(sku, { order: "draw", draw_at: drawAt, beacon: "the lottery", max_quantity: 2 });
const [stays, leaves] = await Promise.all(["a", "b", "c"].map((name) => lines.join(sku, { buyer: `ts-${name}`, quantity: 2 })));
assert.ok(stays && leaves);
assert.equal((await places.lower(stays.id, 1)).quantity, 1);
assert.equal((await places.leave(leaves.id)).status, "left");
assert.equal((await places.remove(sku, "ts-c")).fate, "removed");
assert.deepEqual([(await places.find(sku, "ts-a"))?.id, await places.find(sku, "nobody")], [stays.id, undefined]);
assert.equal((await all(places.list(sku, { limit: 1 }))).length, 3);
assert.equal((await places.wait(stays.id, { timeoutMs: 3500 })).status, "waiting");
await operator.lines.draw(sku, "4 8 15");
const offer = (await places.wait(stays.id)).order;
assert.equal((await places.get(stays.id)).order?.id, offer?.id);
assert.deepEqual([(await lines.board(sku)).served, (await lines.roll(sku, { from: 1 })).receipts.length], [1, 2]);
await operator.lines.end(sku);
await orders.release(offer?.id ?? "");
await operator.skus.remove(sku);

const presales = [{ name: "fans", opens_at: new Date(0), up_to: 2 }];
const sale = await operator.skus.create({ sku: "ts-drop", kind: "sale", per_buyer_limit: 1, opens_at: "2099-01-01T00:00:00Z", presales });
const [small, large] = ["ts-s", "ts-l"];
for (const size of [small, large]) await operator.skus.create({ sku: size, sale: sale.sku, stock: size === small ? 2 : 3 });
assert.equal((await all(operator.skus.list({ sale: sale.sku, limit: 1 }))).length, 2);
const pair = (buyer: string, size = small) => ({ buyer, lines: [{ sku: size, quantity: 1 }] });
await assert.rejects(orders.create(pair("ts-early")), { code: "not-open" });
await assert.rejects(orders.create(pair("ts-whole", sale.sku)), { code: "not-goods" });
const token = await signBuyerToken(key, { buyer: "ts-fan", presale: "fans", sale: sale.sku });
const fan = new Holdfast({ api, key: token });
const fans = await fan.orders.create(pair("ts-fan"));
await orders.confirm(fans.id);
await orders.create({ ...pair("ts-friend"), presale: "fans", confirm: true }, { idempotencyKey: "ts-4" });
await assert.rejects(orders.create({ ...pair("ts-third", large), presale: "fans" }), { code: "presale-full" });
const left = await skus.availability(sale.sku, { consistency: "linearizable" });
assert.deepEqual([left.skus?.map(({ available }) => available), left.presales?.[0]?.state], [[0, 3], "open"]);
for (const has of [await fan.holdings(sale.sku), await operator.holdings(large, { token })]) {
  assert.deepEqual([has.buyer, has.presale, has.orders.map(({ id }) => id)], ["ts-fan", "fans", has.sku === large ? [] : [fans.id]]);
}
assert.equal((await operator.orders.history(fans.id)).events.map(({ type }) => type).join(), "order-held,order-confirmed");

await assert.rejects(operator.lines.set(small, { order: "arrival" }), { code: "sale-rule" });
await operator.skus.update(sale.sku, (await operator.skus.get(sale.sku)).version, { presales: null, opens_at: null });
await operator.lines.set(sale.sku, { order: "arrival" });
await assert.rejects(lines.join(sale.sku, { buyer: "ts-astray", choices: ["demo"] }), { code: "not-a-choice" });
const loses = await lines.join(sale.sku, { buyer: "ts-loses", choices: [small] });
const wins = await lines.join(sale.sku, { buyer: "ts-wins", choices: [small, large] });
assert.deepEqual([(await places.wait(wins.id)).goods, (await places.wait(loses.id)).final], [large, true]);
const flexible = await lines.join(sale.sku, { buyer: "ts-flexible", choices: [small] });
await places.choose(flexible.id, [small, large]);
assert.equal((await places.wait(flexible.id)).goods, large);
const [lucky] = await Promise.all([places.wait(loses.id, { pastFinal: true }), sleep(500).then(() => orders.cancel(fans.id))]);
assert.equal(lucky.goods, small);

const train = "ts-train";
const added = await operator.plans.add({ rows: [{ name: "ts", seats: ["A", "B", "C"] }] });
await operator.skus.create({ sku: train, plan: added.id, stops: ["Trier", "Bad Ems", "Köln"] });
assert.equal((await operator.skus.adjust(train, { block: ["ts-C"], reason: "crew" }, { idempotencyKey: "ts-5" })).seating?.blocked, 1);
const trip = await orders.create({ buyer: "ts-rider", lines: [{ sku: train, quantity: 2, from: "Bad Ems" }] });
assert.deepEqual(trip.lines, [{ sku: train, quantity: 2, seats: ["ts-A", "ts-B"], from: "Bad Ems", to: "Köln" }]);
assert.equal((await skus.availability(train, { to: "Bad Ems", consistency: "linearizable" })).available, 2);
const seatA = [{ sku: train, quantity: 1, seats: ["ts-A"] }];
assert.deepEqual((await orders.releaseUnits(trip.id, seatA, { idempotencyKey: "ts-6" })).lines[0]?.seats, ["ts-B"]);
await assert.rejects(orders.releaseUnits(trip.id, seatA, { idempotencyKey: "ts-7" }), { code: "unknown-seat" });
const [plan, map] = [await plans.get(added.id), await skus.map(train, { from: "Bad Ems", blocked: true, consistency: "linearizable" })];
assert.deepEqual([freeSeats(plan, map), blockedSeats(plan, map)], [["ts-A"], ["ts-C"]]);
await assert.rejects(orders.create({ buyer: "ts-late", lines: [{ sku: train, quantity: 1, seats: ["ts-B"] }] }), { code: "seat-taken" });
const given = await orders.create({ buyer: "ts-heir", lines: (await orders.get(trip.id)).lines, replaces: trip.id, if_units: 1 });
assert.equal((await orders.releaseUnits(given.id, given.lines, { idempotencyKey: "ts-8" })).status, "released");

const hall = await operator.plans.add({ rows: [{ name: "ts-hall", seats: ["A", "B", "C"] }] });
await operator.skus.create({ sku: "ts-hall", plan: hall.id });
await operator.skus.adjust("ts-hall", { block: ["ts-hall-C"], reason: "press" }, { idempotencyKey: "ts-9" });
const seat = (buyer: string, name: string) => ({ buyer, lines: [{ sku: "ts-hall", quantity: 1, seats: [`ts-hall-${name}`] }] });
const cart = await orders.create(seat("ts-first", "A"));
const moved = await orders.create({ ...seat("ts-second", "B"), replaces: cart.id, if_units: 1 });
await assert.rejects(orders.create({ buyer: "ts-stale", lines: moved.lines, replaces: moved.id, if_units: 2 }), { code: "order-stale" });
assert.deepEqual([moved.replaces, (await orders.release(cart.id)).replaced_by], [cart.id, moved.id]);
await assert.rejects(orders.confirm(cart.id, { payment: "p-3" }), { refundRequired: true });
assert.equal((await orders.confirm(moved.id, { payment: "p-4" })).replaces, cart.id);
const upgrade = { ...seat("ts-critic", "C"), replaces: moved.id, if_units: 1, confirm: true, house: true, any_age: true, restock: false };
const [batched] = await orders.createMany([{ ...upgrade, buyer: "ts-many", idempotency_key: "many" }]);
assert.equal(Reflect.get(batched ?? {}, "code"), "malformed");
const upgraded = await orders.create(upgrade, { idempotencyKey: "upgrade" });
assert.deepEqual(await orders.create(upgrade, { idempotencyKey: "upgrade" }), { ...upgraded, replayed: true });
await assert.rejects(orders.cancel(moved.id), { code: "order-replaced", refundRequired: false });
await assert.rejects(orders.confirm(moved.id, { payment: "p-4" }), { code: "order-state", refundRequired: false });
const { events } = await operator.orders.history(moved.id);
assert.deepEqual([events[0]?.replaces, events.at(-1)?.replaced_by], [cart.id, upgraded.id]);
await orders.cancel(upgraded.id, { restock: false });
assert.deepEqual(freeSeats(await plans.get(hall.id), await skus.map("ts-hall", { consistency: "linearizable" })), ["ts-hall-A"]);
await assert.rejects(operator.plans.remove(hall.id, { forget_names: true }), { code: "plan-in-use" });
await operator.skus.remove("ts-hall");
await assert.rejects(operator.plans.remove(hall.id), { code: "plan-in-use" });
await operator.plans.remove(hall.id, { forget_names: true });
assert.deepEqual((await orders.get(upgraded.id)).lines, [{ sku: "ts-hall", quantity: 1 }]);

await operator.skus.create({ sku: "ts-mug", stock: 5 });
const count = { stock: 7, if_stock: 5, reason: "count" };
assert.equal((await operator.skus.adjust("ts-mug", count, { idempotencyKey: "ts-10" })).stock, 7);
await assert.rejects(operator.skus.adjust("ts-mug", { ...count, stock: 8 }, { idempotencyKey: "ts-11" }), { code: "stock-stale" });
const mugs = await orders.create({ buyer: "ts-mugs", lines: [{ sku: "ts-mug", quantity: 3 }], confirm: true }, { idempotencyKey: "ts-12" });
await orders.cancelUnits(mugs.id, [{ sku: "ts-mug", quantity: 1 }], { restock: false, idempotencyKey: "ts-13" });
const recount = { stock: 1, if_stock: 6, close_if_short: true, reason: "count" };
const short = await operator.skus.adjust("ts-mug", recount, { idempotencyKey: "ts-14" });
assert.deepEqual([short.stock, short.state], [2, "closed"]);

const show = await operator.skus.create({ sku: "ts-show", stock: 5, opens_at: "2098-01-01T00:00:00Z" });
assert.equal((await operator.skus.postpone(show.sku, { opens_at: new Date("2099-01-01") })).opens_at, "2099-01-01T00:00:00.000Z");
const ticket = { buyer: "ts-guest", lines: [{ sku: show.sku, quantity: 2 }], confirm: true };
const entered = await operator.orders.create({ ...ticket, entered: { pass: ["hours"], payment: "p-5" } }, { idempotencyKey: "ts-15" });
assert.ok((await operator.skus.pause(show.sku)).halt && !(await operator.skus.resume(show.sku)).halt);
assert.equal((await operator.skus.report(show.sku)).total.sold, 2);
assert.equal((await operator.skus.callOff(show.sku)).call_off?.state, "undecided");
await assert.rejects(all(operator.skus.refunds(show.sku)), /still have 2 units/);
await assert.rejects(all(operator.exports.refunds({ sku: show.sku })), /still have 2 units/);
await operator.orders.cancel(entered.id);
assert.deepEqual((await all(operator.skus.refunds(show.sku))).map(({ payments }) => payments), [["p-5"]]);
assert.match((await all(operator.exports.refunds({ sku: show.sku }))).map(({ csv }) => csv).join(""), /p-5/);

await operator.skus.close(show.sku);
assert.equal((await operator.skus.open(show.sku)).halt?.kind, "called_off");
assert.ok(!(await operator.skus.open(show.sku, { endCallOff: true })).halt);
const vip = { ...ticket, buyer: "ts-vip" };
const guest = await operator.orders.create({ ...vip, entered: { pass: ["hours"], payment: "p-again" } }, { idempotencyKey: "again" });
await operator.skus.callOff(show.sku, { orders: "refund" });
while ((await operator.skus.callOffProgress(show.sku)).state === "running") await sleep(100);
assert.equal((await operator.orders.get(guest.id)).status, "cancelled");

await operator.skus.create({ sku: "ts-hat", stock: 9 });
await operator.skus.create({ sku: "ts-brief", stock: 9, hold_ttl_ms: 1000 });
const brief = await orders.create(pair("ts-slow", "ts-brief"));
const hats = await orders.create({ buyer: "ts-payer", lines: [{ sku: "ts-hat", quantity: 2 }] });
const until = new Date(Date.parse(hats.expires_at ?? "") + 60_000);
assert.equal((await orders.extend(hats.id, { until })).expires_at, until.toISOString());
await assert.rejects(orders.extend(hats.id, { until: "2099-01-01T00:00:00Z" }), { code: "malformed" });
const paidBack: string[] = [];
const payments = new Holdfast({ api, key }).payments({
  since: hats.created_at,
  refund: (record) => paidBack.push(`${record.reason} ${record.payments}`),
  review: ({ text }) => assert.fail(text),
});
let position: string | undefined;
const catchUp = () => payments.follow({ position, save: (text) => (position = text), follow: false });
await catchUp();
assert.equal(await payments.confirm(hats.id, { payment: "p-6", if_units: 3 }), undefined);
assert.equal((await payments.confirm(hats.id, { payment: "p-7", if_units: 2, reseat: true }))?.status, "confirmed");
await catchUp();
const cancelled = await orders.cancel(hats.id);
await catchUp();
assert.deepEqual(paidBack, ["mismatched_payment p-6", "cancel p-7"]);
const records = await all(shop.refunds.list({ order: hats.id }));
const ofHats = await all(shop.events({ refunds: true, from: hats.index, follow: false }));
assert.deepEqual([ofHats.flatMap((event) => refundOf(event) ?? []).reverse(), cancelled.refund], [records, records[0]]);
assert.match((await all(operator.exports.refundRecords({ sku: "ts-hat" }))).map(({ csv }) => csv).join(""), /p-6/);
const lateSwitch = shop.payments({ since: "2099-01-01T00:00:00Z", refund: () => assert.fail("too early"), review: () => {} });
for (const cancel of [cancelled, ofHats.find(({ type }) => type === "order-cancelled") ?? assert.fail("no cancel")]) {
  assert.deepEqual([await payments.usesOldRule(cancel), await lateSwitch.usesOldRule(cancel)], [false, true]);
}
for (const event of ofHats) await Promise.all([payments.handle(event), lateSwitch.handle(event)]);
assert.deepEqual(paidBack.slice(2), paidBack.slice(0, 2));

const { sku: belt } = await operator.skus.create({ sku: "ts-belt", stock: 9 });
const belts = await orders.create({ buyer: "ts-belts", lines: [{ sku: belt, quantity: 2 }] });
const parts: string[] = [];
const byParts = shop.payments({
  since: belts.created_at,
  refundPart: ({ payment, amount, record }) => parts.push(`${amount} of ${payment}, besides ${record.settled_parts?.[0]?.amount}`),
  review: ({ text }) => assert.fail(text),
});
assert.ok(await byParts.confirm(belts.id, { payment: "p-9", paid: { amount: 2100, lines: [{ sku: belt, quantity: 2, amount: 2000 }] } }));
const value = [{ sku: belt, quantity: 3, amount: 3000 }];
// It is her second order.
const solver = new Holdfast({ api, key, maxPuzzleBits: 8 }).orders;
const moreBelts = await solver.create({ buyer: "ts-belts", lines: [{ sku: belt, quantity: 3 }], replaces: belts.id, if_units: 2, value });
assert.ok(moreBelts.pending_exchange && (await byParts.confirm(moreBelts.id, { payment: "p-10", paid: { amount: 1000 } })));
await byParts.chargeback(belts.id, "p-9");
for await (const event of shop.events({ refunds: true, from: belts.index, follow: false })) await byParts.handle(event);
assert.deepEqual(parts, ["1000 of p-10, besides 2100"]);

for await (const { type } of shop.events({ buyer: "ts-slow", from: brief.index })) if (type === "order-expired") break;
assert.equal((await operator.orders.honour(brief.id, { payment: "p-8" })).status, "confirmed");

const { body, headers, secret } = JSON.parse(WEBHOOK);
const { event } = await verifyWebhook(body, headers, secret);
assert.equal(event.type === "order-held" && event.order.buyer, "bob");
console.log("done");
