// What the buyer wants in each category, also in those whose plan is not shown: her journey, and the seats that she has chosen.

/** @import { ChosenSeats, Journey, SeatDraft, Seating, Wish } from "../types.js" */

/** By route: the classes of a train share their journey. @type {Map<string, Journey>} */
let journeys = new Map();
/** By category. One without an entry gets the best available seats. @type {Map<string, ChosenSeats>} */
let chosen = new Map();

const routeOf = (/** @type {Seating} */ { stops = [] }) => stops.join("\n");
const categoryOf = (/** @type {Seating} */ { sku, plan }) => `${plan} ${sku}`;

/** A train that she has not looked at gets the journey of another one, if it goes there too. @param {Seating} seating @returns {Journey} */
export function journeyIn(seating) {
  const { stops } = seating;
  if (!stops) return {};
  const fits = (/** @type {Journey} */ { from = "", to = "" }) => stops.includes(from) && stops.indexOf(from) < stops.indexOf(to);
  return journeys.get(routeOf(seating)) ?? [...journeys.values()].find(fits) ?? { from: stops[0], to: stops.at(-1) };
}

/** Seats that were chosen for the old journey may not be free for the new one. @param {Seating} seating @param {Journey} journey */
export function travel(seating, journey) {
  journeys.set(routeOf(seating), journey);
  for (const entry of chosen.values()) if (entry.route === routeOf(seating)) Object.assign(entry, { seats: [], lost: [], missing: 0 });
}

/** @param {Seating} seating */
export const seatsIn = (seating) => chosen.get(categoryOf(seating))?.seats;

/** @param {Seating} seating */
export const lostIn = (seating) => chosen.get(categoryOf(seating))?.lost ?? [];

/** @param {Seating} seating */
export const missingIn = (seating) => chosen.get(categoryOf(seating))?.missing ?? 0;

/** Once she has a ticket or a seat in a train, the journey of another train must not change this one. @param {Seating} seating */
export function pinJourney(seating) {
  if (seating.stops) journeys.set(routeOf(seating), journeyIn(seating));
}

/** @param {Seating} seating @param {string[]} [seats] Their names; absent for the best available. @param {string[]} [lost] */
export function chooseIn(seating, seats, lost, missing = 0) {
  if (!seats) return void chosen.delete(categoryOf(seating));
  chosen.set(categoryOf(seating), { route: routeOf(seating), seats, lost, missing });
  pinJourney(seating);
}

export const forgetSeats = () => chosen.clear();

/** @param {Seating} seating @returns {Wish} */
export const wishFor = (seating) => ({ ...journeyIn(seating), seats: seatsIn(seating) });

/** @returns {SeatDraft} */
export const seatDraft = () => ({ journeys: [...journeys], chosen: [...chosen] });

/** @param {SeatDraft} [draft] */
export function restoreWishes(draft) {
  journeys = new Map(draft?.journeys);
  chosen = new Map(draft?.chosen);
}
