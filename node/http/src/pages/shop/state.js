// What the page knows. The buyer's own records are in the browser's storage, so that all tabs see the same.

import { session } from "./session.js";
import { namedSku } from "./settings.js";
import { stored } from "./store.js";

/** @import { Availability, Board, KeptOrder, KeptPlace, Line, Purchase, SavedBoard, SeatDraft } from "./types.js" */

export const page = {
  /** The SKU of the address, or the sale above it if that has a line. */
  sku: namedSku(),
  /** `null`: there is no such SKU. @type {Availability | null | undefined} */
  sale: undefined,
  /** Of the line that she goes by: the sale's own, or that of her presale. @type {Board | undefined} */
  board: undefined,
  /** The goods that the buyer has chosen, best first. @type {string[]} */
  picked: [],
  quantity: 1,
  /** The tickets in the basket, by SKU. @type {Map<string, number>} */
  counts: new Map(),
  /** The goods or the category whose plan the buyer has turned to. */
  shown: "",
  /** Seats and journeys from before the page was loaded, for the script for seats. @type {SeatDraft | undefined} */
  seatDraft: undefined,
  /** The offer that the buyer is changing. @type {KeptOrder | undefined} */
  changing: undefined,
  /** Most units that the buyer may choose. */
  most: 1,
  /** Whether the first look is complete, or has taken too long to wait for. */
  isReady: false,
  isBusy: false,
  /** A buyer with a confirmed order has asked for the button again. */
  wantsMore: false,
  /** This browser has seen an earlier opening. */
  isPutOff: false,
  /** The result of the last action. */
  note: "",
  /** Why the last look got no answer. */
  trouble: "",
};

/** @param {string} part @param {unknown} [next] */
const own = (part, next) => (session.buyer ? stored(`${session.buyer} ${page.sku}${part}`, next) : undefined);

/** Each of these reads a record, or replaces it first. @type {(next?: Purchase) => Purchase} */
export const myPurchase = (next) => own("", next) ?? {};

/** @param {Purchase} purchase @returns {Line[]} */
export const linesOf = ({ goods = page.sku, quantity = 0, wish, more = [] }) => [{ sku: goods, quantity, ...wish }, ...more];

/** Newest first. @type {(next?: KeptOrder[]) => KeptOrder[]} */
export const myOrders = (next) => own("\norders", next) ?? [];

/** @type {(next?: SavedBoard) => SavedBoard | undefined} */
export const mySavedBoard = (next) => own(`\nboard${page.board?.presale ?? ""}`, next);

/**
 * Her place in the line of this presale, or in the sale's own.
 * @param {string} [presale] @param {KeptPlace | Record<string, never>} [next] @returns {KeptPlace | undefined}
 */
export function placeIn(presale = "", next = undefined) {
  const place = own(`\nplace${presale}`, next);
  return place?.id ? place : undefined;
}

/** Her place in the line that is shown. @param {Parameters<typeof placeIn>[1]} [next] */
export const myPlace = (next) => placeIn(page.board?.presale, next);

export function waitingPlace() {
  const place = myPlace();
  return page.board && place?.status === "waiting" ? place : undefined;
}
