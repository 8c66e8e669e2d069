// Draws the basket: a row with a counter for each of the goods, and above the button what the order will have.

import { basketLines, changeCount, grouped, hasCategories, isGone, tradedFor, unitsOf } from "./basket.js";
import { element, resize, show, update, write } from "./dom.js";
import { categoryOf } from "./goods.js";
import { joined, t } from "./language.js";
import { stateText } from "./picker.js";
import { allGoods, goodsName, goodsOf, isTrain, ownName, priceOf } from "./sale.js";
import { journeyLeft, seatPicker, seatsText } from "./seating.js";
import { page } from "./state.js";

/** @import { Line, Offer } from "./types.js" */

/** @param {() => void} changed */
export function watchBasket(changed) {
  element("kinds").addEventListener("click", ({ target }) => {
    if (!(target instanceof HTMLButtonElement) || target.ariaDisabled === "true") return;
    const goods = goodsOf(target.value);
    if (goods) changeCount(goods, target.name === "more" ? 1 : -1);
    changed();
  });
}

/** @param {string} id A template of the page. */
const copyOf = (id) => /** @type {Element} */ (/** @type {HTMLTemplateElement} */ (element(id)).content.children[0].cloneNode(true));

/** @param {boolean} isShown */
export function drawBasket(isShown) {
  show("basket", isShown);
  const lines = isShown ? basketLines() : [];
  drawSummary(lines);
  if (!isShown) return;
  const groups = grouped(allGoods(), (goods) => goods.sale);
  // A counter that was used stays, or the next one would move under the finger.
  const used = allGoods().filter(({ sku }) => page.counts.has(sku) || lines.some((line) => line.sku === sku));
  const folded = seatPicker?.folded().filter((category) => !used.map(categoryOf).includes(category)) ?? [];
  const isFolded = (/** @type {Offer} */ goods) => folded.includes(categoryOf(goods));
  for (const [at, group] of resize(element("kinds"), groups.length, () => copyOf("group")).entries()) {
    const [heading, rows] = group.children;
    const { sale = page.sku } = groups[at][0];
    write(heading, sale === page.sku ? "" : goodsName(sale));
    group.toggleAttribute("hidden", groups[at].every(isFolded));
    for (const [place, row] of resize(rows, groups[at].length, () => copyOf("kind")).entries()) {
      row.toggleAttribute("hidden", isFolded(groups[at][place]));
      drawKind(row, groups[at][place], lines);
    }
  }
}

/** @param {Element} row @param {Offer} goods @param {Line[]} lines */
function drawKind(row, goods, lines) {
  const [name, detail, count] = row.querySelectorAll("b, small, span");
  const [fewer, more] = row.querySelectorAll("button");
  const quantity = lines.find((line) => line.sku === goods.sku)?.quantity ?? 0;
  write(name, ownName(goods.sku));
  const journey = hasCategories() ? journeyLeft() : undefined;
  const seatsLeft = journey?.sku === goods.sku && t("leftForJourney", { count: journey.available });
  write(detail, joined(" · ", priceOf(goods), stateText(goods), seatsLeft));
  write(count, String(quantity));
  row.classList.toggle("taken", quantity > 0);
  // The units of her offer may be among the held ones.
  const left = isTrain(goods) ? Infinity : goods.available + (page.changing ? goods.held : 0);
  const hasRoom = unitsOf(lines) < page.most || tradedFor(goods);
  const isFull = isGone(goods) || !hasRoom || quantity >= Math.min(goods.per_buyer_limit ?? Infinity, left);
  for (const [button, text, isBarred] of /** @type {const} */ ([[fewer, "oneFewer", !quantity], [more, "oneMore", isFull]])) {
    // Unlike `disabled`, this keeps the focus.
    update(button, { value: goods.sku, ariaLabel: t(text, { name: goodsName(goods.sku) }), ariaDisabled: String(isBarred) });
  }
}

/** @param {Line[]} lines */
function drawSummary(lines) {
  for (const [at, item] of resize(element("summary"), lines.length, () => copyOf("ticket")).entries()) {
    const [goods, seats] = item.children;
    const text = seatsText([lines[at]]);
    write(goods, `${lines[at].quantity} × ${goodsName(lines[at].sku)}`);
    write(seats, text && `\n${text}`);
  }
}
