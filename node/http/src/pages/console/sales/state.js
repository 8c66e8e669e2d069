// What a sale or an item is doing now, in a merchant's words.
//
// The cluster knows no drafts. The console marks them by an opening in a far year, so every node refuses orders and every browser sees the
// mark. A sale is created as INCOMPLETE, and gets another opening only when it has all its items.

import { now } from "../cluster/watch.js";
import { MAX_STOCK } from "../limits.js";
import { h } from "../ui/dom.js";
import { chip } from "../ui/parts.js";
import { number } from "../ui/words.js";
import { moment } from "../ui/zones.js";

/** @import { Halt, Row, Seating, Sku } from "../types.js" */

export const INCOMPLETE = "9999-01-01T00:00:00.000Z";
export const DRAFT = "9998-01-01T00:00:00.000Z";

/** @param {{opens_at?: string | null}} sku */
export const isIncomplete = (sku) => sku.opens_at === INCOMPLETE;

/** @param {{opens_at?: string | null}} sku */
export const isDraft = (sku) => sku.opens_at === DRAFT || isIncomplete(sku);

/** @param {{sku: string, title?: string | null}} sku */
export const nameOf = (sku) => sku.title || sku.sku;

/** @param {{seating?: Seating}} sku */
export const isTrain = (sku) => sku.seating?.stops !== undefined;

/** "No limit" is the largest stock, so an adjustment by -1 makes it a number. @param {Pick<Sku, "seating" | "unlimited" | "stock">} sku */
export const isLimitless = (sku) => !sku.seating && (sku.unlimited === true || sku.stock > MAX_STOCK / 2);

/** @param {Row} row */
export const leftText = (row) =>
  row.closedItems && row.total === null ? "–" : isTrain(row) ? "by journey" : row.left === null ? "no limit" : number(row.left);

/** @param {{closes_at?: string}} row */
export const isOver = (row) => row.closes_at !== undefined && Date.parse(row.closes_at) <= now();

/** Whether it is itself paused or called off, and no sale above it. @param {Row} row */
export const ownHalt = ({ sku, halt }) => (halt?.sku === sku ? halt.kind : undefined);

/** @param {Pick<Halt, "kind">} halt */
export const haltWord = ({ kind }) => (kind === "paused" ? "paused" : "called off");

/** Whether its call-off still has orders to cancel, or to decide on. @param {Row} row */
export const isUnfinished = ({ call_off }) => call_off !== undefined && call_off !== "done";

/** As “closed items”. @param {Row["closedAs"]} word */
export const stoppedItems = (word = "closed") => `${word.replace(" ", "-")} items`;

/** @param {Row} row */
export const stateChip = (row) => chip(...state(row));

/** @param {Row} row @returns {[text: string, tone: string]} */
function state(row) {
  if (isDraft(row)) return isIncomplete(row) ? ["incomplete", "warn"] : ["draft", "quiet"];
  if (row.halt) {
    const word = haltWord(row.halt) + (row.halt.stays_closed ? " and closed" : isUnfinished(row) ? ", not finished" : "");
    return [ownHalt(row) ? word : `its sale is ${word}`, row.halt.kind === "paused" ? "warn" : "bad"];
  }
  if (row.stopped) return ["closed", "bad"];
  if (row.state === "closed") return isOver(row) || !row.sale ? ["over", "quiet"] : ["its sale is closed", "bad"];
  if (row.closedItems) return row.closedItems === "over" ? ["over", "quiet"] : [`its items are ${row.closedAs}`, row.closedAs === "paused" ? "warn" : "bad"];
  if (row.awaits_number) return ["the raffle needs its number", "warn"];
  if (row.presale) return [`presale ${row.presale}`, "good"];
  if (row.state === "not_open") return [opening(Date.parse(row.opens_at ?? "")), "info"];
  if (row.nextOpening) return [`its next item ${opening(row.nextOpening)}`, "info"];
  if (row.goods === 0) return ["no items", "quiet"];
  if (row.left !== 0) return [row.waiting === undefined ? "on sale" : "sold in turn", "good"];
  return row.held > 0 ? [`all taken, ${number(row.held)} may come back`, "warn"] : ["sold out", "quiet"];
}

/** @param {number} at */
function opening(at) {
  return at - now() < 3_600_000 ? `opens in ${new Date(Math.max(0, at - now())).toISOString().slice(14, 19)}` : `opens ${moment(at)}`;
}

/** The shares that are sold and held. @param {Row} row */
export function bar({ confirmed, held, total }, classes = "bar") {
  const part = (/** @type {string} */ kind, /** @type {number} */ units) =>
    h("i", { class: kind, style: `width: ${(100 * units) / (total || 1)}%` });
  return total !== null && h("div", classes, part("sold", confirmed), part("held", held));
}
