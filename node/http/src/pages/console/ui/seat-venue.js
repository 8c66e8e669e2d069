// Joins the categories of a sale in the picture of their venue.

/** @import { Layout } from "./seat-plan.js" */
/** @typedef {{ sku: string, sale?: string, picture?: string, seating?: { sku: string, plan: string, stops?: string[] } }} Listed */

/** Whether two plans have a seat of the same name. @param {Layout} [one] @param {Layout} [other] */
const overlap = (one, other) =>
  one?.rows.some(({ name, seats }) => other?.named.get(name)?.some((part) => part.seats.some((seat) => seats.includes(seat))));

/**
 * The categories that share a picture with this one, in the order of their colours. Dates and trains may have the same picture, so a seat
 * that two sales have parts them by their sales.
 * @param {Listed & { skus?: Listed[] }} top The availability of a sale. @param {string} category
 * @param {Map<string | undefined, Layout>} layouts The plans that have been read, by id. With more of them, the result can only shrink.
 */
export function neighboursOf(top, category, layouts) {
  const all = new Map([top, ...(top.skus ?? [])].map((one) => [one.sku, one]));
  const own = all.get(category);
  if (!own?.picture) return [category];
  /** The highest sale that has this picture too. @param {Listed} one @returns {Listed} */
  function holderOf(one) {
    const above = all.get(one.sale ?? "");
    return above && above.picture === one.picture ? holderOf(above) : one;
  }
  const isAlike = (/** @type {Listed} */ one) => one.picture === own.picture && String(one.seating?.stops) === String(own.seating?.stops);
  const alike = [...all.values()].filter((one) => one.seating?.sku === one.sku && isAlike(one));
  const held = alike.filter((one) => holderOf(one) === holderOf(own) || one.sale === own.sale);
  const layoutOf = (/** @type {Listed} */ { seating }) => layouts.get(seating?.plan);
  const overlaps = (/** @type {Listed} */ one) => held.some((other) => other.sale !== one.sale && overlap(layoutOf(one), layoutOf(other)));
  const isOneDate = new Set(held.map(({ seating }) => seating?.plan)).size === held.length && !held.some(overlaps);
  return held.filter(({ sale }) => isOneDate || sale === own.sale).map(({ sku }) => sku);
}

/**
 * A picture, and which category sells each of its seats. Seats are matched by their full names.
 * @template {{ layout: Layout }} Category
 */
export class Venue {
  /** @param {Layout} picture @param {Category[]} categories */
  constructor(picture, categories) {
    this.layout = picture;
    /** Those that the picture has whole, with its number for each of their seats. @type {Map<Category, Int32Array>} */
    this.covered = new Map();
    /** For each seat of the picture: its category, and its number there. @type {(Category | undefined)[]} */
    this.categoryAt = new Array(picture.count).fill(undefined);
    this.ownAt = new Uint32Array(picture.count);
    for (const category of categories) {
      const { layout } = category;
      const seats = new Int32Array(layout.count).map((_, own) => (layout === picture ? own : picture.numberOf(layout.nameOf(own))));
      if (seats.some((seat) => seat < 0 || this.categoryAt[seat])) continue;
      this.covered.set(category, seats);
      for (const [own, seat] of seats.entries()) [this.categoryAt[seat], this.ownAt[seat]] = [category, own];
    }
  }
}
