// The page that calls a sale off, shows how far that is, and lists the refunds. The cluster does the work, so the page may be closed.

import { call, isFailure, skuPath } from "../api.js";
import { READ_WITHIN_MS } from "../limits.js";
import { orderLink } from "../orders/links.js";
import { catalog } from "../sales/catalog.js";
import { offer } from "../ui/acts.js";
import { fill, h, patch } from "../ui/dom.js";
import { Wrong, explained } from "../ui/forms.js";
import { card, notice } from "../ui/parts.js";
import { counted, number } from "../ui/words.js";
import { keep, nounOf, refund, stopOnly } from "./decisions.js";
import { itemTable } from "./items.js";
import { laterPayments } from "./later-payments.js";
import { readRefunds, refundParts } from "./refunds.js";

/** @import { CallOff, Row, Tab } from "../types.js" */
/** @import { Catalog } from "../sales/catalog.js" */

const STEPS = [
  "Orders, joins and payments for it will be refused.",
  "Unpaid orders will be given back whole.",
  "Paid orders will be cancelled. Buyers keep their other items. You choose for items that are retired or over.",
  "Each cancel makes a refund record. Your shop pays it, and tells the buyer.",
];
const UNDECIDED = "It is called off, but nobody has said what happens to its paid orders. Until you do, their buyers get no refund.";
const STUCK = "The call-off is stuck: the cluster cannot cancel the remaining orders. Try again, cancel them on their own pages, or keep them.";
const UPGRADING =
  "The cluster cancels the orders of a call-off only when its upgrade is finished. " +
  "Come back then, or let an operator run “holdfast sku call-off”.";

/** What the page has read is out of date when this changes. @param {Row} row */
const stageOf = ({ stopped, halt, call_off, held, confirmed }) => JSON.stringify([stopped, halt?.index, call_off, held, confirmed]);

/**
 * The present call-off if it needs no decision, and otherwise what a refund would do. `undefined` below level 16.
 * @param {Row} row @returns {Promise<CallOff | undefined>}
 */
async function readCallOff({ sku, call_off }) {
  const path = skuPath(sku, "/call-off");
  if (call_off === "running" || call_off === "done") return call(path);
  try {
    /** @type {{call_off: CallOff}} */
    const planned = await call(path, { method: "POST", body: { orders: "refund", dry_run: true } });
    return planned.call_off;
  } catch (error) {
    if (isFailure(error) && error.problem.rule === "level") return undefined;
    throw error;
  }
}

/** How far it is, and what the merchant can do next. @param {Row} row @param {CallOff | undefined} info @param {Catalog} items */
function stateCard(row, info, items) {
  const title = `Call the ${nounOf(row)} off`;
  if (!info) return card(title, notice("warn", h("p", {}, UPGRADING)), !row.call_off && h("div", {}, offer("Call it off", "", () => stopOnly(row))));
  const { state, items: listed = [], stuck_orders: stuck = [], units_left: left, units_total: total } = info;
  if (state === "running") {
    const bar = h("progress", { value: total - left, max: total || 1, "aria-label": "Progress" });
    return card("The orders are being cancelled", bar, h("p", {}, `${number(left)} of ${counted(total, "unit")} left. You can close this page.`));
  }
  const open = listed.filter(({ paid, fate }) => paid > 0 && (state === "done" ? fate !== "refund" : !fate));
  const start = (/** @type {string} */ text) => offer(text, "", () => refund(row, info, open, items));
  if (state === "done") return open.length > 0 && card("Items that stay sold", itemTable(open, items), h("div", {}, start("Refund some of them")));
  if (state === "not_called_off") {
    const steps = h("ol", "steps", ...STEPS.map((step) => h("li", {}, step)));
    return card(title, steps, itemTable(listed, items), h("div", {}, start("Call it off")));
  }
  const orders = stuck.length > 0 && h("ul", {}, ...stuck.map((id) => h("li", {}, orderLink(id))));
  const alarm = h("div", { role: "alert" }, notice("bad", h("p", {}, state === "stuck" ? STUCK : UNDECIDED), orders));
  const ways = [start(state === "stuck" ? "Try again" : "Refund the buyers"), offer("Keep the remaining orders", "", () => keep(row))];
  return card("The call-off is not finished", alarm, itemTable(listed, items), h("div", "buttons start", ways));
}

/** @param {Row} first @returns {Promise<Tab>} */
export async function callOffTab(first) {
  const { sku } = first;
  const items = catalog();
  await items.read(sku);
  const [top, list, later] = [h("div", "unless-empty"), h("div", { id: "refunds", class: "stack" }), laterPayments(sku, items)];
  let [row, shownStage, listedStage] = [first, "", ""];
  /** An open sale may have refunds of an earlier call-off. Its list reads all its orders, so it is made only on request. */
  let isAsked = false;
  /** Counts the readings of the list. Each ends the one before it. */
  let turn = 0;

  const forget = () => {
    listedStage = "";
  };

  async function listRefunds() {
    const own = ++turn;
    listedStage = stageOf(row);
    if (row.call_off === "running") return fill(list);
    if (!row.stopped && !row.halt && !isAsked) {
      const onclick = () => {
        isAsked = true;
        listRefunds();
      };
      return fill(list, h("div", {}, h("button", { type: "button", onclick }, "List earlier refunds")));
    }
    const progress = (/** @type {string} */ text) => {
      if (own !== turn) throw new Wrong("The page was left.");
      patch(list, h("div", "card stack", h("progress", { "aria-label": "Progress" }), h("p", {}, text)));
    };
    try {
      const refunds = await readRefunds(sku, progress);
      if (own === turn) fill(list, refundParts(row, refunds, items));
    } catch (error) {
      if (own !== turn) return;
      setTimeout(forget, READ_WITHIN_MS);
      const text = `The refunds cannot be listed now. This page keeps trying. ${explained(error)}`;
      fill(list, h("div", { role: "alert" }, notice("warn", h("p", {}, text))));
    }
  }

  /** A long list takes a while, so it is not read again while orders still change. @param {Row} present */
  async function refresh(present) {
    const [stage, isSettled] = [stageOf(present), stageOf(present) === stageOf(row) || present.call_off !== row.call_off];
    row = present;
    if (stage !== shownStage || row.call_off === "running" || row.call_off === "undecided") {
      const [info] = await Promise.all([readCallOff(row), items.update()]);
      patch(top, stateCard(row, info, items));
      shownStage = stage;
    }
    if (listedStage === "" || (isSettled && listedStage !== stage)) listRefunds();
    later.refresh(row, forget);
  }

  return { element: h("div", "stack", top, list, later.element), refresh, end: () => turn++ };
}
