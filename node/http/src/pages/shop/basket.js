// The basket: so many of each kind and category, which become the lines of one order.
//
// The page counts the tickets, and the script for seats keeps the chosen seats of each category. Only `basketLines` joins the two, so it
// does not matter in which picture a seat was chosen.

import { categoryOf, isOver } from "./goods.js";
import { offeredUnits } from "./offer.js";
import { allGoods, goodsOf, hasLine, isTrain } from "./sale.js";
import { seatPicker } from "./seating.js";
import { page } from "./state.js";

/** @import { Line, Offer } from "./types.js" */

const isForOne = () => (page.changing ? offeredUnits(page.changing) : page.sale?.per_buyer_limit) === 1;

export const hasBasket = () => !hasLine() && allGoods().length > 1 && !isForOne();

export const hasCategories = () => new Set(allGoods().map(categoryOf)).size > 1;

/** Whether no more of these goods can be ordered. @param {Offer} goods */
export const isGone = (goods) => isOver(goods) || (goods.final && !isTrain(goods));

/** @param {Line[]} lines */
export const unitsOf = (lines) => lines.reduce((sum, line) => sum + line.quantity, 0);

/** @template T @param {T[]} all @param {(one: T) => unknown} keyOf */
export function grouped(all, keyOf) {
  /** @type {Map<unknown, T[]>} */
  const groups = new Map();
  for (const one of all) if (!groups.get(keyOf(one))?.push(one)) groups.set(keyOf(one), [one]);
  return [...groups.values()];
}

/** A line for each kind of a category, even without a ticket. Seats beyond the tickets count as the first kind. @param {Offer[]} kinds */
function linesOfCategory(kinds) {
  const { seating } = kinds[0];
  const { seats, ...journey } = (seating && seatPicker?.wishFor(seating)) ?? {};
  /** @type {Line[]} */
  const lines = kinds.map(({ sku }) => ({ sku, quantity: page.counts.get(sku) ?? 0, ...journey }));
  if (!seats) return lines;
  const first = lines[kinds.findIndex((goods) => !isGone(goods))] ?? lines[0];
  first.quantity += Math.max(seats.length - unitsOf(lines), 0);
  const left = [...seats];
  return lines.map((line) => ({ ...line, seats: left.splice(0, line.quantity) }));
}

/** A line has fewer `seats` than units while the buyer is still choosing. */
export const basketLines = () => grouped(allGoods(), categoryOf).flatMap(linesOfCategory).filter((line) => line.quantity > 0);

/** The lines that have the seats of these goods. @template {Line} L @param {L[]} lines @param {Offer} goods */
export function linesBeside(lines, goods) {
  return lines.filter((line) => allGoods().some((other) => other.sku === line.sku && categoryOf(other) === categoryOf(goods)));
}

/** In a full offer, the goods that give up a ticket for one more of these: best a kind with the same seats. @param {Offer} goods */
export function tradedFor(goods) {
  const lines = page.changing ? basketLines() : [];
  const others = unitsOf(lines) < page.most ? [] : lines.filter(({ sku }) => sku !== goods.sku);
  return goodsOf((linesBeside(others, goods)[0] ?? others[0])?.sku);
}

/**
 * Adds a ticket or takes one out, with a seat that is then too many. An added kind takes over a seat that was only tapped.
 * @param {Offer} goods @param {1 | -1} change
 */
export function changeCount(goods, change) {
  const traded = change > 0 ? tradedFor(goods) : undefined;
  const keepsSeat = traded && categoryOf(traded) === categoryOf(goods);
  if (traded && !keepsSeat) changeCount(traded, -1);
  const lines = linesBeside(basketLines(), goods);
  for (const { sku, quantity } of lines) if (change < 0 || page.changing || sku === goods.sku) page.counts.set(sku, quantity);
  if (keepsSeat) page.counts.set(traded.sku, (page.counts.get(traded.sku) ?? 0) - 1);
  page.counts.set(goods.sku, (page.counts.get(goods.sku) ?? 0) + change);
  page.picked = [goods.sku];
  if (!goods.seating) return;
  if (!seatPicker?.folded().includes(categoryOf(goods))) page.shown = goods.sku;
  if (!keepsSeat) seatPicker?.keepSeats(goods.seating, unitsOf(lines) + change);
}
