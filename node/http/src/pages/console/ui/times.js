// Fields for a date and time in the chosen zone. Each says how it is read. A time that the clocks skip is refused, and of one that they
// repeat the user must choose. A new time in the past must be confirmed: a slip of the year would open a sale at once.

import { now } from "../cluster/watch.js";
import { fill, h, say } from "./dom.js";
import { field, option, selectField } from "./forms.js";
import { duration } from "./words.js";
import { ZONES, chooseZone, clock, fullMoment, instants, offsetName, wallTime, zone, zoneName } from "./zones.js";

/** @typedef {ReturnType<typeof timeField>} TimeField */

/**
 * `ifPast` is the effect of a time in the past. With it, the field asks whether such a time is meant.
 * @param {string} label @param {string | null | undefined} given @param {import("./forms.js").Options & {ifPast?: string}} options
 */
export function timeField(label, given, options = {}) {
  const made = field(label, h("input", { type: "datetime-local", min: "1970-01-02T00:00", max: "2999-12-31T23:59" }), options);
  const which = selectField(`${label}: the clocks show this time twice`, []);
  const reading = h("p", { class: "reading", "aria-live": "polite" });
  made.control.after(reading);
  const past = option(`Yes, it ${label.toLowerCase()} in the past`, options.ifPast ?? "", {});
  made.element.append(which.element, past.element);
  /** The cluster's own time, until the user changes it. It keeps its seconds, and stays the same instant in another zone. */
  let kept = given;

  const candidates = () => (made.control.value && made.control.validity.valid ? instants(made.control.value) : []);
  const skipped = () => `The clocks in ${zoneName()} skip this time. Choose an earlier or a later one.`;

  function describe() {
    const found = candidates();
    const at = kept ? Date.parse(kept) : found.length === 1 ? found[0] : Number(which.control.value || Number.NaN);
    const isSkipped = made.control.value !== "" && made.control.validity.valid && found.length === 0;
    const distance = at < now() ? `${duration(now() - at)} ago` : `in ${duration(at - now())}`;
    say(reading, isSkipped ? skipped() : Number.isNaN(at) ? "" : `${fullMoment(at)}, ${distance}`);
    reading.classList.toggle("bad", isSkipped);
    past.element.hidden = !(options.ifPast && !kept && at <= now());
  }

  function redraw() {
    if (kept) made.control.value = wallTime(Date.parse(kept)).slice(0, 16);
    const twice = !kept && candidates().length > 1 ? candidates() : [];
    const names = twice.map((at, place) => `The ${place ? "second" : "first"} ${clock(at).slice(0, 5)}, at ${offsetName(at)}`);
    fill(
      which.control,
      h("option", { value: "" }, "Choose one"),
      twice.map((at, place) => h("option", { value: at }, names[place])),
    );
    which.element.hidden = twice.length === 0;
    past.control.checked = false;
    describe();
  }

  /** The time as the cluster writes it, or null. */
  function read() {
    if (kept) return kept;
    if (!made.control.validity.valid) throw made.wrong("Enter a whole date and time, between the years 1970 and 2999.");
    if (!made.control.value && options.isOptional) return null;
    if (!made.control.value) throw made.wrong("Enter a date and a time.");
    const found = candidates();
    if (found.length === 0) throw made.wrong("This time does not exist.");
    if (found.length > 1 && !which.control.value) throw which.wrong("Choose which of the two you mean.");
    describe();
    if (!past.element.hidden && !past.control.checked) throw made.wrong("This time has passed. Correct it, or tick that you mean it.");
    return new Date(found.length > 1 ? Number(which.control.value) : found[0]).toISOString();
  }

  /** Also refuses a new time that has passed. */
  function readFuture() {
    const time = read();
    if (time && !kept && Date.parse(time) <= now()) throw made.wrong("This time has passed.");
    return time;
  }

  made.control.addEventListener("input", () => {
    kept = undefined;
    redraw();
  });
  which.control.addEventListener("change", describe);
  past.control.addEventListener("change", made.clear);
  redraw();
  return { ...made, read, readFuture, redraw };
}

/** Chooses the zone of these fields, and of every time that the console shows. @param {TimeField[]} fields */
export function zoneField(...fields) {
  const made = selectField(
    "Time zone",
    ZONES.map((name) => [name, zoneName(name)]),
    zone(),
    { hint: "The console shows all times in it." },
  );
  made.control.addEventListener("change", () => {
    chooseZone(made.control.value);
    for (const time of fields) time.redraw();
  });
  return made;
}
