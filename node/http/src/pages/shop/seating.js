// The page's side of seats: loads their script for a SKU with a plan, tells it what to show, and names the seats of an order.
//
// Without the script a hall still sells its best available seats. A train sells nothing, because nobody has asked for the journey.

import { read } from "./calls.js";
import { pause } from "./clock.js";
import { element, show, write } from "./dom.js";
import { phrase, sentences, t } from "./language.js";
import { isLive } from "./orders.js";
import { allGoods, chosenGoods, hasLine, isTrain } from "./sale.js";
import { myOrders, myPurchase, page } from "./state.js";

/** @import { Moment, Order, SeatPicker, SeatScene, Wish } from "./types.js" */

const SEATS_SCRIPT = "/shop/page/seats.js";
/** A look goes on without the script after this. */
const SCRIPT_PATIENCE_MS = 1500;

/** @type {SeatPicker | undefined} */
export let seatPicker;
/** @type {Promise<void> | undefined} */
let seatsLoading;
let failedLoads = 0;

const seatingOf = (/** @type {string} */ sku) => allGoods().find((goods) => goods.sku === sku)?.seating;
const seatedLines = (/** @type {Order[]} */ orders) => orders.flatMap((order) => order.lines).filter((line) => line.seats?.length);

/** The goods, or the sale, whose seats the buyer may choose now. A line gives the best available. */
function seatedOffer() {
  const offer = chosenGoods()[0] ?? page.sale;
  return offer?.seating && !hasLine() ? offer : undefined;
}

/** @param {() => void} changed */
async function loadSeats(changed) {
  try {
    // A browser remembers that an address has failed.
    const { startSeats } = await import(failedLoads ? `${SEATS_SCRIPT}?${failedLoads}` : SEATS_SCRIPT);
    seatPicker = startSeats({ root: element("seats"), quantity: element("choice"), read, phrase, sentences, changed });
  } catch (error) {
    console.error(`${SEATS_SCRIPT} cannot be loaded:`, error);
    failedLoads++;
    seatsLoading = undefined;
  }
}

/** Returns false if a train's journey cannot be asked for or read. @param {() => void} changed */
export async function readSeats(changed) {
  const isWanted = allGoods().some((goods) => goods.seating) && (!hasLine() || seatedLines(myOrders().filter(isLive)).length > 0);
  if (isWanted && !seatPicker) {
    seatsLoading ??= loadSeats(changed);
    await Promise.race([seatsLoading, pause(SCRIPT_PATIENCE_MS)]);
  }
  return (seatPicker ? await seatPicker.refresh() : !failedLoads) || !isTrain(seatedOffer());
}

/** What is left of the chosen train for the chosen journey, once that is known. */
export const journeyLeft = () => (isTrain(seatedOffer()) ? seatPicker?.journeyLeft() : undefined);

/** The journey and the seats that the buyer has chosen. @returns {Wish} */
export const seatWish = () => (seatedOffer() && seatPicker?.wish()) || {};

/** What the choice of seats makes of the button. @param {Moment} open @returns {Moment} */
export function withSeats(open) {
  const button = seatedOffer() && seatPicker?.button();
  return button ? { ...open, go: button.text, action: button.isAsleep ? undefined : open.action } : open;
}

/** The journeys and seats of an order, a line each. @param {Order} order */
export function seatsText(order) {
  const texts = seatedLines([order]).flatMap(({ seats = [], from, to }) => [
    from && t("journey", { from, to }),
    t("seatNames", { count: seats.length, names: seats.join(", ") }),
  ]);
  return [...new Set(texts)].filter(Boolean).join("\n");
}

/** @param {Moment} shown @returns {SeatScene | undefined} */
function seatScene({ choice, order, place }) {
  const lines = seatedLines(order ? [order] : myOrders().filter(isLive));
  const offer = choice ? seatedOffer() : undefined;
  const sku = offer?.sku ?? (choice || place ? undefined : lines.find((line) => seatingOf(line.sku))?.sku);
  const seating = offer?.seating ?? seatingOf(sku ?? "");
  if (!sku || !seating || !page.isReady) return undefined;
  const mine = lines.filter((line) => seatingOf(line.sku)?.sku === seating.sku).flatMap((line) => line.seats ?? []);
  return { sku, seating, isChoosing: offer !== undefined, most: page.most, mine };
}

/** @param {Moment} shown */
export function drawSeating(shown) {
  // The plan stays as it is while an order is on its way.
  element("seats").inert = page.isBusy && Boolean(myPurchase().since);
  if (!element("seats").inert) seatPicker?.draw(seatScene(shown));
  const { goods, quantity, wish, together = 0 } = myPurchase();
  const { from, to, seats } = seatWish();
  const isSame = goods === chosenGoods()[0]?.sku && quantity === page.quantity && wish?.from === from && wish?.to === to;
  if (seats) show("choice", false);
  const isOffered = together > 0 && page.note && shown.action && isSame && !seats;
  for (const [id, count] of /** @type {const} */ ([["takeFewer", together], ["takeApart", page.quantity]])) {
    show(id, isOffered);
    write(element(id), isOffered ? t(id, { count }) : "");
  }
}
