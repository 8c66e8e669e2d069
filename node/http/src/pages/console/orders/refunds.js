// The records of refunds: the page that lists and exports them, and those of one order.

import { address, go, parameters } from "../address.js";
import { call, insist, may, unless, withQuery } from "../api.js";
import { now } from "../cluster/watch.js";
import { PAGES_AT_ONCE, ROWS_ON_A_PAGE } from "../limits.js";
import { catalog } from "../sales/catalog.js";
import { h, patch, say } from "../ui/dom.js";
import { explained, form, pair, textField } from "../ui/forms.js";
import { card, heading, notice, table } from "../ui/parts.js";
import { timeField } from "../ui/times.js";
import { counted, number } from "../ui/words.js";
import { moment, zoneName } from "../ui/zones.js";
import { saveExport } from "./export.js";
import { skuField } from "./find.js";
import { orderLink } from "./links.js";
import { UNIT, methodText } from "./money.js";
import { linesText } from "./order.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Order, RefundRecord, RefundRecords, View } from "../types.js" */
/** @typedef {Record<string, string | null | undefined>} Query */

/** @type {Record<string, string>} */
const REASONS = {
  late_payment: "Paid too late",
  second_payment: "Paid twice",
  mismatched_payment: "Paid for other units",
  cancel: "Cancelled",
  partial_return: "Cancelled in part",
  call_off: "Called off",
  exchange: "Exchanged for less",
};
const WHO_REFUNDS =
  "Your shop pays these by itself, except those marked “Check this”, which need a person. Holdfast does not know which are made, so " +
  `ask your payment provider before you make one by hand. ${UNIT}`;

/** @param {Query} query @returns {Promise<RefundRecords>} */
const readPage = (query) => call(withQuery("/v1/refunds", query));

/** Those of an order and its chain. Undefined if they cannot be read. @param {Order} order */
export const refundsOf = async ({ id }) =>
  may("listRefundRecords") ? readPage({ order: id }).catch(unless()) : undefined;

/** @param {RefundRecord} refund @param {Catalog} items */
function dueText({ whole_payment, lines, retired, amount }, items) {
  const what = whole_payment ? "The whole payment" : linesText(lines, retired, items) || "The difference in price";
  return amount ? `${what} · ${number(amount)}` : what;
}

/** @param {{payment?: string, amount?: number}} part */
const partText = ({ payment, amount }) => [
  amount === undefined ? "Payment " : `${number(amount)} from `,
  payment ? h("code", {}, payment) : "a payment without an id",
];

/** @param {RefundRecord} refund */
function paymentLines({ payments, parts, amount, settled, settled_parts: gone = [], paid_with, check, earlier }) {
  const due = amount === undefined ? payments.map((payment) => ({ payment })) : (parts ?? []);
  const idle = settled ? "The money had already left, so nothing is due." : amount === 0 ? "Nothing is due." : "It waits for its payment.";
  return [
    ...due.map((part) => h("p", {}, partText(part))),
    paid_with && h("p", {}, methodText(paid_with)),
    check ? h("p", "bad", `Check this: ${check}`) : due.length === 0 && h("p", "soft", idle),
    ...gone.map((part) => h("p", "soft", "Already left: ", partText(part))),
    earlier && h("p", "soft", `It follows ${earlier.join(", ")}.`),
  ];
}

/** @param {RefundRecord} refund @param {Catalog} items */
export const refundLines = (refund, items) => [
  h("p", {}, h("b", {}, REASONS[refund.reason] ?? refund.reason), `: ${dueText(refund, items)}`),
  ...paymentLines(refund),
];

/** For the page of an order. @param {RefundRecord[]} refunds @param {Order} order @param {Catalog} items */
export function refundsCard(refunds, order, items) {
  const entries = refunds.map((refund) =>
    h(
      "li",
      { "data-key": refund.id },
      refundLines(refund, items),
      refund.order !== order.id && h("p", "soft", "Of the order ", orderLink(refund.order)),
      h("p", "soft", `${moment(refund.at, true)} · `, h("code", {}, refund.id)),
    ),
  );
  return entries.length > 0 && card("Refunds", h("ul", { id: "refunds", class: "rows" }, entries), h("p", "soft", WHO_REFUNDS));
}

/** @param {RefundRecord} refund @param {Catalog} items */
function refundRow(refund, items) {
  const name = h("th", { scope: "row" }, orderLink(refund.order), h("p", "soft", h("code", {}, refund.id)));
  const owner = [h("p", {}, h("bdi", {}, refund.buyer)), h("p", "soft", h("bdi", {}, refund.reference))];
  const cells = [owner, REASONS[refund.reason] ?? refund.reason, dueText(refund, items), paymentLines(refund), moment(refund.at, true)];
  return h("tr", { "data-key": refund.id }, name, ...cells.map((cell) => h("td", "wide", cell)));
}

/** @param {string} label @param {RefundRecord[]} refunds @param {Catalog} items */
export const recordTable = (label, refunds, items) =>
  table(
    label,
    ["Order and refund id", "Buyer and reference", "Reason", "To refund", "Paid with", "Due since"],
    refunds.map((refund) => refundRow(refund, items)),
  );

/** @param {Query} query */
async function list(query) {
  const [body, refunds, items] = [h("div", "stack"), /** @type {RefundRecord[]} */ ([]), catalog()];
  let [cursor, keptFrom, hasGaps] = [/** @type {string | undefined} */ (""), "", false];

  async function readMore() {
    const wanted = refunds.length + ROWS_ON_A_PAGE;
    for (let pages = 0; pages < PAGES_AT_ONCE && cursor !== undefined && refunds.length < wanted; pages++) {
      const page = await insist(() => readPage({ ...query, cursor }));
      refunds.push(...page.refunds);
      [cursor, keptFrom, hasGaps] = [page.next, page.history_begin?.at ?? "", hasGaps || Boolean(page.gaps?.length)];
    }
    await items.learn(refunds.flatMap(({ lines }) => lines));
    const found = cursor ? `${counted(refunds.length, "refund")} so far.` : `${counted(refunds.length, "refund")}.`;
    const older = keptFrom && ` Nothing from before ${moment(keptFrom)} is kept any more.`;
    patch(
      body,
      hasGaps && notice("warn", h("p", {}, "A part of the history is lost, so refunds may be missing.")),
      recordTable("Refunds", refunds, items),
      h("p", { class: "soft", role: "status" }, found, !cursor && older),
    );
    more.element.hidden = !cursor;
  }

  const more = form("Show older refunds", [], readMore);
  const saved = h("p", { id: "exported", class: "soft unless-empty", role: "status" });
  const onclick = () => saveExport("refund-records", query, saved).catch((error) => say(saved, `No file was saved. ${explained(error)}`));
  // The export cannot choose an order.
  const save = may("exportRefundRecords") && !query.order && h("button", { type: "button", onclick }, "Download the CSV file");
  await readMore();
  const top = h("div", "top", h("h2", {}, "Newest first"), save);
  return h("section", "card stack", top, saved, h("p", "soft", WHO_REFUNDS), body, more.element);
}

/** @returns {Promise<View>} */
export async function refundsView() {
  const { sku, order, since, until } = parameters();
  const [ofSku, ofOrder] = [skuField(sku), textField("Order id", { value: order, maxlength: 26 })];
  const [from, before] = [timeField("Due from", since, { isOptional: true }), timeField("Due before", until, { isOptional: true })];
  function search() {
    const times = { since: from.read(), until: before.read() };
    if (times.since && times.until && times.until <= times.since) throw before.wrong("This must be later than “Due from”.");
    if (!/^([0-9a-z]{26})?$/i.test(ofOrder.text())) throw ofOrder.wrong("Enter the whole id, which has 26 letters and digits.");
    go(address(["refunds"], { sku: ofSku.text(), order: ofOrder.text().toLowerCase(), ...times }));
  }
  const finding = form("Find", [pair(ofSku, ofOrder), pair(from, before)], search);
  finding.element.className = "card stack";
  finding.element.role = "search";
  const result = await list({ sku, order, since, until }).catch((error) => notice("bad", h("p", {}, explained(error))));
  const below = `As of ${moment(now(), true)}. Times are in ${zoneName()}.`;
  const top = heading("Refunds", { back: [address(["orders"], { sku }), "Orders"], below });
  return { title: "Refunds", element: h("div", "stack", top, finding.element, result) };
}
