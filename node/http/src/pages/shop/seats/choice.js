// What is known of the plan that is shown and its free seats, and what the buyer has chosen in it.

import { bitsOf, hasSeat, Layout } from "../../console/ui/seat-plan.js";
import { nextBestTo } from "./advice.js";
import { about } from "./names.js";
import { SEAT_TEXTS } from "./texts.js";
import { chooseIn, journeyIn, seatsIn, travel } from "./wishes.js";

/** @import { Availability, Journey, SeatHost, Seating, SeatScene } from "../types.js" */
/** @import { SeatTextName } from "./texts.js" */

/** A plan may have a megabyte, and the buyer a slow connection. */
const PLAN_PATIENCE_MS = 120000;

export const choice = {
  host: /** @type {SeatHost} */ ({}),
  /** @type {SeatScene | undefined} */
  scene: undefined,
  /** @type {Layout | undefined} */
  layout: undefined,
  /** The free seats of the journey. @type {{ free: Uint8Array, available: number, index: number } | undefined} */
  map: undefined,
  /** Of a train: the stops, and what is left between them. @type {Journey} */
  journey: {},
  /** @type {Availability | undefined} */
  left: undefined,
  /** Whether the buyer chooses seats herself. */
  isOwn: false,
  /** Ascending. @type {number[]} */
  picked: [],
  /** Chosen seats that others got. `picked` is then the page's suggestion. @type {number[]} */
  lost: [],
  lostAt: -Infinity,
  /** Why the last seat was not added. */
  objection: "",
  /** Seats that a refusal has called taken, with its index: a cached map may be older. @type {Map<number, number>} */
  refused: new Map(),
};

/** @type {Map<string, Layout | undefined>} */
export const layouts = new Map();

/** @param {SeatTextName} name @param {Record<string, string | number>} [values] */
export const say = (name, values) => choice.host.phrase(SEAT_TEXTS, name, values);

/** @param {number} seat */
export function isFree(seat) {
  const { map, refused } = choice;
  return map !== undefined && hasSeat(map.free, seat) && (refused.get(seat) ?? 0) <= map.index;
}

/** The buyer's own seats in this plan. */
export const mySeats = () => (choice.scene?.mine ?? []).map((name) => choice.layout?.numberOf(name) ?? -1).filter((seat) => seat >= 0);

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
  Object.assign(choice, { isOwn: names !== undefined, picked, lost: [], objection: "" });
}

/** Adds a seat to the choice, or takes it out. @param {number} seat */
export function toggleSeat(seat) {
  const { picked, scene } = choice;
  const most = scene?.most ?? 1;
  if (picked.includes(seat)) pick(picked.filter((other) => other !== seat));
  else if (!isFree(seat)) choice.objection = say("seatNotFree", { name: about([seat]).names });
  else if (most !== 1 && picked.length >= most) choice.objection = most ? say("mostSeats", { count: most }) : say("basketFull");
  else pick(most > 1 ? [...picked, seat] : [seat], true);
}

/** @param {Seating} seating */
function startAnew(seating) {
  Object.assign(choice, { journey: journeyIn(seating), map: undefined, left: undefined, refused: new Map() });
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
  if (scene.seating.sku !== before?.seating.sku || scene.seating.plan !== before.seating.plan) {
    startAnew(scene.seating);
    return true;
  }
  if (choice.layout !== layout) recall();
  if (scene.sku !== before.sku) choice.left = undefined;
  return scene.sku !== before.sku || scene.isChoosing !== before.isChoosing;
}

/** Keeps the choice possible: within the limit, and without seats that are gone. Returns whether seats were replaced. */
export function mendChoice() {
  const { layout, map, scene, picked } = choice;
  if (!layout || !map || !scene?.isChoosing || !picked.length) return false;
  const mine = mySeats();
  const kept = picked.filter((seat) => isFree(seat) || !mine.includes(seat)).slice(0, scene.most);
  if (kept.length < picked.length) pick(kept);
  const lost = kept.filter((seat) => !isFree(seat));
  if (!lost.length) return false;
  pick(nextBestTo(layout, isFree, kept));
  Object.assign(choice, { lost, lostAt: performance.now() });
  return true;
}

/** @param {string} id */
async function readPlan(id) {
  if (layouts.has(id)) return;
  layouts.set(id, undefined);
  const { status, body } = await choice.host.read(`plans/${id}`, { signal: AbortSignal.timeout(PLAN_PATIENCE_MS) });
  if (status === 200) layouts.set(id, new Layout(body));
  else layouts.delete(id);
  choice.host.changed();
}

/** Reads what the scene needs. The button never waits for the plan. Returns whether the cluster answered. */
export async function readSeatMap() {
  const { scene, journey, host } = choice;
  if (!scene) return true;
  readPlan(scene.seating.plan);
  if (!scene.isChoosing) return true;
  // shop.conf passes on only this order of parameters.
  const query = journey.from ? `?from=${encodeURIComponent(journey.from)}&to=${encodeURIComponent(journey.to ?? "")}` : "";
  const ask = (/** @type {string} */ sku, /** @type {string} */ what) => host.read(`skus/${encodeURIComponent(sku)}/${what}${query}`);
  const [map, left] = await Promise.all([ask(scene.seating.sku, "map"), query ? ask(scene.sku, "availability") : undefined]);
  if (journey !== choice.journey) return true;
  if (map.status === 200 && map.body.plan === scene.seating.plan && map.body.index > (choice.map?.index ?? -1)) {
    choice.map = { free: bitsOf(map.body.free), available: map.body.available, index: map.body.index };
  }
  if (left?.status === 200 && scene.sku === choice.scene?.sku) choice.left = left.body;
  host.changed();
  return (left ?? map).status === 200;
}
