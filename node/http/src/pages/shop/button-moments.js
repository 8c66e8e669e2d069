// What the page says about a sale by button, with its presales.

import { basketLines, hasBasket, hasCategories, unitsOf } from "./basket.js";
import { msOf, now } from "./clock.js";
import { isOver, stopText } from "./goods.js";
import { sentences, spanText, t, timed } from "./language.js";
import { buy } from "./purchase.js";
import { allGoods, chosenGoods, comingPresales, isTrain, myPresale, openingOf, usablePresale } from "./sale.js";
import { awaitsSeats, journeyLeft, withSeats } from "./seating.js";
import { linkedPresale, session } from "./session.js";
import { shop } from "./settings.js";
import { page } from "./state.js";

/** @import { Availability, Moment, Offer } from "./types.js" */

/** What a buyer who must wait for the opening should know about presales. */
export function presaleText() {
  const [first] = comingPresales();
  if (usablePresale()) return t("presaleYours");
  if (myPresale()) return t("presaleSoldOut");
  if (!first || linkedPresale === "") return "";
  const when = msOf(first.opens_at) > now() ? timed("presaleFrom", msOf(first.opens_at)) : t("presaleRuns");
  return sentences(when, session.state === "out" ? t("presaleSignIn") : session.state === "in" && t("presaleNotYours"));
}

/** @param {Availability} sale @returns {Moment} */
export function byButton(sale) {
  const byOpening = (/** @type {Offer} */ a, /** @type {Offer} */ b) => openingOf(a) - openingOf(b);
  const chosen = chosenGoods();
  // A basket opens with the last of its goods, and a sale with the first that can be ordered then.
  const orderable = allGoods().filter((goods) => !isOver(goods) && !goods.stopped && (!goods.sold_out || isTrain(goods)));
  const offer = chosen.sort(byOpening).at(-1) ?? (orderable.length ? orderable : allGoods()).sort(byOpening)[0] ?? sale;
  const hasTrains = allGoods().some(isTrain);
  const journey = journeyLeft();
  const stock = hasTrains ? journey : sale;
  const choice = true;
  const presale = usablePresale();
  const count = Math.min(stock?.available ?? 0, presale?.available ?? Infinity);
  const left = !stock || (stock.unlimited && count === stock.available) ? "" : t(journey ? "leftForJourney" : "left", { count });
  const until = openingOf(offer);
  if (until > now()) {
    const head = timed(presale && until === msOf(presale.opens_at) ? "presaleOpens" : "opens", until);
    const inStock = left && allGoods().length === 1 && t("inStock", { count });
    const text = sentences(inStock, presaleText(), offer.stopped ? stopText(offer, "pausedEarly") : session.buyer && t("wakesUp"));
    return { head, text, until, go: t("notOpenYet"), choice };
  }
  if (sale.stopped) return { head: stopText(sale, "salePaused"), text: t("pausedText") };
  if (!allGoods().length) return { head: t("nothingYet"), text: t("keepsLooking") };
  if (journey?.final) return { head: t("journeySoldOut"), text: t("otherStops"), go: t("soldOut"), choice };
  if (journey?.sold_out) {
    return { head: t("allTaken"), text: sentences(t("journeyHeld"), t("keepsLooking")), go: t("waitingForOne"), choice };
  }
  if (stock?.final) return { head: t("soldOut"), text: sentences(t("hopeless"), t("keepsLooking")) };
  if (stock?.sold_out) {
    const text = sentences(t("onlyHeld", { count: sale.held }), t("keepsLooking"), t("noQueue"));
    return { head: t("allTaken"), text, go: t("waitingForOne") };
  }
  // A sentence that came with the first ticket would move plan and basket under the finger.
  const isAlike = new Set(allGoods().map((goods) => goods.hold_ttl_ms)).size === 1;
  const [ttl] = (isAlike ? allGoods() : chosen).flatMap((goods) => goods.hold_ttl_ms || []).sort((a, b) => a - b);
  const ends = presale && timed("presaleUntil", msOf(presale.closes_at));
  const text = sentences(ends, ttl && t(shop.checkout() ? "timeToPay" : "timeHeld", { span: spanText(ttl) }));
  // So would a figure.
  const hasFigure = allGoods().length === 1 || (journey && !(hasBasket() && hasCategories()));
  const open = { head: t(presale ? "presaleNow" : "onSale"), text, figure: hasFigure ? left : "", choice };
  if (!chosen.length) return { ...open, go: t("chooseFirst") };
  if (awaitsSeats()) return { ...open, go: t("oneMoment") };
  const counted = chosen.filter((goods) => !isTrain(goods));
  const isBarred = counted.some((goods) => goods.final) || chosen.some((goods) => goods.stopped || isOver(goods));
  if (isBarred) return { ...open, go: t("chooseAnother") };
  if (counted.some((goods) => goods.sold_out)) return { ...open, go: t("waitingForOne") };
  // A basket from before the sign-in did not know what she has already.
  const excess = hasBasket() ? unitsOf(basketLines()) - page.most : 0;
  if (excess > 0) return { ...open, go: t("takeOut", { count: excess }) };
  return withSeats({ ...open, go: t(ttl ? "holdForMe" : "orderNow"), action: buy });
}
