// The form that sells at the box office, or changes a paid order. Both place one confirmed order, which may replace another.

import { address, go } from "../address.js";
import { call, isFailure, newKey, unless } from "../api.js";
import { now } from "../cluster/watch.js";
import { expiredNotice } from "../orders/honour.js";
import { linesText } from "../orders/order.js";
import { notedRequest } from "../orders/unanswered.js";
import { backOnSale, lineNote } from "../sales/catalog.js";
import { ask, offer } from "../ui/acts.js";
import { fill, h, patch } from "../ui/dom.js";
import { Wrong, form, option, textField } from "../ui/forms.js";
import { guarded, markSaved } from "../ui/leaving.js";
import { button, facts, notice } from "../ui/parts.js";
import { cartFields } from "./cart.js";
import { APART, refusalText } from "./refusals.js";
import { haltText, ruleFields } from "./rules.js";
import { chairOf, linesOf, without } from "./tickets.js";
import { tillOfChange, tillOfSales } from "./till.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Order } from "../types.js" */
/** @import { Ticket } from "./tickets.js" */
/** @typedef {import("../orders/unanswered.js").Noted & {body: {buyer: string, replaces?: string, entered?: object}}} Request */

/**
 * The page that sends an order. Without `sold`, the new order's page is shown.
 * @typedef {{items: Catalog, rules?: ReturnType<typeof ruleFields>, sold?: (order: Order) => Promise<void>}} Desk
 */

/** As in the styles. */
const PHONE = "(max-width: 760px)";

/** Each walk-in is a buyer of her own, so none counts towards the limit of another. */
const WALK_IN = "walk-in-";
const newWalkIn = () => WALK_IN + Array.from(crypto.getRandomValues(new Uint32Array(2)), (part) => part.toString(36)).join("");
const customerText = (/** @type {string} */ buyer) => (buyer.startsWith(WALK_IN) ? "a walk-in" : buyer);

/** @param {Order} order */
export const unitsOf = ({ lines }) => lines.reduce((sum, { quantity }) => sum + quantity, 0);

/** The change of an order, or a sale at the box office, that may lack an answer. @param {string} subject @param {Desk} desk */
function placing(subject, { items, rules, sold }) {
  /** @param {Request} request @returns {Promise<Order>} */
  function attempt({ body, key, anyAge }) {
    /** @param {object} more @returns {Promise<Order>} */
    const post = (more) => call("/v1/orders", { method: "POST", body: { ...body, ...more }, headers: { "Idempotency-Key": key } });
    return post({ any_age: anyAge }).catch((error) => {
      if (!isFailure(error) || error.problem.rule !== "level" || body.replaces) throw error;
      // The door must sell during an upgrade too.
      return post({ paid: undefined, entered: { ...body.entered, paid_with: undefined } });
    });
  }
  const noted = notedRequest(`order ${subject}`, attempt);

  /** @param {Request} request */
  async function send(request) {
    const order = await noted.send(request).catch((error) => {
      const text = isFailure(error) && !error.isUnknown && (refusalText(error, items) || rules?.learn(error, request.body.buyer));
      throw text ? new Wrong(text) : error;
    });
    if (sold) await sold(order);
    else go(address(["orders", order.id]));
    if (request.body.replaces) return "The order is changed.";
    return `The order is sold.${order.paid_with ? "" : " During the cluster’s upgrade, its payment is not recorded."}`;
  }
  return { ...noted, send };
}

/** @param {string} subject an order's id or a SKU @param {Desk} desk */
export function unansweredNotice(subject, desk) {
  const { unanswered, send } = placing(subject, desk);
  const request = unanswered();
  if (!request) return undefined;
  const what = request.body.replaces ? "change of this order" : `sale to ${customerText(request.body.buyer)}`;
  const repeat = offer("Find out", "", () => ({
    question: `Finish the ${what}?`,
    effect: "The same request is sent again. If the first one arrived, nothing happens twice.",
    confirm: "Send it again",
    run: () => send(request),
  }));
  return notice("warn", h("p", {}, `The ${what} got no clear answer. It may or may not be done.`), repeat);
}

/** A browser would round a very large number. @param {Order} [order] */
function notesOf(order) {
  JSON.stringify(order?.metadata, (_, value) => {
    if (Number.isInteger(value) && !Number.isSafeInteger(value))
      throw new Wrong("The shop’s notes on this order have a number that the console cannot copy exactly. Change it in your shop.");
    return value;
  });
  return order?.metadata ?? undefined;
}

/** @param {Catalog} items which has read the sale and the order @param {string} sale @param {Order} [order] the one to change */
export async function counter(items, sale, order) {
  const subject = order?.id ?? `at ${sale}`;
  let [key, walkIn] = [newKey(), newWalkIn()];
  const cart = await cartFields(items, order?.lines ?? [], sale);
  const rules = ruleFields(items, sale, cart.old);
  const till = order ? await tillOfChange(items, order) : tillOfSales(items);
  const desk = { items, rules, sold: order ? undefined : nextCustomer };
  const named = "Leave it empty for a walk-in. Or an id of your shop, or an e-mail address: limits count by it.";
  const hint = order ? "Enter another to transfer the order." : named;
  const buyer = textField("Buyer", { value: order?.buyer, maxlength: 255, hint });
  const buyerName = () => (!order && /^(walk in)?$/i.test(buyer.text()) ? walkIn : buyer.text());
  const apart = option(APART, "Otherwise they are side by side, or nothing is sold.", {});
  const isBest = (/** @type {{sku: string, seats?: string[]}} */ { sku, seats }) => !seats && Boolean(items.get(sku)?.seating);
  const options = { value: order?.reference, maxlength: 200, isOptional: true, hint: "A name, or the number of a receipt." };
  const reference = textField("Reference", options);
  const offSale = option("Keep returned units off sale", "For damaged goods.", {});
  const notes = [order?.reference, order?.metadata && JSON.stringify(order.metadata)].filter(Boolean).join(" · ");
  const sharing = option("Give the reference and the shop’s notes to the new buyer", `The new buyer can then read: ${notes}`, {});
  const more = h("div", "stack", buyer.element, reference.element, notes !== "" && sharing.element, order && offSale.element);
  // A walk-in needs none of this, so a phone folds it away and keeps the button on the first screen.
  const isOpen = Boolean(order) || !matchMedia(PHONE).matches;
  const details = h("details", { class: "card", open: isOpen }, h("summary", {}, order ? "Details" : "Buyer and reference"), more);
  const text = (/** @type {Ticket[]} */ tickets) => linesText(linesOf(tickets), [], items);

  /** @param {Ticket[]} tickets */
  function check(tickets) {
    if (tickets.length === 0) throw new Wrong(order ? "Nothing would be left. To return all, cancel the order." : "Choose what to sell.");
    const seats = without(tickets, cart.old, (ticket) => chairOf(items, ticket)).filter(({ sku }) => items.get(sku)?.seating);
    if (seats.some(({ isHouse }) => isHouse) && !seats.every(({ isHouse }) => isHouse))
      throw new Wrong("House seats and free seats cannot be taken in one step. Take the house seats first, and then change the order.");
    if (/^[!-~]+$/.test(buyerName())) return;
    details.open = true;
    throw buyer.wrong("Enter an id or an e-mail address, without spaces or accents. A name belongs in the reference.");
  }

  /** @param {Ticket[]} freed */
  function changeEffect(freed) {
    const waiting = Math.max(0, ...freed.map(({ sku }) => items.topOf(sku)?.waiting ?? 0));
    const halt = items.haltOf(freed);
    const back = ` The returned units ${offSale.control.checked ? "stay off sale." : `${backOnSale(halt)}.${lineNote(waiting, halt)}`}`;
    const money = till.hasPrices
      ? "If it costs less, a refund record has the difference, so do not refund that by hand."
      : "Holdfast knows no prices of this order: in your shop, charge or refund any difference.";
    return `A new order replaces this one, and is delivered instead. ${money}${freed.length > 0 ? back : ""}`;
  }

  async function review() {
    const tickets = cart.read();
    check(tickets);
    const [gives, gets] = [without(cart.old, tickets), without(tickets, cart.old)];
    const freed = without(cart.old, tickets, (ticket) => chairOf(items, ticket));
    const isPassedOn = buyer.text() !== order?.buyer;
    const isPrivate = isPassedOn && !sharing.control.checked;
    const newReference = isPrivate && reference.text() === order?.reference ? "" : reference.text();
    const isRenamed = newReference !== (order?.reference ?? "");
    if (gives.length + gets.length === 0 && !isPassedOn && !isRenamed) throw new Wrong("Nothing is changed yet.");
    if (offSale.control.checked && freed.length === 0) throw new Wrong("Nothing comes back that could be kept off sale.");
    const house = tickets.some(({ isHouse }) => isHouse) || undefined;
    const change = order && { replaces: order.id, if_units: unitsOf(order), restock: offSale.control.checked ? false : undefined };
    const names = { buyer: buyerName(), reference: newReference || undefined, metadata: isPrivate ? undefined : notesOf(order) };
    const lines = linesOf(tickets).map((line) => (isBest(line) && apart.control.checked ? { ...line, apart: true } : line));
    const [pass, money, noted] = [rules.passed(), till.ask(lines), { key, at: now() }];
    const summary = facts(
      ["Gives back", text(gives)],
      ["Gets", text(gets)],
      ["Keeps", text(without(cart.old, gives))],
      ["Buyer", order && isPassedOn ? `${buyer.text()}, instead of ${order.buyer}` : customerText(buyerName())],
      ["Seats", lines.some(isBest) && `The best that are free, ${apart.control.checked ? "perhaps apart" : "side by side"}`],
      ["Overrides", rules.text(true)],
      ["In the way", rules.text(false)],
      ["Reference", isRenamed && (newReference || "none")],
      ["The shop’s notes", isPassedOn && Boolean(order?.metadata) && (isPrivate ? "stay with the old order" : "go to the new buyer")],
    );
    const sold = "The order counts as paid at once. Holdfast takes no money: collect it yourself, and hand out the tickets or goods.";
    const later = house ? " A house seat that comes back later is blocked again." : "";
    const expired = order || names.buyer === walkIn ? undefined : await expiredNotice(names.buyer, items);
    const { pending, send } = placing(subject, desk);
    ask({
      question: order ? "Change the order?" : "Sell this?",
      effect: (order ? changeEffect(freed) : sold) + later,
      confirm: order ? "Change the order" : "Sell",
      fields: [...(expired ? [expired] : []), summary, ...money.elements],
      run: async () => {
        const { paid_with, ...amounts } = money.read();
        // A change is entered only if it passes a rule.
        const entered = paid_with || pass.length > 0 ? { pass, paid_with } : undefined;
        /** @type {Request} */
        const request = { ...noted, body: Object.assign({ lines, confirm: true, house, entered }, names, change, amounts) };
        const next = pending() ?? request;
        if (JSON.stringify(next.body) === JSON.stringify(request.body)) return send(next);
        throw new Wrong("An earlier attempt has no answer yet. Go back and finish that first.");
      },
    });
  }

  /** @param {Order} sold */
  async function nextCustomer(sold) {
    [key, walkIn] = [newKey(), newWalkIn()];
    [buyer.control.value, reference.control.value, apart.control.checked] = ["", "", false];
    rules.next();
    // For the units that are left. The order is sold even if this fails.
    await items.update().catch(unless());
    cart.clear();
    markSaved();
    const what = h("p", {}, h("b", {}, `Sold to ${customerText(sold.buyer)}:`), `\n${linesText(sold.lines, [], items)}`);
    fill(last, notice("good", what, button(address(["orders", sold.id]), "Show the order")));
    // After the dialog has closed and given the focus back.
    setTimeout(() => last.focus());
  }

  function followOrder() {
    rules.follow(cart.tickets());
    apart.element.hidden = !cart.tickets().some((ticket) => !ticket.seat && isBest(ticket));
  }
  cart.element.append(apart.element);
  for (const part of [cart.element, buyer.element]) part.addEventListener("input", followOrder);
  followOrder();

  const placed = form(order ? "Review the change" : "Review the sale", [cart.element, details], review);
  const [obstacles, last] = [h("div", "unless-empty"), h("div", { id: "last-sale", class: "unless-empty", tabindex: -1 })];
  const fields = h("div", "stack", rules.element, guarded(h("div", "counter", cart.plan, placed.element)));

  /** @param {HTMLElement} [outdated] says why the order cannot be changed any more */
  async function refresh(outdated) {
    await items.update();
    // A change may lead out of a sale that is paused or called off.
    const halt = order ? undefined : items.get(sale)?.halt;
    const halted = halt && notice("info", h("p", {}, haltText(items, halt)));
    const obstacle = unansweredNotice(subject, desk) ?? outdated ?? halted;
    patch(obstacles, obstacle);
    fields.hidden = Boolean(obstacle);
    if (!obstacle) await Promise.all([cart.refresh(), rules.refresh()]);
  }

  return { element: h("div", "stack", obstacles, last, fields), refresh, end: cart.end };
}
