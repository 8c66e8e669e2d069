// Keeps the seats that are chosen on the picture or in a row, to block or unblock them.

import { address } from "../address.js";
import { may } from "../api.js";
import { MAX_BLOCK_SEATS } from "../limits.js";
import { ask } from "../ui/acts.js";
import { h, patch, say } from "../ui/dom.js";
import { card, link } from "../ui/parts.js";
import { TONES } from "../ui/seat-tones.js";
import { counted, number, seatsText } from "../ui/words.js";
import { blocking } from "./block.js";
import { BLOCKED, FREE, HELD, PARTLY, STATE_WORDS, TAKEN, UNSOLD } from "./map.js";
import { seatRow, stateTone } from "./row.js";

/** @import { Hall } from "./hall.js" */

/** @param {Hall} hall @param {{repaint: () => void, showSeat: (seat: number) => void}} picture */
export function seatPicker(hall, picture) {
  const { venue, stops } = hall;
  const { layout, categoryAt } = venue;
  const mayChoose = may("adjustStock");
  /** With the state that each had when it was chosen. @type {Map<number, number>} */
  const chosen = new Map();
  /** @type {Uint8Array} */
  let states = new Uint8Array(layout.count);
  /** @type {number | undefined} */
  let waiting;
  const row = seatRow(hall, lookOf, toggle, (middle) => {
    draw();
    picture.showSeat(middle);
  });
  const tools = h("div", "buttons start");
  const [summary, note] = [h("p", { id: "chosen", role: "status" }), h("p", { class: "error", role: "alert" })];
  const [actions, holder] = [h("div", "buttons start"), h("p", { role: "status" })];

  const namesOf = (/** @type {number[]} */ seats) => [...seats].sort((a, b) => a - b).map((seat) => layout.nameOf(seat));
  const canChoose = (/** @type {number} */ seat) => mayChoose && [FREE, BLOCKED].includes(states[seat]);

  /** @param {number[]} seats */
  function choose(seats) {
    const more = seats.filter((seat) => canChoose(seat) && !chosen.has(seat));
    const fits = chosen.size + more.length <= MAX_BLOCK_SEATS;
    if (fits) for (const seat of more) chosen.set(seat, states[seat]);
    say(note, fits ? "" : `At most ${number(MAX_BLOCK_SEATS)} seats can be chosen at once.`);
    draw();
  }

  /** @param {number[]} seats */
  function drop(seats) {
    for (const seat of seats) chosen.delete(seat);
    say(note, "");
    draw();
  }

  /** @param {number} seat */
  function toggle(seat) {
    row.turnTo(seat);
    const [name, isTaken] = [layout.nameOf(seat), [PARTLY, TAKEN, HELD].includes(states[seat])];
    const sku = categoryAt[seat]?.sku;
    patch(holder, isTaken && may("listOrders") && link(address(["orders"], { sku, seat: name }), `Who has ${name}?`));
    if (chosen.has(seat)) return drop([seat]);
    choose([seat]);
    const why = states[seat] === UNSOLD ? "it is not sold here" : "an order has it";
    if (mayChoose && !canChoose(seat)) say(note, `${name} cannot be blocked: ${why}.`);
  }

  /** @param {number} seat */
  function lookOf(seat) {
    const { fill } = stateTone(categoryAt[seat], states[seat]);
    return { word: STATE_WORDS[states[seat]], fill, isChosen: mayChoose ? chosen.has(seat) : undefined, isBarred: !canChoose(seat) };
  }

  /** It stays when it is idle, to keep the focus. @param {string} text @param {number[]} seats @param {() => void} run */
  const action = (text, seats, run) =>
    h("button", { type: "button", "aria-disabled": seats.length === 0 && "true", onclick: () => seats.length > 0 && run() }, text);

  /** @param {string} text @param {"block" | "unblock"} step @param {number} state of the chosen seats that it is for */
  function stepButton(text, step, state) {
    const seats = [...chosen.keys()].filter((seat) => chosen.get(seat) === state);
    const parts = () =>
      [...venue.covered.keys()].flatMap((category) => {
        const own = seats.filter((seat) => categoryAt[seat] === category);
        return own.length > 0 ? [{ sku: category.sku, names: namesOf(own), done: () => drop(own) }] : [];
      });
    return action(text, seats, () => ask(blocking(parts(), step, stops !== undefined, waiting)));
  }

  function draw() {
    const [all, ofRow] = [[...chosen.keys()], row.seats()];
    row.draw();
    patch(tools, action("Choose the whole row", ofRow.filter(canChoose), () => choose(ofRow)));
    say(summary, all.length > 0 ? `${counted(all.length, "seat")} chosen: ${seatsText(namesOf(all))}` : "No seat is chosen.");
    const none = action("Choose none", all, () => drop(all));
    patch(actions, stepButton("Block", "block", FREE), stepButton("Unblock", "unblock", BLOCKED), none);
    picture.repaint();
  }

  /** @param {Uint8Array} present the states of all seats @param {number} [inLine] buyers who wait */
  function follow(present, inLine) {
    [states, waiting] = [present, inLine];
    const changed = [...chosen.keys()].filter((seat) => chosen.get(seat) !== states[seat]);
    for (const seat of changed) chosen.delete(seat);
    if (changed.length > 0) say(note, `Changed meanwhile, and no longer chosen: ${seatsText(namesOf(changed))}.`);
    draw();
  }

  const choosing = mayChoose && [tools, summary, actions, note];
  const element = card(mayChoose ? "Block or unblock" : "Row by row", row.elements, choosing, holder);
  const toneOf = (/** @type {number} */ seat) => (chosen.has(seat) ? TONES.chosen : stateTone(categoryAt[seat], states[seat]));
  return { element, follow, toggle, toneOf };
}
