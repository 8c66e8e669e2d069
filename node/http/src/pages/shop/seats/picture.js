// The picture of the venue, with what its marks mean and its buttons for the zoom.

import { freeTone, swatch, TONES } from "../../console/ui/seat-tones.js";
import { PlanView } from "../../console/ui/seat-view.js";
import { show } from "../dom.js";
import { choice, chosenSeats, say, shownPart, toggleSeatIn } from "./choice.js";
import { legendEntries } from "./legend.js";
import { countFreeIn, isFreeIn, knownOf } from "./maps.js";
import { seatLabels, zoneLabel } from "./names.js";
import { make } from "./parts.js";

const ZOOM_STEP = 2;
const KEYS = {
  seatFree: freeTone(0),
  seatGone: TONES.taken,
  seatUnsold: TONES.unsold,
  seatChosen: TONES.chosen,
  seatMine: TONES.mine,
  seatOther: TONES.plain,
};

const canvas = make("canvas", { role: "img" });
/** @type {PlanView | undefined} */
let view;

/** @param {number} own Its number in the category that is shown. */
export function showSeat(own) {
  const part = shownPart();
  const seat = part && choice.venue?.covered.get(part)?.[own];
  if (seat !== undefined) view?.showSeat(seat);
}

export const showAll = () => view?.showAll();

export function makePicture() {
  const ids = /** @type {(keyof typeof KEYS)[]} */ (Object.keys(KEYS));
  const keys = ids.map((id) => make("li", { id }, swatch(KEYS[id]), say(id)));
  const button = (/** @type {string} */ text, /** @type {string} */ ariaLabel, /** @type {() => void} */ onclick) =>
    make("button", { type: "button", ariaLabel, onclick }, text);
  const showEverything = () => {
    choice.spotlight = "";
    choice.host.changed();
    showAll();
  };
  const zooms = [
    button("+", say("zoomIn"), () => view?.zoom(ZOOM_STEP)),
    button("−", say("zoomOut"), () => view?.zoom(1 / ZOOM_STEP)),
    button(say("wholePlan"), say("wholePlan"), showEverything),
  ];
  const bar = make("div", { id: "plan-bar" }, make("ul", {}, ...keys), make("div", {}, ...zooms));
  return make("div", { id: "plan" }, make("div", {}, make("p", { id: "plan-loading" }, say("planLoading")), canvas, bar));
}

const labelOf = (/** @type {number} */ seat) => seatLabels([choice.venue?.layout.nameOf(seat) ?? ""])[0];

/** @param {number} seat */
function describe(seat) {
  const { ownName, price } = legendEntries().find(({ seating }) => seating.sku === choice.venue?.categoryAt[seat]?.seating.sku) ?? {};
  return [labelOf(seat), ownName, price].filter(Boolean).join(" · ");
}

/** @param {number} seat */
function tapSeat(seat) {
  const { scene, venue, host } = choice;
  if (!scene?.isChoosing || !venue) return;
  const [part, own] = [venue.categoryAt[seat], venue.ownAt[seat]];
  if (part && !knownOf(part.seating).map) return;
  if (part && (isFreeIn(knownOf(part.seating), own) || chosenSeats().some((chosen) => chosen.seat === seat))) {
    choice.spotlight = "";
    toggleSeatIn(part.seating.sku, own);
  } else choice.objection = say("seatNotFree", { name: labelOf(seat) });
  host.changed();
}

/** Beside an order it shows only the buyer's seats, which needs no map. @param {boolean} isChoosing */
export function drawPicture(isChoosing) {
  const { venue, scene, spotlight } = choice;
  const parts = new Map(Array.from(venue?.covered.keys() ?? [], (part) => [part, knownOf(part.seating)]));
  const around = scene?.categories?.filter(({ seating }) => [...parts.keys()].some((part) => part.seating.sku === seating.sku));
  const mine = new Set((around?.flatMap((category) => category.mine) ?? scene?.mine)?.map((name) => venue?.layout.numberOf(name)));
  const keys = { seatFree: !legendEntries().length, seatGone: true, seatUnsold: venue?.categoryAt.includes(undefined), seatChosen: true };
  for (const [id, isWanted] of Object.entries(keys)) show(id, isChoosing && venue && isWanted);
  show("seatMine", mine.size);
  show("seatOther", !isChoosing && venue);
  show("plan-loading", !venue);
  canvas.style.visibility = venue ? "" : "hidden";
  if (!venue) return;
  const { layout, categoryAt, ownAt } = venue;
  const hasCoaches = Boolean(scene?.seating.stops);
  if (view?.layout !== layout || view.wording.hasCoaches !== hasCoaches) {
    view?.end();
    view = new PlanView(canvas, layout, { stage: say("stage"), zone: zoneLabel, hasCoaches }, describe, tapSeat);
  }
  const count = [...parts.values()].reduce((sum, known) => sum + (countFreeIn(known) ?? 0), 0);
  const all = [...parts.keys()].reduce((sum, part) => sum + part.layout.count, 0);
  canvas.ariaLabel = isChoosing ? say("planOfFree", { count, all }) : say("planOfMine");
  const chosen = new Set(isChoosing ? chosenSeats().map(({ seat }) => seat) : []);
  const isLit = spotlight === scene?.seating.sku;
  view.paint((seat) => {
    const part = categoryAt[seat];
    const known = isChoosing && part ? parts.get(part) : undefined;
    if (chosen.has(seat)) return TONES.chosen;
    if (known?.offered?.includes(ownAt[seat])) return TONES.mine;
    if (part && known && isFreeIn(known, ownAt[seat])) return isLit && part.seating.sku !== spotlight ? part.faintTone : part.tone;
    if (mine.has(seat)) return TONES.mine;
    return known?.map ? TONES.taken : isChoosing && !part ? TONES.unsold : TONES.plain;
  });
}
