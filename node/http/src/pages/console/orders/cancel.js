// Cancels an order, whole or in part.

import { call, may } from "../api.js";
import { now } from "../cluster/watch.js";
import { backOnSale, lineNote } from "../sales/catalog.js";
import { offer } from "../ui/acts.js";
import { h } from "../ui/dom.js";
import { Wrong, numberField, option, radios, selectField } from "../ui/forms.js";
import { notice } from "../ui/parts.js";
import { counted, journeyText, seatsText } from "../ui/words.js";
import { notedRequest } from "./unanswered.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Act, Line, Lines, Order } from "../types.js" */
/** @typedef {import("./unanswered.js").Noted & {step: "cancel" | "release", lines?: Lines, restock?: false} & Gone} Request */
/** The money that has left already. @typedef {{settled?: true, payment?: string}} Gone */

const NOT_DONE = "so you changed nothing. Go back and read its history before you refund anybody.";

/** @param {Lines} lines */
function unitsIn(lines) {
  const units = lines.reduce((sum, { quantity }) => sum + quantity, 0);
  const seats = lines.flatMap((line) => line.seats ?? []);
  return counted(units, "unit") + (seats.length > 0 ? ` (${seatsText(seats)})` : "");
}

/** @param {Order} order */
const stepFor = ({ status }) => (status === "held" ? "release" : status === "confirmed" ? "cancel" : undefined);

/** @param {Order} order */
function cancelling({ id }) {
  return notedRequest(`cancel ${id}`, async (/** @type {Request} */ { step, lines, restock, settled, payment, key, anyAge }) => {
    await call(`/v1/orders/${id}/${step}`, {
      method: "POST",
      ...((lines || anyAge || restock === false || settled) && { body: { lines, restock, settled, payment, any_age: anyAge } }),
      ...(lines && { headers: { "Idempotency-Key": key } }),
    });
    return (lines ? `Cancelled: ${unitsIn(lines)}.` : "The order is cancelled.") + (restock === false ? " Kept off sale." : "");
  });
}

/** @param {Order} order @param {Catalog} items @param {string[]} payments those of its chain */
export function cancelButton(order, items, payments) {
  const step = stepFor(order);
  return step && may(`${step}Order`) && offer("Cancel the order", "", () => cancel(order, step, items, payments));
}

/** @param {Order} order */
export function pendingNotice(order) {
  const { unanswered, send } = cancelling(order);
  const request = unanswered();
  if (!request || !may(`${request.step}Order`)) return undefined;
  const what = request.lines ? unitsIn(request.lines) : "this order";
  const repeat = offer("Find out", "", () => ({
    question: `Finish the cancellation of ${what}?`,
    effect: "The same request is sent again. If the first one arrived, nothing more is cancelled.",
    confirm: "Send it again",
    run: () => send(request),
  }));
  return notice("warn", h("p", {}, `The cancellation of ${what} got no clear answer. It may or may not be done.`), repeat);
}

/**
 * The fields that say what goes back of one line: a number of units, or named seats.
 * @param {Line} line @param {string} title @returns {{element: HTMLElement, read: () => Line, none: () => Wrong}}
 */
function partOf(line, title) {
  const { sku, quantity, seats } = line;
  if (!seats) {
    const hint = `${sku}: the order has ${quantity}.`;
    const { element, read, wrong } = numberField(`Units of ${title}`, 0, quantity, { value: 0, hint });
    return { element, read: () => ({ sku, quantity: read() ?? 0 }), none: () => wrong("Enter how many units to cancel.") };
  }
  const boxes = seats.map((seat) => option(seat, "", {}));
  const list = boxes.map(({ element }) => element);
  const element = h("fieldset", {}, h("legend", {}, `Seats of ${title}${journeyText(line)}`), h("div", "options", list));
  const read = () => {
    const ticked = seats.filter((_, place) => boxes[place].control.checked);
    return { sku, quantity: ticked.length, seats: ticked };
  };
  return { element, read, none: () => new Wrong("Tick the seats to cancel.") };
}

/** Asks whether the money has left, and of which of several payments. @param {string[]} payments */
function goneFields(payments) {
  const gone = option("The money has already left", "After a chargeback, or a refund by hand. It is not refunded again.", {});
  /** @type {[string, string][]} */
  const choices = [["", "Choose…"], [" ", "All payments"], ...payments.map((id) => /** @type {[string, string]} */ ([id, `Only ${id}`]))];
  const which = selectField("Of which payment?", choices);
  which.element.hidden = true;
  gone.control.onchange = () => {
    which.element.hidden = !gone.control.checked || payments.length < 2;
  };

  /** @returns {Gone} */
  function read() {
    if (!gone.control.checked) return {};
    if (!which.element.hidden && !which.control.value) throw which.wrong("Choose one. What the others have paid is still refunded.");
    return { settled: true, payment: which.text() || undefined };
  }
  return { elements: [gone.element, which.element], read };
}

/** @param {Order} order @param {Request["step"]} step @param {Catalog} items @param {string[]} payments @returns {Act} */
function cancel(order, step, items, payments) {
  const { pending, send } = cancelling(order);
  /** @type {[string, string, string][]} */
  const extents = [
    ["whole", "The whole order", unitsIn(order.lines)],
    ["part", "A part of it", "The buyer keeps the rest."],
  ];
  const extent = radios("What is cancelled?", extents, "whole");
  const amounts = order.lines.map((line) => partOf(line, order.retired?.includes(line.sku) ? line.sku : items.shortName(line.sku)));
  const parts = h(
    "div",
    "pair",
    amounts.map(({ element }) => element),
  );
  extent.watch((value) => {
    parts.hidden = value !== "part";
  });
  const at = now();
  const before = order.replaces ? ", also what was paid for the orders that this one has replaced" : "";
  const who = payments.length > 0 ? "Your shop pays it: do not refund by hand as well." : "Without a payment’s id, a person must pay it.";
  const [refund, gone] = [`A refund record says what is due${before}. ${who}`, goneFields(payments)];
  const money = step === "cancel" ? refund : "The buyer can no longer pay for them.";
  const retired = order.retired?.length ?? 0;
  const others = retired > 0 ? " except those of retired items," : "";
  const isAllRetired = retired === order.lines.length;
  const halt = items.haltOf(order.lines);
  const units = isAllRetired ? "Its items are retired, so nothing goes back on sale," : `The units ${backOnSale(halt)},${others}`;
  const hasParts = !order.pending_exchange && (order.lines.length > 1 || order.lines[0].quantity > 1);
  const onlyWhole = hasParts && order.erased ? " Its buyer is erased, so it can only be cancelled whole." : "";
  const hint = "For damaged goods. They leave the stock, and seats are blocked, as house seats always are.";
  const canWriteOff = step === "cancel" && retired === 0 && !order.lines.some(({ from }) => from);
  const offSale = option("Keep them off sale", hint, {});
  const line = lineNote(isAllRetired ? 0 : Math.max(...order.lines.map(({ sku }) => items.topOf(sku)?.waiting ?? 0)), halt);
  return {
    question: "Cancel the order?",
    effect: `${units}${canWriteOff ? " unless you keep them off. This" : " and this"} cannot be undone. ${money}${onlyWhole}${line}`,
    confirm: "Cancel these units",
    isGrave: true,
    fields: [
      ...(hasParts && !order.erased ? [extent.element, parts] : []),
      ...(canWriteOff ? [offSale.element] : []),
      ...(step === "cancel" ? gone.elements : []),
    ],
    run: async (key) => {
      const [earlier, restock] = [pending(), offSale.control.checked ? /** @type {const} */ (false) : undefined];
      if (earlier && earlier.key !== key) throw new Wrong("An earlier cancellation has no answer yet. Go back and finish that first.");
      // The cluster accepts a repeated cancel, so a colleague's would pass for this one. It refuses that of a replaced order itself.
      const present = earlier ? order : await call(`/v1/orders/${order.id}`);
      if (!stepFor(present) && !present.replaced_by) throw new Wrong(`This order has ended meanwhile, ${NOT_DONE}`);
      if (unitsIn(present.lines) !== unitsIn(order.lines)) throw new Wrong(`A part of this order was cancelled meanwhile, ${NOT_DONE}`);
      if (earlier || extent.value() === "whole") return send(earlier ?? { step, restock, ...gone.read(), key, at });
      const lines = amounts.map(({ read }) => read()).filter(({ quantity }) => quantity > 0);
      if (lines.length === 0) throw amounts[0].none();
      return send({ step, lines, restock, ...gone.read(), key, at });
    },
  };
}
