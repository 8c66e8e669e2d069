// What the page says about a line: only what the board proves.

import { msOf, now } from "./clock.js";
import { holdings } from "./holdings.js";
import { sentences, spanText, t, timeText, whenText } from "./language.js";
import { isAside, join, mayBeServed, prospectsOf } from "./line.js";
import { allGoods, chosenGoods, goodsName, goodsOf, isOver, isPaused, stopText } from "./sale.js";
import { session } from "./session.js";
import { myPlace, page } from "./state.js";
import { earliestTurn, isCounted, isSoon, lineOpening, mostAhead } from "./turn.js";

/** @import { Availability, Board, KeptPlace, Moment, Prospect } from "./types.js" */

/** Only a node knows the offer, and it asks for a token. @returns {Moment} */
function lookingUp() {
  const isStuck = session.state === "failing";
  return { head: t(isStuck ? "turnMayHaveCome" : "oneMoment"), text: t(isStuck ? "needsSignIn" : "lookingUp"), turn: "urgent" };
}

/** @param {Board} board */
const sameChance = (board) => t("sameChance", { time: timeText(msOf(board.draw?.draw_at)) });

/** @param {Board} board @param {number} least A cached board may not count this buyer yet. */
function crowd(board, least = 0) {
  if (!board.waiting && !least) {
    if (board.available) return board.unlimited ? "" : t("inStock", { count: board.available });
    return board.held ? t("onlyHeld", { count: board.held }) : "";
  }
  const people = t("peopleWait", { count: Math.max(board.waiting, least) });
  if (board.unlimited) return t("crowdOnly", { people });
  const units = board.available || !board.held ? t("units", { count: board.available }) : t("heldUnits", { count: board.held });
  return t("crowd", { people, units });
}

/** For a visitor without a waiting place. @param {Availability} sale @param {Board} board @returns {Moment} */
export function outsideLine(sale, board) {
  const isChosen = chosenGoods().length > 0;
  const offer = (/** @type {string} */ go) => ({ go: isChosen ? go : t("chooseFirst"), action: isChosen ? join : undefined, choice: true });
  const paused = sale.stopped && stopText(sale, "pausedJoin");
  const ends = msOf(board.draw?.draw_at);
  // Nobody who was removed can enter an open draw. Otherwise only the cluster knows whether the removal is for good.
  if (myPlace()?.fate === "removed") return { head: t("removed"), ...(ends > now() ? {} : offer(t("askToJoin"))) };
  const head = t("joinDraw");
  if (ends > now()) return { head, text: sentences(crowd(board), sameChance(board), paused), until: ends, ...offer(head) };
  // Only the cluster knows whether this visitor has joined on another device.
  const isSure = session.state === "guest" || holdings.areKnown;
  const elsewhere = !isSure && t(session.state === "in" ? "joinedElsewhere" : "joinedSignIn");
  if (sale.final) {
    const others = board.waiting && t("crowdOnly", { people: t("peopleWait", { count: board.waiting }) });
    const text = sentences(others, t("hopeless"), elsewhere);
    return { head: t("soldOut"), text, ...offer(t("joinLine")) };
  }
  const until = lineOpening(board);
  const rule = t(board.draw ? (isSure ? "drawClosedYou" : "drawClosed") : "firstCome");
  const text = sentences(crowd(board), rule, until > now() && t("opensAt", { time: whenText(until) }), paused, elsewhere);
  return { head: t("soldInTurn"), text, until, ...offer(t("joinLine")) };
}

/** @param {Availability} sale @param {Board} board @param {KeptPlace} place @returns {Moment} */
export function insideLine(sale, board, place) {
  const names = place.choices?.map(goodsName).join(t("orElse"));
  const terms = sentences(names && t("yourChoices", { names }), place.quantity > 1 && t("yourQuantity", { count: place.quantity }));
  return { ...waitingMoment(sale, board, place), terms, place };
}

/** @param {Availability} sale @param {Board} board @param {KeptPlace} place @returns {Moment} */
function waitingMoment(sale, board, place) {
  if (mayBeServed(board, place) && !isAside(place)) return lookingUp();
  if (isOver(sale)) return { head: t("saleClosed"), text: t("keepPlaceInCase") };
  const until = lineOpening(board);
  const holdTimes = allGoods().flatMap(({ sku, hold_ttl_ms = 0 }) => (place.choices?.includes(sku) === false ? [] : [hold_ttl_ms]));
  const ttl = board.offer_ttl_ms ?? (holdTimes.length ? Math.min(...holdTimes) : 0);
  const waits = ttl ? t("offerWaits", { span: spanText(ttl) }) : t("orderAtTurn");
  const stay = until > now() ? t("mayClose", { time: timeText(until), waits }) : t("keepOpen", { waits });
  if (sale.stopped && until <= now()) {
    return { head: stopText(sale, "salePaused"), text: isPaused(sale) ? sentences(t("keepPlace"), stay) : t("keepPlaceInCase") };
  }
  const advice = sentences(stay, sale.stopped && stopText(sale, "pausedEarly"));
  if (board.draw && !board.draw.seed) {
    const stage = msOf(board.draw.draw_at) > now() ? sameChance(board) : t("resultPending");
    const head = t(place.rank === undefined ? "inDraw" : "behindDraw");
    return { head, text: sentences(crowd(board, 1), stage, advice), until, turn: isSoon(until) ? "near" : undefined };
  }
  if (place.rank === undefined) return { head: t("lineDrawn"), text: t("lookingUp") };
  return { until, ...rankMoment(board, place, place.rank, advice) };
}

/** @param {Board} board @param {KeptPlace} place @param {number} rank @param {string} advice @returns {Moment} */
function rankMoment(board, place, rank, advice) {
  const prospects = prospectsOf(board, place);
  const { quantity } = place;
  const wasInDraw = place.ticket < (board.draw?.drawn ?? 0);
  const { at, isPaced, isNear } = earliestTurn(board, place, rank);
  const turn = isNear ? "near" : undefined;
  // `final` speaks only of the places that the board has counted.
  const isHopeless = prospects.every((one) => (one.final && isCounted(board, place)) || one.available + one.held === 0);
  const isShort = prospects.every((one) => Math.min(one.available, one.together ?? quantity) < quantity);
  // Enough seats are free, but scattered.
  if (isShort && prospects.some((one) => one.available >= quantity)) {
    const longest = t("notTogether", { count: Math.max(...prospects.map((one) => one.together ?? 0)) });
    const outlook = isHopeless ? sentences(t("hopeless"), t("keepPlace")) : advice;
    return { head: t("together", { count: quantity }), text: sentences(longest, outlook), turn: isHopeless ? undefined : turn };
  }
  if (isHopeless) {
    if (mayBeServed(board, place)) return lookingUp();
    const head = t(wasInDraw ? "notDrawn" : "soldOut");
    const gone = place.choices && t("choicesGone", { count: prospects.length });
    return { head, text: sentences(gone, t("hopeless"), t("keepPlace"), othersLeft(board, place)) };
  }
  // Choices share the capacity of their sale.
  const total = (/** @type {"available" | "held"} */ part) => Math.min(board[part], prospects.reduce((sum, one) => sum + one[part], 0));
  const back = t("mayComeBack", { count: total("held") });
  const wasPassed = place.choices ? prospects.some((one) => one.available > 0 || (one.served_to ?? -1) > rank) : true;
  if (quantity > 1 && rank < board.front && isShort && wasPassed) {
    return { head: t("together", { count: quantity }), text: sentences(t("tooFewFree", { back }), advice), turn };
  }
  const before = mostAhead(board, place, rank);
  // Those before may take any seats, so a party can count only on one row that is long enough for all.
  const sure = (/** @type {Prospect} */ one) => Math.min(one.available, quantity > 1 ? (one.together ?? Infinity) : Infinity);
  const isEnough = prospects.some((one) => (before + 1) * board.max_quantity <= sure(one));
  const ahead = before ? t("ahead", { count: before }) : t("next");
  const units = t("units", { count: total("available") + total("held") });
  const supply = prospects.some((one) => one.unlimited) ? "aheadOnly" : total("available") ? "aheadFor" : "aheadBack";
  const when = at > now() ? t(isPaced ? "notBeforePaced" : "notBefore", { time: timeText(at) }) : isNear && t("anyMoment");
  const outlook = sentences(t(supply, { ahead, units, back }), when, !isEnough && t("notCertain"));
  const text = sentences(outlook, advice, isShort && othersLeft(board, place));
  const progress = rank ? (rank - before) / rank : undefined;
  return { head: t(wasInDraw && isShort ? "notDrawnYet" : "inLine"), text, progress, turn };
}

/** The goods that she did not choose, and that all who wait for them would not use up. @param {Board} board @param {KeptPlace} place */
function othersLeft({ choices = [], max_quantity }, place) {
  const isOpen = (/** @type {string} */ sku) => [goodsOf(sku)].some((goods) => goods && !goods.stopped && !isOver(goods));
  const left = choices.filter(({ sku, available, waiting }) => available > waiting * max_quantity && !place.choices?.includes(sku));
  const names = left.flatMap(({ sku }) => (isOpen(sku) ? goodsName(sku) : []));
  return names.length > 0 && t("othersLeft", { count: names.length, names: names.join(", ") });
}

/** How the buyer's last place ended, if no order says so. @param {boolean} hasOrders */
export function placeNote(hasOrders) {
  const { status, fate } = (page.board && myPlace()) ?? {};
  if (status === "left") return t(fate === "removed" || fate === "refused" ? "placeEnded" : "placeLeft");
  if (status === "over_limit") return t("placeOverLimit");
  return status === "served" && !hasOrders ? t("placeServedEarlier") : "";
}
