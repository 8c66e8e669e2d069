// What a waiting buyer can take instead when her choice runs short: other goods, or fewer. Her place keeps its rank.

import { categoryOf, isOver, isPaused, MOST_CHOICES } from "./goods.js";
import { counted, joined, sentences, t } from "./language.js";
import { isCounted, mostAhead, prospectsOf, roomOf, sum } from "./turn.js";

/** @import { Fallback, Offer, Prospect, Situation } from "./types.js" */

/** Empty while one of her choices has enough even if all who are ahead take their most. @param {Situation} situation */
export function fallbacksOf({ place, goods, sale, board, time }) {
  const { quantity, rank, choices = [] } = place;
  const goodsOf = (/** @type {Prospect} */ { sku }) => goods.find((one) => one.sku === sku);
  const isSold = (/** @type {Offer | undefined} */ one) =>
    one && !isOver(one, time) && (!one.stopped || (isPaused(one) && !one.halt?.stays_closed));
  const mine = prospectsOf(board, place).filter((one) => isSold(goodsOf(one)));
  // Those who wait for the best that is left may take any goods.
  const rivals = (/** @type {Prospect} */ one) => (board.best?.some(({ waiting }) => waiting) ? board : one).waiting - 1;
  const ahead = (/** @type {Prospect} */ one) =>
    Math.min(rank === undefined ? Infinity : mostAhead(board, place, rank), Math.max(rivals(one), 0));
  const spare = (/** @type {Prospect} */ one) => one.available - ahead(one) * board.max_quantity;
  // The board knows only the longest run of free seats. A party ahead may take it.
  const lasts = (/** @type {Prospect} */ one) => spare(one) >= quantity && roomOf(one) >= quantity * (ahead(one) && quantity > 1 ? 2 : 1);
  if (mine.some(lasts)) return [];
  const chosen = goods.filter(({ sku }) => choices.includes(sku));
  // A choice that is sold out stays while there is room, because cancellations go to those who wait for it.
  const dropped = choices.length < MOST_CHOICES ? undefined : chosen.find((one) => isOver(one, time) || one.final);
  const kept = choices.filter((sku) => sku !== dropped?.sku);
  // Another kind of ticket for the same seats is just as short, and a chosen sale includes its goods.
  const isOther = (/** @type {Offer} */ other) =>
    !chosen.some((one) => isSold(one) && [categoryOf(other), other.sale, sale.sku].includes(categoryOf(one)));
  const room = (/** @type {Offer} */ { sku }) => sum(prospectsOf(board, { choices: [sku] }), roomOf);
  // A place can change while the whole sale is paused. Adding goods with a pause of their own would hold her back.
  const mayAdd = place.choices && kept.length < MOST_CHOICES;
  const others = goods.filter((one) => mayAdd && isSold(one) && (sale.stopped || !one.stopped) && room(one) && isOther(one));
  const fitting = others.filter((one) => room(one) >= quantity);
  // Goods that are too few for her party are a last resort. Before a draw, a smaller party has no better chance to speak of.
  const areFew = rank !== undefined && !fitting.length;
  /** @type {Fallback[]} */
  const all = (areFew ? others : fitting).map((one) => ({
    name: joined(" · ", t("addChoice", { name: one.name }), one.price),
    effect: sentences(areFew ? t("needsFewer", { count: room(one) }) : t("addedLast"), dropped && t("dropsChoice", { name: dropped.name })),
    change: { choices: [...kept, one.sku] },
  }));
  // She cannot undo asking for fewer, so count only free units that nobody ahead can take. Nobody can take those that a running line has
  // left over. It has if it has passed her, or if it has no pace to wait for.
  const hasRun = (/** @type {Prospect} */ one) => (rank ?? 0) < board.front || (!board.per_second && roomOf(one) < quantity);
  const isLeftOver = (/** @type {Prospect} */ one) =>
    (one.final && isCounted(board, place)) || (goodsOf(one)?.state === "open" && board.draw?.seed !== null && hasRun(one));
  const sure = mine.map((one) => Math.min(roomOf(one), isLeftOver(one) ? quantity : spare(one)));
  const fewer = rank !== undefined && Math.min(quantity - 1, Math.max(0, ...sure));
  if (fewer) all.push({ name: counted("askForFewer", fewer), change: { quantity: fewer } });
  return all;
}
