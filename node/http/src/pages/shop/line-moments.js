// What the page says about a line to a visitor, and around the place of a waiting buyer.

import { msOf, now } from "./clock.js";
import { stopText } from "./goods.js";
import { holdings, myUnits } from "./holdings.js";
import { counted, sentences, t, whenText } from "./language.js";
import { isAside, join, mayBeServed } from "./line.js";
import { allGoods, chosenGoods, goodsName, priceOf } from "./sale.js";
import { session } from "./session.js";
import { myPlace, page } from "./state.js";
import { lineOpening } from "./turn.js";
import { crowd, sameChance, waitingMoment } from "./waiting.js";

/** @import { Availability, Board, KeptPlace, Moment } from "./types.js" */

/** Whether the number of the draw is only the merchant's word. Nodes check a round of drand. @param {Board} board */
export const isTyped = ({ draw, beacon_format }) =>
  draw?.beacon && !(beacon_format === "hex:96" && /^drand:quicknet:\d+$/.test(draw.beacon));

/** @param {Board} board */
const typedText = (board) => isTyped(board) && t(board.draw?.seed ? "wasTyped" : "willBeTyped", { beacon: board.draw?.beacon ?? "" });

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
  const goods = allGoods().map((one) => ({ ...one, name: goodsName(one.sku), price: priceOf(one) }));
  const known = { hasTurn: mayBeServed(board, place), isAside: isAside(place), isSignInFailing: session.state === "failing" };
  const { details = [], ...shown } = waitingMoment({ place, goods, sale, board, time: now(), ...known });
  const receipt = t("ticket", { ticket: String(place.ticket), receipt: place.receipt });
  return { ...shown, terms, place, untilWhat: t("opensIn"), details: [...details, typedText(board), receipt] };
}

/** How the buyer's last place ended, if no order says so. @param {boolean} hasOrders */
export function placeNote(hasOrders) {
  const { status, fate } = (page.board && myPlace()) ?? {};
  if (status === "left") return t(fate === "removed" || fate === "refused" ? "placeEnded" : "placeLeft");
  if (status === "over_limit") return t("placeOverLimit");
  return status === "served" && !hasOrders ? t(holdings.areKnown && !myUnits() ? "turnMissed" : "placeServedEarlier") : "";
}
