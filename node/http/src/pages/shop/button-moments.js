// What the page says about a sale by button, with its presales.

import { msOf, now } from "./clock.js";
import { sentences, spanText, t, whenText } from "./language.js";
import { buy } from "./purchase.js";
import { allGoods, chosenGoods, comingPresales, isOver, myPresale, openingOf, usablePresale } from "./sale.js";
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
  const offer = goods ?? sale;
  const choice = true;
  const presale = usablePresale();
  const count = Math.min(sale.available, presale?.available ?? Infinity);
  const left = sale.unlimited && count === sale.available ? "" : t("left", { count });
  const until = openingOf(offer);
  if (until > now()) {
    const head = t(presale && until === msOf(presale.opens_at) ? "presaleOpens" : "opens", { time: whenText(until) });
    const stock = left && allGoods().length === 1 && t("inStock", { count });
    const text = sentences(stock, presaleText(), offer.stopped ? t("pausedEarly") : session.buyer && t("wakesUp"));
    return { head, text, until, go: t("notOpenYet"), choice };
  }
  if (sale.stopped) return { head: t("salePaused"), text: t("pausedText") };
  if (!allGoods().length) return { head: t("nothingYet"), text: t("keepsLooking") };
  if (sale.final) return { head: t("soldOut") };
  if (sale.sold_out) {
    const text = sentences(t("onlyHeld", { count: sale.held }), t("keepsLooking"), t("noQueue"));
    return { head: t("allTaken"), text, go: t("waitingForOne") };
  }
  const ttl = offer.hold_ttl_ms;
  const ends = presale && t("presaleUntil", { time: whenText(msOf(presale.closes_at)) });
  const text = sentences(ends, ttl && t("timeToPay", { span: spanText(ttl) }));
  const open = { head: t(presale ? "presaleNow" : "onSale"), text, figure: allGoods().length === 1 ? left : "", choice };
  if (!goods) return { ...open, go: t("chooseFirst") };
  if (goods.final || goods.stopped || isOver(goods)) return { ...open, go: t("chooseAnother") };
  if (goods.sold_out) return { ...open, go: t("waitingForOne") };
  return { ...open, go: t(ttl ? "holdForMe" : "orderNow"), action: buy };
}
