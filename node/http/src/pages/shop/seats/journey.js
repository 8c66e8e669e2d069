// Asks where a journey begins and ends. No choice leads backwards.

import { show } from "../dom.js";
import { choice, setJourney } from "./choice.js";
import { field, fillSelect, make } from "./parts.js";

const fromSelect = make("select", { id: "from" });
const toSelect = make("select", { id: "to" });

/** @param {() => void} changed */
export function makeJourney(changed) {
  const onchange = () => {
    const stops = choice.scene?.seating.stops ?? [];
    const isForwards = stops.indexOf(fromSelect.value) < stops.indexOf(toSelect.value);
    setJourney({ from: fromSelect.value, to: isForwards ? toSelect.value : stops.at(-1) });
    changed();
  };
  return make("div", { id: "journey", className: "pair", onchange }, field("from", fromSelect), field("to", toSelect));
}

/** @param {string[]} stops None hides the question. */
export function drawJourney(stops) {
  const { from = "", to } = choice.journey;
  const entries = stops.map((stop) => [stop, stop]);
  show("journey", stops.length);
  if (!stops.length) return;
  fillSelect(fromSelect, entries.slice(0, -1), from);
  fillSelect(toSelect, entries.slice(stops.indexOf(from) + 1), to);
}
