// Reads what each seat of a plan is now.

import { call, skuPath, withQuery } from "../api.js";
import { bitsOf, hasSeat } from "../ui/seat-plan.js";

/** @import { Journey, Plan, SeatMap } from "../types.js" */

/** `PARTLY` is free for the journey and taken on another leg, so it cannot be blocked. */
export const [FREE, PARTLY, TAKEN, BLOCKED, HELD, UNSOLD] = [0, 1, 2, 3, 4, 5];

/** The word on the button of a seat, for each state. */
export const STATE_WORDS = ["free", "partly taken", "taken", "blocked", "held", "not sold here"];

/** The full names of the seats, by their numbers. @param {Plan} plan */
const namesOf = (plan) => plan.rows.flatMap((row) => row.seats.map((seat) => `${row.name}-${seat}`));

/** Their full names. @param {string} sku */
export async function blockedSeats(sku) {
  /** @type {SeatMap} */
  const map = await call(skuPath(sku, "/map?blocked=true&consistency=linearizable"));
  const blocked = bitsOf(map.blocked);
  return namesOf(await call(`/v1/plans/${map.plan}`)).filter((_, seat) => hasSeat(blocked, seat));
}

/**
 * The state of each seat, by its number, and the journey that they are about.
 * @param {string} sku @param {number} count of the plan's seats @param {Journey} journey empty for the whole route
 */
export async function readStates(sku, count, journey) {
  /** @type {(query: Record<string, string | undefined>) => Promise<SeatMap>} */
  const read = (query) => call(withQuery(skuPath(sku, "/map"), query));
  const [map, route] = await Promise.all([read({ ...journey, blocked: "true", held: "true" }), journey.from || journey.to ? read({}) : undefined]);
  const [free, blocked, held, allFree] = [map.free, map.blocked, map.held, (route ?? map).free].map((bits) => bitsOf(bits));
  const takenAs = (/** @type {number} */ seat) => (hasSeat(blocked, seat) ? BLOCKED : hasSeat(held, seat) ? HELD : TAKEN);
  const stateOf = (/** @type {number} */ seat) => (!hasSeat(free, seat) ? takenAs(seat) : hasSeat(allFree, seat) ? FREE : PARTLY);
  return { states: new Uint8Array(count).map((_, seat) => stateOf(seat)), from: map.from, to: map.to };
}
