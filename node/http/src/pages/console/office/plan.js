// The plan on which the seats of an order are chosen: free ones, house seats, and those that the order has already.

import { refresh as redraw } from "../address.js";
import { isAtDoor } from "../api.js";
import { readHallStates } from "../seats/hall.js";
import { BLOCKED, FREE, PARTLY, STATE_WORDS, UNSOLD } from "../seats/map.js";
import { seatRow, stateTone } from "../seats/row.js";
import { journeyFields } from "../seats/tab.js";
import { venueFigure } from "../seats/venue.js";
import { h, say } from "../ui/dom.js";
import { TONES } from "../ui/seat-tones.js";
import { seatsText } from "../ui/words.js";
import { without } from "./tickets.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Hall } from "../seats/hall.js" */
/** @import { Journey } from "../types.js" */
/** @import { Ticket } from "./tickets.js" */
/**
 * @typedef {object} Cart
 * @property {Ticket[]} old the tickets of the order that is changed
 * @property {() => Ticket[]} tickets
 * @property {(tickets: Ticket[]) => void} set
 */

/** @param {Hall} hall @param {Catalog} items @param {Cart} cart */
export function seatChooser(hall, items, cart) {
  const { layout, categoryAt, covered } = hall.venue;
  const note = h("p", { class: "error", role: "alert" });
  const about = "The seating plan. The field Row lists its seats.";
  const { view, canvas, tools, legend, explain } = venueFigure(hall.venue, about, Boolean(hall.stops), toggle);
  const row = seatRow(hall, lookOf, toggle, (middle) => {
    draw();
    view.showSeat(middle);
  });

  /** Its number in this plan, or -1. @param {Ticket} ticket */
  function seatOf({ sku, seat }) {
    const number = seat ? layout.numberOf(seat) : -1;
    return number >= 0 && categoryAt[number]?.sku === items.get(sku)?.seating?.sku ? number : -1;
  }

  /** Whether the seats of this item are in this plan. @param {string} sku */
  const has = (sku) => [...covered.keys()].some((category) => category.sku === items.get(sku)?.seating?.sku);
  const own = new Set(cart.old.map(seatOf).filter((seat) => seat >= 0));
  const first = cart.tickets().find((ticket) => seatOf(ticket) >= 0);
  const journey = hall.stops && journeyFields(hall.stops, first, changeJourney);
  /** @type {Uint8Array} */
  let states = new Uint8Array(layout.count).fill(UNSOLD);
  let chosen = new Set([-1]);

  /** @returns {Journey} */
  const wholeJourney = () => ({ from: hall.stops?.[0], to: hall.stops?.at(-1), ...journey?.read() });
  const isHouse = (/** @type {number} */ seat) => states[seat] === BLOCKED && !hall.stops && !isAtDoor();
  const canChoose = (/** @type {number} */ seat) => own.has(seat) || [FREE, PARTLY].includes(states[seat]) || isHouse(seat);
  const toneOf = (/** @type {number} */ seat) => stateTone(categoryAt[seat], own.has(seat) ? FREE : states[seat]);

  /** @param {number} seat */
  function lookOf(seat) {
    const word = chosen.has(seat) ? "chosen" : own.has(seat) ? "given up" : STATE_WORDS[states[seat] === PARTLY ? FREE : states[seat]];
    return { word, fill: toneOf(seat).fill, isChosen: chosen.has(seat), isBarred: !canChoose(seat) };
  }

  /** A child that moves stays a child, also in another category or on another date. @param {number} seat */
  function kindFor(seat) {
    const kinds = items.itemsOf(categoryAt[seat]?.sku ?? "").map(({ sku }) => sku);
    const word = (/** @type {string} */ sku) => items.shortName(sku).split(/[,:] |-/).at(-1);
    const count = (/** @type {Ticket[]} */ all, /** @type {string} */ sku) => all.filter((one) => word(one.sku) === word(sku)).length;
    const before = cart.old.find((ticket) => seatOf(ticket) === seat)?.sku;
    const missing = kinds.find((sku) => count(cart.old, sku) > count(cart.tickets(), sku));
    // The old tickets may still be in the order.
    const unmatched = kinds.find((sku) => count(cart.old, sku) > count(without(cart.tickets(), cart.old), sku));
    return before ?? missing ?? unmatched ?? kinds.find((sku) => count(cart.old, sku) > 0) ?? kinds[0];
  }

  /** @param {number} seat */
  function toggle(seat) {
    const [name, sku] = [layout.nameOf(seat), kindFor(seat)];
    row.turnTo(seat);
    say(note, "");
    if (chosen.has(seat)) return cart.set(cart.tickets().filter((ticket) => seatOf(ticket) !== seat));
    const ticket = { sku, quantity: 1, seat: name, isHouse: isHouse(seat), ...wholeJourney() };
    if (sku && canChoose(seat)) return cart.set([...cart.tickets(), ticket]);
    say(note, `${name} is ${sku ? STATE_WORDS[states[seat]] : "not sold here"}.`);
    draw();
  }

  function changeJourney() {
    cart.set(cart.tickets().map((ticket) => (has(ticket.sku) ? { ...ticket, ...wholeJourney() } : ticket)));
    redraw();
  }

  function draw() {
    chosen = new Set(cart.tickets().map(seatOf));
    row.draw();
    view.paint((seat) => (chosen.has(seat) ? TONES.chosen : toneOf(seat)));
  }

  async function refresh() {
    ({ states } = await readHallStates(hall, journey?.read() ?? {}));
    const isLost = (/** @type {Ticket} */ ticket, seat = seatOf(ticket)) =>
      seat >= 0 && !own.has(seat) && (!canChoose(seat) || isHouse(seat) !== ticket.isHouse);
    const lost = cart.tickets().filter((ticket) => isLost(ticket));
    if (lost.length === 0) return draw();
    say(note, `No longer available, and taken out of the order: ${seatsText(lost.map(({ seat = "" }) => seat))}.`);
    cart.set(cart.tickets().filter((ticket) => !lost.includes(ticket)));
  }

  explain(
    Array.from(covered.keys(), ({ tone, name }) => ({ tone, name })),
    [
      { tone: TONES.chosen, name: "in this order" },
      { tone: TONES.blocked, name: hall.stops || isAtDoor() ? "blocked" : "blocked: a house seat" },
      { tone: TONES.held, name: "held" },
      { tone: TONES.taken, name: "sold" },
    ],
  );
  if (first) row.turnTo(seatOf(first));
  const element = h("div", "stack", journey?.element, tools, canvas, legend, row.elements, note);
  return { element, has, journey: wholeJourney, draw, refresh, end: () => view.end() };
}
