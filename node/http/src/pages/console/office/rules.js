// Says which rules of a sale are in the way of an order, and lets staff override them.
//
// The page foresees a rule from what is on sale. The cluster decides, and its refusal adds what the page cannot know, such as a buyer's
// earlier orders. A rule is overridden only while it is shown and ticked.

import { call, isAtDoor, skuPath, unless } from "../api.js";
import { now } from "../cluster/watch.js";
import { DOOR_SELLS_MS } from "../limits.js";
import { haltWord, isOver } from "../sales/state.js";
import { h, say } from "../ui/dom.js";
import { option } from "../ui/forms.js";
import { card } from "../ui/parts.js";
import { counted, quoted } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";

/** @import { Failure } from "../api.js" */
/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Board, Halt, Offer } from "../types.js" */
/** @import { Ticket } from "./tickets.js" */
/** @typedef {keyof typeof PASSES} Rule */
/** @typedef {[rule: Rule, why: string]} Obstacle */

const PASSES = {
  hours: "Sell although it is not open",
  presale: "Sell without access to the presale",
  line: "Sell ahead of the queue",
  limit: "Sell more than the limit",
};
const RULES = /** @type {Rule[]} */ (Object.keys(PASSES));

/** @param {Catalog} items @param {string} sku */
export const titleOf = (items, sku) => quoted(items.fullName(sku));

/** @param {Catalog} items @param {Pick<Halt, "kind" | "sku">} halt */
export const haltText = (items, halt) =>
  `${titleOf(items, halt.sku)} is ${haltWord(halt)}, and the box office cannot override that.`;

/** @param {string} title @param {number | undefined} waiting */
const lineText = (title, waiting) =>
  `${waiting ? `${title} has ${counted(waiting, "waiting buyer")}` : `${title} is kept for its raffle`}. ` +
  "Anybody can read how many units were sold ahead of the queue.";

/** The topmost sale that has the reason is named. @param {Catalog} items @param {Offer[]} path @returns {Obstacle[]} */
function hoursOf(items, path, mayBeOver = false) {
  const [top, own] = [path[0], path[path.length - 1]];
  const [closed, over] = [path.find(({ stopped }) => stopped), path.find(isOver)];
  if (over?.closes_at && !mayBeOver) return [["hours", `${titleOf(items, over.sku)} closed ${fullMoment(over.closes_at)}.`]];
  if (closed) return [["hours", `${titleOf(items, closed.sku)} is closed.`]];
  if (!own.opens_at || Date.parse(own.opens_at) <= now()) return [];
  const first = path.find(({ opens_at }) => opens_at === own.opens_at) ?? own;
  const opens = `${titleOf(items, first.sku)} opens ${fullMoment(own.opens_at)}.`;
  const presale = first === top && top.presales?.find((one) => Date.parse(one.opens_at) <= now() && now() < Date.parse(one.closes_at));
  return [presale ? ["presale", `${opens} Now only its presale ${presale.name} runs.`] : ["hours", opens]];
}

/** @param {Catalog} items @param {string} sale @param {Ticket[]} old the tickets of the order that is changed */
export function ruleFields(items, sale, old) {
  const boxes = new Map(RULES.map((rule) => [rule, option(PASSES[rule], "", {})]));
  const halted = h("p", "unless-empty bad");
  const about = h("p", "soft", "Tick a rule to override it. Nothing overrides stock or a taken seat. The audit log has each such order.");
  const element = card(
    "Rules in the way",
    halted,
    h(
      "div",
      "options",
      Array.from(boxes.values(), (box) => box.element),
    ),
    about,
  );
  /** The sales whose draw is still to be made. @type {Set<string>} */
  let draws = new Set();
  /** @type {Obstacle[]} */
  let refused = [];
  /** @type {Map<Rule, string>} */
  let shown = new Map();
  /** @type {Ticket[]} */
  let tickets = old;

  /** @param {Ticket[]} all @param {string} name */
  const unitsUnder = (all, name) =>
    all.reduce((sum, { sku, quantity }) => sum + (items.pathOf(sku).some((above) => above.sku === name) ? quantity : 0), 0);

  /** @param {string} name of an item in the order, or of the sale @returns {Obstacle[]} */
  function foreseen(name) {
    const path = items.pathOf(name);
    const [top] = path;
    if (!top || items.get(name)?.halt) return [];
    // An order that takes no more than it gives back, or only house seats, may come after the closing time, and mostly pass the line.
    const taken = tickets.filter(({ isHouse }) => !isHouse);
    const isExchange = tickets.length > 0 && unitsUnder(taken, top.sku) <= unitsUnder(old, top.sku);
    const isAwaited = !isExchange && (top.waiting || draws.has(top.sku));
    const limited = path.find(
      ({ sku, per_buyer_limit = Infinity }) => unitsUnder(tickets, sku) > Math.max(per_buyer_limit, unitsUnder(old, sku)),
    );
    const obstacles = hoursOf(items, path, isExchange);
    if (isAwaited) obstacles.push(["line", lineText(titleOf(items, top.sku), top.waiting)]);
    if (limited)
      obstacles.push(["limit", `One buyer may have ${counted(limited.per_buyer_limit ?? 0, "unit")} of ${titleOf(items, limited.sku)}.`]);
    return obstacles;
  }

  const wanted = () => (tickets.length > 0 ? tickets : [{ sku: sale }]);

  /** Door staff override only the limit and a recent closing. An old one means that they have opened the wrong date. @param {Rule} rule */
  function mayPass(rule) {
    const isEarly = wanted().some(({ sku }) => Date.parse(items.get(sku)?.opens_at ?? "") > now());
    const above = wanted().flatMap(({ sku }) => items.pathOf(sku));
    const isLongOver = above.some(({ closes_at }) => now() - Date.parse(closes_at ?? "") > DOOR_SELLS_MS);
    return !isAtDoor() || rule === "limit" || (rule === "hours" && !isEarly && !isLongOver);
  }

  function draw() {
    const halt = items.haltOf(wanted());
    shown = new Map([...refused, ...wanted().flatMap(({ sku }) => foreseen(sku))]);
    for (const [rule, box] of boxes) {
      box.element.hidden = !shown.has(rule);
      box.control.disabled = !mayPass(rule);
      box.control.checked &&= mayPass(rule);
      say(box.note, (shown.get(rule) ?? "") + (mayPass(rule) ? "" : " Only a merchant can override this."));
    }
    say(halted, halt ? haltText(items, halt) : "");
    about.hidden = ![...shown.keys()].some(mayPass);
    element.hidden = shown.size === 0 && !halt;
  }

  async function refresh() {
    const idle = [...new Set(wanted().flatMap(({ sku }) => items.topOf(sku) ?? []))].filter(({ waiting }) => waiting === 0);
    const read = (/** @type {Offer} */ { sku }) => /** @type {Promise<Board>} */ (call(skuPath(sku, "/line"))).catch(unless("no-line"));
    const boards = await Promise.all(idle.map(read));
    draws = new Set(idle.flatMap(({ sku }, at) => (boards[at]?.draw && !boards[at].draw.seed ? sku : [])));
    draw();
  }

  /** @param {Failure} failure @param {string} buyer @returns {Obstacle | undefined} */
  function obstacleOf({ type, problem: { sku = sale, opens_at, waiting, limit = 0, bought } }, buyer) {
    const title = titleOf(items, sku);
    if (type === "in-line") return ["line", lineText(title, waiting)];
    if (type === "closed") return hoursOf(items, items.pathOf(sku)).find(([rule]) => rule === "hours") ?? ["hours", `${title} is closed.`];
    if (type === "not-open")
      return [shown.has("presale") && !passed().includes("presale") ? "presale" : "hours", `${title} opens ${fullMoment(opens_at ?? "")}.`];
    const has = bought ? `, and ${quoted(buyer)} has ${bought} already. A walk-in needs no name` : "";
    return type === "buyer-limit" ? ["limit", `One buyer may have ${counted(limit, "unit")} of ${title}${has}.`] : undefined;
  }

  /**
   * Shows the rule that has refused an order, and gives the sentence for it. Empty for other refusals.
   * @param {Failure} failure @param {string} buyer
   */
  function learn(failure, buyer) {
    const obstacle = obstacleOf(failure, buyer);
    if (!obstacle) return "";
    const [rule, why] = obstacle;
    if (rule === "hours" && passed().includes(rule))
      return `${why} A warehouse has reported units missing, and the box office cannot override that.`;
    refused.push(obstacle);
    draw();
    const way = mayPass(rule) ? `go back and tick ${quoted(PASSES[rule])}` : "ask a merchant";
    return `${why} Nothing was done. To override this rule, ${way}.`;
  }

  const passed = () => RULES.filter((rule) => shown.has(rule) && boxes.get(rule)?.control.checked);

  return {
    element,
    refresh,
    learn,
    passed,
    /** The shown rules that are ticked, or those that are not. @param {boolean} isPassed */
    text: (isPassed) =>
      [...shown].flatMap(([rule, why]) => (passed().includes(rule) === isPassed ? (isPassed ? PASSES[rule] : why) : [])).join("\n"),
    /** Call it when the order or its buyer changes. @param {Ticket[]} present */
    follow(present) {
      [tickets, refused] = [present, []];
      draw();
    },
    /** The hours and the line are the same for the next customer, and the limit is not. */
    next: () => Object.assign(boxes.get("limit")?.control ?? {}, { checked: false }),
  };
}
