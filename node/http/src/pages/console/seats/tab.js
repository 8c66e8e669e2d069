// The seats of a sale or item: its venue as it fills, and for a train the journey that the picture is about.

import { go, refresh as redraw, saleAddress } from "../address.js";
import { h, patch } from "../ui/dom.js";
import { pair, selectField } from "../ui/forms.js";
import { figures, link, notice } from "../ui/parts.js";
import { TONES } from "../ui/seat-tones.js";
import { journeyText, number } from "../ui/words.js";
import { readHall, readHallStates } from "./hall.js";
import { BLOCKED, FREE, HELD, PARTLY, TAKEN, UNSOLD } from "./map.js";
import { seatPicker } from "./picker.js";
import { venueFigure } from "./venue.js";

/** @import { Journey, Row, Tab } from "../types.js" */
/** @import { Hall } from "./hall.js" */

/** @param {Row} first @returns {Promise<Tab>} */
export async function seatsTab(first) {
  const { hall, isOutdated } = await readHall(first.sku);
  if (!hall) {
    const element = h("p", "card soft", "No item of this sale has seats yet.");
    return { element, refresh: async (row) => void ((await isOutdated(row)) && go()) };
  }
  const top = h("div", "live");
  const journey = hall.stops && journeyFields(hall.stops, undefined, redraw);
  const about = "The seating plan. The field Row lists its seats.";
  const { view, canvas, tools, legend, explain } = venueFigure(hall.venue, about, Boolean(journey), (seat) => picker.toggle(seat));
  const picker = seatPicker(hall, { repaint: () => view.paint(picker.toneOf), showSeat: (seat) => view.showSeat(seat) });

  /** @param {Row} row */
  const refresh = async (row) => {
    if (await isOutdated(row)) return void go();
    const map = await readHallStates(hall, journey?.read() ?? {});
    const count = (/** @type {number[]} */ ...wanted) => map.states.reduce((sum, state) => sum + Number(wanted.includes(state)), 0);
    patch(
      top,
      figures(
        [number(count(FREE, PARTLY)), `free${journeyText(map)}`, "free"],
        [number(count(TAKEN, HELD)), `held or sold${map.from ? " on some leg of it" : ""}`, "taken"],
        [number(count(BLOCKED)), "blocked", "blocked"],
      ),
    );
    explain(...legendOf(hall, map.states, count(HELD)));
    picker.follow(map.states, row.waiting);
  };

  const links = hall.apart.map(({ sku, name }) => [" ", link(saleAddress(sku, "seats"), name)]);
  const apart = links.length > 0 && notice("info", h("p", {}, "Not in this picture:", links));
  const plan = h("section", "card stack", h("div", "top", h("h2", {}, "Plan"), tools), journey?.element, canvas, legend);
  return { element: h("div", "stack", top, apart, h("div", "columns with-side", plan, picker.element)), refresh, end: () => view.end() };
}

/** @param {Hall} hall @param {Uint8Array} states @param {number} held seats */
function legendOf({ venue, stops }, states, held) {
  const categories = Array.from(venue.covered, ([{ tone, name }, seats]) => {
    const free = seats.filter((seat) => states[seat] === FREE || states[seat] === PARTLY).length;
    return { tone, name, detail: `${number(free)} of ${number(seats.length)} free` };
  });
  const [{ partlyTone }] = venue.covered.keys();
  const others = [
    stops && { tone: partlyTone, name: "free, but taken on another leg" },
    { tone: TONES.held, name: `${number(held)} held` },
    { tone: TONES.taken, name: "sold" },
    { tone: TONES.blocked, name: "blocked" },
    states.includes(UNSOLD) && { tone: TONES.unsold, name: "not sold here" },
    { tone: TONES.chosen, name: "chosen" },
  ];
  return [categories, others.flatMap((key) => key || [])];
}

/**
 * Two stops that always make a journey: one that passes the other pushes it along.
 * @param {string[]} stops @param {Journey | undefined} given @param {() => void} changed
 */
export function journeyFields(stops, given, changed) {
  const choices = stops.map((stop, at) => /** @type {[string, string]} */ ([`${at}`, stop]));
  const last = stops.length - 1;
  const from = selectField("From", choices.slice(0, -1), `${stops.indexOf(given?.from ?? stops[0])}`);
  const to = selectField("To", choices.slice(1), `${stops.indexOf(given?.to ?? stops[last])}`);
  const ends = () => [Number(from.text()), Number(to.text())];
  from.control.onchange = () => {
    to.control.value = `${Math.max(ends()[1], ends()[0] + 1)}`;
    changed();
  };
  to.control.onchange = () => {
    from.control.value = `${Math.min(ends()[0], ends()[1] - 1)}`;
    changed();
  };
  /** @returns {Journey} */
  function read() {
    const [start, end] = ends();
    return start === 0 && end === last ? {} : { from: stops[start], to: stops[end] };
  }
  return { element: pair(from, to), read };
}
