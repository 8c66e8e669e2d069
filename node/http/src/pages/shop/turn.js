// Bounds on a buyer's turn, from the board alone. The time errs on the early side: a buyer who comes back too late loses her offer.
//
// A rank says little by itself. The line spends no time on places that have left or were removed, or whose goods are gone.

import { msOf, now } from "./clock.js";
import { prospectsOf } from "./line.js";
import { goodsOf, isOver } from "./sale.js";

/** @import { Board, KeptPlace, Prospect } from "./types.js" */

/** A line that was idle makes the offers of at most this much time at once. */
const PACE_CREDIT_MS = 1000;
const MINUTE_MS = 60000;
/** Differs by page, because a page that comes near may ask the shop for a token. */
const NEAR_MS = 300000 * (1 + Math.random());

/** Nobody is served before this time. @param {Board} board */
export const lineOpening = (board) => Math.max(msOf(board.opens_at) || 0, msOf(board.draw?.draw_at) || 0);

export const isSoon = (/** @type {number} */ at) => at - now() < NEAR_MS;

/** A cached board may be older than the place. @param {Board} board @param {KeptPlace} place */
export const isCounted = (board, place) => board.index >= (place.since ?? place.index);

/** Those who were set aside before the front come first, too. @param {Board} board @param {KeptPlace} place @param {number} rank */
export function mostAhead(board, place, rank) {
  const byRank = rank < board.front ? board.aside - 1 : rank - board.front + board.aside;
  const others = board.waiting + (isCounted(board, place) ? -1 : Math.max(rank - board.joined, 0));
  return Math.max(Math.min(rank, byRank, others), 0);
}

/** How many who wait for this must be between front and rank. @param {Board} board @param {number} rank @param {Prospect} of */
const leastAhead = (board, rank, of) => of.waiting - 1 - board.aside - Math.max(board.joined - 1 - rank, 0);

/** The fewest offers that the line makes before it reaches this rank. @param {Board} board @param {number} rank */
function offersBefore(board, rank) {
  const start = Math.max(lineOpening(board), now());
  const supplies = (board.choices ?? [board]).map(({ sku, waiting, available, together = Infinity }) => {
    const goods = goodsOf(sku);
    const serves = goods && !goods.stopped && !isOver(goods) && !(msOf(goods.opens_at) > start) && together >= board.max_quantity;
    return { waiting, offers: serves ? Math.floor(available / board.max_quantity) : 0 };
  });
  // During the next `count` offers the line can skip only those who wait for goods that last for fewer.
  const skipped = (/** @type {number} */ count) => supplies.reduce((sum, one) => sum + (one.offers < count ? one.waiting : 0), 0);
  return Math.max(0, ...supplies.map(({ offers }) => Math.min(offers, leastAhead(board, rank, board) - skipped(offers))));
}

/** `isPaced`: the time depends on the places ahead. @param {Board} board @param {KeptPlace} place @param {number} rank */
export function earliestTurn(board, place, rank) {
  const prospects = prospectsOf(board, place);
  const opening = Math.max(lineOpening(board), Math.min(...(place.choices ?? [""]).map((sku) => msOf(goodsOf(sku)?.opens_at) || 0)));
  const wait = board.per_second ? (1000 * offersBefore(board, rank)) / board.per_second : 0;
  const paced = Math.max(lineOpening(board), board.as_of_ms) + wait - PACE_CREDIT_MS;
  const at = Math.max(opening, paced - (paced % MINUTE_MS));
  const isInReach = prospects.some((one) => leastAhead(board, rank, one) < one.available + one.held);
  return { at, isPaced: at > opening, isNear: isSoon(at) && isInReach };
}
