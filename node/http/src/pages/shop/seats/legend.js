// The categories of the picture, with colour, price and free seats. A press turns to one, and shows where its seats are.

import { swatch } from "../../console/ui/seat-tones.js";
import { resize, show, write } from "../dom.js";
import { choice, say, turnTo } from "./choice.js";
import { categoriesAround } from "./hall.js";
import { countFreeIn, knownOf } from "./maps.js";
import { make } from "./parts.js";

const entries = make("div");
const outside = make("p", { id: "seats-outside" });

/** @param {() => void} showAll */
export function makeLegend(showAll) {
  entries.onclick = ({ target }) => {
    const sku = /** @type {Element} */ (target).closest("button")?.value;
    if (!sku) return;
    choice.spotlight = choice.spotlight === sku ? "" : sku;
    turnTo(sku);
    showAll();
  };
  return make("fieldset", { id: "seat-legend" }, make("legend", {}, say("categories")), entries, outside);
}

/** None for a plan that is drawn alone. */
export function legendEntries() {
  const { scene, venue, layout } = choice;
  const parts = scene?.isChoosing && venue && venue.layout !== layout ? [...venue.covered.keys()] : [];
  const entryOf = (/** @type {string} */ sku) => scene?.categories?.filter(({ seating }) => seating.sku === sku) ?? [];
  return parts.flatMap(({ seating, tone }) => entryOf(seating.sku).map((entry) => ({ ...entry, tone })));
}

/** @param {boolean} isChoosing */
export function drawLegend(isChoosing) {
  const all = isChoosing ? legendEntries() : [];
  show("seat-legend", all.length);
  const around = all.length && choice.scene ? categoriesAround(choice.scene) : [];
  const names = around.filter(({ seating }) => !all.some((entry) => entry.seating.sku === seating.sku)).map(({ ownName }) => ownName);
  write(outside, names.length ? say("notInPicture", { names: names.join(", ") }) : "");
  const newEntry = () => make("button", { type: "button" }, make("i"), make("b"), " ", make("small"), " ", make("span"));
  for (const [at, button] of resize(entries, all.length, newEntry).entries()) {
    const { seating, ownName, price, available, tone } = all[at];
    const [sample, name, free, cost] = Array.from(button.children);
    if (sample.getAttribute("data-fill") !== tone.fill) sample.replaceWith(swatch(tone));
    button.children[0].setAttribute("data-fill", tone.fill);
    const count = seating.stops ? countFreeIn(knownOf(seating)) : available;
    write(name, ownName);
    write(free, count === undefined ? "" : say(count ? "countFree" : "noneFree", { count }));
    // A row may end between two prices, but not inside one.
    const prices = price.split(/(?<=, )/);
    for (const [at, part] of resize(cost, prices.length, () => make("span")).entries()) write(part, prices[at]);
    Object.assign(button, { value: seating.sku, ariaPressed: String(seating.sku === choice.scene?.seating.sku) });
  }
}
