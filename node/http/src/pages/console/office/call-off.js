// The page that calls a sale off, shows how far that is, and lists the refunds. The cluster knows all of that, and the browser nothing.

import { call, insist, isFailure, skuPath } from "../api.js";
import { READ_WITHIN_MS, ROWS_ON_A_PAGE } from "../limits.js";
import { orderLink } from "../orders/links.js";
import { catalog } from "../sales/catalog.js";
import { nameOf } from "../sales/state.js";
import { offer } from "../ui/acts.js";
import { fill, h, patch } from "../ui/dom.js";
import { Wrong, explained, textField } from "../ui/forms.js";
import { card, notice } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { doubtful, fateFields, itemTable, readItems, retire } from "./items.js";
import { readRefunds, refundParts } from "./refunds.js";
import { returnAll } from "./returns.js";

/** @import { Act, Row, Tab } from "../types.js" */
/** @import { Child } from "../ui/dom.js" */
/** @import { Item } from "./items.js" */
/** @import { Progress } from "./returns.js" */

const STEPS = [
  "Orders, joins and payments will be refused.",
  "Unpaid orders will be given back whole.",
  "Paid orders will be cancelled. Buyers keep what they have of other sales. You choose for items that are retired or over.",
  "You get the list of refunds. Holdfast moves no money and tells no buyer: your shop does both.",
];
const BROKE_OFF = "It broke off, and the sale stays closed. Continuing cancels nothing twice.";

/** The list of refunds is out of date when this changes. @param {Row} row */
const stageOf = ({ stopped, halt, held, confirmed }) => JSON.stringify([stopped, halt?.index, held + confirmed]);

/** A phone has no key for some signs of a title. @param {string} name */
const spelling = (name) => name.normalize("NFKD").toLowerCase().replace(/[^\p{L}\p{N}]/gu, "") || name;

/** @param {Row} first @returns {Promise<Tab>} */
export async function callOffTab(first) {
  const { sku } = first;
  const items = catalog();
  await items.read(sku);
  let goods = await readItems(sku);
  const [top, state, list] = [h("div", "unless-empty"), h("div", "stack unless-empty"), h("div", { id: "refunds", class: "stack" })];
  let [row, isCancelling, listedStage] = [first, false, ""];
  /** An open sale may have refunds of an earlier call-off. Its list reads all its orders, so it is made only on request. */
  let isAsked = false;
  /** The log index of the call-off, once a list has shown that it is finished. @type {number | undefined} */
  let finishedAt;
  /** Counts the pieces of work. Each ends the one before it. */
  let turn = 0;

  /** @param {Child[]} children */
  const warn = (...children) => h("div", { role: "alert", "data-key": "end" }, notice("warn", ...children));

  /**
   * Shows the progress of some work in `place`, and then its result.
   * @param {HTMLElement} place @param {string} failed begins the sentence about a failure
   * @param {(progress: Progress) => Promise<Child>} work
   */
  async function run(place, failed, work) {
    const own = ++turn;
    /** @type {Progress} */
    const progress = (text, value, max) => {
      if (own !== turn) throw new Wrong("The page was left.");
      patch(place, h("div", "card stack", h("progress", { value, max, "aria-label": "Progress" }), h("p", {}, text)));
    };
    const why = (/** @type {unknown} */ error) => (isFailure(error) && error.isUnknown ? "No clear answer came." : explained(error));
    const result = await work(progress).catch((error) => warn(h("p", {}, `${failed} ${why(error)}`)));
    if (own === turn) fill(place, result);
  }

  const forget = () => {
    listedStage = "";
  };

  /** @param {unknown} error @returns {never} */
  function tryLater(error) {
    if (isFailure(error)) setTimeout(forget, READ_WITHIN_MS);
    throw error;
  }

  function listRefunds() {
    listedStage = stageOf(row);
    return run(list, "The refunds cannot be listed now. This page keeps trying.", async (progress) => {
      goods = await readItems(sku).catch(tryLater);
      const refunds = row.stopped || row.halt || isAsked ? await readRefunds(sku, progress).catch(tryLater) : undefined;
      finishedAt = refunds?.unitsLeft === 0 ? refunds.callOff?.index : undefined;
      if (finishedAt) fill(state);
      const onclick = () => {
        isAsked = true;
        forget();
        refresh(row);
      };
      return refunds ? refundParts(sku, refunds, items) : h("div", {}, h("button", { type: "button", onclick }, "List earlier refunds"));
    }).then(draw);
  }

  /** @param {string[]} refunded the retired items whose buyers are refunded too */
  async function cancelAll(refunded) {
    [isCancelling, listedStage] = [true, ""];
    fill(list);
    draw();
    await run(state, BROKE_OFF, async (progress) => {
      const refusals = [...(await returnAll(sku, refunded, progress))];
      const named = refusals.slice(0, ROWS_ON_A_PAGE).map(([id, why]) => h("li", {}, orderLink(id), ` ${why}`));
      const text = `${counted(refusals.length, "order")} could not be cancelled here. Try it on the order’s own page.`;
      return named.length > 0 && warn(h("p", {}, text), h("ul", {}, named));
    });
    isCancelling = false;
  }

  /** @returns {Act} */
  function act() {
    const hint = `To confirm, type ${quoted(nameOf(row))}${row.title ? ` or ${quoted(sku)}` : ""}.`;
    const [name, fates, asked] = [textField("Name of the sale", { hint }), fateFields(goods), doubtful(goods)];
    const unless = fates.elements.length > 0 ? ", except those that you keep below" : "";
    return {
      question: `Call off ${quoted(nameOf(row))}?`,
      effect:
        `The sale will end, and its units will be taken back: ${number(row.confirmed)} sold and ${number(row.held)} held${unless}. ` +
        "This cannot be undone. Your shop must refund the buyers.",
      fields: [...fates.elements, name.element],
      confirm: "Cancel all its orders",
      isGrave: true,
      run: async () => {
        const spared = fates.spared();
        if (![sku, nameOf(row)].map(spelling).includes(spelling(name.text()))) throw name.wrong("This is not its name. Nothing was done.");
        goods = await readItems(sku);
        const isNew = (/** @type {Item} */ item) => !asked.some((known) => known.sku === item.sku);
        if (doubtful(goods).some(isNew)) throw new Wrong("Its items have changed. Nothing was done: go back, and start again.");
        await retire(spared);
        await insist(() => call(skuPath(sku, "/call-off"), { method: "POST" }));
        cancelAll(asked.filter((item) => item.isRetired && !spared.includes(item)).map((item) => item.sku));
        return "";
      },
    };
  }

  function draw() {
    const isCalledOff = row.halt?.kind === "called_off";
    const hasWork = !isCalledOff || (!finishedAt && row.confirmed + row.held > 0);
    const start = offer(isCalledOff ? "Continue the call-off" : "Call it off", "", act);
    const steps = h("ol", "steps", ...STEPS.map((step) => h("li", {}, step)));
    const again = h("p", "soft", "If it is interrupted, continue here, in any browser and at any node.");
    const kept = goods.filter(({ isRetired }) => isRetired);
    const revise = h("div", {}, offer("Refund some of them", "", act));
    patch(
      top,
      hasWork || isCancelling
        ? card("Call the sale off", steps, !isCancelling && [itemTable(goods), h("div", "top", again, start)])
        : kept.length > 0 && card("Retired items stay sold", itemTable(kept, "get no refund"), revise),
    );
  }

  /** A long list takes a while, so it is not read again while somebody else is still cancelling. @param {Row} present */
  function refresh(present) {
    const isAtRest = stageOf(present) === stageOf(row);
    row = present;
    const isFinal = finishedAt !== undefined && finishedAt === row.halt?.index;
    if (!isCancelling && (listedStage === "" || (isAtRest && !isFinal && listedStage !== stageOf(row)))) listRefunds();
    draw();
  }

  return { element: h("div", "stack", top, state, list), refresh, end: () => turn++ };
}
