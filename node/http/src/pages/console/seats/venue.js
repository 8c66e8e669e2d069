// The picture of a venue with its buttons for the zoom and its legend: for the tab Seats, and as the preview of an upload.

import { h, patch } from "../ui/dom.js";
import { isNumbering, Layout } from "../ui/seat-plan.js";
import { freeTone, swatch, TONES } from "../ui/seat-tones.js";
import { Venue } from "../ui/seat-venue.js";
import { PlanView } from "../ui/seat-view.js";
import { counted } from "../ui/words.js";

/** @import { Plan } from "../ui/seat-plan.js" */
/** @import { Tone } from "../ui/seat-tones.js" */
/** @typedef {{ tone: Tone, name: string, detail?: string }} Key An entry of a legend. */

const ZOOM = 1.6;

/**
 * @param {Venue<{ layout: Layout, name: string }>} venue @param {string} about The text for screen readers.
 * @param {boolean} hasCoaches @param {(seat: number) => void} [tapped]
 */
export function venueFigure({ layout, categoryAt }, about, hasCoaches, tapped) {
  const canvas = h("canvas", { class: "plan live", role: "img", "aria-label": about });
  const zone = (/** @type {string} */ name) => (hasCoaches && isNumbering(name) ? `Coach ${name}` : name);
  const describe = (/** @type {number} */ seat) => [layout.nameOf(seat), categoryAt[seat]?.name].filter(Boolean).join(" · ");
  const view = new PlanView(canvas, layout, { stage: "Stage", zone, hasCoaches }, describe, tapped);
  const tool = (/** @type {string} */ text, /** @type {() => void} */ onclick) => h("button", { type: "button", onclick }, text);
  const zooms = [
    tool("Zoom in", () => view.zoom(ZOOM)),
    tool("Zoom out", () => view.zoom(1 / ZOOM)),
    tool("Whole plan", () => view.showAll()),
  ];
  const legend = h("div", "stack live");
  const entry = (/** @type {Key} */ { tone, name, detail }) => h("li", {}, swatch(tone), detail ? [h("b", {}, name), " ", detail] : name);
  /** A list for each group. @param {Key[][]} groups */
  const explain = (...groups) => patch(legend, groups.map((keys) => keys.length > 0 && h("ul", "seat-keys", keys.map(entry))));
  return { view, canvas, tools: h("div", "buttons", zooms), legend, explain };
}

/**
 * What buyers will see. Without a picture, the categories stand as their own plans have them.
 * @param {Plan | undefined} picture @param {{ name: string, seats: number, plan: Plan }[]} categories
 */
export function venuePreview(picture, categories, isTrain = false) {
  const layout = new Layout(picture ?? { rows: categories.flatMap(({ plan }) => plan.rows) });
  const parts = categories.map(({ name, seats, plan }, place) => ({ name, seats, layout: new Layout(plan), tone: freeTone(place) }));
  const venue = new Venue(layout, parts);
  const { view, canvas, tools, legend, explain } = venueFigure(venue, "The seating plan", isTrain);
  view.paint((seat) => venue.categoryAt[seat]?.tone ?? TONES.unsold);
  const keys = parts.map(({ tone, name, seats }) => ({ tone, name, detail: counted(seats, "seat") }));
  explain(keys, venue.categoryAt.includes(undefined) ? [{ tone: TONES.unsold, name: "not for sale" }] : []);
  return { element: h("div", "stack", tools, canvas, legend), end: () => view.end() };
}
