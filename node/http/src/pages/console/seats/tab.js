// The seats of a sale or item: its plan as it fills, and for a train the journey that the plan is about.

import { go, refresh as redraw } from "../address.js";
import { call } from "../api.js";
import { isTrain } from "../sales/state.js";
import { h, patch } from "../ui/dom.js";
import { pair, selectField } from "../ui/forms.js";
import { figures } from "../ui/parts.js";
import { Layout, PlanView } from "../ui/seat-plan.js";
import { journeyText, number } from "../ui/words.js";
import { BLOCKED, FREE, PARTLY, STATES, TAKEN, readStates } from "./map.js";
import { seatPicker } from "./picker.js";

/** @import { Journey, Plan, Row, Tab } from "../types.js" */

const CHOSEN = { words: "chosen", fill: "--blue", ink: "--card", mark: "✓" };
const ZOOM = 1.6;

/** @param {Row} row */
const routeOf = ({ seating }) => JSON.stringify([seating?.plan, seating?.stops]);

/** @param {Row} first @returns {Promise<Tab>} */
export async function seatsTab(first) {
  const layout = new Layout(/** @type {Plan} */ (await call(`/v1/plans/${first.seating?.plan}`)));
  const canvas = h("canvas", { class: "plan live", role: "img", "aria-label": "The seating plan. The field Row lists its seats." });
  const top = h("div", "live");
  const journey = first.seating?.stops && journeyFields(first.seating.stops);
  /** Made when there is a map to show: a tab that fails before that is never ended. @type {PlanView | undefined} */
  let view;
  const picker = seatPicker(first, layout, { repaint: () => view?.paint(picker.toneOf), showSeat: (seat) => view?.showSeat(seat) });

  /** @param {Row} row */
  async function refresh(row) {
    // Another SKU has taken the name.
    if (routeOf(row) !== routeOf(first)) return void go();
    const map = await readStates(first.sku, layout.count, journey?.read() ?? {});
    const counts = STATES.map(() => 0);
    for (const state of map.states) counts[state]++;
    patch(
      top,
      figures(
        [number(counts[FREE] + counts[PARTLY]), `free${journeyText(map)}`, "free"],
        [number(counts[TAKEN]), `held or sold${map.from ? " on some leg of it" : ""}`, "taken"],
        [number(counts[BLOCKED]), "blocked", "blocked"],
      ),
    );
    view ??= new PlanView(canvas, layout, [...STATES, CHOSEN], picker.toggle);
    picker.follow(map.states);
  }

  const tool = (/** @type {string} */ text, /** @type {() => void} */ onclick) => h("button", { type: "button", onclick }, text);
  const tools = [
    tool("Zoom in", () => view?.zoom(ZOOM)),
    tool("Zoom out", () => view?.zoom(1 / ZOOM)),
    tool("Whole plan", () => view?.showAll()),
  ];
  const tones = [...STATES.filter((_, state) => state !== PARTLY || isTrain(first)), CHOSEN];
  const legend = tones.map(({ words, fill }) => h("span", { style: `--tone: var(${fill})` }, words));
  const head = h("div", "top", h("h2", {}, "Plan"), h("div", "buttons", tools));
  const plan = h("section", "card stack", head, journey?.element, canvas, h("p", "legend", legend));
  return { element: h("div", "stack", top, h("div", "columns with-side", plan, picker.element)), refresh, end: () => view?.end() };
}

/** Two stops that always make a journey: one that passes the other pushes it along. @param {string[]} stops */
function journeyFields(stops) {
  const choices = stops.map((stop, at) => /** @type {[string, string]} */ ([`${at}`, stop]));
  const last = stops.length - 1;
  const [from, to] = [selectField("From", choices.slice(0, -1)), selectField("To", choices.slice(1), `${last}`)];
  const ends = () => [Number(from.text()), Number(to.text())];
  from.control.onchange = () => {
    to.control.value = `${Math.max(ends()[1], ends()[0] + 1)}`;
    redraw();
  };
  to.control.onchange = () => {
    from.control.value = `${Math.min(ends()[0], ends()[1] - 1)}`;
    redraw();
  };
  /** @returns {Journey} */
  function read() {
    const [start, end] = ends();
    return start === 0 && end === last ? {} : { from: stops[start], to: stops[end] };
  }
  return { element: pair(from, to), read };
}
