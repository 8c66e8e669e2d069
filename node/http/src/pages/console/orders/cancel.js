// Cancels an order, whole or in part.
//
// A partial cancellation must not be sent twice under two keys. So the tab notes each request before it leaves, and until a clear answer
// has come it offers only to repeat that request, also after a reload.
//
// A merchant need not know of the cancel window. `any_age` is sent only when a refusal asks for it: its first use raises the level.

import { call, isFailure, may } from "../api.js";
import { now } from "../cluster/watch.js";
import { REPEAT_WITHIN_MS } from "../limits.js";
import { offer } from "../ui/acts.js";
import { h } from "../ui/dom.js";
import { Wrong, numberField, option, radios } from "../ui/forms.js";
import { notice } from "../ui/parts.js";
import { counted, journeyText, seatsText } from "../ui/words.js";

/** @import { Act, Line, Lines, Order } from "../types.js" */
/** @typedef {{step: "cancel" | "release", lines?: Lines, key: string, at: number, anyAge?: true}} Request */

/** @param {Order} order */
const noteOf = (order) => `holdfast cancel ${order.id}`;

/** @param {Request} request */
const isTooOld = ({ at }) => now() - at > REPEAT_WITHIN_MS;

/** @param {Order} order @returns {Request | null} */
function pending(order) {
  const request = JSON.parse(sessionStorage.getItem(noteOf(order)) ?? "null");
  return request && !isTooOld(request) ? request : null;
}

/** The orders whose request is on its way. @type {Set<string>} */
const sending = new Set();

/** @param {Lines} lines */
function unitsIn(lines) {
  const units = lines.reduce((sum, { quantity }) => sum + quantity, 0);
  const seats = lines.flatMap((line) => line.seats ?? []);
  return counted(units, "unit") + (seats.length > 0 ? ` (${seatsText(seats)})` : "");
}

/** @param {Order} order */
const stepFor = ({ status }) => (status === "held" ? "release" : status === "confirmed" ? "cancel" : undefined);

/** @param {Order} order @param {Request} request @returns {Promise<string>} */
async function send(order, request) {
  const { step, lines, key, anyAge } = request;
  if (isTooOld(request)) throw new Wrong("This dialog has been open for too long. Go back, and read the history of the order.");
  const isRepeat = pending(order) !== null;
  sessionStorage.setItem(noteOf(order), JSON.stringify(request));
  sending.add(order.id);
  try {
    await call(`/v1/orders/${order.id}/${step}`, {
      method: "POST",
      ...((lines || anyAge) && { body: { lines, any_age: anyAge } }),
      ...(lines && { headers: { "Idempotency-Key": key } }),
    });
  } catch (error) {
    if (!anyAge && isFailure(error, "unknown-order") && error.problem.pointer === "/any_age") {
      if (!isRepeat) sessionStorage.removeItem(noteOf(order));
      return await send(order, { ...request, anyAge: true });
    }
    // "Not now" says nothing about an earlier attempt. A refusal by the order itself does.
    const isSettled =
      isFailure(error) && !error.isUnknown && (!isRepeat || [404, 409].includes(error.status) || error.type === "unknown-seat");
    if (isSettled) sessionStorage.removeItem(noteOf(order));
    throw error;
  } finally {
    sending.delete(order.id);
  }
  sessionStorage.removeItem(noteOf(order));
  return lines ? `Cancelled: ${unitsIn(lines)}.` : "The order is cancelled.";
}

/** @param {Order} order @param {Map<string, string>} titles */
export function cancelButton(order, titles) {
  const step = stepFor(order);
  const isBlocked = pending(order) && !sending.has(order.id);
  return step && may(`${step}Order`) && !isBlocked && offer("Cancel the order", "", () => cancel(order, step, titles));
}

/** @param {Order} order */
export function pendingNotice(order) {
  const request = pending(order);
  if (!request || sending.has(order.id) || !may(`${request.step}Order`)) return undefined;
  const what = request.lines ? unitsIn(request.lines) : "this order";
  const repeat = offer("Find out", "", () => ({
    question: `Finish the cancellation of ${what}?`,
    effect: "The same request is sent again. If the first one arrived, nothing more is cancelled.",
    confirm: "Send it again",
    run: () => send(order, request),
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

/** @param {Order} order @param {Request["step"]} step @param {Map<string, string>} titles @returns {Act} */
function cancel(order, step, titles) {
  /** @type {[string, string, string][]} */
  const extents = [
    ["whole", "The whole order", unitsIn(order.lines)],
    ["part", "A part of it", "The buyer keeps the rest."],
  ];
  const extent = radios("What is cancelled?", extents, "whole");
  const amounts = order.lines.map((line) => partOf(line, titles.get(line.sku) || line.sku));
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
  const refund = `Holdfast moves no money: refund the buyer in your shop${before}.`;
  const money = step === "cancel" ? refund : "The buyer can no longer pay for them.";
  const retired = order.retired?.length ?? 0;
  const others = retired > 0 ? " except those of retired items," : "";
  const isAllRetired = retired === order.lines.length;
  const units = isAllRetired ? "Its items are retired, so nothing goes back on sale," : `The units go back on sale at once,${others}`;
  const hasParts = order.lines.length > 1 || order.lines[0].quantity > 1;
  const onlyWhole = hasParts && order.erased ? " Its buyer is erased, so it can only be cancelled whole." : "";
  return {
    question: "Cancel the order?",
    effect: `${units} and this cannot be undone. ${money}${onlyWhole}`,
    confirm: "Cancel these units",
    isGrave: true,
    fields: hasParts && !order.erased ? [extent.element, parts] : [],
    run: async (key) => {
      const earlier = pending(order);
      if (earlier && earlier.key !== key) throw new Wrong("An earlier cancellation has no answer yet. Go back and finish that first.");
      if (earlier || extent.value() === "whole") return send(order, earlier ?? { step, key, at });
      const lines = amounts.map(({ read }) => read()).filter(({ quantity }) => quantity > 0);
      if (lines.length === 0) throw amounts[0].none();
      return send(order, { step, lines, key, at });
    },
  };
}
