// What a waiting buyer can take instead when her choice runs short: other goods, or fewer. Her place keeps its rank.

import { categoryOf } from "./basket.js";
import { call } from "./calls.js";
import { counted, sentences, t } from "./language.js";
import { prospectsOf, takePlace } from "./line.js";
import { refusalText } from "./refusals.js";
import { allGoods, goodsName, goodsOf, isOver, isPaused, MOST_CHOICES, priceOf } from "./sale.js";
import { page, waitingPlace } from "./state.js";
import { mostAhead } from "./turn.js";

/** @import { Board, Fallback, KeptPlace, Offer, Prospect } from "./types.js" */

/** A place can change while the whole sale is paused. @param {Offer} [goods] */
const isSold = (goods) => goods && !isOver(goods) && (!goods.stopped || (isPaused(page.sale) && !goods.halt?.stays_closed));

/** The most that one place could get now. @param {Pick<Prospect, "available" | "together">} one */
export const roomOf = ({ available, together = available }) => Math.min(available, together);

/** Empty while one of her choices has enough even if all who are ahead take their most. @param {Board} board @param {KeptPlace} place */
export function fallbacksOf(board, place) {
  const { quantity, rank, choices = [] } = place;
  const mine = prospectsOf(board, place).filter(({ sku }) => isSold(goodsOf(sku)));
  const ahead = (/** @type {Prospect} */ one) =>
    Math.min(rank === undefined ? Infinity : mostAhead(board, place, rank), Math.max(one.waiting - 1, 0));
  const spare = (/** @type {Prospect} */ one) => one.available - ahead(one) * board.max_quantity;
  // The board knows only the longest run of free seats. A party ahead may take it.
  const lasts = (/** @type {Prospect} */ one) => spare(one) >= quantity && roomOf(one) >= quantity * (ahead(one) && quantity > 1 ? 2 : 1);
  if (mine.some(lasts)) return [];
  const chosen = allGoods().filter(({ sku }) => choices.includes(sku));
  // A choice that is sold out stays while there is room, because cancellations go to those who wait for it.
  const dropped = choices.length < MOST_CHOICES ? undefined : chosen.find((goods) => isOver(goods) || goods.final);
  const kept = choices.filter((sku) => sku !== dropped?.sku);
  // Another kind of ticket for the same seats is just as short.
  const isOther = (/** @type {Offer} */ goods) => !chosen.some((one) => isSold(one) && categoryOf(one) === categoryOf(goods));
  const room = (/** @type {Offer} */ { sku }) => roomOf(board.choices?.find((one) => one.sku === sku) ?? { available: 0 });
  const others = allGoods().filter((goods) => kept.length < MOST_CHOICES && isSold(goods) && room(goods) && isOther(goods));
  const fitting = others.filter((goods) => room(goods) >= quantity);
  // Goods that are too few for her party are a last resort. Before a draw, a smaller party has no better chance to speak of.
  const areFew = rank !== undefined && !fitting.length;
  /** @type {Fallback[]} */
  const all = (areFew ? others : fitting).map((goods) => ({
    name: [t("addChoice", { name: goodsName(goods.sku) }), priceOf(goods)].filter(Boolean).join(" · "),
    effect: sentences(
      areFew ? t("needsFewer", { count: room(goods) }) : t("addedLast"),
      dropped && t("dropsChoice", { name: goodsName(dropped.sku) }),
    ),
    action: () => change(place, { choices: [...kept, goods.sku] }, goodsName(goods.sku)),
  }));
  // She cannot undo asking for fewer, so count only free units that nobody ahead can take.
  // Those whom a running line has passed cannot use what is still free.
  const isPassed = (rank ?? Infinity) < board.front && !page.sale?.stopped;
  const sure = mine.map((one) => Math.min(roomOf(one), isPassed ? quantity : spare(one)));
  const fewer = rank !== undefined && Math.min(quantity - 1, Math.max(0, ...sure));
  if (fewer) all.push({ name: counted("askForFewer", fewer), action: () => change(place, { quantity: fewer }) });
  return all;
}

/** @param {KeptPlace} place @param {{choices?: string[], quantity?: number}} json @param {string} [names] The goods that it adds. */
async function change({ id }, json, names) {
  const answer = await call(names ? "POST" : "PATCH", `places/${id}${names ? "/choices" : ""}`, { json });
  const { status, kind } = answer;
  // The answer may have been lost, or another device may have changed the place.
  await takePlace(status === 200 ? answer : await call("GET", `places/${id}`));
  const now = waitingPlace();
  if (!now || JSON.stringify({ ...now, ...json }) === JSON.stringify(now)) return;
  if (kind === "buyer-limit") page.note = refusalText(answer);
  else page.note = t(status === 400 || status === 409 ? "cannotChange" : "mayHaveFailed");
}
