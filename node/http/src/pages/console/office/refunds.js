// Shows what a shop has to refund of a sale. The node makes the list and its file, so they equal those of `holdfast sku call-off`.

import { call, insist, skuPath, withQuery } from "../api.js";
import { ROWS_ON_A_PAGE } from "../limits.js";
import { saveExport } from "../orders/export.js";
import { orderLink } from "../orders/links.js";
import { UNIT } from "../orders/money.js";
import { linesText } from "../orders/order.js";
import { h, say } from "../ui/dom.js";
import { explained } from "../ui/forms.js";
import { card, notice, table } from "../ui/parts.js";
import { counted, number } from "../ui/words.js";
import { moment } from "../ui/zones.js";
import { nounOf } from "./decisions.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Refund, RefundList, Row } from "../types.js" */
/** The number of some refunds, and the first of them. @typedef {{count: number, first: Refund[]}} Group */
/**
 * `keptFrom` is the time before which an operator has dropped all orders.
 * @typedef {{callOff: RefundList["call_off"], unitsLeft: number, ours: Group, others: Group, hasGaps: boolean, keptFrom?: string}} Refunds
 */

const NOT_KEPT = "are no longer kept, so they are not listed or cancelled here. If this sale had any, find and refund them in your shop.";
const MADE_ALREADY =
  `Each has a refund record, which your shop pays by itself or hands to a person. Check before you make one by hand. ${UNIT}`;
const OTHERS = "These are not known to belong to a call-off. Check whether your shop has refunded them already.";

/** @param {string} sku @param {(text: string) => void} progress throws to end the work */
export async function readRefunds(sku, progress) {
  const [ours, others] = /** @type {Group[]} */ ([0, 1].map(() => ({ count: 0, first: [] })));
  /** @type {Refunds} */
  const all = { callOff: undefined, unitsLeft: 0, ours, others, hasGaps: false };
  for (let cursor = /** @type {string | undefined} */ (""); cursor !== undefined; ) {
    progress(`Reading the refunds: ${number(ours.count + others.count)} so far.`);
    const path = withQuery(skuPath(sku, "/refunds"), { cursor });
    /** @type {RefundList} */
    const page = await insist(() => call(path));
    if (cursor === "") [all.callOff, all.unitsLeft] = [page.call_off, page.units_left];
    for (const refund of page.refunds) {
      const group = refund.in_call_off ? ours : others;
      if (group.count++ < ROWS_ON_A_PAGE) group.first.push(refund);
    }
    all.hasGaps ||= Boolean(page.gaps?.length);
    [all.keptFrom, cursor] = [page.history_begin?.at, page.next];
  }
  return all;
}

/** @param {Row} row @param {Refunds} refunds @param {Catalog} items */
export function refundParts(row, { callOff, unitsLeft, ours, others, hasGaps, keptFrom }, items) {
  const [{ sku }, finished] = [row, `The ${nounOf(row)} is called off, and no order is left to cancel.`];
  const saved = h("p", { class: "soft", role: "status" });
  const onclick = () => saveExport("refunds", { sku }, saved).catch((error) => say(saved, `No file was saved. ${explained(error)}`));
  const warnings = [
    callOff && unitsLeft > 0 && `Orders still have ${counted(unitsLeft, "unit")}, which this list lacks.`,
    keptFrom && `Orders from before ${moment(keptFrom)} ${NOT_KEPT}`,
    hasGaps && "A part of the history is lost, so refunds may be missing.",
  ].filter(Boolean);
  const otherwise = counted(others.count, callOff || ours.count > 0 ? "other cancellation" : "cancellation");
  const none = keptFrom || hasGaps ? "None of the listed orders needs a refund." : "No paid order has been cancelled.";
  return [
    callOff && unitsLeft === 0 && notice("good", h("p", { role: "status" }, finished)),
    ...warnings.map((text) => notice("warn", h("p", {}, text))),
    ours.count + others.count > 0
      ? h("div", "top", h("button", { type: "button", onclick }, "Download the refunds"), saved)
      : h("p", "soft", none),
    ours.count > 0 &&
      card(`${counted(ours.count, "refund")} of the call-off`, h("p", "soft", MADE_ALREADY), refundTable("Refunds", ours, items)),
    others.count > 0 && card(otherwise, h("p", "soft", OTHERS), refundTable(otherwise, others, items)),
  ];
}

/** @param {string} label @param {Group} group @param {Catalog} items */
function refundTable(label, { count, first }, items) {
  const rows = first.map(({ order, reference, buyer, lines, retired, payments, amount, note, cancelled_at }) => {
    const name = h("th", { scope: "row" }, orderLink(order), h("p", "soft", h("bdi", {}, reference)));
    const due = amount ? h("p", {}, `${number(amount)} to refund`) : undefined;
    const paid = [due, ...payments.map((payment) => h("p", {}, h("code", {}, payment))), note && h("p", "soft", note)];
    const when = cancelled_at ? moment(cancelled_at, true) : "unknown";
    const cells = [buyer || "an erased buyer", linesText(lines, retired, items), paid, when];
    return h("tr", {}, name, ...cells.map((cell) => h("td", "wide", cell)));
  });
  const more = count > rows.length && h("p", "soft", `The file has ${number(count - rows.length)} more.`);
  return [table(label, ["Order and reference", "Buyer", "Cancelled units", "Payments", "Cancelled"], rows), more];
}
