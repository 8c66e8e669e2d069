// Reads what the tab Seats draws: the categories of a sale or item, in their picture.

import { call, skuPath } from "../api.js";
import { nameOf } from "../sales/state.js";
import { Layout } from "../ui/seat-plan.js";
import { freeTone } from "../ui/seat-tones.js";
import { neighboursOf, Venue } from "../ui/seat-venue.js";
import { readStates, UNSOLD } from "./map.js";

/** @import { Journey, Row } from "../types.js" */
/** @import { Tone } from "../ui/seat-tones.js" */
/** @import { Listed } from "../ui/seat-venue.js" */
/** @typedef {Listed & { title?: string, top_sale?: string, skus?: (Listed & { title?: string })[] }} Availability */
/** @typedef {{ sku: string, name: string, layout: Layout, tone: Tone, partlyTone: Tone }} Category */
/** @typedef {{ venue: Venue<Category>, stops?: string[], apart: { sku: string, name: string }[] }} Hall `apart` is not drawn. */

/** @param {string} sku @returns {Promise<Availability>} */
const readAvailability = (sku) => call(skuPath(sku, "/availability"));

const readLayout = async (/** @type {string | undefined} */ id) => new Layout(await call(`/v1/plans/${id}`));

/** @param {Availability} own */
const categoriesOf = (own) => [own, ...(own.skus ?? [])].filter(({ sku, seating }) => seating?.sku === sku);

/** @param {Availability} own */
const shapeOf = (own) => JSON.stringify(categoriesOf(own).map((one) => [one.sku, one.picture, one.seating?.plan, one.seating?.stops]));

/** `isOutdated` finds another picture, a new category, or another SKU of this name. @param {string} sku */
export async function readHall(sku) {
  const own = await readAvailability(sku);
  const isOutdated = async (/** @type {Row} */ row) => shapeOf(await readAvailability(row.sku)) !== shapeOf(own);
  const all = categoriesOf(own);
  const first = all.find(({ picture }) => picture === own.picture) ?? all[0];
  if (!first) return { isOutdated };
  // A category has the same colour on the pages of all sales above it.
  const top = first.picture && own.top_sale ? await readAvailability(own.top_sale) : own;
  /** @type {Map<string | undefined, Layout>} */
  const layouts = new Map();
  const among = (/** @type {string[]} */ skus) => all.filter(({ sku }) => skus.includes(sku));
  const plans = among(neighboursOf(top, first.sku, layouts)).map(({ seating }) => seating?.plan);
  await Promise.all([first.picture, ...plans].map(async (id) => id && layouts.set(id, await readLayout(id))));
  const neighbours = neighboursOf(top, first.sku, layouts);
  const categories = among(neighbours).map((one) => categoryOf(one, neighbours.indexOf(one.sku), layouts));
  const picture = layouts.get(first.picture);
  const whole = picture && new Venue(picture, categories);
  const venue = whole?.covered.size ? whole : new Venue(categories[0].layout, [categories[0]]);
  const drawn = new Set(Array.from(venue.covered.keys(), ({ sku }) => sku));
  const apart = all.filter(({ sku }) => !drawn.has(sku)).map((one) => ({ sku: one.sku, name: nameOf(one) }));
  return { hall: { venue, stops: first.seating?.stops, apart }, isOutdated };
}

/** @param {Availability} one @param {number} place @param {Map<string | undefined, Layout>} layouts @returns {Category} */
function categoryOf(one, place, layouts) {
  const [tone, layout] = [freeTone(place), /** @type {Layout} */ (layouts.get(one.seating?.plan))];
  return { sku: one.sku, name: nameOf(one), layout, tone, partlyTone: { ...tone, mark: "½" } };
}

/** The state of each seat of the picture, and the journey that they are about. @param {Hall} hall @param {Journey} journey */
export async function readHallStates({ venue }, journey) {
  const states = new Uint8Array(venue.layout.count).fill(UNSOLD);
  const [{ from, to }] = await Promise.all(
    Array.from(venue.covered, async ([{ sku }, seats]) => {
      const map = await readStates(sku, seats.length, journey);
      for (const [own, seat] of seats.entries()) states[seat] = map.states[own];
      return map;
    }),
  );
  return { states, from, to };
}
