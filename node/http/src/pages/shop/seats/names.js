// Writes "Stalls-A-3" as "Stalls, row A, seat 3", or as the labels of its picture say. A name whose parts do not look like a row and a
// seat stays as it is.

import { choice, say } from "./choice.js";
import { layouts } from "./hall.js";

/** Such as 12, 12a, A, AA and W1. */
const isNumbering = (/** @type {string} */ part) => /^(\d{1,4}[A-Za-z]?|[A-Z]{1,3}\d{0,3})$/.test(part);

/** @param {string} name */
function cutAtLastHyphen(name) {
  const cut = name.lastIndexOf("-");
  return [name.slice(0, Math.max(cut, 0)), name.slice(cut + 1)];
}

/** The picture comes first, because it has the labels. */
const knownLayouts = () => [...(choice.venue ? [choice.venue.layout] : []), ...layouts.values()];

const layoutWith = (/** @type {string} */ row) => knownLayouts().find(({ named }) => named.has(row));

/** Both parts may contain hyphens, so a plan that has the seat decides. @param {string} name */
function rowAndSeat(name) {
  for (const layout of knownLayouts()) {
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
export function rowLabel(name, isTrain = isInTrain()) {
  const layout = layoutWith(name);
  const [laid] = layout?.named.get(name) ?? [];
  const [zone, row] = laid ? [laid.zone, laid.own] : cutAtLastHyphen(name);
  const text = layout?.rowTexts.get(name);
  if (!text && isNumbering(row)) return zone ? say("rowInZone", { zone: zoneLabel(zone, isTrain), row }) : say("namedRow", { row });
  return layout?.sections.has(zone) ? say("partOf", { whole: zoneLabel(zone, isTrain), part: text ?? row }) : (text ?? name);
}

/** What the picture calls a seat, if it has a label for those of this row. @param {string} row @param {string} seat */
export const seatText = (row, seat) => layoutWith(row)?.seatTexts.get(row)?.split("%s").join(seat);

/** A text for each row that these seats are in. @param {string[]} names */
export function seatLabels(names, isTrain = isInTrain()) {
  /** Names that stay as they are have the row "". @type {Map<string, string[]>} */
  const rows = new Map();
  for (const name of names) {
    const [row, seat] = rowAndSeat(name);
    const isSpelled = row && (isNumbering(seat) || seatText(row, seat) || layoutWith(row)?.rowTexts.has(row));
    const [key, own] = isSpelled ? [row, seat] : ["", name];
    rows.set(key, [...(rows.get(key) ?? []), own]);
  }
  return Array.from(rows, ([row, seats]) => {
    const [whole, texts] = [rowLabel(row, isTrain), seats.flatMap((seat) => seatText(row, seat) ?? [])];
    if (texts.length) return say("partOf", { whole, part: texts.join(", ") });
    return say(row ? "seatsInRow" : "seatNames", { row: whole, count: seats.length, names: seats.join(", ") });
  });
}

/** The values of a text about these seats of the category that is shown. @param {number[]} seats */
export function about(seats) {
  return { count: seats.length, names: seatLabels(seats.map((seat) => choice.layout?.nameOf(seat) ?? "")).join("; ") };
}
