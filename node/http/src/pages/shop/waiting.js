// What the page says to a waiting buyer: only what the board proves about her own goods. It reads nothing but its argument and the texts.
//
// She gets one large number, and a text that says what to do. Everything else belongs into `details`.

import { msOf } from "./clock.js";
import { fallbacksOf } from "./fallbacks.js";
import { endText, isCalledOff, isOver, isPaused, stopText } from "./goods.js";
import { counted, sentences, spanText, t, timeText, unitsText, whenText } from "./language.js";
import { isCounted, leastAhead, lineOpening, mostAhead, pacedTurn, prospectsOf, roomOf, sum } from "./turn.js";

/** @import { Board, Moment, NamedGoods, Prospect, Situation } from "./types.js" */

/** Differs by page, because a page that comes near may ask the shop for a token. */
const NEAR_MS = 300000 * (1 + Math.random());

/** @param {Board} board */
export const sameChance = (board) => t("sameChance", { time: timeText(msOf(board.draw?.draw_at)) });

/** @param {Board} board @param {number} least A cached board may not count this buyer yet. */
export function crowd(board, least = 0) {
  if (!board.waiting && !least) {
    if (board.available) return board.unlimited ? "" : t("inStock", { count: board.available });
    return board.held ? t("onlyHeld", { count: board.held }) : "";
  }
  const people = t("peopleWait", { count: Math.max(board.waiting, least) });
  if (board.unlimited) return t("crowdOnly", { people });
  const units = board.available || !board.held ? unitsText(board.available) : counted("heldUnits", board.held);
  return t("crowd", { people, units });
}

/** The first case that applies decides. @param {Situation} situation @returns {Moment} */
export function waitingMoment(situation) {
  const { place, goods, sale, board, time, hasTurn, isAside, isSignInFailing } = situation;
  const { quantity, rank, choices } = place;
  // Only a node knows the offer, and it asks for a token.
  /** @type {Moment} */
  const lookingUp = {
    head: t(isSignInFailing ? "turnMayHaveCome" : "oneMoment"),
    text: t(isSignInFailing ? "needsSignIn" : "lookingUp"),
    turn: "urgent",
  };
  if (hasTurn && !isAside) return lookingUp;
  if (isOver(sale, time)) return { head: t("saleClosed"), text: t("keepPlaceInCase") };

  const mine = goods.filter(({ sku }) => choices?.includes(sku) ?? true);
  const live = mine.filter((one) => !isOver(one, time));
  const stocked = live.filter((one) => !one.final);
  const hoped = stocked.length ? stocked : live;
  const unstopped = hoped.filter((one) => !one.stopped);
  const openings = (unstopped.length ? unstopped : hoped).map((one) => msOf(one.opens_at) || 0);
  const until = Math.max(lineOpening(board), Math.min(...openings));
  const fallbacks = fallbacksOf(situation);
  const news = sentences(...mine.map((one) => newsOf(one, situation)));
  if (!live.length) {
    const head = t(mine.length && mine.every(isCalledOff) ? "choiceCalledOff" : "choiceClosed");
    return { head, text: sentences(news, t("keepPlaceInCase")), fallbacks };
  }

  const isSoon = (/** @type {number} */ at) => at - time < NEAR_MS;
  const ttl = board.offer_ttl_ms ?? Math.min(...live.map((one) => one.hold_ttl_ms ?? 0));
  const waits = ttl ? t("offerWaits", { span: spanText(ttl) }) : t("orderAtTurn");
  const stay = t(isSoon(until) ? "keepOpen" : "mayClose", { time: timeText(until), waits });
  // While one of her choices is paused, the line holds back the others too.
  const stop = sale.stopped ? sale : (stocked.find(isPaused) ?? (unstopped.length ? undefined : stocked[0]));
  if (stop && until <= time) {
    const head = stop === sale ? stopText(sale, "salePaused") : t(isPaused(stop) ? "choicePaused" : "choiceClosed");
    return { head, text: isPaused(stop) ? sentences(news, t("keepPlace"), stay) : sentences(news, t("keepPlaceInCase")), fallbacks };
  }

  const advice = sentences(stay, sale.stopped && stopText(sale, "pausedEarly"));
  if (board.draw && !board.draw.seed) {
    const details = [msOf(board.draw.draw_at) > time ? sameChance(board) : t("resultPending")];
    const [head, text] = [t(rank === undefined ? "inDraw" : "behindDraw"), sentences(news, advice)];
    return { head, text, until, fallbacks, number: crowd(board, 1), details, turn: isSoon(until) ? "near" : undefined };
  }
  if (rank === undefined) return { head: t("lineDrawn"), text: t("lookingUp") };

  const prospectsIn = (/** @type {NamedGoods[]} */ some) => prospectsOf(board, { choices: choices && some.map(({ sku }) => sku) });
  const prospects = prospectsIn(live);
  const wasInDraw = place.ticket < (board.draw?.drawn ?? 0);
  // Choices share the capacity of their sale, which counts nothing of stopped goods.
  const total = (/** @type {"available" | "held"} */ part) => Math.min(stop ? Infinity : board[part], sum(prospects, (one) => one[part]));
  const [available, held] = [total("available"), total("held")];
  const isShort = prospects.every((one) => roomOf(one) < quantity);
  const isScattered = isShort && prospects.some((one) => one.available >= quantity);
  const longest = isScattered && t("notTogether", { count: Math.max(...prospects.map(roomOf)) });
  const together = t("together", { count: quantity });
  // `final` speaks only of the places that the board has counted.
  if (prospects.every((one) => (one.final && isCounted(board, place)) || one.available + one.held === 0)) {
    if (hasTurn && !isScattered) return lookingUp;
    const head = available && isShort ? together : t(wasInDraw ? "notDrawn" : board.available ? "choiceSoldOut" : "soldOut");
    const gone = wasInDraw && choices && t("choicesGone", { count: prospects.length });
    const why = longest || (available ? t("onlyLeft", { count: available }) : gone);
    return { head, text: sentences(news, why, ...(fallbacks.length ? [] : [t("hopeless"), t("keepPlace")])), until, fallbacks };
  }

  const before = mostAhead(board, place, rank);
  // A presale sells before the line does.
  const early = sum(sale.presales ?? [], (presale) => (msOf(presale.closes_at) > time ? presale.available : 0));
  const needed = early + before * board.max_quantity + quantity;
  const enough = prospectsIn(unstopped).filter((one) => needed <= one.available);
  // Those before may take any seats, so a party can count only on one row that is long enough for all.
  const isSure = enough.some((one) => quantity === 1 || needed <= roomOf(one));
  // Those who wait for her goods may get another of their choices instead.
  const supply = (/** @type {Prospect} */ one) =>
    sum(board.choices ?? [board], (other) => Math.min(other.available + other.held, other === one ? Infinity : other.waiting));
  const isOutOfReach = wasInDraw && !enough.length && prospects.every((one) => leastAhead(board, rank, one) >= supply(one));
  const wasPassed = choices ? prospects.some((one) => one.available > 0 || (one.served_to ?? -1) > rank) : true;
  const needsMore = isScattered || (quantity > 1 && rank < board.front && isShort && wasPassed);
  const result = t(!wasInDraw ? "inLine" : isShort || isOutOfReach ? "notDrawnYet" : enough.length ? "drawn" : "inLine");
  const doubt = !isSure && t(isOutOfReach ? "outOfReach" : enough.length ? "ifTogether" : "notCertain", { count: quantity });
  const at = Math.max(until, pacedTurn(situation, rank));
  const isNear = isSoon(at) && prospects.some((one) => leastAhead(board, rank, one) < one.available + one.held);
  const isResult = wasInDraw && !isShort && (isOutOfReach || enough.length || !fallbacks.length);
  return {
    head: needsMore ? together : result,
    text: sentences(news, longest, !before && !available && t("firstButHeld"), isResult && doubt, advice),
    until,
    fallbacks,
    // "You are next" would promise too much while too few are free for her, or a choice does not sell.
    number: before ? t("ahead", { count: before }) : isShort || news ? "" : t("next"),
    progress: (rank - before) / rank,
    turn: isNear ? "near" : undefined,
    details: [
      available && !prospects.some((one) => one.unlimited) && t("inStock", { count: available }),
      held && t("onlyHeld", { count: held }),
      at > time ? t(at > until ? "notBeforePaced" : "notBefore", { time: timeText(at) }) : isNear && t("anyMoment"),
      !isResult && doubt,
    ],
  };
}

/** What holds for one of her choices, but not for the whole sale. @param {NamedGoods} goods @param {Situation} situation */
function newsOf(goods, { sale, board, time }) {
  const [{ name }, opening] = [goods, msOf(goods.opens_at)];
  if (isOver(goods, time)) return t("goodsState", { name, state: endText(goods) });
  return sentences(
    goods.stopped && !sale.stopped && t("goodsState", { name, state: stopText(goods, "optionPaused") }),
    opening > Math.max(time, lineOpening(board)) && t("goodsOpen", { name, time: whenText(opening) }),
  );
}
