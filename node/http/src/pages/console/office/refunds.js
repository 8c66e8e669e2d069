// Lists what a shop has to refund of a sale: every paid unit that was cancelled, with the payments of its chain of orders.

import { CALLS_AT_ONCE, ROWS_ON_A_PAGE } from "../limits.js";
import { earlierOrders, orderLink } from "../orders/links.js";
import { buyerText, linesText, readOrder } from "../orders/order.js";
import { inTurns } from "../sales/job.js";
import { h } from "../ui/dom.js";
import { table } from "../ui/parts.js";
import { number } from "../ui/words.js";
import { moment } from "../ui/zones.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Lines, Order } from "../types.js" */
/** @import { Listing, Progress } from "./returns.js" */
/** @typedef {{order: Order, at?: string, lines: Lines, payments: string[], note: string}} Refund */

/**
 * Newest first. A replaced order was changed and not refunded, apart from what was cancelled of it before.
 * @param {Listing} listing @param {Progress} progress
 */
export async function refundsOf({ orders, isOurs }, progress) {
  const refunds = orders.flatMap((order) => {
    const parts = order.returns?.filter(({ status }) => status === "cancelled") ?? [];
    const whole = order.status === "cancelled" && !order.replaced_by ? [{ at: order.ended_at, lines: order.lines }] : [];
    const ours = [...parts, ...whole].filter(({ lines }) => lines.some((line) => isOurs(order, line)));
    return ours.map(({ at, lines }) => /** @type {Refund} */ ({ order, at, lines, payments: [], note: "" }));
  });
  const listed = new Map(orders.map((order) => [order.id, order]));
  await inTurns(refunds, CALLS_AT_ONCE, async (refund) => {
    const { order } = refund;
    progress("Reading the payments.");
    const { earlier, unread } = await earlierOrders(order, async (id) => listed.get(id) ?? readOrder(id));
    const chain = [order, ...earlier];
    refund.payments = chain.flatMap(({ payment }) => payment || []);
    const unknown = unread ?? chain.find(({ erased }) => erased)?.id;
    const notes = [
      unknown && `Look for the payment of ${unknown} in your shop.`,
      !unknown && refund.payments.length === 0 && "Holdfast has no payment for it.",
      order.status === "confirmed" && "The buyer keeps the rest of the order.",
    ];
    refund.note = notes.filter(Boolean).join(" ");
  });
  return refunds.sort((a, b) => (b.at ?? "").localeCompare(a.at ?? ""));
}

/** @param {string} label @param {Refund[]} refunds @param {Catalog} items */
export function refundTable(label, refunds, items) {
  const rows = refunds.slice(0, ROWS_ON_A_PAGE).map(({ order, at, lines, payments, note }) => {
    const name = h("th", { scope: "row" }, orderLink(order.id), h("p", "soft", h("bdi", {}, order.reference)));
    const paid = [...payments.map((payment) => h("p", {}, h("code", {}, payment))), note && h("p", "soft", note)];
    const cells = [buyerText(order), linesText(lines, order.retired, items), paid, at ? moment(at, true) : "–"];
    return h("tr", {}, name, ...cells.map((cell) => h("td", "wide", cell)));
  });
  const more = refunds.length > rows.length && h("p", "soft", `The file has ${number(refunds.length - rows.length)} more.`);
  return [table(label, ["Order and reference", "Buyer", "Cancelled units", "Payments", "Cancelled"], rows), more];
}

/** The rule of `node/export/src/csv.rs`: an apostrophe wherever a spreadsheet may see a cell begin like a formula. @param {string} text */
function cell(text) {
  const guarded = text.replace(/^(?=[\t\r])|(?<=^|[,;\t|\n\r])(?=[\s"]*[-=+@＝＋－＠])|(?<= )(?! )(?=[\s"]*[-=+@＝＋－＠][^ ])/g, "'");
  return `"${guarded.replaceAll('"', '""')}"`;
}

/** @param {Refund[]} refunds @param {(refund: Refund) => boolean} isOfCallOff */
export function refundsCsv(refunds, isOfCallOff) {
  const headings = ["order", "buyer", "reference", "payments", "units", "cancelled_at", "in_call_off", "replaces", "note"];
  const rows = refunds.map((refund) => {
    const { order, at = "", lines, payments, note } = refund;
    const units = lines.map(({ sku, quantity, seats }) => `${quantity} × ${sku}${seats ? ` (${seats.join(", ")})` : ""}`).join(", ");
    const mark = isOfCallOff(refund) ? "yes" : "";
    return [order.id, order.buyer, order.reference ?? "", payments.join(" "), units, at, mark, order.replaces ?? "", note];
  });
  return ["\ufeff", ...[headings, ...rows].map((row) => `${row.map(cell).join(",")}\n`)];
}
