// The choice of goods and quantity without a basket: one SKU for the button, up to four in their order for a line.

import { hasBasket, isGone, linesBeside } from "./basket.js";
import { now } from "./clock.js";
import { element, resize, show, update, write } from "./dom.js";
import { endText, isOver, MOST_CHOICES, stopText } from "./goods.js";
import { myUnits } from "./holdings.js";
import { joined, t, timeText } from "./language.js";
import { offeredUnits } from "./offer.js";
import { chosenGoods, hasLine, isTrain, limitNow, openingOf, optionName, options, priceOf } from "./sale.js";
import { seatPicker } from "./seating.js";
import { page } from "./state.js";
import { allProspects } from "./turn.js";

/** @import { Offer } from "./types.js" */

const MOST_OFFERED_UNITS = 10;
/** Such names get a row each: a third of a phone would break them inside a word. */
const LONG_NAME = /.{10}|\S{7}/;
/** Above this, the number of units that are left is only noise. */
const FEW_UNITS = 99;

const quantitySelect = /** @type {HTMLSelectElement} */ (element("quantity"));

/** Calls `changed` after each choice of the buyer. @param {() => void} changed */
export function watchPicker(changed) {
  element("options").addEventListener("change", ({ target }) => {
    if (!(target instanceof HTMLInputElement)) return;
    const others = hasLine() ? page.picked.filter((sku) => sku !== target.value) : [];
    page.picked = target.checked ? [...others, target.value] : others;
    changed();
  });
  quantitySelect.addEventListener("change", () => {
    page.quantity = Number(quantitySelect.value);
    changed();
  });
}

/** @param {boolean} isChoosing */
export function drawPicker(isChoosing) {
  const all = options();
  const isShown = isChoosing && !hasBasket();
  // The legend of a picture may offer all goods already, and one of its entries is always chosen.
  const hasOptions = isShown && all.length > 1 && (hasLine() || seatPicker?.folded().length !== all.length - 1);
  if (isShown && !hasOptions && !chosenGoods().length) page.picked = [all.find((goods) => !isGone(goods))?.sku ?? ""];
  const chosen = hasBasket() ? [] : chosenGoods();
  show("goods", hasOptions);
  if (hasOptions) drawOptions(all, chosen);
  const room = Math.min(page.board?.max_quantity ?? MOST_OFFERED_UNITS, limitNow() - myUnits());
  const limits = [page.changing ? offeredUnits(page.changing) : room, ...chosen.map((goods) => goods.per_buyer_limit ?? Infinity)];
  page.most = Math.max(Math.min(...limits), 1);
  show("choice", isShown && page.most > 1);
  if (!isShown) return;
  page.quantity = Math.min(page.quantity, page.most);
  if (quantitySelect.length === page.most && quantitySelect.value === String(page.quantity)) return;
  resize(quantitySelect, page.most, () => new Option(String(quantitySelect.length + 1)));
  quantitySelect.value = String(page.quantity);
}

function newOption() {
  const option = document.createElement("label");
  option.append(...["input", "b", "small", "i"].map((tag) => document.createElement(tag)));
  return option;
}

/** @param {Offer[]} all @param {Offer[]} chosen */
function drawOptions(all, chosen) {
  const isRanked = hasLine();
  write("legend", t(isRanked ? "chooseUpTo" : "choose", { count: Math.min(all.length, MOST_CHOICES) }));
  const prices = all.map((one) => (one.kind === "sale" ? t("anyPrice") : priceOf(one)));
  element("options").classList.toggle("long", prices.some(Boolean) || all.some(({ sku }) => LONG_NAME.test(optionName(sku))));
  for (const [at, option] of resize(element("options"), all.length, newOption).entries()) {
    const goods = all[at];
    const [first, name, detail, badge] = option.children;
    const input = /** @type {HTMLInputElement} */ (first);
    const place = chosen.indexOf(goods) + 1;
    // A line takes a choice that is sold out: cancellations go to those who wait.
    const isBarred = isRanked ? isOver(goods) || chosen.length >= MOST_CHOICES : isGone(goods);
    const type = isRanked ? "checkbox" : "radio";
    update(input, { type, name: "goods", value: goods.sku, checked: place > 0, disabled: isBarred && !place });
    option.className = (goods.sold_out && !isTrain(goods)) || input.disabled ? "option gone" : "option";
    write(name, optionName(goods.sku));
    write(detail, joined(" · ", prices[at], stateText(goods)));
    write(badge, isRanked && place ? String(place) : "");
  }
}

/** @param {Offer} goods */
export function stateText(goods) {
  if (isOver(goods)) return endText(goods);
  if (goods.sold_out && !goods.final && linesBeside(page.changing?.lines ?? [], goods).length) return t("heldForYou");
  if (goods.sold_out && !isTrain(goods)) return t(goods.final ? "optionSoldOut" : "optionTaken");
  if (goods.stopped && !page.sale?.stopped) return stopText(goods, "optionPaused");
  if (openingOf(goods) > Math.max(now(), openingOf(page.sale ?? goods))) return t("optionFrom", { time: timeText(openingOf(goods)) });
  if (isTrain(goods)) return "";
  // The line of a presale offers only some goods, and only up to its ceiling.
  const { available } = (page.board?.presale && allProspects(page.board).find(({ sku }) => sku === goods.sku)) || goods;
  return available > FEW_UNITS ? t("optionAvailable") : t("left", { count: available });
}
