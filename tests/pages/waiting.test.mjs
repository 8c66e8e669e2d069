// What the shop page says to a waiting buyer, in all combinations of her place, her goods and the sale. It needs no browser.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PROOF_TEXTS } from "../../node/http/src/pages/shop/proof/texts.js";
import { ENGLISH } from "../../node/http/src/pages/shop/texts/en.js";
import { TRANSLATIONS } from "../../node/http/src/pages/shop/texts/table.js";

/** @import { Situation } from "../../node/http/src/pages/shop/types.js" */

// A page without a shop's own texts, in one time zone.
Object.assign(globalThis, { document: { querySelector: () => null } });
process.env.TZ = "UTC";
const { waitingMoment } = await import("../../node/http/src/pages/shop/waiting.js");

const NOW = Date.parse("2040-03-01T10:00:00Z");
const [PAST, SALE_OPENS, NIGHT_OPENS] = ["2040-02-01T10:00:00Z", "2040-03-05T10:00:00Z", "2040-04-09T10:00:00Z"];
const GENERAL_SALE = "2041-03-01T10:00:00Z";
const WAITING = 100;

/** As a node writes them. A stop of the sale is one of its goods too. */
const STATES = {
  open: { state: "open" },
  early: { state: "not_open", opens_at: SALE_OPENS },
  postponed: { state: "not_open", opens_at: NIGHT_OPENS },
  paused: { state: "closed", stopped: true, halt: { kind: "paused" } },
  closed: { state: "closed", stopped: true },
  calledOff: { state: "closed", stopped: true, halt: { kind: "called_off" } },
  over: { state: "closed", closes_at: PAST },
};
const STOCKS = { plenty: [1000, 0], one: [1, 0], held: [0, 2], none: [0, 0] };
const DRAWS = { queue: null, pending: { draw_at: SALE_OPENS, seed: null }, drawn: { draw_at: PAST, drawn: WAITING, seed: "00" } };
const NIGHT = /** @type {const} */ (["open", "postponed", "paused", "closed", "calledOff", "over"]);

const DIMENSIONS = /** @type {const} */ ({
  friday: NIGHT,
  fridayStock: ["plenty", "one", "held", "none"],
  saturday: NIGHT,
  saturdayStock: ["plenty", "none"],
  takesSaturday: [false, true],
  sale: ["open", "early", "paused", "closed", "over"],
  draw: ["queue", "pending", "drawn"],
  rank: [0, 1, WAITING - 1],
  quantity: [1, 2],
});

/** @typedef {{ [Name in keyof typeof DIMENSIONS]: (typeof DIMENSIONS)[Name][number] }} Case */

const PLAIN = /** @type {Case} */ (Object.fromEntries(Object.entries(DIMENSIONS).map(([name, [first]]) => [name, first])));

/** Everybody in the line asks for the same as she does. @param {Case} given @returns {Situation} */
function situationOf(given) {
  const { takesSaturday, quantity, rank } = given;
  const nights = /** @type {const} */ ([
    ["Friday", given.friday, given.fridayStock, WAITING],
    ["Saturday", given.saturday, given.saturdayStock, takesSaturday ? WAITING : 0],
  ]);
  const goods = nights.map(([name, state, stock, waiting]) => {
    const [available, held] = STOCKS[stock];
    const hours = { opens_at: null, ...STATES[given.sale], ...(state === "open" ? {} : STATES[state]) };
    const offer = { sku: name, name, price: "", available, held, final: !available && !held, hold_ttl_ms: 600000, ...hours };
    const final = state === "calledOff" || state === "over" || available + held < (waiting ? quantity : 1);
    return { offer, choice: { sku: name, available, held, waiting, final }, isCounted: !Object.hasOwn(STATES[state], "stopped") };
  });
  const total = (/** @type {"available" | "held"} */ part) => goods.reduce((sum, one) => sum + (one.isCounted ? one.offer[part] : 0), 0);
  const sale = { sku: "tour", kind: "sale", opens_at: null, ...STATES[given.sale] };
  const line = { joined: WAITING, waiting: WAITING, front: 0, aside: 0, max_quantity: quantity, per_second: null, offer_ttl_ms: null };
  const stock = { available: total("available"), held: total("held"), choices: goods.map(({ choice }) => choice) };
  const board = { ...line, ...stock, opens_at: sale.opens_at, draw: DRAWS[given.draw], index: 9, as_of_ms: NOW };
  const choices = takesSaturday ? ["Friday", "Saturday"] : ["Friday"];
  const place = { ticket: rank, rank: given.draw === "pending" ? undefined : rank, quantity, choices, index: 1 };
  return /** @type {Situation} */ (/** @type {unknown} */ ({ place, goods: goods.map(({ offer }) => offer), sale, board, time: NOW }));
}

/** @param {Situation} situation */
function said(situation) {
  const { head, text = "", number = "", details = [], fallbacks = [], until, turn, go } = waitingMoment(situation);
  const ways = fallbacks.map(({ name }) => name);
  return { head, text, number, until, turn, go, ways, all: [head, text, number, ...details.filter(Boolean)].join("\n") };
}

const saidIn = (/** @type {Partial<Case>} */ given) => said(situationOf({ ...PLAIN, ...given }));

const CASES = Object.entries(DIMENSIONS)
  .reduce((cases, [name, values]) => cases.flatMap((one) => values.map((value) => ({ ...one, [name]: value }))), [PLAIN])
  .map((given) => {
    const nights = [{ name: "Friday", state: given.friday, stock: given.fridayStock }];
    const mine = given.takesSaturday ? [...nights, { name: "Saturday", state: given.saturday, stock: given.saturdayStock }] : nights;
    const live = mine.filter(({ state }) => state !== "calledOff" && state !== "over");
    return { ...given, mine, live, ...saidIn(given) };
  });

/** @typedef {(typeof CASES)[number]} Result */

/** @param {string} name @param {(one: Result) => unknown} applies @param {(one: Result) => unknown} holds */
function always(name, applies, holds) {
  test(name, () => {
    const cases = CASES.filter(applies);
    assert.notEqual(cases.length, 0, "no combination has this case");
    assert.deepEqual(cases.find((one) => !holds(one)), undefined);
  });
}

const goesOn = (/** @type {Result} */ { sale }) => sale !== "over";
const runs = (/** @type {Result} */ { sale }) => sale === "open" || sale === "early";
const hasStock = (/** @type {{stock: string}} */ { stock }) => stock !== "none";

always("each text is complete", Boolean, ({ head, all }) => head && !/undefined|NaN|Infinity|Invalid|∞|[{}]| -\d/.test(all));
always("a sale that is over says only that", (one) => !goesOn(one), ({ head, ways }) => head === "The sale is closed" && !ways.length);

for (const [state, words] of [["calledOff", "Called off"], ["over", "Closed"], ["paused", "Paused"], ["closed", "Closed for now"]]) {
  always(`each of her choices that is ${state} is named, and no other`, runs, ({ mine, text }) =>
    ["Friday", "Saturday"].every(
      (name) => text.includes(`${name}: ${words}.`) === mine.some((it) => it.name === name && it.state === state),
    ),
  );
}
always("the new date of her choice is named, and no other", goesOn, ({ mine, text }) =>
  mine.every(({ name, state }) => text.includes(`${name}: sales begin on Apr 9, 2040`) === (state === "postponed")),
);
always(
  "the countdown goes to the new date if she can get nothing earlier",
  (one) => goesOn(one) && one.live.length && one.live.every(({ state }) => state === "postponed"),
  ({ until, turn, all }) => until === Date.parse(NIGHT_OPENS) && !turn && !/Keep this page open|any moment/.test(all),
);
always(
  "a call-off of all her choices is the heading, and she is offered what still sells",
  (one) => goesOn(one) && one.mine.every(({ state }) => state === "calledOff"),
  ({ head, number, ways, takesSaturday, saturday, saturdayStock, sale }) =>
    head === "Your choice is called off" &&
    !number &&
    (takesSaturday || saturday !== "open" || saturdayStock === "none" || sale === "closed" || ways.includes("Add Saturday")),
);
always(
  "goods that are over are neither sold out nor lost in the draw, and their units are not counted",
  (one) => !one.live.length,
  ({ all }) => !/sold out|drawn|left|available/i.test(all),
);
always(
  "a pause of a choice that has units is the heading",
  ({ sale, draw, live }) =>
    sale === "open" &&
    draw !== "pending" &&
    live.some((it) => it.state === "paused" && hasStock(it)) &&
    !live.some((it) => it.state === "postponed"),
  ({ head, number, turn }) => head === "Your choice is paused" && !number && !turn,
);
always(
  "her turn may come at any moment only if one of her choices sells",
  ({ all }) => all.includes("any moment"),
  ({ sale, live }) => sale === "open" && live.some((it) => it.state === "open" && hasStock(it)),
);
always(
  "she is next only if she is first, enough is free, and none of her choices is stopped or later",
  ({ number }) => number === "You are next",
  ({ rank, mine }) =>
    rank === 0 && mine.some(({ stock }) => stock === "plenty" || stock === "one") && mine.every(({ state }) => state === "open"),
);
always(
  "only a choice without units is sold out",
  ({ head }) => /sold out/i.test(head),
  ({ live }) => !live.some(hasStock),
);
always(
  "she has won only if the units last to her rank",
  ({ head }) => head === "You were drawn",
  ({ draw, live, rank, quantity }) => draw === "drawn" && live.some(({ stock }) => STOCKS[stock][0] >= (rank + 1) * quantity),
);
always(
  "a sure winner reads it, also before the opening",
  (one) => runs(one) && one.draw === "drawn" && one.mine.every(({ state, stock }) => state === "open" && stock === "plenty"),
  ({ head }) => head === "You were drawn",
);
always(
  "a sure loser reads it, also before the opening",
  (one) =>
    runs(one) && one.draw === "drawn" && one.rank > 1 && one.mine.every(({ state, stock }) => state === "open" && stock !== "plenty"),
  ({ head }) => /^You were not drawn|^Waiting for 2 together/.test(head),
);
always(
  "a buyer for whom there is plenty has not lost",
  ({ live }) => live.some(({ stock }) => stock === "plenty"),
  ({ all }) => !/not drawn|cancellations/.test(all),
);
always("nobody has won or lost before the draw", ({ draw }) => draw !== "drawn", ({ all }) => !all.includes("drawn"));
always("she is not told to give up beside a way out", ({ ways }) => ways.length, ({ all }) => !all.includes("Only cancellations"));
always(
  "every pair is offered the last single ticket",
  (one) =>
    runs(one) &&
    one.draw !== "pending" && one.quantity === 2 &&
    one.friday === "open" && one.fridayStock === "one" && !one.takesSaturday,
  ({ ways }) => ways.includes("Ask for only 1 item"),
);
always(
  "she is asked to take fewer only for a free unit",
  ({ ways }) => ways.some((way) => way.startsWith("Ask for only")),
  ({ live }) => live.some(({ stock }) => stock === "one"),
);

test("a night that she has not chosen changes neither heading nor number", () => {
  for (const one of CASES.filter(({ takesSaturday, fridayStock }) => !takesSaturday && fridayStock !== "none")) {
    const { head, number } = saidIn({ ...one, saturday: "open" });
    assert.equal(one.head, head, JSON.stringify(one));
    // Before a draw, the number is about the whole sale.
    if (one.draw !== "pending") assert.equal(one.number, number, JSON.stringify(one));
  }
});

test("a place that may have been served promises nothing until a node has answered", () => {
  for (const one of CASES) assert.equal(said({ ...situationOf(one), hasTurn: true }).head, "One moment …");
  assert.equal(said({ ...situationOf(PLAIN), hasTurn: true, isSignInFailing: true }).head, "Your turn may have come");
});

test("a presale that comes first may take a winner's units", () => {
  const situation = situationOf({ ...PLAIN, sale: "early", draw: "drawn" });
  const withPresale = (/** @type {number} */ available, closes_at = SALE_OPENS) => {
    situation.sale.presales = [{ name: "fans", state: "open", opens_at: PAST, closes_at, available }];
    return said(situation).head;
  };
  const heads = [withPresale(999), withPresale(1000), withPresale(1000, PAST)];
  assert.deepEqual(heads, ["You were drawn", "You are in the queue", "You were drawn"]);
});

test("a winning party learns that its seats must be side by side", () => {
  const situation = situationOf({ ...PLAIN, sale: "early", draw: "drawn", rank: 99, quantity: 2 });
  for (const choice of situation.board.choices ?? []) choice.together = 16;
  const { head, text } = said(situation);
  assert.equal(head, "You were drawn");
  assert.match(text, /^You need 2 seats side by side/);
});

test("a buyer has not lost while those ahead may get another choice", () => {
  const situation = situationOf({ ...PLAIN, sale: "early", draw: "drawn", rank: 99, fridayStock: "one" });
  assert.equal(said(situation).head, "You were not drawn so far");
  for (const choice of situation.board.choices ?? []) choice.waiting = WAITING;
  assert.equal(said(situation).head, "You are in the queue");
});

test("a single ticket beside a held one is offered to a pair, unless a pace or a draw may still give it away", () => {
  const situation = situationOf({ ...PLAIN, rank: 1, quantity: 2, fridayStock: "one", saturdayStock: "none" });
  Object.assign(situation.board.choices?.[0] ?? {}, { held: 1, final: false });
  assert.deepEqual(said(situation).ways, ["Ask for only 1 item"]);
  for (const terms of [{ per_second: 1 }, { draw: DRAWS.pending }]) {
    assert.deepEqual(said({ ...situation, board: Object.assign({}, situation.board, terms) }).ways, []);
  }
});

/** The same line as that of a presale, a year before the general sale. @param {Case} given @returns {Situation} */
function inPresale(given, closes_at = GENERAL_SALE) {
  const { goods, sale, board, ...rest } = situationOf(given);
  const later = (/** @type {{state: string, opens_at?: unknown}} */ { state, opens_at }) =>
    opens_at === sale.opens_at ? { opens_at: GENERAL_SALE, state: state === "open" ? "not_open" : state } : {};
  const presales = [{ name: "fans", opens_at: sale.opens_at ?? PAST, closes_at, available: board.available }];
  const situation = {
    ...rest,
    goods: goods.map((one) => ({ ...one, ...later(one) })),
    sale: { ...sale, ...later(sale), presales },
    board: { ...board, presale: "fans", state: sale.state, closes_at },
  };
  return /** @type {Situation} */ (situation);
}

test("the line of a presale says what the sale's own would, except that the general sale follows", () => {
  for (const one of CASES.filter(({ takesSaturday }) => !takesSaturday)) {
    const { head, number, until, ways, all } = said(inPresale(one));
    const expected = [one.head === "Sold out" ? "The presale is sold out" : one.head, one.number, one.until, one.ways];
    assert.deepEqual([head, number, until, ways], expected, JSON.stringify(one));
    assert.equal(all.includes("2041"), one.all.includes("Only cancellations"), JSON.stringify(one));
    assert.doesNotMatch(all, /Only cancellations/);
  }
});

test("a place in a presale that has ended promises nothing", () => {
  for (const one of CASES.filter((one) => goesOn(one) && one.friday === "open" && one.saturday === "open")) {
    const { all, ways } = said(inPresale(one, PAST));
    assert.deepEqual([all, ways], ["The presale has ended\nYour place in the presale does not count in the general sale.\n", []]);
  }
});

test("she is asked to stay before her place can lapse, and afterwards, but not while enough is left for her", () => {
  for (const one of CASES.filter((one) => one.sale === "open" && one.saturday === "open" && one.friday === "open")) {
    const withList = (/** @type {object} */ waiting_list, stays = false) => {
      const { place, board, ...rest } = situationOf(one);
      return said({ ...rest, place: { ...place, stays }, board: { ...board, waiting_list } });
    };
    const [coming, begun, about] = [withList({}), withList({ began_at: PAST }), JSON.stringify(one)];
    assert.equal(Boolean(coming.go), coming.text.includes("only if you ask to stay"), about);
    assert.doesNotMatch(coming.text, /You keep your place\./, about);
    if (/sold out|not drawn/i.test(one.head)) assert.equal(coming.go, "Stay on the waiting list", about);
    if (one.fridayStock === "plenty") assert.ok(!coming.go, about);
    assert.deepEqual([begun.head, begun.go, begun.number], ["The waiting list has begun", "Stay on the waiting list", ""], about);
    const staying = withList({ began_at: PAST, offer_ttl_ms: 7200000 }, true);
    assert.deepEqual([staying.head, Boolean(staying.go)], [one.head, false], about);
    assert.match(staying.text, /you have 2 hours to respond/, about);
  }
});

/** She waits for the best that is left, like everybody else. @param {Partial<Case>} given @returns {Situation} */
function forTheBest(given) {
  const { place, goods, sale, board, time } = situationOf({ ...PLAIN, ...given });
  const { available, held } = board;
  const final = available + held < place.quantity;
  const best = [{ sku: "tour", available, held, waiting: WAITING, final }];
  const choices = board.choices?.map((one) => ({ ...one, waiting: 0 }));
  const whole = { ...sale, available, held, final, name: "Best available", price: "" };
  return { place: { ...place, choices: ["tour"] }, goods: [whole, ...goods], sale, board: { ...board, choices, best }, time };
}

test("a buyer who waits for the best that is left depends on all goods, and is offered none of them", () => {
  const next = said(forTheBest({ fridayStock: "none" }));
  assert.deepEqual([next.head, next.number], ["You are in the queue", "You are next"]);
  assert.match(next.text, /you have 10 minutes to respond/);
  assert.deepEqual(said(forTheBest({ rank: 99, fridayStock: "one", saturdayStock: "none" })).ways, []);
  assert.equal(said(forTheBest({ fridayStock: "none", saturdayStock: "none" })).head, "Sold out");
});

test("those who wait for the best that is left may take her goods, and she can join them", () => {
  const situation = forTheBest({ rank: 99, fridayStock: "one" });
  situation.place.choices = ["Friday"];
  assert.deepEqual(said(situation).ways, ["Add Best available", "Add Saturday"]);
});

test("a choice that a cached board lacks is not sold out", () => {
  const { place, board, ...rest } = forTheBest({});
  assert.equal(said({ ...rest, place: { ...place, index: 10 }, board: { ...board, best: [] } }).head, "You are in the queue");
});

test("the cutoff of a draw decides a middle rank", () => {
  const situation = situationOf({ ...PLAIN, sale: "early", draw: "drawn", rank: 50, quantity: 2, saturdayStock: "none" });
  const withCutoff = (/** @type {number | undefined} */ cutoff) => {
    Object.assign(situation.board.choices?.[0] ?? {}, { available: 80, cutoff });
    return said(situation);
  };
  const heads = [undefined, 51, 50].map((cutoff) => withCutoff(cutoff).head);
  assert.deepEqual(heads, ["You are in the queue", "You were drawn", "You were not drawn so far"]);
  assert.doesNotMatch(withCutoff(51).all, /side by side|may not be enough/);
});

test("a pause of another night that holds hers back is named", () => {
  const situation = situationOf({ ...PLAIN, saturday: "paused" });
  for (const choice of situation.board.choices ?? []) choice.held_back = true;
  assert.deepEqual([said(situation).head, said(situation).number], ["Your choice is paused", ""]);
});

test("no translation asks for a value that the page does not give", () => {
  // `counted` gives both.
  const valuesOf = (/** @type {string} */ text) => text.replaceAll("{units}", "{count}").match(/\{\w+\}/g) ?? /** @type {string[]} */ ([]);
  for (const texts of Object.values(TRANSLATIONS)) {
    for (const [name, english] of Object.entries({ ...ENGLISH, ...PROOF_TEXTS })) {
      assert.deepEqual(valuesOf(texts[name]).filter((value) => value !== "{count}" && !valuesOf(english).includes(value)), [], name);
    }
  }
});
