// Honours an expired order for a payment that its shop has never passed on, and points the box office to that.

import { call, isAtDoor, isFailure, may, unless, withQuery } from "../api.js";
import { MAX_PAYMENT_CHARS, NAMED_EXPIRED } from "../limits.js";
import { refusalText } from "../office/refusals.js";
import { offer } from "../ui/acts.js";
import { fill, h } from "../ui/dom.js";
import { Wrong, option, textField } from "../ui/forms.js";
import { notice } from "../ui/parts.js";
import { quoted } from "../ui/words.js";
import { moment } from "../ui/zones.js";
import { orderLink } from "./links.js";
import { linesText } from "./order.js";
import { refundLines } from "./refunds.js";

/** @import { Failure } from "../api.js" */
/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Act, Order, OrderList } from "../types.js" */

/** The refusals that staff can override, each with its rule, its reason and the label of its box. A box appears after its refusal. */
const OBSTACLES = new Map([
  ["in-line", ["line", "Buyers in the queue wait for these units.", "Sell ahead of the queue"]],
  ["buyer-limit", ["limit", "The buyer would have more than the limit.", "Sell more than the limit"]],
  ["presale-full", ["presale", "The sale is not open yet, and the order does not fit into a presale.", "Sell before the opening"]],
]);
const RESEAT = "Give other seats if these are taken";
const CHECKED = "I have checked that this payment is not refunded";
const REFUND_DUE = "This order has a refund due, which must be for another payment.";
const UNRECORDED = "Holdfast cannot know whether your shop has refunded this payment: the order is too old, or its history is lost.";

/** @param {Order} order @param {Catalog} items */
export const honourButton = (order, items) =>
  order.status === "expired" &&
  !order.erased &&
  !order.pending_exchange &&
  may("honourOrder") &&
  offer("Honour the order", "", () => honour(order, items));

/** @param {Order} order @param {Catalog} items @returns {Act} */
function honour(order, items) {
  const hint = "Copy it from your payment provider, exactly as your shop sends it to Holdfast.";
  const payment = textField("Id of the payment", { maxlength: MAX_PAYMENT_CHARS, hint });
  const reseat = option(RESEAT, "The best that are free, side by side.", {});
  reseat.element.hidden = !order.lines.some(({ seats }) => seats);
  const boxes = new Map([...OBSTACLES].map(([type, [rule, , label]]) => [type, { rule, ...option(label, "", {}) }]));
  const checked = option(CHECKED, "Look it up at your payment provider.", {});
  for (const box of [checked, ...boxes.values()]) box.element.hidden = true;
  const due = h("div", "unless-empty");
  const goods = linesText(order.lines, order.retired, items).replaceAll("\n", ", ");

  /** @param {Failure} failure */
  function wrong(failure) {
    const [box, [rule, why, label] = []] = [boxes.get(failure.type), OBSTACLES.get(failure.type)];
    if (box && isAtDoor() && rule !== "limit") return new Wrong(`${why} Nothing was done. Only a merchant can override this.`);
    if (box) {
      box.element.hidden = false;
      return new Wrong(`${why} Nothing was done. To override this rule, tick “${label}”.`);
    }
    if (failure.problem.pointer === "/not_refunded") {
      const { refund } = failure.problem;
      checked.element.hidden = false;
      fill(due, refund && notice("warn", h("div", "stack", refundLines(refund, items))));
      return new Wrong(`${refund ? REFUND_DUE : UNRECORDED} Check that at your payment provider, and then tick the box.`);
    }
    if (failure.type === "seat-taken") return new Wrong(`A seat of this order is taken by now. To go on, tick “${RESEAT}”.`);
    if (failure.problem.pointer === "/payment") return payment.wrong(failure.message);
    const text = !["order-state", "not-together"].includes(failure.type) && refusalText(failure, items);
    return text ? new Wrong(text) : failure;
  }

  return {
    question: "Honour this order?",
    effect:
      `For a buyer who has paid, although the order has expired. She gets ${goods}, if that is still available. ` +
      "Your shop then sees a sold order, and does not refund this payment.",
    confirm: "Honour the order",
    fields: [...[payment, reseat, ...boxes.values()].map(({ element }) => element), due, checked.element],
    run: async () => {
      if (!/^[!-~]+$/.test(payment.text())) throw payment.wrong("Enter the id of the payment, without spaces or accents.");
      const pass = [...boxes.values()].flatMap(({ rule, control }) => (control.checked ? rule : []));
      const body = { payment: payment.text(), pass, reseat: reseat.control.checked, not_refunded: checked.control.checked };
      await call(`/v1/orders/${order.id}/honour`, { method: "POST", body })
        .catch((error) => {
          throw isFailure(error) && !error.isUnknown ? wrong(error) : error;
        });
      return "The order is honoured, and counts as sold.";
    },
  };
}

/**
 * Names the expired orders of a buyer to whom staff are about to sell. Only they can know whether she has paid for one, so nothing is
 * linked. A failed search does not stop the sale.
 * @param {string} buyer @param {Catalog} items
 */
export async function expiredNotice(buyer, items) {
  const reading = /** @type {Promise<OrderList>} */ (call(withQuery("/v1/orders", { buyer, status: "expired" })));
  const expired = (await reading.catch(unless()))?.orders.slice(0, NAMED_EXPIRED) ?? [];
  if (expired.length === 0) return undefined;
  await items.learn(expired.flatMap(({ lines }) => lines));
  const text =
    `${quoted(buyer)} has ${expired.length > 1 ? "expired orders" : "an expired order"}. If she has paid for one already, ` +
    "open it and honour it instead. Otherwise your shop refunds her payment, and she keeps what you sell her now.";
  const named = expired.map(({ id, lines, retired, created_at }) =>
    h("p", {}, orderLink(id), `: ${linesText(lines, retired, items)}, placed ${moment(created_at, true)}`),
  );
  return notice("warn", h("div", "stack", h("p", {}, text), named));
}
