// Which seats of each category are free, from reads that a cache can share.

import { bitsOf, hasSeat } from "../../console/ui/seat-plan.js";
import { journeyIn } from "./wishes.js";

/** @import { SeatCategory, SeatHost, Seating } from "../types.js" */

/**
 * What is known of a category for the buyer's journey.
 * @typedef {object} Known
 * @property {string} query
 * @property {{ free: Uint8Array, available: number, index: number }} [map]
 * @property {Map<number, number>} refused Seats that a refusal has called taken, with its index: a cached map may be older.
 * @property {number[]} [offered] The seats of the offer that the buyer is changing. For her they are free.
 * @property {number} askedAt
 * @property {boolean} [isGone] No seat can be ordered, whatever the map says.
 * @property {number[]} [readFor] The counts of the availability at the last two reads.
 */

/** A look reads the maps of so many categories besides the one that is shown, however many the hall has. */
const MOST_OTHER_MAPS = 3;
/** A map whose count still agrees with the availability is read again after this: one seat may have come back as another went. */
const MAP_LASTS_MS = 30000;

/** @type {Map<string, Known>} */
const known = new Map();

/** @param {Seating} seating */
export function knownOf(seating) {
  const { from, to = "" } = journeyIn(seating);
  // shop.conf passes on only this order of parameters.
  const query = from ? `?from=${encodeURIComponent(from)}&to=${encodeURIComponent(to)}` : "";
  const key = `${seating.plan} ${seating.sku}`;
  if (known.get(key)?.query !== query) known.set(key, { query, refused: new Map(), askedAt: -Infinity });
  return /** @type {Known} */ (known.get(key));
}

/** @param {Known} category @param {number} seat */
export const isFreeIn = ({ map, refused, isGone, offered }, seat) =>
  offered?.includes(seat) || (!isGone && map !== undefined && hasSeat(map.free, seat) && (refused.get(seat) ?? 0) <= map.index);

/** @param {Known} category */
export const countFreeIn = ({ map, isGone }) => (isGone ? 0 : map?.available);

/** @param {SeatHost} host @param {Seating} seating */
export async function readMap(host, seating) {
  const category = Object.assign(knownOf(seating), { askedAt: performance.now() });
  const answer = await host.read(`skus/${encodeURIComponent(seating.sku)}/map${category.query}`);
  const { plan, free, available, index } = answer.body;
  const isNew = answer.status === 200 && plan === seating.plan && index > (category.map?.index ?? -1);
  if (isNew) category.map = { free: bitsOf(free), available, index };
  return answer;
}

/** @param {Known & SeatCategory} category */
function mayHaveChanged({ map, available, askedAt, query, isGone, readFor = [] }) {
  if (!map || isGone) return !map;
  // Under a capacity the two counts never agree. One read is not enough, because a cache may have had an older map.
  const isSettled = map.available === available || (readFor[0] === available && readFor[1] === available);
  // The count of a train says nothing about a journey.
  return query || !isSettled || performance.now() - askedAt > MAP_LASTS_MS;
}

/** Reads those that were never read, and the oldest of those that have changed. @param {SeatHost} host @param {SeatCategory[]} others */
export async function readOtherMaps(host, others) {
  const due = others
    .map((category) => ({ ...category, ...knownOf(category.seating) }))
    .filter(mayHaveChanged)
    .sort((a, b) => a.askedAt - b.askedAt || 0)
    .filter(({ askedAt }, at) => at < MOST_OTHER_MAPS || askedAt < 0);
  for (const { seating, available, readFor = [] } of due) knownOf(seating).readFor = [available, readFor[0]];
  await Promise.all(due.map(({ seating }) => readMap(host, seating)));
  if (due.length) host.changed();
}
