// Writes "Stalls-A-3" as "Stalls, row A, seat 3", or as the labels of its picture say. A name whose parts do not look like a row and a
// seat stays as it is.

import { isNumbering } from "../../console/ui/seat-plan.js";
import { choice, say } from "./choice.js";
import { layouts } from "./hall.js";

/** @import { Layout } from "../../console/ui/seat-plan.js" */
/** @import { Seated } from "../types.js" */

/** @param {string} name */
function cutAtLastHyphen(name) {
  const cut = name.lastIndexOf("-");
  return [name.slice(0, Math.max(cut, 0)), name.slice(cut + 1)];
}

/** The picture comes first, because it has the labels. */
const shownLayouts = () => [choice.venue?.layout, choice.layout].flatMap((layout) => layout ?? []);

/** Two halls may have rows of one name, so only the picture and plan of these goods count. @param {Seated} goods @param {string[]} names */
function layoutsOf({ picture = "", seating }, names) {
  const own = [picture, seating?.plan ?? ""].flatMap((id) => layouts.get(id) ?? []);
  return own.filter((layout) => names.every((name) => layout.numberOf(name) >= 0));
}

const layoutWith = (/** @type {string} */ row, /** @type {Layout[]} */ known) => known.find(({ named }) => named.has(row));

/** Both parts may contain hyphens, so a plan that has the seat decides. @param {string} name @param {Layout[]} known */
function rowAndSeat(name, known) {
  for (const layout of known) {
    const seat = layout.numberOf(name);
    if (seat >= 0) return [layout.rowOf(seat).name, layout.ownNameOf(seat)];
  }
  return cutAtLastHyphen(name);
}

const isInTrain = () => Boolean(choice.scene?.seating.stops);

/** @param {string} zone */
export const zoneLabel = (zone, isTrain = isInTrain()) =>
  isNumbering(zone) ? say(isTrain ? "namedCoach" : "namedSection", { zone }) : zone;

/** @param {string} name */
export function rowLabel(name, isTrain = isInTrain(), known = shownLayouts()) {
  const layout = layoutWith(name, known);
  const [laid] = layout?.named.get(name) ?? [];
  const [zone, row] = laid ? [laid.zone, laid.own] : cutAtLastHyphen(name);
  const text = layout?.rowTexts.get(name);
  if (!text && isNumbering(row)) return zone ? say("rowInZone", { zone: zoneLabel(zone, isTrain), row }) : say("namedRow", { row });
  return layout?.sections.has(zone) ? say("partOf", { whole: zoneLabel(zone, isTrain), part: text ?? row }) : (text ?? name);
}

/** What the picture calls a seat, if it has a label for those of this row. @param {string} row @param {string} seat */
export const seatText = (row, seat, known = shownLayouts()) => layoutWith(row, known)?.seatTexts.get(row)?.split("%s").join(seat);

/** A text for each row that these seats are in. @param {string[]} names @param {Seated} [goods] By default those that are shown. */
export function seatLabels(names, isTrain = isInTrain(), goods = undefined) {
  const known = goods ? layoutsOf(goods, names) : shownLayouts();
  /** Names that stay as they are have the row "". @type {Map<string, string[]>} */
  const rows = new Map();
  for (const name of names) {
    const [row, seat] = rowAndSeat(name, known);
    const isSpelled = row && (isNumbering(seat) || seatText(row, seat, known) || layoutWith(row, known)?.rowTexts.has(row));
    const [key, own] = isSpelled ? [row, seat] : ["", name];
    rows.set(key, [...(rows.get(key) ?? []), own]);
  }
  return Array.from(rows, ([row, seats]) => {
    const [whole, texts] = [rowLabel(row, isTrain, known), seats.flatMap((seat) => seatText(row, seat, known) ?? [])];
    if (texts.length) return say("partOf", { whole, part: texts.join(", ") });
    return say(row ? "seatsInRow" : "seatNames", { row: whole, count: seats.length, names: seats.join(", ") });
  });
}

/** The values of a text about these seats of the category that is shown. @param {number[]} seats */
export function about(seats) {
  return { count: seats.length, names: seatLabels(seats.map((seat) => choice.layout?.nameOf(seat) ?? "")).join("; ") };
}
