// Tells the orders that have a seat from the others. The cluster has no index by seat, so the list of orders is searched.

import { call } from "../api.js";
import { listSkus, readSku } from "../sales/changes.js";
import { Wrong } from "../ui/forms.js";
import { quoted } from "../ui/words.js";
import { namesOf } from "./map.js";

/** @import { Order, Sku } from "../types.js" */

/** Ticket kinds share the seats of a sale above them. @param {Sku} sku @returns {Promise<Sku | undefined>} */
const withPlan = async (sku) => (sku.seating ? sku : sku.sale ? withPlan(await readSku(sku.sale)) : undefined);

/**
 * The SKU whose orders are to be searched, and the test of an order. Throws a `Wrong` if there is no such seat: an empty list would call
 * a misspelled seat free.
 * @param {string | undefined} name of a sale or item @param {string} seat its full name
 */
export async function seatSearch(name, seat) {
  if (!name) throw new Wrong("To find a seat, enter the SKU of its sale or item too.");
  const given = await readSku(name);
  const top = (await withPlan(given)) ?? given;
  const all = [top, ...(top.kind ? await listSkus(top.sku) : [])];
  const plans = new Set(all.flatMap(({ seating }) => seating?.plan ?? []));
  const seats = (await Promise.all([...plans].map(async (plan) => namesOf(await call(`/v1/plans/${plan}`))))).flat();
  if (seats.length === 0) throw new Wrong(`${quoted(name)} has no seats.`);
  if (!seats.includes(seat)) throw new Wrong(`${quoted(name)} has no seat ${quoted(seat)}. Write its full name, such as ${seats[0]}.`);
  const skus = new Set(all.map(({ sku }) => sku));
  /** @param {Order} order */
  const has = ({ lines, retired }) => lines.some(({ sku, seats }) => seats?.includes(seat) && skus.has(sku) && !retired?.includes(sku));
  return { sku: top.sku, has };
}
