// Advice on adding items to a sale with seats, and the warning of a stock that is as good as no limit.

import { may } from "../api.js";
import { MAX_STOCK, WARNED_SKUS } from "../limits.js";
import { listSkus, readSku } from "../sales/changes.js";
import { isLimitless } from "../sales/state.js";
import { number, quoted } from "../ui/words.js";

/** @import { Sku } from "../types.js" */

/** Whether orders have seats of these SKUs. @param {Sku[]} all */
const hasSoldSeats = (all) => all.some(({ seating, held, confirmed }) => seating && held + confirmed > 0);

/** A new SKU or sale with the same plan would sell the sold seats again. @param {Sku[]} all */
export function aboutPrices(all) {
  if (all.every(({ seating, kind }) => !seating || kind))
    return "For another price of the same seats, open their category and add a ticket kind there.";
  return hasSoldSeats(all)
    ? "Orders have seats already, and a new sale or item with the same plan would sell them again. " +
      "To change a buyer’s seat, open the order and change it. New rows are a new category."
    : "To sell the same seats at several prices, delete this sale before any is sold, and create one with their seating plan.";
}

/** @param {string} word */
const forShell = (word) => (/^[\p{L}\p{N}_.,:-]+$/u.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** The command that adds a category like those that the sale has. None if it has no categories. @param {Sku} sale @param {Sku[]} under */
export function importCommand(sale, under) {
  const category = under.find((sku) => sku.sale === sale.sku && sku.seating);
  if (sale.seating || !category) return undefined;
  const kinds = under.filter((sku) => sku.sale === category.sku);
  const options = {
    kinds: kinds.map(({ sku }) => sku.replace(`${category.sku}-`, "")).join(","),
    stops: category.seating?.stops?.join(","),
    "hold-ttl-ms": (kinds[0] ?? category).hold_ttl_ms?.toString(),
  };
  const more = Object.entries(options).flatMap(([name, value]) => (value ? `--${name}=${forShell(value)}` : []));
  return [`holdfast plan import FILE --sale ${forShell(sale.sku)} --apply`, ...more].join(" ");
}

/** The top sale of a SKU, and everything under that. @param {Sku} sku @returns {Promise<Sku[]>} */
export const wholeSale = async (sku) =>
  sku.sale ? wholeSale(await readSku(sku.sale)) : [sku, ...(sku.kind ? await listSkus(sku.sku) : [])];

/** @param {Sku[]} all @param {string} [name] @returns {Sku[]} */
const pathOf = (all, name) => all.filter(({ sku }) => sku === name).flatMap((found) => [found, ...pathOf(all, found.sale)]);

/**
 * Whether an item without a stock in this sale would sell beyond the seats. An inner sale with a capacity and no seats is standing room.
 * @param {Sku[]} all @param {string} [sale]
 */
export function isBesideSeats(all, sale) {
  const seated = all.filter(({ seating }) => seating);
  const isShared = (/** @type {Sku} */ above) => !above.sale || seated.some((sku) => sku.sale === above.sku);
  return seated.length > 0 && pathOf(all, sale).every((above) => isLimitless(above) || (!above.seating && isShared(above)));
}

/** Warns of stocks that an adjustment of "no limit" has left, in a sale or item. @param {string} name */
export async function hazardsOf(name) {
  if (!may("listSkus")) return [];
  const own = await readSku(name);
  return [own, ...(own.kind ? await listSkus(name) : [])]
    .filter((sku) => isLimitless(sku) && !sku.unlimited && sku.stock !== MAX_STOCK)
    .slice(0, WARNED_SKUS)
    .map(({ sku, kind, stock }) => {
      const way = `Give it a limit with “Change ${kind ? "capacity" : "stock"}”.`;
      return `${quoted(sku)} has ${number(stock)} units, which is as good as no limit. ${way}`;
    });
}
