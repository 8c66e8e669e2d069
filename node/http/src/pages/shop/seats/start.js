// The script for seats, which the page loads only for a SKU with a plan. A shop's copy of the page calls the script of a later build, so
// `SeatHost` and `SeatPicker` may only grow.

import { element, resize, show, write } from "../dom.js";
import { strandedBy } from "./advice.js";
import { choice, isFree, mendChoice, pick, readSeatMap, recall, say, setScene, toggleSeat } from "./choice.js";
import { drawJourney, makeJourney } from "./journey.js";
import { drawList, makeList } from "./list.js";
import { about, seatLabels } from "./names.js";
import { field, fillSelect, make } from "./parts.js";
import { drawPicture, makePicture, showSeat } from "./picture.js";
import { SEAT_STYLE } from "./style.js";
import { chooseIn, forgetSeats, restoreWishes, seatDraft, seatsIn, wishFor } from "./wishes.js";

/** @import { Answer, SeatHost, Seating, SeatPicker, SeatScene, Wish } from "../types.js" */

/** The button sleeps so long after the page has replaced seats: a click that was on its way meant the old ones. */
const REPLACED_PAUSE_MS = 1000;

const bestRadio = make("input", { type: "radio", name: "way" });
const ownRadio = make("input", { type: "radio", name: "way" });
const categorySelect = make("select", { id: "category" });
let isShown = false;
/** What the picture and the list show. The page draws twice a second, and they visit every seat. @type {unknown[]} */
let drawnFor = [];

/** @param {SeatHost} host @returns {SeatPicker} */
export function startSeats(host) {
  choice.host = host;
  restoreWishes(host.draft);
  document.head.append(make("style", {}, SEAT_STYLE));
  const changedJourney = () => {
    host.changed();
    readSeatMap();
  };
  const said = make("div", { id: "seat-status", role: "status" }, make("p", { id: "seats-said" }), make("p", { id: "seat-advice" }));
  // It takes the place of the quantity, so that the plan does not move under a finger.
  const chosen = make("div", { id: "chosen" }, make("p", { id: "none-picked" }), make("div", { id: "picked" }));
  const questions = [makeCategories(), makeJourney(changedJourney), makeWays(), host.quantity];
  host.root.append(...questions, chosen, makePicture(), said, makeList(host.changed, showSeat));
  return {
    draw: drawSeats,
    refresh: async () => !isShown || readSeatMap(),
    wish: () => (choice.scene ? wishFor(choice.scene.seating) : {}),
    button,
    answered,
    journeyLeft: () => choice.left,
    wishFor,
    keepSeats,
    labels: seatLabels,
    draft: seatDraft,
  };
}

function makeCategories() {
  categorySelect.onchange = () => {
    choice.host.showCategory?.(categorySelect.value);
    choice.host.changed();
  };
  return make("div", { id: "categories" }, field("category", categorySelect));
}

function makeWays() {
  const options = [
    make("label", { className: "option" }, bestRadio, make("b", {}, say("bestSeats")), make("small", {}, say("bestSeatsHint"))),
    make("label", { className: "option" }, ownRadio, make("b", {}, say("ownSeats")), make("small", {}, say("ownSeatsHint"))),
  ];
  const onchange = () => {
    pick([], ownRadio.checked);
    choice.host.changed();
  };
  return make("fieldset", { id: "ways", onchange }, make("legend", {}, say("whichSeats")), make("div", { className: "pair" }, ...options));
}

/** @param {SeatScene} [scene] */
function drawSeats(scene) {
  if (setScene(scene) || (scene && !isShown)) readSeatMap();
  isShown = scene !== undefined;
  if (scene && mendChoice() && choice.picked.length) showSeat(choice.picked[0]);
  const { layout, map, picked, isOwn, refused, objection } = choice;
  const isChoosing = scene?.isChoosing ?? false;
  document.querySelector("main")?.classList.toggle("seated", isShown);
  drawJourney((isChoosing && scene?.seating.stops) || []);
  // With a limit of one or a basket there is no quantity whose place it could take.
  const hasChosen = isChoosing && (isOwn || scene?.most === 1 || scene?.tickets !== undefined);
  const { categories = [] } = scene ?? {};
  fillSelect(categorySelect, categories, scene?.seating.sku);
  const parts = { plan: isShown, categories: categories.length > 1, ways: isChoosing, chosen: hasChosen, "seat-status": isChoosing };
  show("seat-list", isChoosing && isOwn && layout);
  for (const [id, isWanted] of Object.entries(parts)) show(id, isWanted);
  (isOwn ? ownRadio : bestRadio).checked = true;
  const facts = [isShown, isChoosing, layout, map, picked, isOwn, refused.size, objection, String(scene?.mine), scene?.tickets];
  if (!scene || facts.every((fact, at) => fact === drawnFor[at])) return;
  drawnFor = facts;
  drawPicture(isChoosing);
  drawPicked();
  if (isChoosing && isOwn) drawList();
}

function drawPicked() {
  const { layout, picked, lost, objection, host, scene } = choice;
  const buttons = resize(element("picked"), picked.length, () => make("button", { type: "button", onclick: removePicked }));
  for (const [at, button] of buttons.entries()) {
    const name = about([picked[at]]).names;
    write(button, name);
    button.ariaLabel = say("removeSeat", { name });
  }
  const count = scene?.tickets ?? 1;
  write(element("none-picked"), picked.length ? "" : say(choice.isOwn || !count ? "noneChosen" : "bestChosen", { count }));
  const stranded = layout && !lost.length ? strandedBy(layout, isFree, picked) : [];
  const replaced = lost.length ? [say("seatsLost", about(lost)), picked.length && say("nextBest", about(picked))] : [];
  const warning = stranded.length ? [say("strands", about(stranded)), say("moveOver")] : [];
  write(element("seats-said"), picked.length ? say("seatsChosen", about(picked)) : "");
  write(element("seat-advice"), host.sentences(objection, ...replaced, ...warning));
}

/** @param {Event} event */
function removePicked({ currentTarget }) {
  const buttons = Array.from(element("picked").querySelectorAll("button"));
  const at = buttons.indexOf(/** @type {HTMLButtonElement} */ (currentTarget));
  // The last button goes.
  if (at === buttons.length - 1) (buttons[at - 1] ?? ownRadio).focus({ preventScroll: true });
  toggleSeat(choice.picked[at]);
  choice.host.changed();
}

/** @param {Seating} seating @param {number} count */
function keepSeats(seating, count) {
  const seats = seatsIn(seating);
  if (!seats || seats.length <= count) return;
  chooseIn(seating, seats.slice(0, count));
  recall();
}

function button() {
  const { isOwn, picked, lost, lostAt } = choice;
  if (isOwn && !picked.length) return { text: say("chooseSeats"), isAsleep: true };
  return lost.length ? { text: say("takeInstead", about(picked)), isAsleep: performance.now() - lostAt < REPLACED_PAUSE_MS } : undefined;
}

/** @param {Wish} asked @param {Answer} answer */
function answered({ seats = [] }, { status, kind, body }) {
  if (status === 201) {
    forgetSeats();
    recall();
  } else if (kind === "seat-taken") {
    const name = seats[Number(body.pointer?.split("/").pop())] ?? "";
    choice.refused.set(choice.layout?.numberOf(name) ?? -1, body.index);
  }
}
