// What the page says about a line: only what the board proves.
//
// A waiting buyer gets one large number, and one sentence that says what to do. Everything else belongs into `details`.

import { msOf, now } from "./clock.js";
import { fallbacksOf, roomOf } from "./fallbacks.js";
import { holdings } from "./holdings.js";
import { counted, sentences, spanText, t, timeText, unitsText, whenText } from "./language.js";
import { isAside, join, mayBeServed, prospectsOf } from "./line.js";
import { allGoods, chosenGoods, goodsName, isOver, isPaused, stopText } from "./sale.js";
import { session } from "./session.js";
import { myPlace, page } from "./state.js";
import { earliestTurn, isCounted, isSoon, lineOpening, mostAhead } from "./turn.js";

/** @import { Availability, Board, KeptPlace, Moment } from "./types.js" */

/** Only a node knows the offer, and it asks for a token. @returns {Moment} */
function lookingUp() {
  const isStuck = session.state === "failing";
  return { head: t(isStuck ? "turnMayHaveCome" : "oneMoment"), text: t(isStuck ? "needsSignIn" : "lookingUp"), turn: "urgent" };
}

/** @param {Board} board */
const sameChance = (board) => t("sameChance", { time: timeText(msOf(board.draw?.draw_at)) });

/** Whether the number of the draw is only the merchant's word. Nodes check a round of drand. @param {Board} board */
export const isTyped = ({ draw, beacon_format }) =>
  draw?.beacon && !(beacon_format === "hex:96" && /^drand:quicknet:\d+$/.test(draw.beacon));

/** @param {Board} board */
const typedText = (board) => isTyped(board) && t(board.draw?.seed ? "wasTyped" : "willBeTyped", { beacon: board.draw?.beacon ?? "" });

/** @param {Board} board @param {number} least A cached board may not count this buyer yet. */
function crowd(board, least = 0) {
  if (!board.waiting && !least) {
    if (board.available) return board.unlimited ? "" : t("inStock", { count: board.available });
    return board.held ? t("onlyHeld", { count: board.held }) : "";
  }
  const people = t("peopleWait", { count: Math.max(board.waiting, least) });
  if (board.unlimited) return t("crowdOnly", { people });
  const units = board.available || !board.held ? unitsText(board.available) : counted("heldUnits", board.held);
  return t("crowd", { people, units });
}

/** For a visitor without a waiting place. @param {Availability} sale @param {Board} board @returns {Moment} */
export function outsideLine(sale, board) {
  const isChosen = chosenGoods().length > 0;
  const open = { action: isChosen ? join : undefined, choice: true, details: [typedText(board)] };
  const offer = (/** @type {string} */ go) => ({ ...open, go: isChosen ? go : t("chooseFirst") });
  const paused = sale.stopped && stopText(sale, "pausedJoin");
  const ends = msOf(board.draw?.draw_at);
  // Nobody who was removed can enter an open draw. Otherwise only the cluster knows whether the removal is for good.
  if (myPlace()?.fate === "removed") return { head: t("removed"), ...(ends > now() ? {} : offer(t("askToJoin"))) };
  const head = t("joinDraw");
  const chance = ends > now() && sentences(crowd(board), sameChance(board), paused);
  if (chance) return { head, text: chance, until: ends, untilWhat: t("drawClosesIn"), ...offer(head) };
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
  return { head: t("soldInTurn"), text, until, untilWhat: t("opensIn"), ...offer(t("joinLine")) };
}

/** @param {Availability} sale @param {Board} board @param {KeptPlace} place @returns {Moment} */
export function insideLine(sale, board, place) {
  const names = place.choices?.map(goodsName).join(t("orElse"));
  const terms = sentences(names && t("yourChoices", { names }), place.quantity > 1 && counted("yourQuantity", place.quantity));
  const { details = [], ...shown } = waitingMoment(sale, board, place);
  const receipt = t("ticket", { ticket: String(place.ticket), receipt: place.receipt });
  return { ...shown, terms, place, untilWhat: t("opensIn"), details: [...details, typedText(board), receipt] };
}

/** @param {Availability} sale @param {Board} board @param {KeptPlace} place @returns {Moment} */
function waitingMoment(sale, board, place) {
  if (mayBeServed(board, place) && !isAside(place)) return lookingUp();
  if (isOver(sale)) return { head: t("saleClosed"), text: t("keepPlaceInCase") };
  const until = lineOpening(board);
  const holdTimes = allGoods().flatMap(({ sku, hold_ttl_ms = 0 }) => (place.choices?.includes(sku) === false ? [] : [hold_ttl_ms]));
  const ttl = board.offer_ttl_ms ?? (holdTimes.length ? Math.min(...holdTimes) : 0);
  const waits = ttl ? t("offerWaits", { span: spanText(ttl) }) : t("orderAtTurn");
  const stay = t(isSoon(until) ? "keepOpen" : "mayClose", { time: timeText(until), waits });
  const fallbacks = fallbacksOf(board, place);
  if (sale.stopped && until <= now()) {
    return { head: stopText(sale, "salePaused"), text: isPaused(sale) ? sentences(t("keepPlace"), stay) : t("keepPlaceInCase"), fallbacks };
  }
  const advice = { text: sentences(stay, sale.stopped && stopText(sale, "pausedEarly")), until, fallbacks };
  if (board.draw && !board.draw.seed) {
    const stage = msOf(board.draw.draw_at) > now() ? sameChance(board) : t("resultPending");
    const head = t(place.rank === undefined ? "inDraw" : "behindDraw");
    return { ...advice, head, number: crowd(board, 1), details: [stage], turn: isSoon(until) ? "near" : undefined };
  }
  if (place.rank === undefined) return { head: t("lineDrawn"), text: t("lookingUp") };
  return { ...advice, ...rankMoment(board, place, place.rank, advice) };
}

/** @param {Board} board @param {KeptPlace} place @param {number} rank @param {Partial<Moment>} advice @returns {Moment} */
function rankMoment(board, place, rank, { text, fallbacks }) {
  const prospects = prospectsOf(board, place);
  const { quantity } = place;
  const wasInDraw = place.ticket < (board.draw?.drawn ?? 0);
  const { at, isPaced, isNear } = earliestTurn(board, place, rank);
  // Choices share the capacity of their sale.
  const total = (/** @type {"available" | "held"} */ part) => Math.min(board[part], prospects.reduce((sum, one) => sum + one[part], 0));
  const [available, held] = [total("available"), total("held")];
  const isShort = prospects.every((one) => roomOf(one) < quantity);
  const isScattered = isShort && prospects.some((one) => one.available >= quantity);
  const longest = isScattered && t("notTogether", { count: Math.max(...prospects.map(roomOf)) });
  const together = t("together", { count: quantity });
  // `final` speaks only of the places that the board has counted.
  if (prospects.every((one) => (one.final && isCounted(board, place)) || one.available + one.held === 0)) {
    if (mayBeServed(board, place) && !isScattered) return lookingUp();
    const head = available && isShort ? together : t(wasInDraw ? "notDrawn" : board.available ? "choiceSoldOut" : "soldOut");
    const gone = wasInDraw && place.choices && t("choicesGone", { count: prospects.length });
    const why = longest || (available ? t("onlyLeft", { count: available }) : gone);
    return { head, text: sentences(why, ...(fallbacks?.length ? [] : [t("hopeless"), t("keepPlace")])) };
  }
  const before = mostAhead(board, place, rank);
  // Those before may take any seats, so a party can count only on one row that is long enough for all.
  const isEnough = prospects.some((one) => (before + 1) * board.max_quantity <= (quantity > 1 ? roomOf(one) : one.available));
  const wasPassed = place.choices ? prospects.some((one) => one.available > 0 || (one.served_to ?? -1) > rank) : true;
  const needsMore = isScattered || (quantity > 1 && rank < board.front && isShort && wasPassed);
  return {
    head: needsMore ? together : t(wasInDraw && isShort ? "notDrawnYet" : "inLine"),
    text: sentences(longest, !before && !available && t("firstButHeld"), text),
    // "You are next" would promise too much while too few are free for her.
    number: before ? t("ahead", { count: before }) : isShort ? "" : t("next"),
    progress: (rank - before) / rank,
    turn: isNear ? "near" : undefined,
    details: [
      available && !prospects.some((one) => one.unlimited) && t("inStock", { count: available }),
      held && t("onlyHeld", { count: held }),
      at > now() ? t(isPaced ? "notBeforePaced" : "notBefore", { time: timeText(at) }) : isNear && t("anyMoment"),
      !isEnough && t("notCertain"),
    ],
  };
}

/** How the buyer's last place ended, if no order says so. @param {boolean} hasOrders */
export function placeNote(hasOrders) {
  const { status, fate } = (page.board && myPlace()) ?? {};
  if (status === "left") return t(fate === "removed" || fate === "refused" ? "placeEnded" : "placeLeft");
  if (status === "over_limit") return t("placeOverLimit");
  return status === "served" && !hasOrders ? t("placeServedEarlier") : "";
}
