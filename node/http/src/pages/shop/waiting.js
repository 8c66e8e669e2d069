// What the page says to a waiting buyer: only what the board proves about her own goods. It reads nothing but its argument and the texts.
//
// She gets one large number, and a text that says what to do. Everything else belongs into `details`.

import { msOf } from "./clock.js";
import { fallbacksOf } from "./fallbacks.js";
import { endText, isCalledOff, isOver, isPaused, stopText } from "./goods.js";
import { counted, sentences, spanText, t, timed, timeText, unitsText, whenText } from "./language.js";
import { allProspects, isCounted, leastAhead, lineOpening, mostAhead, pacedTurn, prospectsOf, roomOf, sum } from "./turn.js";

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

/** A presale may be sold out while the sale is not. @param {Pick<Situation, "sale" | "board">} situation */
export const soldOutTexts = ({ sale, board }) =>
  board.presale ? [t("presaleGone"), timed("everybodyAt", msOf(sale.opens_at))] : [t("soldOut"), t("hopeless")];

/** Goods that open with their sale open with the line of its presale. @param {Situation} situation @returns {Situation} */
function inPhase(situation) {
  const { goods, sale, board } = situation;
  const { opens_at, state } = board;
  const early = (/** @type {NamedGoods} */ one) => ({ ...one, opens_at, state: one.state === "closed" ? one.state : state });
  return { ...situation, goods: goods.map((one) => (board.presale && one.opens_at === sale.opens_at ? early(one) : one)) };
}

/**
 * The first case that applies decides. Its button, if any, asks to stay for the waiting list.
 * @param {Situation} given @returns {Moment}
 */
export function waitingMoment(given) {
  const situation = inPhase(given);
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
  if (msOf(board.closes_at) <= time) return { head: t("presaleOver"), text: t("noHeadStart") };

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

  const list = board.waiting_list;
  const go = list && !place.stays ? t("stay") : "";
  const ifStaying = go && t("ifStaying");
  if (go && (list?.began_at || place.fate === "lapsed")) return { head: t("listBegun"), text: sentences(news, ifStaying), go };

  const isSoon = (/** @type {number} */ at) => at - time < NEAR_MS;
  // A sale has no time of its own.
  const ownTtl = Math.min(...live.flatMap((one) => one.hold_ttl_ms ?? goods.flatMap((other) => other.hold_ttl_ms ?? [])));
  const ttl = Math.max(board.offer_ttl_ms ?? ownTtl, (list?.began_at && list.offer_ttl_ms) || 0);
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
  const prospectsIn = (/** @type {NamedGoods[]} */ some) => prospectsOf(board, { choices: choices && some.map(({ sku }) => sku) });
  const prospects = prospectsIn(live);
  // The board lists an inner sale only once somebody has chosen it.
  const isUnlisted = prospects.length < live.length && !isCounted(board, place);
  if (rank === undefined || isUnlisted) return { head: t(isUnlisted ? "inLine" : "lineDrawn"), text: t("lookingUp") };
  // Another night may be paused that competes with hers.
  if (until <= time && prospects.length && prospects.every((one) => one.held_back)) {
    return { head: t("choicePaused"), text: sentences(news, t("keepPlace"), stay), fallbacks };
  }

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
    const [soldOut, hope] = soldOutTexts(situation);
    const head = available && isShort ? together : wasInDraw ? t("notDrawn") : board.available ? t("choiceSoldOut") : soldOut;
    const gone = wasInDraw && choices && t("choicesGone", { count: prospects.length });
    const why = longest || (available ? t("onlyLeft", { count: available }) : gone);
    const keeps = place.stays ? stay : ifStaying || (!fallbacks.length && !board.presale && t("keepPlace"));
    return { head, text: sentences(news, why, !fallbacks.length && hope, keeps), until, fallbacks, go };
  }

  const before = mostAhead(board, place, rank);
  // Other presales sell before the line does, or beside it.
  const early = sum(sale.presales ?? [], ({ name, opens_at, closes_at, available }) =>
    msOf(closes_at) > time && name !== board.presale && !(msOf(opens_at) >= msOf(board.closes_at)) ? available : 0,
  );
  const needed = early + before * board.max_quantity + quantity;
  const enough = prospectsIn(unstopped).filter((one) => needed <= one.available || rank < (one.cutoff ?? 0));
  // Those before may take any seats, so a party can count only on one row that is long enough for all.
  const isSure = enough.some((one) => quantity === 1 || needed <= (one.together ?? Infinity));
  // Those who wait for her goods may get another of their choices instead.
  const supply = (/** @type {Prospect} */ one) =>
    sum(allProspects(board), (other) => Math.min(other.available + other.held, other === one ? Infinity : other.waiting));
  const isMissed = (/** @type {Prospect} */ one) => rank >= (one.cutoff ?? Infinity) || leastAhead(board, rank, one) >= supply(one);
  const isOutOfReach = wasInDraw && !enough.length && prospects.every(isMissed);
  const mayMiss = isShort || isOutOfReach;
  const wasPassed = choices ? prospects.some((one) => one.available > 0 || (one.served_to ?? -1) > rank) : true;
  const needsMore = isScattered || (quantity > 1 && rank < board.front && isShort && wasPassed);
  const result = t(!wasInDraw ? "inLine" : mayMiss ? "notDrawnYet" : enough.length ? "drawn" : "inLine");
  const doubt = !isSure && t(isOutOfReach ? "outOfReach" : enough.length ? "ifTogether" : "notCertain", { count: quantity });
  const at = Math.max(until, pacedTurn(situation, rank));
  const isNear = isSoon(at) && prospects.some((one) => leastAhead(board, rank, one) < one.available + one.held);
  const isResult = wasInDraw && !isShort && (isOutOfReach || enough.length || !fallbacks.length);
  return {
    head: needsMore ? together : result,
    text: sentences(news, longest, !before && !available && t("firstButHeld"), isResult && doubt, advice, mayMiss && ifStaying),
    go: mayMiss ? go : "",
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
