// An order while it is edited: one ticket for each seat, and one for all units of an item without seats, or for its best seats.

import { MAX_ORDER_LINES } from "../limits.js";
import { Wrong } from "../ui/forms.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Journey, Lines } from "../types.js" */
/** @typedef {Journey & {sku: string, quantity: number, seat?: string, isHouse?: boolean}} Ticket */

/** @param {Lines} lines @returns {Ticket[]} */
export const ticketsOf = (lines) =>
  lines.flatMap(({ sku, quantity, seats, from, to }) => seats?.map((seat) => ({ sku, quantity: 1, seat, from, to })) ?? { sku, quantity });

/** Throws a `Wrong` if they make no order. @param {Ticket[]} tickets @returns {Lines} */
export function linesOf(tickets) {
  const lines = /** @type {Lines} */ ([]);
  for (const { sku, quantity, seat, from, to } of tickets) {
    const line = lines.find((other) => other.sku === sku);
    if (!line) lines.push({ sku, quantity, seats: seat ? [seat] : undefined, from, to });
    else if (line.from !== from || line.to !== to) throw new Wrong("All seats of one item in an order must have the same journey.");
    else if (!line.seats !== !seat) throw new Wrong("Of one item, take either the best seats or seats that you choose.");
    else Object.assign(line, { quantity: line.quantity + quantity, seats: seat ? [...(line.seats ?? []), seat] : undefined });
  }
  if (lines.length > MAX_ORDER_LINES) throw new Wrong(`An order can have at most ${MAX_ORDER_LINES} different items.`);
  return lines;
}

/** The same for each ticket kind of one chair. @param {Catalog} items @param {{sku: string, seat?: string}} ticket */
export const chairOf = (items, { sku, seat }) => JSON.stringify([(seat && items.get(sku)?.seating?.sku) || sku, seat]);

/** @param {Ticket} ticket */
const kindOf = ({ sku, seat, from, to }) => JSON.stringify([sku, seat, from, to]);

/** What the first have and the others lack. @param {Ticket[]} tickets @param {Ticket[]} others @returns {Ticket[]} */
export function without(tickets, others, keyOf = kindOf) {
  const left = /** @type {Map<string, number>} */ (new Map());
  for (const other of others) left.set(keyOf(other), other.quantity + (left.get(keyOf(other)) ?? 0));
  return tickets.flatMap((ticket) => {
    const shared = Math.min(ticket.quantity, left.get(keyOf(ticket)) ?? 0);
    left.set(keyOf(ticket), (left.get(keyOf(ticket)) ?? 0) - shared);
    return ticket.quantity > shared ? { ...ticket, quantity: ticket.quantity - shared } : [];
  });
}
