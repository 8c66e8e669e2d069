// The plan as a list of rows and seats, for the keyboard and for screen readers. It has four controls however large the plan is.

import { write } from "../dom.js";
import { choice, isFree, say, toggleSeat } from "./choice.js";
import { rowLabel, seatText } from "./names.js";
import { field, fillSelect, make } from "./parts.js";

/** @import { Layout } from "../../console/ui/seat-plan.js" */

const MOST_LISTED_ROWS = 100;
/** The parts of a row are one entry up to this many seats. */
const MOST_LISTED_SEATS = 200;

const rowSearch = make("input", { id: "find-row", type: "search", autocomplete: "off" });
const rowsFound = make("p", { id: "rows-found" });
const rowSelect = make("select", { id: "row" });
const seatSelect = make("select", { id: "seat" });

/** @type {{ layout?: Layout, picture?: Layout, entries: { name: string, label: string, seats: number[] }[] }} */
let listed = { entries: [] };

/** @param {() => void} changed @param {(seat: number) => void} showSeat */
export function makeList(changed, showSeat) {
  const showSelected = () => seatSelect.value && showSeat(Number(seatSelect.value));
  rowSearch.setAttribute("aria-describedby", rowsFound.id);
  rowSearch.oninput = () => {
    rowSelect.value = "";
    drawList();
  };
  rowSelect.onchange = () => {
    drawList();
    showSelected();
  };
  seatSelect.onchange = showSelected;
  const onclick = () => {
    if (!seatSelect.value) return;
    const seat = Number(seatSelect.value);
    showSeat(seat);
    if (!choice.picked.includes(seat)) toggleSeat(seat);
    // The next press adds the neighbour.
    if (choice.picked.includes(seat) && seatSelect.selectedIndex + 1 < seatSelect.length) seatSelect.selectedIndex++;
    changed();
  };
  const selects = make("div", { className: "pair" }, field("row", rowSelect), field("seat", seatSelect));
  const controls = [field("findRow", rowSearch), rowsFound, selects, make("button", { type: "button", onclick }, say("addSeat"))];
  return make("fieldset", { id: "seat-list" }, make("legend", {}, say("seatList")), ...controls);
}

/** Best row first. @param {Layout} layout */
function entriesOf(layout) {
  return Array.from(layout.named).flatMap(([name, parts]) => {
    const numbers = parts.map(({ first, seats }) => seats.map((_, at) => first + at));
    if (numbers.flat().length <= MOST_LISTED_SEATS) return [{ name, label: rowLabel(name), seats: numbers.flat() }];
    const ranges = parts.map(({ seats }) => `, ${seats[0]}–${seats.at(-1)}`);
    return ranges.map((range, at) => ({ name: name + range, label: rowLabel(name) + range, seats: numbers[at] }));
  });
}

/** A select that has the focus stays as it is: it may be open, or be read aloud. */
export function drawList() {
  const { layout, venue, picked } = choice;
  if (!layout) return;
  if (listed.layout !== layout || listed.picture !== venue?.layout) listed = { layout, picture: venue?.layout, entries: entriesOf(layout) };
  const sought = rowSearch.value.trim().toLowerCase();
  // A single letter is the name of a row, and no part of the word "row".
  const matches = (name = "", label = "") => (sought.length > 1 ? `${name}\n${label}` : name).toLowerCase().includes(sought);
  const rows = listed.entries
    .map(({ name, label, seats }, at) => ({ name, label, at, count: matches(name, label) ? seats.filter(isFree).length : 0 }))
    .filter(({ count }) => count)
    // The row of exactly this name must not be cut off.
    .sort((a, b) => Number(b.name.toLowerCase() === sought) - Number(a.name.toLowerCase() === sought));
  write(rowsFound, say(rows.length > MOST_LISTED_ROWS ? "rowsCut" : "rowsFound", { count: rows.length, shown: MOST_LISTED_ROWS }));
  if (document.activeElement === seatSelect) return;
  const options = rows.slice(0, MOST_LISTED_ROWS).map(({ label, at, count }) => [String(at), say("rowOption", { name: label, count })]);
  if (document.activeElement !== rowSelect) fillSelect(rowSelect, options);
  const seats = rowSelect.value ? listed.entries[Number(rowSelect.value)].seats : [];
  const open = seats.filter((seat) => isFree(seat) && !picked.includes(seat));
  const ownName = (/** @type {number} */ seat) => seatText(layout.rowOf(seat).name, layout.ownNameOf(seat)) ?? layout.ownNameOf(seat);
  fillSelect(seatSelect, open.map((seat) => [String(seat), ownName(seat)]));
}
