// The page's side of seats: loads their script for a SKU with a plan, tells it what to show, and names the seats of an order.
//
// Without the script a hall still sells its best available seats. A train sells nothing, because nobody has asked for the journey.
// Seats that were chosen before the sign-in wait for the script too.

import { basketLines, grouped, hasBasket, hasCategories, isGone, linesBeside, unitsOf } from "./basket.js";
import { read } from "./calls.js";
import { element, show, write } from "./dom.js";
import { categoryOf } from "./goods.js";
import { apart, joined, phrase, sentences, t } from "./language.js";
import { EXTRAS, loader } from "./loading.js";
import { isLive } from "./orders.js";
import { allGoods, chosenGoods, goodsName, goodsOf, hasLine, isTrain, ownName, priceOf } from "./sale.js";
import { linesOf, myOrders, myPurchase, page } from "./state.js";

/** @import { Answer, Line, Moment, Offer, Order, SeatCategory, SeatPicker, SeatScene, Seating, Wish } from "./types.js" */

/** @type {SeatPicker | undefined} */
export let seatPicker;
const load = loader(EXTRAS);

const seatedLines = (/** @type {Order[]} */ orders) => orders.flatMap((order) => order.lines).filter((line) => line.seats?.length);

/** The one of these goods whose plan is shown. @param {Offer[]} seated @returns {Offer | undefined} */
const turnedTo = (seated) => seated.find((goods) => [goods.sku, categoryOf(goods)].includes(page.shown)) ?? seated[0];

/** The goods, or the sale, whose seats the buyer may choose now. A line gives the best available. */
function seatedOffer() {
  if (!hasBasket()) {
    const offer = chosenGoods()[0] ?? (page.sale?.seating ? page.sale : allGoods().find((goods) => goods.seating && goods.picture));
    return offer?.seating && !hasLine() ? offer : undefined;
  }
  const shown = turnedTo(allGoods().filter((goods) => goods.seating));
  // A journey is sold out for one kind at a time, so that must be one in the basket.
  return shown && (goodsOf(linesBeside(basketLines(), shown)[0]?.sku) ?? shown);
}

/** Without a basket, this chooses its first kind too. @param {string} category */
function showCategory(category) {
  page.shown = category;
  const kinds = allGoods().filter((goods) => categoryOf(goods) === category && !isGone(goods));
  if (!hasBasket() && !hasLine() && kinds[0] && !kinds.includes(chosenGoods()[0])) page.picked = [kinds[0].sku];
}

/** Whether the buyer has chosen seats that only the missing script can order. */
const awaitsScript = () => !seatPicker && seatedOffer() && page.seatDraft?.chosen.some(([, { seats }]) => seats.length);

/** Returns false if the button needs the script or a journey, and that cannot be read. @param {() => void} changed */
export async function readSeats(changed) {
  const isWanted = allGoods().some((goods) => goods.seating) && (!hasLine() || myOrders().some(isLive));
  const parts = { root: element("seats"), quantity: element("choice"), goods: ["goods", "basket"].map(element) };
  const failures =
    isWanted &&
    (await load(({ startSeats }) => {
      seatPicker = startSeats({ ...parts, draft: page.seatDraft, read, phrase, sentences, changed, showCategory });
    }));
  return (seatPicker ? await seatPicker.refresh() : !failures) || !(isTrain(seatedOffer()) || awaitsScript());
}

/** The train that is shown, unless the buyer only looks at it: then it says nothing about her order. */
function chosenTrain() {
  const offer = seatedOffer();
  if (!offer || !isTrain(offer)) return undefined;
  return offer === page.sale || (hasBasket() && !hasCategories()) || chosenGoods().includes(offer) ? offer : undefined;
}

/** What is left of the chosen train for the chosen journey, once that is known. */
export const journeyLeft = () => chosenTrain() && seatPicker?.journeyLeft();

export const awaitsSeats = () =>
  awaitsScript() || (chosenGoods().some(isTrain) && (!seatPicker || (chosenTrain() !== undefined && !journeyLeft())));

/** The journey and the seats that the buyer has chosen in the plan that is shown. @returns {Wish} */
const seatWish = () => (seatedOffer() && seatPicker?.wish()) || {};

/** What the button orders. @returns {Line[]} */
export function chosenLines() {
  if (hasBasket()) return basketLines();
  return chosenGoods().map(({ sku }) => ({ sku, quantity: seatWish().seats?.length ?? page.quantity, ...seatWish() }));
}

export const getsBestSeats = (/** @type {Line} */ line) => !line.seats && goodsOf(line.sku)?.seating !== undefined;

/** What the choice of seats makes of the button. @param {Moment} open @returns {Moment} */
export function withSeats(open) {
  const lines = hasBasket() ? basketLines() : [];
  const missingIn = (/** @type {Line} */ { quantity, seats }) => quantity - (seats?.length ?? quantity);
  const lacking = goodsOf(lines.find(missingIn)?.sku ?? "");
  if (lacking) {
    const name = t("seatsMissing", { count: linesBeside(lines, lacking).reduce((sum, line) => sum + missingIn(line), 0) });
    const isShown = lacking.seating?.sku === seatedOffer()?.seating?.sku;
    return { ...open, go: isShown ? name : t("within", { sale: goodsName(categoryOf(lacking)), name }), action: undefined };
  }
  const button = (hasBasket() ? lines.some((line) => line.seats) : seatedOffer()) && seatPicker?.button();
  return button ? { ...open, go: button.text, action: button.isAsleep ? undefined : open.action } : open;
}

/** Passes on the answer to an order. A refused seat brings up its plan. @param {Line[]} lines @param {Answer} answer */
export function answerSeats(lines, answer) {
  const line = answer.kind === "seat-taken" ? lines[Number(answer.body.pointer?.split("/")[2])] : undefined;
  seatPicker?.answered(line ?? {}, answer, line && goodsOf(line.sku)?.seating);
  if (line) page.shown = line.sku;
}

/** The journeys and seats of these lines, a row of seats on each line of text. @param {Line[]} lines */
export function seatsText(lines) {
  let journey = "";
  const texts = grouped(lines, ({ sku }) => goodsOf(sku)?.seating?.sku ?? sku).flatMap((party) => {
    const [{ sku, from, to }] = party;
    const seats = party.flatMap((line) => line.seats ?? []);
    const before = journey;
    journey = from ? t("journey", { from, to }) : "";
    const plain = seats.length ? [t("seatNames", { count: seats.length, names: seats.join(", ") })] : [];
    return [journey !== before && journey, ...(seatPicker?.labels(seats, Boolean(from), goodsOf(sku) ?? {}) ?? plain)];
  });
  return joined("\n", ...texts);
}

/** @param {Offer[]} kinds @param {Line[]} lines of the buyer's orders @returns {SeatCategory} */
function categoryWith(kinds, lines) {
  const [goods] = kinds;
  const hasPrices = new Set(kinds.map(priceOf)).size > 1;
  return {
    seating: /** @type {Seating} */ (goods.seating),
    picture: goods.picture,
    name: goodsName(categoryOf(goods)),
    ownName: ownName(goods === page.sale ? goods.sku : categoryOf(goods)),
    price: hasPrices ? kinds.filter(priceOf).map((kind) => apart(`${ownName(kind.sku)}\u00a0${priceOf(kind)}`)).join(", ") : priceOf(goods),
    hasPrices,
    available: Math.max(...kinds.map((kind) => (isGone(kind) ? 0 : kind.available))),
    isGone: kinds.every(isGone),
    mine: linesBeside(lines, goods).flatMap((line) => line.seats ?? []),
  };
}

/** @param {Moment} shown @returns {SeatScene | undefined} */
function seatScene({ choice, order, place }) {
  const lines = seatedLines(order ? [order] : myOrders().filter(isLive));
  const owned = choice || place ? [] : lines.flatMap((line) => goodsOf(line.sku) ?? []);
  const offer = choice ? seatedOffer() : turnedTo(owned);
  if (!offer?.seating || !page.isReady) return undefined;
  const { sku, seating } = offer;
  const seated = (choice ? allGoods() : owned).filter((goods) => goods.seating);
  const categories = grouped(seated, categoryOf).map((kinds) => categoryWith(kinds, lines));
  const { mine } = categoryWith([offer], lines);
  const state = { isChoosing: Boolean(choice), isChanging: Boolean(page.changing) };
  const scene = { sku, seating, ...state, most: page.most, mine, categories, sale: page.sale ?? undefined };
  if (!choice || !hasBasket()) return scene;
  const tickets = unitsOf(linesBeside(basketLines(), offer));
  const best = basketLines().filter(getsBestSeats);
  const hasOtherBest = best.length > linesBeside(best, offer).length;
  return { ...scene, tickets, hasOtherBest, most: Math.max(page.most - unitsOf(basketLines()), 0) + tickets };
}

/** @param {Moment} shown */
export function drawSeating(shown) {
  // The plan stays as it is while an order is on its way.
  element("seats").inert = page.isBusy && Boolean(myPurchase().since || page.changing);
  if (!element("seats").inert) seatPicker?.draw(seatScene(shown));
  if (seatWish().seats) show("choice", false);
  const { together = 0 } = myPurchase();
  const lines = together && page.note && !page.changing && shown.action ? chosenLines() : [];
  const isSame = JSON.stringify(lines) === JSON.stringify(linesOf(myPurchase()));
  // Only the buyer knows which of several kinds she would do without.
  const ways = { takeFewer: lines.length === 1 ? together : 0, takeApart: unitsOf(lines.filter(getsBestSeats)) };
  for (const id of /** @type {const} */ (["takeFewer", "takeApart"])) {
    const count = isSame ? ways[id] : 0;
    show(id, count);
    write(id, count ? t(id, { count }) : "");
  }
}
