// Counts the units of closed items in their sale. The node leaves them out, so the sale's total is too small, and it may look sold out.

import { unless } from "../api.js";
import { now } from "../cluster/watch.js";
import { CLOSED_ITEMS_EVERY_MS } from "../limits.js";
import { listSkus } from "./changes.js";
import { haltWord, isLimitless, isOver, isTrain } from "./state.js";

/** @import { Row, Sku } from "../types.js" */
/** @typedef {Pick<Sku, "sku" | "kind" | "stock" | "unlimited" | "seating" | "held" | "confirmed">} Stocked */

/** The SKUs under each sale, as they were lately. @type {Map<string, Promise<Sku[] | undefined>>} */
const recent = new Map();

/** Orders leave a sale's total as it is, and closing an item does not. @param {Row} row */
function skusUnder({ sku, total, left }) {
  const key = JSON.stringify([sku, total, left === 0]);
  if (!recent.has(key)) {
    recent.set(key, listSkus(sku).catch(unless()));
    setTimeout(() => recent.delete(key), CLOSED_ITEMS_EVERY_MS);
  }
  return recent.get(key);
}

/** @param {Sku} sku */
const hasEnded = ({ closes_at }) => isOver({ closes_at: closes_at ?? undefined });

/**
 * The units that it could still sell through those SKUs under it that count.
 * @param {Stocked} sku @param {Sku[]} all @param {(sku: Sku) => boolean} counts @returns {number}
 */
function freeUnits(sku, all, counts) {
  const own = isLimitless(sku) || isTrain(sku) ? Infinity : sku.stock - sku.held - sku.confirmed;
  const inner = all.filter(({ sale }) => sale === sku.sku);
  const sum = inner.reduce((sum, one) => sum + (counts(one) ? freeUnits(one, all, counts) : 0), 0);
  return sku.kind ? Math.min(own, sum) : own;
}

/** @param {Row} row @returns {Promise<Row>} */
export async function withClosedItems(row) {
  const all = (row.is_sale && row.goods > 0 && row.left !== null && (await skusUnder(row))) || [];
  const inner = all.filter(({ sale }) => sale === row.sku);
  const taken = (/** @type {"held" | "confirmed"} */ part) => inner.reduce((sum, sku) => sum + sku[part], 0);
  // Of the same moment as its items, so that the sums hold while the sale goes on.
  /** @type {Stocked} */
  const sale = { sku: row.sku, kind: "sale", stock: row.stock, seating: row.seating, held: taken("held"), confirmed: taken("confirmed") };
  const free = freeUnits(sale, all, () => true);
  const open = freeUnits(sale, all, (sku) => !sku.stopped && !hasEnded(sku));
  const items = all.filter(({ kind }) => !kind);
  const isEnded = (/** @type {Sku} */ sku) => hasEnded(sku) || all.some((above) => above.sku === sku.sale && hasEnded(above));
  const isAllOver = items.length > 0 && items.every(isEnded);
  const opening = (/** @type {Sku} */ sku) => Date.parse(sku.opens_at ?? "") || 0;
  const sellsAt = (/** @type {number} */ at) => freeUnits(sale, all, (sku) => !sku.stopped && !hasEnded(sku) && opening(sku) <= at) > 0;
  const nextOpening = sellsAt(now()) ? undefined : [...new Set(all.map(opening))].sort((a, b) => a - b).find(sellsAt);
  if (free === open && !isAllOver) return { ...row, nextOpening };
  const isHalted = freeUnits(sale, all, (sku) => !hasEnded(sku)) > 0;
  const closedItems = row.left !== 0 || isOver(row) ? undefined : isAllOver ? "over" : isHalted ? "stopped" : undefined;
  const stopped = all.filter((sku) => sku.stopped || hasEnded(sku));
  const [word, other] = new Set(stopped.map(({ sku, halt }) => (halt?.sku === sku ? haltWord(halt) : "closed")));
  const closedAs = other ? "stopped" : word;
  if (free === Infinity) return { ...row, closedItems, closedAs, nextOpening, total: null };
  const total = Math.max(free + sale.held + sale.confirmed, row.total ?? 0);
  return { ...row, closedItems, closedAs, nextOpening, total, closedUnits: total - (row.total ?? 0) };
}
