// Decides what the page says and offers: first the buyer's own orders, then her place, then the sale.

import { byButton, presaleText } from "./button-moments.js";
import { msOf, now } from "./clock.js";
import { isCalledOff, isOver } from "./goods.js";
import { holdings, myUnits } from "./holdings.js";
import { countdown, counted, sentences, t, timed, timeText } from "./language.js";
import { insideLine, outsideLine, phaseText, placeNote } from "./line-moments.js";
import { changeMoment } from "./offer.js";
import { isOffer, pay, standsStill, unitsIn, urgentHold } from "./orders.js";
import { buy } from "./purchase.js";
import { allGoods, goodsName, goodsOf, hasLine, isTrain, limitNow, usablePresale } from "./sale.js";
import { session } from "./session.js";
import { shop } from "./settings.js";
import { myOrders, myPlace, myPurchase, page, waitingPlace } from "./state.js";

/** @import { KeptOrder, Moment, Order } from "./types.js" */

/** An opening after this is no date: the console keeps a draft closed by it. */
const NO_DATE = Date.UTC(9000, 0);
/** A hold that lasts longer shows the time of its end, and lets the phone sleep. */
const LONG_HOLD_MS = 3600000;

const isLong = (/** @type {Order} */ hold) => msOf(hold.expires_at) > now() + LONG_HOLD_MS;

/** @returns {Moment} */
export function moment() {
  const { sale, board } = page;
  const { since } = myPurchase();
  const hold = urgentHold();
  if (since && (page.isBusy || !page.isReady)) return { head: t("ordering"), text: t("notTwice"), go: t("oneMoment") };
  if (!page.isReady) return { head: t("oneMoment") };
  if (hold && !isCalledOff(sale)) return { ...holdMoment(hold), turn: isOffer(hold) && !isLong(hold) ? "urgent" : undefined };
  if (since) return { head: t("mayHaveOrdered"), text: t("notTwice"), go: t("askAgain"), action: buy };
  const paid = myOrders().filter((order) => order.status === "confirmed");
  if (isCalledOff(sale)) return { head: t("calledOff"), text: sentences(t("nothingMore"), myOrders().length && t("askForRefund")) };
  const place = myPlace();
  const inside = sale && board && place && insideLine(sale, board, place);
  if (inside) return inside;
  if (paid.length && !(page.wantsMore && canOrderMore())) return paidMoment(paid);
  if (sale === null) return { head: t("notForSale"), text: t("checkLink") };
  if (!sale || (hasLine() && !board)) return { head: t("oneMoment") };
  if (isOver(sale)) return { head: t("saleClosed") };
  if (msOf(sale.opens_at) > NO_DATE && !usablePresale()) return { head: t("nothingYet"), text: t("keepsLooking") };
  const limit = limitNow();
  const terms = limit < Infinity ? t("limit", { count: limit }) : "";
  if (!board || !hasLine()) return { terms, ...forThisBuyer(byButton(sale)) };
  const early = msOf(usablePresale()?.opens_at);
  const presale = board.presale ? phaseText(board) : sentences(early > now() && timed("presaleFrom", early), presaleText());
  return { terms: sentences(terms, presale), ...forThisBuyer(outsideLine(sale, board)) };
}

/** What an order has, unless the page's title says it all. @param {Order} order */
export function contentOf({ lines }) {
  if (lines.length === 1 && lines[0].sku === page.sku) return "";
  if (lines.length === 1 && lines[0].quantity === 1) return goodsName(lines[0].sku);
  return lines.map(({ sku, quantity }) => `${quantity} × ${goodsName(sku)}`).join(", ");
}

const choiceText = (/** @type {Order} */ order) => contentOf(order) && t("yourGoods", { content: contentOf(order) });

/** Names the goods of these orders that are called off, if any. @param {Order[]} orders */
function calledOffText(orders) {
  const names = new Set(orders.flatMap(({ lines }) => lines.flatMap(({ sku }) => (isCalledOff(goodsOf(sku)) ? goodsName(sku) : []))));
  return names.size > 0 && t("goodsCalledOff", { names: [...names].join(", ") });
}

/** @param {KeptOrder} order @returns {Moment} */
function holdMoment(order) {
  const [isStill, off] = [standsStill(order), calledOffText([order])];
  if (off) return { head: t("cannotPay"), text: sentences(off, t("askForRefund")), order };
  const until = msOf(order.expires_at);
  // Only the cluster ends a hold. An outage or the shop may have moved its end.
  if (until <= now() && !isStill) return { head: t("mayBeHeld"), text: t("checkingOrder") };
  if (page.changing?.id === order.id) return changeMoment(order);
  const wasDrawn = (myPlace()?.ticket ?? Infinity) < (page.board?.draw?.drawn ?? 0);
  const button = shop.checkout() ? { go: t("payNow"), action: () => pay(order) } : { go: t("heldForYou") };
  const inTime = isLong(order) ? t("heldUntil", { time: timeText(until) }) : t(shop.checkout() ? "payInTime" : "heldInTime");
  const advice = isStill ? [t("standsStill"), shop.checkout() && t("payAnyway")] : [inTime];
  const text = sentences(isOffer(order) && t(wasDrawn ? "offerDrawn" : "offerTurn"), ...advice);
  const timer = isStill ? { figure: countdown(order.left || until - now(), 0) } : { until };
  const head = counted("yoursForNow", unitsIn([order]));
  return { head, text, terms: choiceText(order), order, untilWhat: t("timeLeft"), ...timer, ...button };
}

/** @param {KeptOrder[]} paid @returns {Moment} */
function paidMoment(paid) {
  const more = { go: t("orderMore"), action: () => Object.assign(page, { wantsMore: true }) };
  const terms = paid.length === 1 ? choiceText(paid[0]) : "";
  const head = counted("yours", unitsIn(paid));
  const off = calledOffText(paid);
  const text = sentences(t("confirmed", { count: paid.length }), off, off && t("askForRefund"));
  return { head, text, terms, ...(canOrderMore() ? more : {}) };
}

function canOrderMore() {
  const { sale } = page;
  // A line can be joined during a pause, and when nothing is left.
  const hasWay = hasLine() || (!sale?.stopped && (sale?.available || allGoods().some(isTrain)));
  return Boolean(sale && hasWay && !isOver(sale) && myUnits() < (sale.per_buyer_limit ?? Infinity));
}

/** Puts the button to sleep for a visitor who cannot use it. @param {Moment} open @returns {Moment} */
function forThisBuyer(open) {
  const barred = (/** @type {string} */ why) => ({ ...open, text: why, go: "", action: undefined });
  if (session.state === "out") return { ...open, go: "", action: undefined };
  if (!open.go) return open;
  if (session.state === "unknown" || session.state === "failing") return { ...open, go: t("waitingForSignIn"), action: undefined };
  if (!holdings.hasStanding) return barred(t("noStanding"));
  if (myUnits() < limitNow()) return open;
  const later = myUnits() < (page.sale?.per_buyer_limit ?? Infinity) && timed("everybodyAt", msOf(page.sale?.opens_at));
  return barred(sentences(t("limitReached", { limit: limitNow(), count: myUnits() }), later));
}

/** What the buyer had when the note appeared. */
let notedWith = "";

/** A note ends when a place or an order changes, in whichever tab: "Nothing was ordered" must not stand beside a new order. */
function dropOldNote() {
  const has = String([myPlace(), ...myOrders()].map((one) => [one?.id, one?.status]));
  if (page.isBusy || !page.note) notedWith = "";
  else if (!notedWith) notedWith = has;
  else if (notedWith !== has) page.note = "";
}

/** The one remark under the buttons. */
export function remark() {
  dropOldNote();
  const [newest] = myOrders();
  const end = newest && newest.status !== "held" && newest.status !== "confirmed" && (newest.replaced_by ? "replaced" : newest.status);
  const turn = end === "expired" && isOffer(newest) && timed("turnCame", msOf(newest.created_at));
  const ended = end && !newest.seen && !waitingPlace() && sentences(turn, t(end));
  const failing = session.state === "failing" && t("signInFailing");
  const hold = urgentHold();
  // A line makes no offer before its opening, so that has moved since.
  const isEarly = hold && isOffer(hold) && myPlace()?.status === "served" && msOf(page.board?.opens_at) > now();
  const putOff = (isEarly || (page.isPutOff && msOf(page.sale?.opens_at) > now())) && !isCalledOff(page.sale) && t("putOff");
  return page.note || page.trouble || failing || (page.isReady && !hold && (ended || placeNote(Boolean(newest)))) || putOff || "";
}
