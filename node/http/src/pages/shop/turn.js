// Bounds on a buyer's turn, from the board alone. The time errs on the early side: a buyer who comes back too late loses her offer.
//
// A rank says little by itself. The line spends no time on places that have left or were removed, or whose goods are gone.

import { msOf } from "./clock.js";
import { isOver } from "./goods.js";

/** @import { Board, KeptPlace, Offer, Place, Prospect, Situation } from "./types.js" */

/** A line that was idle makes the offers of at most this much time at once. */
const PACE_CREDIT_MS = 1000;
const MINUTE_MS = 60000;

/** Nobody is served before this time. @param {Board} board */
export const lineOpening = (board) => Math.max(msOf(board.opens_at) || 0, msOf(board.draw?.draw_at) || 0);

/** @param {Board} board @returns {Prospect[]} */
export const allProspects = (board) => [...(board.choices ?? [board]), ...(board.best ?? [])];

/** @param {Board} board @param {Pick<Place, "choices">} place */
export const prospectsOf = (board, { choices }) => allProspects(board).filter(({ sku }) => choices?.includes(sku) ?? true);

/** The most that one place could get now. @param {Pick<Prospect, "available" | "together">} one */
export const roomOf = ({ available, together = available }) => Math.min(available, together);

/** @template T @param {T[]} all @param {(one: T) => number} count */
export const sum = (all, count) => all.reduce((total, one) => total + count(one), 0);

/** Whether the line can make offers of these goods at this time. @param {Offer | undefined} goods @param {number} time */
const serves = (goods, time) => goods && !goods.stopped && !isOver(goods, time) && !(msOf(goods.opens_at) > time);

/** A cached board may be older than the place. @param {Board} board @param {KeptPlace} place */
export const isCounted = (board, place) => board.index >= (place.since ?? place.index);

/** Those who were set aside before the front come first, too. @param {Board} board @param {KeptPlace} place @param {number} rank */
export function mostAhead(board, place, rank) {
  const byRank = rank < board.front ? board.aside - 1 : rank - board.front + board.aside;
  const others = board.waiting + (isCounted(board, place) ? -1 : Math.max(rank - board.joined, 0));
  return Math.max(Math.min(rank, byRank, others), 0);
}

/** How many who wait for this must be between front and rank. @param {Board} board @param {number} rank @param {Prospect} of */
export const leastAhead = (board, rank, of) => of.waiting - 1 - board.aside - Math.max(board.joined - 1 - rank, 0);

/** No offer comes before this time, at the line's pace. @param {Situation} situation @param {number} rank */
export function pacedTurn({ board, goods, time }, rank) {
  const supplies = allProspects(board).map(({ sku, waiting, available, together = Infinity }) => {
    const isServed = serves(goods.find((one) => one.sku === sku), Math.max(lineOpening(board), time)) && together >= board.max_quantity;
    return { waiting, offers: isServed ? Math.floor(available / board.max_quantity) : 0 };
  });
  // During the next `count` offers the line can skip only those who wait for goods that last for fewer.
  const skipped = (/** @type {number} */ count) => sum(supplies, (one) => (one.offers < count ? one.waiting : 0));
  const before = Math.max(0, ...supplies.map(({ offers }) => Math.min(offers, leastAhead(board, rank, board) - skipped(offers))));
  const paced = Math.max(lineOpening(board), board.as_of_ms) + (1000 * before) / (board.per_second ?? Infinity) - PACE_CREDIT_MS;
  return paced - (paced % MINUTE_MS);
}
