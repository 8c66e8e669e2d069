// The page of one order: what it has now, its history and its refunds.

import { address, saleAddress } from "../address.js";
import { call, isAtDoor, may, unless } from "../api.js";
import { now } from "../cluster/watch.js";
import { unansweredNotice } from "../office/counter.js";
import { canChange } from "../office/views.js";
import { catalog } from "../sales/catalog.js";
import { h, patch } from "../ui/dom.js";
import { amount, button, card, chip, facts, heading, link, notice, table } from "../ui/parts.js";
import { counted, duration, journeyText, number, seatsText } from "../ui/words.js";
import { moment, zoneName } from "../ui/zones.js";
import { cancelButton, pendingNotice } from "./cancel.js";
import { honourButton } from "./honour.js";
import { earlierOrders, linkLines, orderLink, replacedNotice } from "./links.js";
import { UNIT, methodText, pricesOf } from "./money.js";
import { refundsCard, refundsOf } from "./refunds.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Halt, History, Line, Lines, Order, RefundRecords, View } from "../types.js" */

/** The history is read from disk, so it is read again only this often while the order stays the same. */
const HISTORY_EVERY_MS = 15_000;

/** @type {Map<string, [text: string, tone: string]>} */
export const STATUSES = new Map([
  ["held", ["held, not yet paid", "warn"]],
  ["confirmed", ["sold", "good"]],
  ["released", ["given back unpaid", "quiet"]],
  ["expired", ["not paid in time", "quiet"]],
  ["cancelled", ["cancelled", "bad"]],
]);

/** @type {Record<string, [text: string, tone: string]>} */
const EVENTS = {
  "order-held": ["Ordered and held", "held"],
  "order-confirmed": ["Sold", "good"],
  "order-released": ["Given back unpaid", "quiet"],
  "order-expired": ["Not paid in time", "quiet"],
  "order-cancelled": ["Cancelled", "bad"],
  "order-reduced": ["Cancelled in part", "bad"],
  "order-amended": ["Amended", "quiet"],
};

/** @type {Record<string, string>} */
const CHANNELS = { box_office: "Box office", import: "Imported" };

/** @param {Order} order */
export const statusChip = ({ status, replaced_by }) =>
  replaced_by ? chip("replaced", "quiet") : chip(...(STATUSES.get(status ?? "") ?? [status ?? "unknown", "quiet"]));

/** Empty without seats. @param {Line} line */
const placesText = (line) => seatsText(line.seats ?? []) + journeyText(line);

/** @param {Lines} lines @param {string[] | undefined} retired @param {Catalog} items */
export function linesText(lines, retired, items) {
  const texts = lines.map((line) => {
    const isRetired = retired?.includes(line.sku);
    const notes = [placesText(line), isRetired && "retired"].filter(Boolean).join("; ");
    return `${number(line.quantity)} × ${isRetired ? line.sku : items.fullName(line.sku)}${notes && ` (${notes})`}`;
  });
  return texts.join("\n");
}

/** No name has a space, so none reads like an erased one. @param {Order} order */
export const buyerText = ({ buyer, erased }) => (erased ? "an erased buyer" : buyer);

/** @param {string} id @returns {Promise<Order>} */
export const readOrder = (id) => call(`/v1/orders/${encodeURIComponent(id)}`);

/** @param {string} id @returns {Promise<View>} */
export async function orderView(id) {
  const element = h("div", "stack live");
  const first = await readOrder(id);
  const items = catalog();
  let past = { history: /** @type {History | undefined} */ (undefined), of: "", at: 0 };
  /** @type {Awaited<ReturnType<typeof earlierOrders>>} */
  let chain = { earlier: [] };
  /** @type {RefundRecords | undefined} */
  let due;

  async function refresh() {
    const order = await readOrder(id);
    await items.update();
    const state = JSON.stringify([order.status, order.lines, order.payment, order.erased]);
    if (state !== past.of || performance.now() - past.at > HISTORY_EVERY_MS) {
      const reading = may("readOrderHistory") ? /** @type {Promise<History>} */ (call(`/v1/orders/${order.id}/history`)) : undefined;
      const history = await reading?.catch(unless());
      [chain, due] = await Promise.all([earlierOrders(order, readOrder), refundsOf(order)]);
      await items.learn([order, ...(history?.events ?? [])].flatMap(({ lines }) => lines));
      past = { history, of: history || !reading ? state : "", at: performance.now() };
    }
    const lines = order.lines.map((line) => {
      const { sku, quantity } = line;
      const seats = line.seats && h("p", {}, line.seats.length > 1 ? "Seats " : "Seat ", h("bdi", {}, placesText(line)));
      const isRetired = order.retired?.includes(sku);
      const title = isRetired ? sku : items.fullName(sku);
      const name = items.get(sku) && !isRetired ? link(saleAddress(sku), h("bdi", {}, title)) : sku;
      return h(
        "tr",
        { "data-key": sku },
        h("th", { scope: "row" }, name, title !== sku && h("p", "soft", sku), isRetired && h("p", "soft", "retired"), seats),
        amount("units", quantity),
      );
    });
    const [earlier, payments] = [earlierPayments(chain), [order, ...chain.earlier].flatMap(({ payment }) => payment ?? [])];
    const prices = pricesOf(order)?.map((price) => h("p", {}, `${number(price.amount)} for ${linesText([price], order.retired, items)}`));
    const details = facts(
      ["Order id", h("code", {}, order.id)],
      ["Buyer", order.erased ? "Erased, with reference, payment and notes" : link(address(["orders"], { q: order.buyer }), order.buyer)],
      ["Reference", order.reference && h("bdi", {}, order.reference)],
      ["Payment", order.payment],
      ["Paid", order.paid && number(order.paid.amount)],
      ["Paid with", order.paid_with && methodText(order.paid_with)],
      ["Prices", prices && [...prices, h("p", "soft", UNIT)]],
      ["Paid before", earlier.length > 0 && earlier],
      [order.pending_exchange ? "Unpaid exchange for" : "Replaces", order.replaces && orderLink(order.replaces)],
      ["Replaced by", order.replaced_by && orderLink(order.replaced_by)],
      ["Channel", order.taken_back ? "Import taken back, without a refund" : order.channel && (CHANNELS[order.channel] ?? order.channel)],
      ["First placed", order.placed_at && moment(order.placed_at, true)],
      [order.placed_at || order.channel === "import" ? "Entered here" : "Placed", moment(order.created_at, true)],
      holdFact(order, items.haltOf(order.lines)),
      ["Shop’s notes", order.metadata && h("code", {}, JSON.stringify(order.metadata))],
    );
    const title = `Order of ${buyerText(order)}`;
    const unanswered = pendingNotice(order) ?? unansweredNotice(order.id, { items });
    const change = canChange(order) && button(address(["orders", order.id, "change"]), "Change the order");
    patch(
      element,
      heading(title, {
        back: [address(["orders"]), "Orders"],
        beside: statusChip(order),
        below: `Times are in ${zoneName()}.`,
        actions: !unanswered && [honourButton(order, items), ...(isAtDoor() ? [] : [change, cancelButton(order, items, payments)])],
      }),
      h("div", { "data-key": "pending", class: "unless-empty" }, unanswered, replacedNotice(order)),
      h(
        "div",
        "columns",
        h("div", "stack", card("Items", table("Items", ["Item", "Units#"], lines)), card("Details", details)),
        h("div", "stack", card("History", timeline(past.history, order, items)), refundsCard(due?.refunds ?? [], order, items)),
      ),
    );
  }
  return { title: `Order of ${buyerText(first)}`, element, refresh };
}

/** @param {Order} order @param {Halt} [halt] @returns {[name: string, value: string | false]} */
function holdFact({ status, expires_at }, halt) {
  if (status !== "held" || !expires_at) return ["Held until", false];
  if (!halt) return ["Held until", moment(expires_at, true)];
  if (halt.kind === "called_off") return ["Held until", `${moment(expires_at, true)}. Its sale is called off, so it cannot be paid.`];
  const left = duration(Math.max(0, Date.parse(expires_at) - now()));
  return ["Held", `Its sale is paused. It does not expire, and can be paid. After the pause it has about ${left} left.`];
}

/** The payments of the orders that one has replaced, newest first. @param {{earlier: Order[], unread?: string}} chain */
function earlierPayments({ earlier, unread }) {
  const lines = earlier.flatMap(({ id, erased, payment, paid }) => {
    const text = [paid && number(paid.amount), erased ? "An erased payment" : payment].filter(Boolean).join(" · ");
    return text ? h("p", {}, h("bdi", {}, text), " in ", orderLink(id)) : [];
  });
  return unread ? [...lines, h("p", {}, "For earlier payments, see ", orderLink(unread))] : lines;
}

/** @param {History | undefined} history @param {Order} order @param {Catalog} items */
function timeline(history, { retired }, items) {
  if (!history) return [h("p", "soft", "The history cannot be read now.")];
  const steps = history.events.map((event) => {
    const { type, at, lines, payment, paid, by, by_line, house_seats, written_off, replaces, replaced_by } = event;
    const [text, tone] = replaced_by ? ["Replaced", "quiet"] : (EVENTS[type] ?? [type, "quiet"]);
    const more = [
      moment(at, true),
      by_line && "an offer of the queue",
      payment && `payment ${payment}`,
      paid && `paid ${number(paid.amount)}`,
      event.refund_amount && `${number(event.refund_amount)} to refund`,
      event.settled && "the money had already left",
      by && `by ${by.replace(/\.\d+$/, "")}`,
    ];
    return h(
      "li",
      { "data-tone": tone },
      h("p", {}, h("b", {}, text), lines.length > 0 && `: ${linesText(lines, retired, items)}`),
      house_seats && h("p", {}, house_seats.length > 1 ? "House seats: " : "House seat: ", h("bdi", {}, seatsText(house_seats))),
      written_off !== undefined && h("p", {}, `Kept off sale: ${counted(written_off, "unit")}`),
      h("p", "soft", more.filter(Boolean).join(" · ")),
      linkLines({ replaces, replaced_by }),
    );
  });
  return [
    h("ol", { id: "history" }, steps),
    !history.complete && notice("warn", h("p", {}, "A part of the history is lost, so steps may be missing.")),
  ];
}
