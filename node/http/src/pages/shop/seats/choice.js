// The category that the buyer has turned to, and what she has chosen in it. Seats have the numbers of its own plan.

import { isOlder } from "../clock.js";
import { nextBestTo } from "./advice.js";
import { categoriesInOrder, layouts, othersOf, readHall, venueOf } from "./hall.js";
import { isFreeIn, knownOf, readMap, readOtherMaps } from "./maps.js";
import { about } from "./names.js";
import { SEAT_TEXTS } from "./texts.js";
import { chooseIn, journeyIn, missingIn, pinJourney, seatsIn, travel } from "./wishes.js";

/** @import { Availability, Journey, SeatHost, Seating, SeatScene } from "../types.js" */
/** @import { Layout } from "../../console/ui/seat-plan.js" */
/** @import { Venue } from "../../console/ui/seat-venue.js" */
/** @import { Part } from "./hall.js" */
/** @import { Known } from "./maps.js" */
/** @import { SeatTextName } from "./texts.js" */

export const choice = {
  host: /** @type {SeatHost} */ ({}),
  /** @type {SeatScene | undefined} */
  scene: undefined,
  /** @type {Layout | undefined} */
  layout: undefined,
  /** What is drawn. @type {Venue<Part> | undefined} */
  venue: undefined,
  /** The category that stands out in it. */
  spotlight: "",
  /** @type {Known} */
  known: { query: "", refused: new Map(), askedAt: 0 },
  /** Of a train: the stops, and what is left between them. @type {Journey} */
  journey: {},
  /** @type {Availability | undefined} */
  left: undefined,
  /** Whether the buyer chooses seats herself. */
  isOwn: false,
  /** Ascending. @type {number[]} */
  picked: [],
  /** When the page last replaced seats that others got. */
  lostAt: -Infinity,
  /** Why the last seat was not added. */
  objection: "",
};

/** @param {SeatTextName} name @param {Record<string, string | number>} [values] */
export const say = (name, values) => choice.host.phrase(SEAT_TEXTS, name, values);

/** @param {number} seat */
export const isFree = (seat) => isFreeIn(choice.known, seat);

export const shownPart = () => [...(choice.venue?.covered.keys() ?? [])].find(({ seating }) => seating.sku === choice.scene?.seating.sku);

/** Has the page show another category. @param {string} sku */
export function turnTo(sku) {
  choice.host.showCategory(sku);
  choice.host.changed();
}

/** All that is chosen in the picture: `seat` is the number there, `own` in its plan. Only a basket has several categories. */
export function chosenSeats() {
  const { venue, scene } = choice;
  return [...(venue?.covered ?? [])].flatMap(([part, seats]) => {
    const names = scene?.tickets !== undefined || part === shownPart() ? seatsIn(part.seating) : [];
    return (names ?? []).map((name) => {
      const own = part.layout.numberOf(name);
      return { sku: part.seating.sku, name, own, seat: seats[own] };
    });
  });
}

/** @param {number[]} seats */
export function pick(seats, isOwn = choice.isOwn) {
  const { scene, layout } = choice;
  if (scene) chooseIn(scene.seating, isOwn ? seats.sort((a, b) => a - b).map((seat) => layout?.nameOf(seat) ?? "") : undefined);
  recall();
}

/** Finds the chosen seats of the scene's category in its plan. */
export function recall() {
  const { scene, layout } = choice;
  const names = scene && seatsIn(scene.seating);
  const picked = (layout && names?.map((name) => layout.numberOf(name))) ?? [];
  Object.assign(choice, { isOwn: names !== undefined, picked, objection: "" });
}

/** Adds a seat to the choice, or takes it out. @param {number} seat */
export function toggleSeat(seat) {
  const { picked, scene } = choice;
  const most = scene?.most ?? 1;
  // In a full offer, the offered seat that is furthest away makes room.
  const [spare] = picked.filter((other) => choice.known.offered?.includes(other)).sort((a, b) => Math.abs(b - seat) - Math.abs(a - seat));
  if (picked.includes(seat)) pick(picked.filter((other) => other !== seat));
  else if (!isFree(seat)) choice.objection = say("seatNotFree", { name: about([seat]).names });
  else if (most === 1 || picked.length < most) pick(most > 1 ? [...picked, seat] : [seat], true);
  else if (spare !== undefined) pick([...picked.filter((other) => other !== spare), seat]);
  else choice.objection = say(most ? "mostSeats" : scene?.isChanging ? "ticketFirst" : "basketFull", { count: most });
}

/** The same in any category of the picture. @param {string} sku @param {number} seat */
export function toggleSeatIn(sku, seat) {
  const { lostAt } = choice;
  turnTo(sku);
  // The page may refuse to turn. If it has replaced seats meanwhile, she must see that first.
  if (choice.scene?.seating.sku === sku && choice.lostAt === lostAt) toggleSeat(seat);
}

/** @param {Seating} seating */
function startAnew(seating) {
  Object.assign(choice, { journey: journeyIn(seating), known: knownOf(seating), left: undefined });
  recall();
}

/** @param {Journey} journey */
export function setJourney(journey) {
  if (!choice.scene) return;
  travel(choice.scene.seating, journey);
  startAnew(choice.scene.seating);
}

/** Follows the page to other goods. Returns whether there is something new to read. @param {SeatScene} [scene] */
export function setScene(scene) {
  const { scene: before, layout } = choice;
  if (!scene) return false;
  choice.scene = scene;
  choice.layout = layouts.get(scene.seating.plan);
  choice.venue = venueOf(scene);
  if (scene.tickets) pinJourney(scene.seating);
  for (const { seating, isGone, mine } of scene.categories ?? []) {
    const offered = scene.isChanging ? mine.flatMap((name) => layouts.get(seating.plan)?.numberOf(name) ?? []) : [];
    Object.assign(knownOf(seating), { isGone, offered });
  }
  if (scene.seating.sku !== before?.seating.sku || scene.seating.plan !== before.seating.plan) {
    startAnew(scene.seating);
    return true;
  }
  if (choice.layout !== layout) recall();
  if (scene.sku !== before.sku) choice.left = undefined;
  return scene.sku !== before.sku || scene.isChoosing !== before.isChoosing;
}

/** Keeps the choice possible: within the limit, and without seats that are gone. Returns whether shown seats were replaced. */
export function mendChoice() {
  const { scene } = choice;
  if (!scene?.isChoosing) return false;
  const isShown = (/** @type {Seating} */ { sku }) => sku === scene.seating.sku;
  const mended = categoriesInOrder(scene).filter(({ seating, mine }) => mendIn(seating, mine, isShown(seating) ? scene.most : Infinity));
  return mended.some(({ seating }) => isShown(seating));
}

/** @param {Seating} seating @param {string[]} mine The seats that the buyer has already. @param {number} most */
function mendIn(seating, mine, most) {
  const [layout, known, names] = [layouts.get(seating.plan), knownOf(seating), seatsIn(seating)];
  if (!layout || !known.map || !names) return false;
  const isOpen = (/** @type {number} */ seat) => isFreeIn(known, seat);
  const kept = names.filter((name) => isOpen(layout.numberOf(name)) || !mine.includes(name)).slice(0, most);
  const lost = kept.filter((name) => !isOpen(layout.numberOf(name)));
  if (kept.length === names.length && !lost.length) return false;
  const numbers = kept.map((name) => layout.numberOf(name));
  const next = lost.length ? nextBestTo(layout, isOpen, numbers) : numbers;
  chooseIn(seating, next.map((seat) => layout.nameOf(seat)), lost, lost.length && missingIn(seating) + kept.length - next.length);
  recall();
  if (lost.length) choice.lostAt = performance.now();
  return lost.length > 0;
}

/** Reads what the scene needs. The button never waits for the plan. Returns whether the cluster answered. */
export async function readSeatMap() {
  const { scene, known, host } = choice;
  if (!scene) return true;
  readHall(host, scene);
  if (!scene.isChoosing) return true;
  const journey = known.query ? host.read(`skus/${encodeURIComponent(scene.sku)}/availability${known.query}`) : undefined;
  const own = readMap(host, scene.seating);
  readOtherMaps(host, othersOf(scene));
  const [map, left] = await Promise.all([own, journey]);
  const isCurrent = left?.status === 200 && known === choice.known && scene.sku === choice.scene?.sku;
  if (isCurrent && !isOlder(left.body, choice.left)) choice.left = left.body;
  host.changed();
  return (left ?? map).status === 200;
}
