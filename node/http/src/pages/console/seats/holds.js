// Tells held seats from sold ones. A map does not, so the held orders are listed.

import { call, may, withQuery } from "../api.js";
import { HOLDS_EVERY_MS, HOLDS_PAGES, LARGEST_PAGE } from "../limits.js";
import { listSkus } from "../sales/changes.js";

/** @import { Journey, Line, Order, Row } from "../types.js" */
/** @import { Hall } from "./hall.js" */

/** Nothing if the list does not yield all these units within its first pages. @param {string} sku @param {number} units */
async function readHeldLines(sku, units) {
  const lines = /** @type {Line[]} */ ([]);
  for (let [pages, cursor] = [0, ""]; pages < HOLDS_PAGES; pages++) {
    /** @type {{orders: Order[], next?: string | null}} */
    const { orders, next } = await call(withQuery("/v1/orders", { sku, status: "held", cursor, limit: LARGEST_PAGE }));
    lines.push(...orders.flatMap((order) => order.lines));
    if (!next || lines.reduce((sum, line) => sum + line.quantity, 0) >= units) return lines;
    cursor = next;
  }
  return undefined;
}

/** The SKUs whose orders have seats of the picture: other dates have seats of the same names. @param {string} sku @param {Hall} hall */
async function sellersOf(sku, { venue }) {
  const sellers = new Set(Array.from(venue.covered.keys(), (category) => category.sku));
  const all = await listSkus(sku);
  for (const seller of sellers) for (const one of all) if (one.sale === seller) sellers.add(one.sku);
  return sellers;
}

/** Gives a function that reads the seats that are held on a journey, if they can be known. @param {string} sku @param {Hall} hall */
export function heldSeatsOf(sku, hall) {
  const { venue, stops = [] } = hall;
  /** @type {{ lines?: Line[], counts?: string, at: number }} */
  let known = { at: -Infinity };
  /** @param {Row} row @param {Journey} journey */
  return async (row, { from = "", to = "" }) => {
    if (!may("listOrders", "listSkus")) return undefined;
    if (row.held === 0) return [];
    const [counts, age] = [`${row.held} ${row.confirmed}`, performance.now() - known.at];
    // One hold may have replaced another, which no count shows.
    if (age >= HOLDS_EVERY_MS * (counts === known.counts ? 6 : 1)) {
      const [lines, sellers] = await Promise.all([readHeldLines(sku, row.held), row.is_sale ? sellersOf(sku, hall) : new Set([sku])]);
      known = { lines: lines?.filter((line) => sellers.has(line.sku)), counts, at: performance.now() };
    }
    const overlaps = (/** @type {Line} */ line) =>
      !from || (stops.indexOf(line.from ?? "") < stops.indexOf(to) && stops.indexOf(from) < stops.indexOf(line.to ?? ""));
    return known.lines?.filter(overlaps).flatMap(({ seats = [] }) => seats.map((name) => venue.layout.numberOf(name)));
  };
}
