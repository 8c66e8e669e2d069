// Knows items by the titles that people use, with the sales above them. Orders have only SKUs.

import { call, skuPath, unless } from "../api.js";
import { counted, duration } from "../ui/words.js";
import { nameOf } from "./state.js";

/** @import { Halt, Offer } from "../types.js" */
/** @typedef {ReturnType<typeof catalog>} Catalog */

/** It keeps what it has read for as long as its view is shown. */
export function catalog() {
  /** @type {Map<string, Offer>} */
  const known = new Map();
  /** @type {Map<string, Promise<void>>} */
  const reads = new Map();

  /** @param {string} name */
  async function readOne(name) {
    /** @type {Offer} */
    const offer = await call(skuPath(name, "/availability"));
    if (offer.top_sale && offer.top_sale !== name) return read(offer.top_sale);
    for (const one of [offer, ...(offer.skus ?? [])]) known.set(one.sku, one);
  }

  /** Reads the whole sale of a SKU. @param {string} name @returns {Promise<void>} */
  async function read(name) {
    if (known.has(name)) return;
    if (!reads.has(name)) reads.set(name, readOne(name));
    await reads.get(name)?.finally(() => reads.delete(name));
  }

  /** From the top sale down to this SKU. @param {string | undefined} name @returns {Offer[]} */
  function pathOf(name) {
    const offer = known.get(name ?? "");
    return offer ? [...pathOf(offer.sale), offer] : [];
  }

  /** Leaves out each title that the next one repeats. @param {Offer[]} path */
  function joined(path) {
    const names = path.flatMap((offer, at) => (offer.title || at === path.length - 1 ? nameOf(offer) : []));
    return names.filter((name, at) => !names[at + 1]?.startsWith(name)).join(": ");
  }

  return {
    read,
    /** Reads all sales again, for their present state. */
    update: () => Promise.all([...known.values()].flatMap(({ sku, sale }) => (sale ? [] : readOne(sku).catch(unless("unknown-sku"))))),
    /** A call-off comes first. @param {{sku: string}[]} lines */
    haltOf: (lines) => lines.flatMap(({ sku }) => known.get(sku)?.halt ?? []).sort((a, b) => a.kind.localeCompare(b.kind)).at(0),
    /** A SKU that cannot be read keeps its bare name. @param {{sku: string}[]} lines */
    learn: (lines) => Promise.all(lines.map(({ sku }) => read(sku).catch(unless()))),
    get: (/** @type {string} */ name) => known.get(name),
    pathOf,
    /** @param {string} name @returns {Offer | undefined} */
    topOf: (name) => pathOf(name)[0],
    /** As “Hamlet, 14 March: Stalls, Adult”. @param {string} name */
    fullName: (name) => joined(pathOf(name)) || name,
    /** The same without the top sale. @param {string} name */
    shortName: (name) => joined(pathOf(name).slice(1)) || nameOf(known.get(name) ?? { sku: name }),
    /** The items of a sale, or the item itself. @param {string} name */
    itemsOf: (name) => [...known.values()].filter(({ sku, kind }) => kind !== "sale" && pathOf(sku).some((above) => above.sku === name)),
  };
}

/** When units that come back are on sale again. @param {Halt} [halt] */
export const backOnSale = (halt) =>
  !halt ? "go back on sale at once" : halt.kind === "paused" ? "go back on sale when the pause ends" : "go back into the stock";

/**
 * Where free units go while buyers wait. Otherwise empty.
 * @param {number | undefined} waiting @param {Halt} [halt] @param {number | null} [offerMs]
 */
export function lineNote(waiting, halt, offerMs) {
  const expire = offerMs ? `expire after ${duration(offerMs)}` : "expire";
  return waiting && halt?.kind !== "called_off"
    ? ` The queue has ${counted(waiting, "waiting buyer")}, so the units go to them first, as offers that ${expire}. ` +
        "A buyer who is away loses the offer and the place, so tell them beforehand."
    : "";
}
