// The fields that say what an order has: its tickets, the plan for its seats, and the items of the sale that is shown.

import { unless } from "../api.js";
import { MAX_LINE_UNITS } from "../limits.js";
import { skuField } from "../orders/find.js";
import { readHall } from "../seats/hall.js";
import { fill, h, say } from "../ui/dom.js";
import { Wrong, explained, numberField, selectField } from "../ui/forms.js";
import { card } from "../ui/parts.js";
import { journeyText, number } from "../ui/words.js";
import { seatChooser } from "./plan.js";
import { ticketsOf } from "./tickets.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Lines, Offer } from "../types.js" */
/** @import { Ticket } from "./tickets.js" */

/** @param {string} text @param {() => unknown} onclick @param {string} [label] for screen readers */
const action = (text, onclick, label) => h("button", { type: "button", onclick, "aria-label": label }, text);

/** @param {Catalog} items which has read the others @param {Lines} lines of the order that is changed @param {string} sale */
export async function cartFields(items, lines, sale) {
  const old = ticketsOf(lines);
  let tickets = ticketsOf(lines);
  /** The sale whose items can be added. */
  let shown = sale;
  /** @type {(() => void)[]} */
  let checks = [];
  /** @type {ReturnType<typeof seatChooser> | undefined} */
  let chooser;
  const [list, adding] = [h("div", { id: "cart", class: "stack", tabindex: -1 }), h("div", "unless-empty")];
  const plan = h("section", "card stack unless-empty");
  const other = skuField("", "Another date or sale", "Type a part of its title, and choose it.");

  /** @param {Offer} offer @returns {[string, string]} */
  function choiceOf({ sku, seating, available, unlimited }) {
    return [sku, items.shortName(sku) + (seating || unlimited ? "" : ` (${number(available)} left)`)];
  }

  /** @param {Ticket} ticket */
  function ticketRow(ticket) {
    const { sku, seat, isHouse } = ticket;
    const [top, seating] = [items.topOf(sku), items.get(sku)?.seating];
    const alike = items.itemsOf(seating?.sku ?? top?.sku ?? sku).filter((one) => !one.seating === !seating);
    const label = (seat ? `${isHouse ? "House seat" : "Seat"} ${seat}` : seating ? "Best seats" : "Item") + journeyText(ticket);
    const item = selectField(label, alike.map(choiceOf), sku, { hint: top?.kind && lines.length > 0 ? items.fullName(top.sku) : "" });
    const units = seat ? undefined : numberField("Units", 1, MAX_LINE_UNITS, { value: ticket.quantity });
    item.control.oninput = () => Object.assign(ticket, { sku: item.control.value });
    if (units) {
      units.control.oninput = () => Object.assign(ticket, { quantity: Number(units.text()) || 1 });
      checks.push(() => Object.assign(ticket, { quantity: units.read() }));
    }
    const remove = () => {
      set(tickets.filter((one) => one !== ticket));
      list.focus({ preventScroll: true });
    };
    return h("div", "ticket", item.element, units?.element, action("Remove", remove, `Remove: ${seat ?? items.shortName(sku)}`));
  }

  /** @param {Ticket[]} wanted */
  function set(wanted) {
    [tickets, checks] = [wanted, []];
    fill(list, tickets.length > 0 ? tickets.map(ticketRow) : h("p", "soft", "Nothing is chosen yet."));
    chooser?.draw();
    // The form drops its error, and counts as edited.
    list.dispatchEvent(new Event("input", { bubbles: true }));
  }

  /** A train is offered only while its plan is shown, because that has the fields for the journey. */
  function drawAdding() {
    const offers = items.itemsOf(shown).filter(({ sku, seating }) => !seating?.stops || chooser?.has(sku));
    const choices = offers.map(choiceOf);
    for (const choice of choices) if (items.get(choice[0])?.seating) choice[1] += " (best seats)";
    const item = selectField("Add an item", choices.length === 1 ? choices : [["", "Choose one"], ...choices]);
    const add = () => {
      const sku = item.control.value;
      if (!sku) return item.control.focus();
      const same = tickets.find((ticket) => ticket.sku === sku && !ticket.seat);
      if (same) same.quantity++;
      set(same ? tickets : [...tickets, { sku, quantity: 1, ...(chooser?.has(sku) && chooser.journey()) }]);
    };
    fill(adding, offers.length > 0 && h("div", "ticket", item.element, action("Add", add)));
  }

  /** @param {string} name of a sale or category @param {HTMLElement} [parts] the choice among the plans of its sale */
  async function showPlan(name, parts) {
    const { hall } = await readHall(items.get(name)?.seating?.sku ?? name);
    const made = hall && seatChooser(hall, items, { old, tickets: () => tickets, set });
    await made?.refresh();
    chooser?.end();
    chooser = made;
    drawAdding();
    if (parts) return plan.lastChild?.replaceWith(made?.element ?? "");
    const heading = h("h2", {}, "Seats of ", h("bdi", {}, items.fullName(name)));
    fill(plan, hall && [heading, hall.apart.length > 0 && partsField(name, hall), made?.element]);
  }

  /** @param {string} name @param {import("../seats/hall.js").Hall} hall */
  function partsField(name, { venue, apart }) {
    const drawn = Array.from(venue.covered.keys(), ({ sku }) => items.shortName(sku)).join(", ");
    const others = apart.map(({ sku }) => /** @type {[string, string]} */ ([sku, items.shortName(sku)]));
    const parts = selectField("Plan", [[name, drawn], ...others]);
    parts.control.onchange = () => showPlan(parts.control.value, parts.element).catch((error) => say(parts.note, explained(error)));
    return parts.element;
  }

  /** @param {string} name */
  async function show(name) {
    shown = name;
    await showPlan(name);
  }

  async function showOther() {
    try {
      if (other.text()) await items.read(other.text()).catch(unless("unknown-sku", "malformed"));
      if (!items.get(other.text())) throw new Wrong("Choose a sale or item from the list.");
      await show(other.text());
      say(other.note, `Now choose from ${items.fullName(other.text())}, and remove what the buyer gives back.`);
    } catch (error) {
      say(other.note, explained(error));
    }
  }

  other.note.role = "status";
  other.control.onkeydown = (event) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    showOther();
  };
  set(tickets);
  await show(sale);

  /** Throws a `Wrong`. */
  function read() {
    for (const check of checks) check();
    return structuredClone(tickets);
  }

  const dates = lines.length > 0 && h("div", "ticket", other.element, action("Show", showOther));
  const element = card(lines.length > 0 ? "The new order" : "The order", list, adding, dates);
  const clear = () => {
    set([]);
    drawAdding();
  };
  return { plan, element, old, tickets: () => tickets, read, clear, refresh: () => chooser?.refresh(), end: () => chooser?.end() };
}
