// Warns of a sale that can sell a chair twice, or tickets without a chair. The command line does so too, in `sku/hazards.rs`.

import { call, may, skuPath } from "../api.js";
import { MAX_STOCK, WARNED_SKUS } from "../limits.js";
import { listSkus, readSku } from "../sales/changes.js";
import { isLimitless } from "../sales/state.js";
import { bitsOf, hasSeat } from "../ui/seat-plan.js";
import { counted, number, quoted } from "../ui/words.js";
import { namesOf } from "./map.js";

/** @import { SeatMap, Sku } from "../types.js" */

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

/** Gives a function that reads the warnings about a sale or item. It compares seats again only after a change. @param {string} name */
export function hazardsOf(name) {
  let [compared, repeats] = ["", ""];
  return async () => {
    if (!may("listSkus", "readPlan", "readMap")) return [];
    const all = await wholeSale(await readSku(name));
    const own = all.filter(({ sku }) => pathOf(all, sku).some((above) => above.sku === name));
    // Its own come last, so that a repeated seat is found in them.
    const seated = [...all.filter((sku) => !own.includes(sku)), ...own].filter(({ seating }) => seating);
    const state = JSON.stringify(seated.map(({ sku, seating }) => [sku, seating]));
    if (state !== compared) [repeats, compared] = [seated.length > 1 ? await repeatedSeats(seated, own) : "", state];
    return [repeats, ...own.filter(isLimitless).map((sku) => lackOfLimit(all, sku))].filter(Boolean).slice(0, WARNED_SKUS);
  };
}

/** @param {Sku[]} all @param {Sku} sku */
function lackOfLimit(all, { sku, kind, sale, stock, unlimited }) {
  const way = `Give it a limit with “Change ${kind ? "capacity" : "stock"}”.`;
  if (!kind && isBesideSeats(all, sale))
    return `${quoted(sku)} has no seats and no stock, so it sells tickets beyond the seats. ${way} ${aboutPrices(all)}`;
  return unlimited || stock === MAX_STOCK ? "" : `${quoted(sku)} has ${number(stock)} units, which is as good as no limit. ${way}`;
}

/** Blocked seats do not count. @param {Sku[]} seated @param {Sku[]} own those that are reported */
async function repeatedSeats(seated, own) {
  const plans = /** @type {Map<string | undefined, string[]>} */ (new Map());
  const sellers = /** @type {Map<string, string>} */ (new Map());
  const found = [];
  for (const one of seated) {
    const { sku, seating } = one;
    const names = plans.get(seating?.plan) ?? namesOf(await call(`/v1/plans/${seating?.plan}`));
    plans.set(seating?.plan, names);
    const map = seating?.blocked ? /** @type {SeatMap} */ (await call(skuPath(sku, "/map?blocked=true"))) : undefined;
    const blocked = bitsOf(map?.blocked);
    const onSale = names.filter((_, seat) => !hasSeat(blocked, seat));
    const twice = onSale.filter((seat) => sellers.has(seat));
    const other = sellers.get(twice[0]);
    if (other && own.includes(one))
      found.unshift(`${quoted(sku)} repeats ${counted(twice.length, "seat")} of its sale, such as ${twice[0]} of ${quoted(other)}.`);
    for (const seat of onSale) sellers.set(seat, sku);
  }
  const advice = [
    "Unless they are for other dates, halls or trains, a chair can be sold twice. Block these seats in one of the two.",
    "If both have sold a chair, change one of the orders to another seat.",
    "A plan never grows: to add seats, import only the new ones, as a new category, with “holdfast plan import”.",
  ];
  return found.length > 0 ? [...found.slice(0, WARNED_SKUS), ...advice].join(" ") : "";
}
