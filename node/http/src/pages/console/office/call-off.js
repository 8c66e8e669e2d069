// The tab that calls a sale off, shows how far that is, and lists the refunds.

import { isFailure } from "../api.js";
import { now } from "../cluster/watch.js";
import { ROWS_ON_A_PAGE } from "../limits.js";
import { orderLink } from "../orders/links.js";
import { catalog } from "../sales/catalog.js";
import { callOffNote } from "../sales/changes.js";
import { nameOf } from "../sales/state.js";
import { offer } from "../ui/acts.js";
import { download, h, patch } from "../ui/dom.js";
import { Wrong, explained } from "../ui/forms.js";
import { slug } from "../ui/names.js";
import { card, notice } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { moment } from "../ui/zones.js";
import { refundTable, refundsCsv, refundsOf } from "./refunds.js";
import { endSale, readOrders, returnAll, unitsInOrders } from "./returns.js";

/** @import { Act, Row, Tab } from "../types.js" */
/** @import { Child } from "../ui/dom.js" */
/** @import { Refund } from "./refunds.js" */
/** @import { Listing, Progress } from "./returns.js" */

const STEPS = [
  "The sale will be closed, and late payments refused.",
  "Unpaid orders will be given back whole.",
  "Paid orders will be cancelled. Buyers keep what they have of other sales, and of retired items.",
  "You get the list of refunds. Holdfast moves no money and tells no buyer: your shop does both.",
];
const NOT_KEPT = "are no longer kept, so they are not listed or cancelled here. If this sale had any, find and refund them in your shop.";
const EARLIER =
  "Check whether your shop has refunded these already. If the call-off began in another browser or at another node, its refunds are here.";

/** @param {Row} first @returns {Promise<Tab>} */
export async function callOffTab(first) {
  const { sku } = first;
  const items = catalog();
  await items.read(sku);
  /** When this browser began to call it off. It only sorts the refunds: none is left out without it. */
  const note = callOffNote(sku);
  const began = () => Number(localStorage.getItem(note) ?? Infinity);
  const [top, state, lists] = [h("div"), h("div", { class: "stack unless-empty" }), h("div", { id: "refunds", class: "stack" })];
  let [row, isRunning, isShown] = [first, false, true];

  /** @type {Progress} */
  function progress(text, value, max) {
    if (!isShown) throw new Wrong("The page was left.");
    patch(state, h("div", "card stack", h("progress", { value, max, "aria-label": "Progress" }), h("p", {}, text)));
  }

  /** @param {string} tone @param {Child[]} children */
  const tell = (tone, ...children) => patch(state, h("div", { role: "alert", "data-key": "end" }, notice(tone, ...children)));

  /** @param {() => Promise<void>} work @param {string} failed begins the sentence about a failure */
  async function run(work, failed) {
    isRunning = true;
    draw();
    try {
      await work();
    } catch (error) {
      tell("warn", h("p", {}, `${failed} ${isFailure(error) && error.isUnknown ? "No clear answer came." : explained(error)}`));
    } finally {
      isRunning = false;
      draw();
    }
  }

  async function cancelAll() {
    patch(lists);
    const { listing, refused } = await returnAll(sku, progress);
    await showRefunds(listing);
    const left = await unitsInOrders(sku);
    if (left === 0) return tell("good", h("p", {}, "The sale is called off. No order has units of it any more."));
    const named = refused.slice(0, ROWS_ON_A_PAGE).map(({ order, why }) => h("li", {}, orderLink(order.id), ` ${why}`));
    const kept = listing.keptFrom && "Orders that are no longer kept cannot be cancelled, and their units stay sold. Cancel any others";
    const text = `Orders still have ${counted(left, "unit")}. ${kept ?? "Cancel them"} on their own pages, or continue.`;
    tell("warn", h("p", {}, text), named.length > 0 && h("ul", {}, named));
  }

  /** @param {Listing} listing */
  async function showRefunds(listing) {
    const all = await refundsOf(listing, progress);
    const isOfCallOff = (/** @type {Refund} */ { at = "" }) => Date.parse(at) >= began();
    const [ours, earlier] = [all.filter(isOfCallOff), all.filter((refund) => !isOfCallOff(refund))];
    const onclick = () => download(`refunds-${slug(sku)}.csv`, refundsCsv(all, isOfCallOff), "text/csv");
    const save = h("button", { type: "button", onclick }, "Download the refunds");
    const before = began() < Infinity ? `Cancelled before ${moment(began(), true)}` : "Cancelled so far";
    const older = listing.keptFrom && `Orders from before ${moment(listing.keptFrom)} ${NOT_KEPT}`;
    const isWhole = !older && !listing.hasGaps;
    const none = isWhole ? "No paid order was cancelled, so nothing is to be refunded." : "None of the listed orders needs a refund.";
    patch(
      lists,
      older && notice("warn", h("p", {}, older)),
      listing.hasGaps && notice("warn", h("p", {}, "This node lacks a part of the history, so refunds may be missing.")),
      all.length > 0 ? h("div", "buttons", save) : h("p", "soft", none),
      ours.length > 0 && card(`${counted(ours.length, "refund")} for your shop to make`, refundTable("Refunds", ours, items)),
      earlier.length > 0 && card(before, h("p", "soft", EARLIER), refundTable("Earlier cancellations", earlier, items)),
    );
    patch(state);
  }

  /** @returns {Act} */
  const act = () => ({
    question: `Call off ${quoted(nameOf(row))}?`,
    effect:
      `The sale will be closed, and all its units taken back: ${number(row.confirmed)} sold and ${number(row.held)} held. ` +
      "This cannot be undone. Your shop must refund the buyers.",
    confirm: "Cancel all its orders",
    isGrave: true,
    run: async () => {
      const since = row.stopped ? Math.min(began(), now()) : now();
      await endSale(sku).finally(() => localStorage.setItem(note, `${since}`));
      run(cancelAll, "It broke off, and the sale stays closed. Continuing cancels nothing twice.");
      return "";
    },
  });

  function draw() {
    const hasWork = !row.stopped || row.confirmed + row.held > 0;
    const start = offer(row.stopped && began() < Infinity ? "Continue the call-off" : "Call it off", "", act);
    const steps = h("ol", "steps", ...STEPS.map((step) => h("li", {}, step)));
    const again = h("p", "soft", "If it is interrupted, come back here and continue.");
    patch(top, card("Call the sale off", steps, hasWork && !isRunning && h("div", "top", again, start)));
  }

  if (first.stopped) run(async () => showRefunds(await readOrders(sku, progress)), "The refunds cannot be listed now.");
  const refresh = (/** @type {Row} */ present) => {
    row = present;
    draw();
  };
  const end = () => {
    isShown = false;
  };
  return { element: h("div", "stack", top, state, lists), refresh, end };
}
