// Judges a choice of seats: which single seats it strands, and what comes closest to it once a seat is gone.

/** @import { Layout } from "../../console/ui/seat-plan.js" */
/** @typedef {(seat: number) => boolean} IsFree */

/** A suggestion goes so many seats further to strand no single seat. */
const STRANDING_COSTS = 3;

/** The free seats beside these that keep no free neighbour. @param {Layout} layout @param {IsFree} isFree @param {number[]} picked */
export function strandedBy(layout, isFree, picked) {
  const beside = (/** @type {number} */ seat) =>
    [seat - 1, seat + 1].filter((other) => layout.rowAt[other] === layout.rowAt[seat] && isFree(other) && !picked.includes(other));
  // In a row of two, one who comes alone cannot do better.
  return [...new Set(picked.flatMap(beside))].filter((seat) => layout.rowOf(seat).seats.length > 2 && !beside(seat).length);
}

/**
 * The free seats side by side that begin closest to `near`; none if there are not so many.
 * @param {Layout} layout @param {IsFree} isFree @param {number} count @param {number} near
 */
function nearestRun(layout, isFree, count, near) {
  let best = { cost: Infinity, run: /** @type {number[]} */ ([]) };
  for (let seat = 0, length = 0; seat < layout.count; seat++) {
    length = isFree(seat) ? (layout.rowOf(seat).first === seat ? 1 : length + 1) : 0;
    if (length < count) continue;
    const first = seat - count + 1;
    const distance = Math.hypot(layout.x[first] - layout.x[near], layout.y[first] - layout.y[near]);
    if (distance >= best.cost) continue;
    const run = Array.from({ length: count }, (_, at) => first + at);
    const cost = distance + STRANDING_COSTS * strandedBy(layout, isFree, run).length;
    if (cost < best.cost) best = { cost, run };
  }
  return best.run;
}

/**
 * A party that sat together moves together if it can. Otherwise each lost seat gives way to the nearest free one.
 * @param {Layout} layout @param {IsFree} isFree @param {number[]} picked Ascending, as is the result.
 */
export function nextBestTo(layout, isFree, picked) {
  const isTogether = picked.every((seat, at) => seat === picked[0] + at && layout.rowAt[seat] === layout.rowAt[picked[0]]);
  const run = isTogether ? nearestRun(layout, isFree, picked.length, picked[0]) : [];
  if (run.length) return run;
  const next = picked.filter(isFree);
  for (const lost of picked.filter((seat) => !isFree(seat))) {
    next.push(...nearestRun(layout, (seat) => isFree(seat) && !next.includes(seat), 1, lost));
  }
  return next.sort((a, b) => a - b);
}
