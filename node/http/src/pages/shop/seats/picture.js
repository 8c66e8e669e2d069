// The picture of the plan, with its legend and its buttons for the zoom.

import { PlanView } from "../../console/ui/seat-view.js";
import { show } from "../dom.js";
import { choice, isFree, mySeats, say, toggleSeat } from "./choice.js";
import { make } from "./parts.js";

/** Size and marks tell them apart without colour too. */
const TONES = [
  { fill: "--seat-gone", size: 0.5 },
  { fill: "--seat-gone", ink: "--ink" },
  { fill: "--readable", ink: "--card" },
  { fill: "--ink", ink: "--card", size: 0.96, mark: "★" },
  { fill: "--seat-chosen", ink: "--on-chosen", size: 0.96, mark: "✓" },
];
const [GONE, PLAIN, FREE, MINE, CHOSEN] = [0, 1, 2, 3, 4];
const ZOOM_STEP = 2;

const canvas = make("canvas", { role: "img" });
/** @type {PlanView | undefined} */
let view;

/** @param {number} seat */
export const showSeat = (seat) => view?.showSeat(seat);

export function makePicture() {
  const keys = /** @type {const} */ (["seatFree", "seatGone", "seatChosen", "seatMine"]).map((id) => make("li", { id }, say(id)));
  const button = (/** @type {string} */ text, /** @type {string} */ ariaLabel, /** @type {() => void} */ onclick) =>
    make("button", { type: "button", ariaLabel, onclick }, text);
  const zooms = [
    button("+", say("zoomIn"), () => view?.zoom(ZOOM_STEP)),
    button("−", say("zoomOut"), () => view?.zoom(1 / ZOOM_STEP)),
    button(say("wholePlan"), say("wholePlan"), () => view?.showAll()),
  ];
  const bar = make("div", { id: "plan-bar" }, make("ul", {}, ...keys), make("div", {}, ...zooms));
  return make("div", { id: "plan" }, make("div", {}, make("p", { id: "plan-loading" }, say("planLoading")), canvas, bar));
}

/** @param {number} seat */
function tapSeat(seat) {
  if (!choice.scene?.isChoosing || !choice.map) return;
  toggleSeat(seat);
  choice.host.changed();
}

/** Beside an order it shows only the buyer's seats, which needs no map. @param {boolean} isChoosing */
export function drawPicture(isChoosing) {
  const { layout, map, picked } = choice;
  const mine = mySeats();
  show("plan-loading", !layout);
  for (const id of ["seatFree", "seatGone", "seatChosen"]) show(id, isChoosing);
  show("seatMine", mine.length);
  canvas.style.visibility = layout ? "" : "hidden";
  if (!layout) return;
  if (view?.layout !== layout) {
    view?.end();
    view = new PlanView(canvas, layout, { stage: "", zone: String, hasCoaches: false }, () => "", tapSeat);
  }
  canvas.ariaLabel = isChoosing ? say("planOfFree", { count: map?.available ?? 0, all: layout.count }) : say("planOfMine");
  const marked = new Map(mine.filter((seat) => !isChoosing || !isFree(seat)).map((seat) => [seat, MINE]));
  if (isChoosing) for (const seat of picked) marked.set(seat, CHOSEN);
  view.paint((seat) => TONES[marked.get(seat) ?? (isChoosing && map ? (isFree(seat) ? FREE : GONE) : PLAIN)]);
}
