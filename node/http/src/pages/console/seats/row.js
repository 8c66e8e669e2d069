// Shows one row of a plan as buttons. It is the way to the seats for keyboards and screen readers.

import { h, patch } from "../ui/dom.js";
import { selectField } from "../ui/forms.js";
import { TONES } from "../ui/seat-tones.js";
import { BLOCKED, FREE, HELD, PARTLY } from "./map.js";

/** @import { Category, Hall } from "./hall.js" */
/** @typedef {{word: string, fill: string, isChosen?: boolean, isBarred: boolean}} Look Without `isChosen`, seats are only shown. */

/** @param {Category | undefined} category @param {number} state */
export function stateTone(category, state) {
  if (!category) return TONES.unsold;
  if (state === FREE || state === PARTLY) return state === FREE ? category.tone : category.partlyTone;
  return state === BLOCKED ? TONES.blocked : state === HELD ? TONES.held : TONES.taken;
}

/**
 * @param {Hall} hall @param {(seat: number) => Look} lookOf @param {(seat: number) => void} pressed
 * @param {(middle: number) => void} turned to another row
 */
export function seatRow({ venue: { layout } }, lookOf, pressed, turned) {
  const rows = selectField(
    "Row",
    layout.rows.map(({ name, seats }, at) => [`${at}`, `${name}: ${seats[0]}${seats.length > 1 ? ` to ${seats.at(-1)}` : ""}`]),
  );
  const list = h("div", { class: "seats live", role: "group", "aria-label": "Seats of this row" });
  const shown = () => layout.rows[Number(rows.text())];
  const seats = () => shown().seats.map((_, offset) => shown().first + offset);

  /** @param {number} seat @param {number} offset in its row */
  function seatButton(seat, offset) {
    const { word, fill, isChosen, isBarred } = lookOf(seat);
    const marks = { "aria-pressed": isChosen?.toString(), "aria-disabled": isBarred && "true" };
    const attributes = { type: "button", style: `--tone: var(${fill})`, onclick: () => pressed(seat), ...marks };
    return h("button", attributes, h("bdi", {}, shown().seats[offset]), " ", h("span", {}, word));
  }

  // Looking at another row is no entry that leaving the page would lose.
  rows.control.oninput = (event) => event.stopPropagation();
  rows.control.onchange = () => turned(shown().first + (shown().seats.length >> 1));
  const turnTo = (/** @type {number} */ seat) => {
    rows.control.value = `${layout.rowAt[seat]}`;
  };
  return { elements: [rows.element, list], seats, turnTo, draw: () => patch(list, seats().map(seatButton)) };
}
