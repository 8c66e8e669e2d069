// The script for seats, which the page loads only for a SKU with a plan. A shop's copy of the page calls the script of a later build, so
// `SeatHost` and `SeatPicker` may only grow.

import { element, resize, show, write } from "../dom.js";
import { strandedBy } from "./advice.js";
import { choice, chosenSeats, isFree, mendChoice, pick, readSeatMap, recall, say, setScene, toggleSeatIn, turnTo } from "./choice.js";
import { categoriesInOrder, layouts } from "./hall.js";
import { drawJourney, makeJourney } from "./journey.js";
import { drawLegend, legendEntries, makeLegend } from "./legend.js";
import { drawList, makeList } from "./list.js";
import { knownOf } from "./maps.js";
import { about, seatLabels } from "./names.js";
import { field, fillSelect, make } from "./parts.js";
import { drawPicture, makePicture, showAll, showSeat } from "./picture.js";
import { SEAT_STYLE } from "./style.js";
import { chooseIn, forgetSeats, lostIn, missingIn, restoreWishes, seatDraft, seatsIn, wishFor } from "./wishes.js";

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
  // All that grows with the choice stands below the plan.
  const below = [makeLegend(showAll), ...host.goods, makeWays(), makeList(host.changed, showSeat), said];
  host.root.append(makeCategories(), makeJourney(changedJourney), host.quantity, chosen, makePicture(), ...below);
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
    folded,
    startFrom,
  };
}

function makeCategories() {
  categorySelect.onchange = () => turnTo(categorySelect.value);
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
  // Beside the order she sees where in the hall her seats are.
  if (scene && !scene.isChoosing && choice.scene?.isChoosing) showAll();
  if (setScene(scene) || (scene && !isShown)) readSeatMap();
  isShown = scene !== undefined;
  if (scene && mendChoice() && choice.picked.length) showSeat(choice.picked[0]);
  const { layout, venue, known, picked, isOwn, objection, spotlight } = choice;
  const isChoosing = scene?.isChoosing ?? false;
  document.querySelector("main")?.classList.toggle("seated", isShown);
  drawJourney((isChoosing && scene?.seating.stops) || []);
  // With a limit of one or a basket there is no quantity whose place it could take.
  const hasChosen = isChoosing && (isOwn || scene?.most === 1 || scene?.tickets !== undefined);
  const { categories = [] } = scene ?? {};
  const entries = categories.map(({ seating, name }) => [seating.sku, name]);
  fillSelect(categorySelect, entries, scene?.seating.sku);
  // Without a basket, the choice of goods turns to their plan.
  const hasOthers = (!isChoosing || scene?.tickets !== undefined) && categories.length > (venue?.covered.size ?? 1);
  const parts = { plan: isShown, categories: hasOthers, ways: isChoosing, chosen: hasChosen, "seat-status": isChoosing };
  show("seat-list", isChoosing && isOwn && layout);
  for (const [id, isWanted] of Object.entries(parts)) show(id, isWanted);
  (isOwn ? ownRadio : bestRadio).checked = true;
  drawLegend(isChoosing);
  const maps = Array.from(venue?.covered.keys() ?? [], ({ seating }) => knownOf(seating).map);
  const states = categories.map(({ seating, mine, isGone }) => [mine, isGone, lostIn(seating), knownOf(seating).refused.size]);
  const marked = JSON.stringify([scene?.mine, states, chosenSeats(), known.refused.size, scene?.tickets, scene?.hasOtherBest]);
  const facts = [isShown, isChoosing, layout, venue, known.map, picked, isOwn, objection, spotlight, marked, ...maps];
  if (!scene || facts.every((fact, at) => fact === drawnFor[at])) return;
  drawnFor = facts;
  drawPicture(isChoosing);
  drawPicked();
  if (isChoosing && isOwn) drawList();
}

/** Nothing while the picture loads, because there is no legend yet. */
const folded = () => legendEntries().flatMap(({ seating: { sku } }) => (sku === choice.scene?.seating.sku ? [] : [sku]));

/** The values of texts about the seats that others got, or about those that the page suggests instead. @param {typeof seatsIn} namesIn */
function aboutReplaced(namesIn) {
  const categories = (choice.scene ? categoriesInOrder(choice.scene) : []).filter(({ seating }) => lostIn(seating).length);
  const labels = categories.flatMap((category) => seatLabels(namesIn(category.seating) ?? [], Boolean(category.seating.stops), category));
  return { count: categories.flatMap(({ seating }) => namesIn(seating) ?? []).length, names: labels.join("; ") };
}

/** How many of her seats others got, with no free seat to take their place. */
const countMissing = () => (choice.scene ? categoriesInOrder(choice.scene) : []).reduce((sum, { seating }) => sum + missingIn(seating), 0);

function drawPicked() {
  const { layout, picked, objection, host, scene } = choice;
  const [chosen, entries] = [chosenSeats(), legendEntries()];
  const before = Array.from(element("picked").children, (button) => button.textContent);
  const buttons = resize(element("picked"), chosen.length, () => make("button", { type: "button", onclick: removePicked }));
  for (const [at, button] of buttons.entries()) {
    const [name] = seatLabels([chosen[at].name]);
    write(button, name);
    button.ariaLabel = say("removeSeat", { name });
    const { ownName, price, hasPrices } = entries.find(({ seating }) => seating.sku === chosen[at].sku) ?? {};
    button.setAttribute("data-category", [ownName, !hasPrices && price].filter(Boolean).join(" · "));
  }
  const added = buttons.find((button) => !before.includes(button.textContent));
  const [end, margin] = document.dir === "rtl" ? /** @type {const} */ (["left", -4]) : /** @type {const} */ (["right", 4]);
  if (added) element("picked").scrollBy(added.getBoundingClientRect()[end] - element("picked").getBoundingClientRect()[end] + margin, 0);
  const count = scene?.tickets ?? 1;
  const best = scene?.hasOtherBest ? "bestOfEach" : "bestChosen";
  write(element("none-picked"), chosen.length ? "" : say(choice.isOwn ? "noneChosen" : count ? best : "howToChoose", { count }));
  const [lost, instead] = [aboutReplaced(lostIn), aboutReplaced(seatsIn)];
  const isAsOffered = picked.every((seat) => choice.known.offered?.includes(seat));
  const stranded = layout && !lost.count && !isAsOffered ? strandedBy(layout, isFree, picked) : [];
  const rest = countMissing() ? say("noOtherSeat", { count: countMissing() }) : instead.count && say("nextBest", instead);
  const replaced = lost.count ? [say("seatsLost", lost), rest] : [];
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
  const { sku, own } = chosenSeats()[at];
  toggleSeatIn(sku, own);
  choice.host.changed();
}

/** @param {Seating} seating @param {number} count */
function keepSeats(seating, count) {
  const seats = seatsIn(seating);
  const { isChanging, categories } = choice.scene ?? {};
  // A ticket that she adds to her offer again gets its seat back.
  const offered = (isChanging && categories?.find((category) => category.seating.sku === seating.sku)?.mine) || [];
  const isAsOffered = offered.length > 0 && seats?.every((name) => offered.includes(name));
  if (!seats || (seats.length <= count && !isAsOffered)) return;
  chooseIn(seating, [...new Set([...seats, ...offered])].slice(0, count));
  recall();
}

/** @param {{ seating?: Seating, seats: string[] }[]} parties */
function startFrom(parties) {
  forgetSeats();
  for (const { seating, seats } of parties) if (seating) chooseIn(seating, seats);
  recall();
}

function button() {
  const { isOwn, picked, lostAt, scene } = choice;
  // A basket counts its missing seats itself.
  if (isOwn && !picked.length && scene?.tickets === undefined) return { text: say("chooseSeats"), isAsleep: true };
  const instead = aboutReplaced(seatsIn);
  const text = countMissing() ? say("takeOnlySeats", { count: chosenSeats().length }) : say("takeInstead", instead);
  return instead.count ? { text, isAsleep: performance.now() - lostAt < REPLACED_PAUSE_MS } : undefined;
}

/** @param {Wish} asked @param {Answer} answer */
function answered({ seats = [] }, { status, kind, body }, seating = choice.scene?.seating) {
  if (status === 201) {
    forgetSeats();
    recall();
  } else if (kind === "seat-taken" && seating) {
    const name = seats[Number(body.pointer?.split("/").pop())] ?? "";
    knownOf(seating).refused.set(layouts.get(seating.plan)?.numberOf(name) ?? -1, body.index);
  }
}
