// Writes "Stalls-A-3" as "Stalls, row A, seat 3". A name whose parts do not look like a row and a seat stays as it is.

import { choice, layouts, say } from "./choice.js";

/** Such as 12, 12a, A, AA and W1. */
const isNumbering = (/** @type {string} */ part) => /^(\d{1,4}[A-Za-z]?|[A-Z]{1,3}\d{0,3})$/.test(part);

/** @param {string} name */
function cutAtLastHyphen(name) {
  const cut = name.lastIndexOf("-");
  return [name.slice(0, Math.max(cut, 0)), name.slice(cut + 1)];
}

/** Both parts may contain hyphens, so a plan that has the seat decides. @param {string} name */
function rowAndSeat(name) {
  for (const layout of layouts.values()) {
    const seat = layout?.numberOf(name) ?? -1;
    if (layout && seat >= 0) return [layout.rowOf(seat).name, name.slice(layout.rowOf(seat).name.length + 1)];
  }
  return cutAtLastHyphen(name);
}

const isInTrain = () => Boolean(choice.scene?.seating.stops);

/** @param {string} name */
export function rowLabel(name, isTrain = isInTrain()) {
  const [zone, row] = cutAtLastHyphen(name);
  if (!isNumbering(row)) return name;
  if (!zone) return say("namedRow", { row });
  return say("rowInZone", { zone: isNumbering(zone) ? say(isTrain ? "namedCoach" : "namedSection", { zone }) : zone, row });
}

/** A text for each row that these seats are in. @param {string[]} names */
export function seatLabels(names, isTrain = isInTrain()) {
  /** Names that stay as they are have the row "". @type {Map<string, string[]>} */
  const rows = new Map();
  for (const name of names) {
    const [row, seat] = rowAndSeat(name);
    const [key, own] = row && isNumbering(seat) ? [row, seat] : ["", name];
    rows.set(key, [...(rows.get(key) ?? []), own]);
  }
  return Array.from(rows, ([row, seats]) =>
    say(row ? "seatsInRow" : "seatNames", { row: rowLabel(row, isTrain), count: seats.length, names: seats.join(", ") }),
  );
}

/** The values of a text about these seats of the plan that is shown. @param {number[]} seats */
export function about(seats) {
  return { count: seats.length, names: seatLabels(seats.map((seat) => choice.layout?.nameOf(seat) ?? "")).join("; ") };
}
