// What the page says about a sale by button, with its presales.

import { msOf, now } from "./clock.js";
import { sentences, spanText, t, whenText } from "./language.js";
import { buy } from "./purchase.js";
import { allGoods, chosenGoods, comingPresales, isOver, isTrain, myPresale, openingOf, usablePresale } from "./sale.js";
import { journeyLeft, withSeats } from "./seating.js";
import { session } from "./session.js";

/** @import { Availability, Moment } from "./types.js" */

/** What a buyer who must wait for the opening should know about presales. */
function presaleText() {
  const [first] = comingPresales();
  if (usablePresale()) return t("presaleYours");
  if (myPresale()) return t("presaleSoldOut");
  if (!first) return "";
  const when = msOf(first.opens_at) > now() ? t("presaleFrom", { time: whenText(msOf(first.opens_at)) }) : t("presaleRuns");
  return sentences(when, session.state === "out" ? t("presaleSignIn") : session.state === "in" && t("presaleNotYours"));
}

/** @param {Availability} sale @returns {Moment} */
export function byButton(sale) {
  const [goods] = chosenGoods();
  // A sale opens with the first of its goods.
  const offer = goods ?? allGoods().sort((a, b) => openingOf(a) - openingOf(b))[0] ?? sale;
  const hasTrains = allGoods().some(isTrain);
  const journey = journeyLeft();
  const stock = hasTrains ? journey : sale;
  const choice = true;
  const presale = usablePresale();
  const count = Math.min(stock?.available ?? 0, presale?.available ?? Infinity);
  const left = !stock || (stock.unlimited && count === stock.available) ? "" : t(journey ? "leftForJourney" : "left", { count });
  const until = openingOf(offer);
  if (until > now()) {
    const head = t(presale && until === msOf(presale.opens_at) ? "presaleOpens" : "opens", { time: whenText(until) });
    const inStock = left && allGoods().length === 1 && t("inStock", { count });
    const text = sentences(inStock, presaleText(), offer.stopped ? t("pausedEarly") : session.buyer && t("wakesUp"));
    return { head, text, until, go: t("notOpenYet"), choice };
  }
  if (sale.stopped) return { head: t("salePaused"), text: t("pausedText") };
  if (!allGoods().length) return { head: t("nothingYet"), text: t("keepsLooking") };
  if (journey?.final) return { head: t("journeySoldOut"), text: t("otherStops"), go: t("soldOut"), choice };
  if (journey?.sold_out) {
    return { head: t("allTaken"), text: sentences(t("journeyHeld"), t("keepsLooking")), go: t("waitingForOne"), choice };
  }
  if (stock?.final) return { head: t("soldOut") };
  if (stock?.sold_out) {
    const text = sentences(t("onlyHeld", { count: sale.held }), t("keepsLooking"), t("noQueue"));
    return { head: t("allTaken"), text, go: t("waitingForOne") };
  }
  const ttl = (goods ?? sale).hold_ttl_ms;
  const ends = presale && t("presaleUntil", { time: whenText(msOf(presale.closes_at)) });
  const text = sentences(ends, ttl && t("timeToPay", { span: spanText(ttl) }));
  const open = { head: t(presale ? "presaleNow" : "onSale"), text, figure: allGoods().length === 1 || journey ? left : "", choice };
  if (!goods) return { ...open, go: t("chooseFirst") };
  if (isTrain(goods) && !journey) return { ...open, go: t("oneMoment") };
  if ((journey ?? goods).final || goods.stopped || isOver(goods)) return { ...open, go: t("chooseAnother") };
  if ((journey ?? goods).sold_out) return { ...open, go: t("waitingForOne") };
  return withSeats({ ...open, go: t(ttl ? "holdForMe" : "orderNow"), action: buy });
}
