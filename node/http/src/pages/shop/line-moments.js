// What the page says about a line to a visitor, and around the place of a waiting buyer.

import { grouped } from "./basket.js";
import { msOf, now } from "./clock.js";
import { categoryOf, stopText } from "./goods.js";
import { holdings, myUnits } from "./holdings.js";
import { counted, sentences, t, timed } from "./language.js";
import { isAside, join, mayBeServed } from "./line.js";
import { allGoods, allSkus, chosenGoods, goodsOf, optionName, options, priceOf } from "./sale.js";
import { session } from "./session.js";
import { myPlace, page, placeIn } from "./state.js";
import { lineOpening } from "./turn.js";
import { crowd, sameChance, soldOutTexts, waitingMoment } from "./waiting.js";

/** @import { Availability, Board, KeptPlace, Moment } from "./types.js" */

/** Whether the number of the draw is only the merchant's word. Nodes check a round of drand. @param {Board} board */
export const isTyped = ({ draw, beacon_format }) =>
  draw?.beacon && !(beacon_format === "hex:96" && /^drand:quicknet:\d+$/.test(draw.beacon));

/** @param {Board} board */
const typedText = (board) => isTyped(board) && t(board.draw?.seed ? "wasTyped" : "willBeTyped", { beacon: board.draw?.beacon ?? "" });

/** Says which phase the line is of. @param {Board} board */
export const phaseText = ({ closes_at }) => msOf(closes_at) > now() && timed("inPresale", msOf(closes_at));

/** For a visitor without a waiting place. @param {Availability} sale @param {Board} board @returns {Moment} */
export function outsideLine(sale, board) {
  if (msOf(board.closes_at) <= now()) return { head: t("presaleOver") };
  const isChosen = chosenGoods().length > 0;
  const open = { action: isChosen ? join : undefined, choice: true, details: [typedText(board)] };
  const kinds = grouped(allGoods(), categoryOf).some((same) => same[1]) && t("kindsLater");
  const offer = (/** @type {string} */ go) => ({ ...open, go: isChosen ? go : t("chooseFirst") });
  const paused = sale.stopped && stopText(sale, "pausedJoin");
  const ends = msOf(board.draw?.draw_at);
  // Nobody who was removed can enter an open draw. Otherwise only the cluster knows whether the removal is for good.
  if (myPlace()?.fate === "removed") return { head: t("removed"), ...(ends > now() ? {} : offer(t("askToJoin"))) };
  const begins = msOf(board.joins_at);
  if (begins > now()) {
    const text = sentences(board.draw ? sameChance(board) : t("firstCome"), kinds, session.buyer && t("wakesUp"));
    return { head: timed("joinFrom", begins), text, until: begins, go: t("notOpenYet"), choice: true };
  }
  const head = t("joinDraw");
  const chance = ends > now() && sentences(crowd(board), sameChance(board), kinds, paused);
  if (chance) return { head, text: chance, until: ends, untilWhat: t("drawClosesIn"), ...offer(head) };
  // Only the cluster knows whether this visitor has joined on another device.
  const isSure = session.state === "guest" || holdings.areKnown;
  const elsewhere = !isSure && t(session.state === "in" ? "joinedElsewhere" : "joinedSignIn");
  const go = t(board.waiting_list?.began_at ? "joinList" : "joinLine");
  if (board.presale ? !board.available && !board.held && !sale.stopped : sale.final) {
    const [head, hope] = soldOutTexts({ sale, board });
    const others = board.waiting && t("crowdOnly", { people: t("peopleWait", { count: board.waiting }) });
    return { head, text: sentences(others, hope, elsewhere), ...offer(go) };
  }
  const until = lineOpening(board);
  const rule = t(board.draw ? (isSure ? "drawClosedYou" : "drawClosed") : "firstCome");
  const opens = until > now() && timed(board.presale ? "presaleOpensAt" : "opensAt", until);
  const text = sentences(crowd(board), rule, opens, kinds, paused, elsewhere);
  return { head: t("soldInTurn"), text, until, untilWhat: t("opensIn"), ...offer(go) };
}

/**
 * For a place that waits, or that has lapsed and can wait again.
 * @param {Availability} sale @param {Board} board @param {KeptPlace} place @returns {Moment | undefined}
 */
export function insideLine(sale, board, place) {
  const isWaiting = place.status === "waiting";
  if (!isWaiting && (place.fate !== "lapsed" || place.line_number !== board.number)) return undefined;
  const names = place.choices?.map(optionName).join(t("orElse"));
  const wishes = [names && t("yourChoices", { names }), place.quantity > 1 && counted("yourQuantity", place.quantity)];
  const terms = sentences(phaseText(board), ...wishes, place.stays && t("stays"));
  const offered = options();
  const goods = allSkus()
    .filter((one) => offered.includes(one) || place.choices?.includes(one.sku))
    .map((one) => ({ ...one, name: optionName(one.sku), price: goodsOf(one.sku) ? priceOf(one) : "" }));
  const known = { hasTurn: isWaiting && mayBeServed(board, place), isAside: isAside(place), isSignInFailing: session.state === "failing" };
  const { details = [], ...shown } = waitingMoment({ place, goods, sale, board, time: now(), ...known });
  if (!isWaiting && !shown.go) return undefined;
  const action = shown.go && !known.isSignInFailing ? () => join(place) : undefined;
  const receipt = t("ticket", { ticket: String(place.ticket), receipt: place.receipt });
  return { ...shown, action, terms, place, untilWhat: t("opensIn"), details: [...details, typedText(board), receipt] };
}

/** How the buyer's last place ended, if no order says so. @param {boolean} hasOrders */
export function placeNote(hasOrders) {
  const { status, fate } = (page.board && myPlace()) ?? {};
  if (!status && !hasOrders && placeIn(session.presale)?.status === "waiting" && session.presale) return t("noHeadStart");
  if (status === "left") return t(fate === "removed" || fate === "refused" ? "placeEnded" : "placeLeft");
  if (status === "over_limit") return t("placeOverLimit");
  return status === "served" && !hasOrders ? t(holdings.areKnown && !myUnits() ? "turnMissed" : "placeServedEarlier") : "";
}
