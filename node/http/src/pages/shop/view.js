// Puts the present moment on the screen.

import { announce, mayAskToNotify } from "./announce.js";
import { keepAwake } from "./awake.js";
import { hasBasket } from "./basket.js";
import { drawBasket } from "./basket-view.js";
import { msOf } from "./clock.js";
import { useColour } from "./colour.js";
import { element, resize, show, write } from "./dom.js";
import { keepDraft } from "./draft.js";
import { drawWarning, savedBoard } from "./frozen.js";
import { chooseLanguage, countdown, sentences, t, timeText } from "./language.js";
import { contentOf, moment, remark } from "./moments.js";
import { dropStaleChange, mayChange } from "./offer.js";
import { isLive, unitsIn } from "./orders.js";
import { drawPicker } from "./picker.js";
import { verifyCommand } from "./proof.js";
import { chosenGoods, goodsOf } from "./sale.js";
import { drawSeating, seatsText } from "./seating.js";
import { session } from "./session.js";
import { lookOf, shop } from "./settings.js";
import { canHash } from "./shuffle.js";
import { myOrders, myPlace, myPurchase, page } from "./state.js";

/** @import { Line, Look, Moment } from "./types.js" */
/** @import { TextName } from "./texts/table.js" */

const [main] = Array.from(document.getElementsByTagName("main"));
let colourInUse = "";
let wasChanging = false;
/** The height above the button, and the layout in which it was measured. */
let kept = { height: 0, layout: "" };

/** Writes the texts that never change. */
export function translate() {
  Object.assign(document.documentElement, chooseLanguage());
  element("progress").ariaLabel = t("progress");
  for (const target of Array.from(document.querySelectorAll("[data-text]"))) {
    write(target, t(/** @type {TextName} */ (target.getAttribute("data-text"))));
  }
}

export function draw() {
  dropStaleChange();
  const before = moment();
  drawPicker(Boolean(before.choice));
  drawSeating(before);
  drawBasket(Boolean(before.choice) && hasBasket());
  keepDraft();
  // Drawing may have replaced chosen seats, which the button names.
  const shown = moment();
  const { head, text, terms, until = 0, figure, go, action, order, place } = shown;
  const title = page.sale?.title || (page.sale === undefined ? "" : page.sku) || t("shop");
  const texts = { title, terms, head, text, go, timer: countdown(until) || figure, note: remark() };
  for (const [id, value] of Object.entries(texts)) write(element(id), value);
  element("timer").classList.toggle("wordy", (texts.timer ?? "").length > 12);
  announce(title, go ? order : undefined);
  drawLook(shown);
  drawOrders(shown);
  drawWaiting(shown);
  drawProof();
  show("go", go);
  // Unlike `disabled`, this keeps the focus.
  element("go").setAttribute("aria-disabled", String(page.isBusy || !action));
  show("sign-in", session.state === "out" && page.sale);
  element("sign-in").setAttribute("href", shop.signIn().replaceAll("{page}", encodeURIComponent(location.pathname + location.search)));
  const isKnown = session.state !== "failing";
  show("change", go && mayChange(order));
  write(element("change"), t(page.changing ? "keepOffer" : order?.lines.some((line) => line.seats) ? "changeSeats" : "changeOffer"));
  show("release", order && isKnown && !page.changing);
  show("extend", order && go && !order.extended);
  show("leave", place && isKnown);
  show("notify", place && mayAskToNotify());
  main.classList.toggle("with-bar", needsBar());
  holdButtonStill(Boolean(shown.choice));
  // The result of a change is shown at the top, far from the end of the basket.
  if (wasChanging !== Boolean(page.changing)) element("head").focus();
  wasChanging = Boolean(page.changing);
  return shown;
}

/** @param {Moment} shown */
function drawWaiting({ progress, turn }) {
  const { notice } = page.board ?? {};
  write(element("notice-head"), notice && t("notice", { time: timeText(new Date(msOf(notice.posted_at)).setSeconds(0)) }));
  write(element("notice-text"), notice?.text);
  element("notice").classList.toggle("posted", Boolean(notice));
  show("progress", progress !== undefined);
  element("progress").setAttribute("value", String(progress ?? 0));
  keepAwake(Boolean(turn));
}

/** In a wide window the plan stands beside the card, and the styles for seats place the button. */
function needsBar() {
  const isLong = main.classList.contains("seated") ? !matchMedia("(min-width: 900px)").matches : !element("basket").hidden;
  return isLong && !(element("go").hidden && element("sign-in").hidden) && document.documentElement.scrollHeight > innerHeight;
}

/** The button must not jump away when the sale opens. @param {boolean} isChoosing */
function holdButtonStill(isChoosing) {
  const above = document.getElementsByTagName("section")[0];
  // The script for seats moves the basket out when it arrives.
  const layout = `${innerWidth} ${above.children.length}`;
  if (!isChoosing || kept.layout !== layout) {
    above.style.minHeight = "";
    kept = { height: 0, layout };
  }
  const { height } = above.getBoundingClientRect();
  if (!isChoosing || height <= kept.height) return;
  kept.height = height;
  above.style.minHeight = `${height}px`;
}

/** Prices are texts, so they cannot be added up. Undefined without lines. @param {Line[]} lines @param {(sku: string) => string} priceOf */
function amountText(lines, priceOf) {
  if (!lines.length) return undefined;
  const units = new Map();
  for (const { sku, quantity } of lines) units.set(priceOf(sku), quantity + (units.get(priceOf(sku)) ?? 0));
  return units.has("") ? "" : [...units].map(([price, count]) => (count > 1 || units.size > 1 ? `${count} × ${price}` : price)).join(" + ");
}

/** @param {Moment} shown */
function drawLook({ order, choice }) {
  const around = [page.sku, page.sale?.sale ?? "", page.sale?.top_sale ?? ""];
  const goods = choice ? chosenGoods() : ((order ?? myOrders().find(isLive))?.lines ?? []);
  const look = (/** @type {keyof Look} */ part, sku = "") => lookOf(part, [sku, goodsOf(sku)?.sale ?? "", ...around]);
  const lines = choice ? [] : (order ? [order] : myOrders().filter(isLive)).flatMap((one) => one.lines).filter(({ sku }) => goodsOf(sku));
  // A basket has the prices in its rows.
  const price = amountText(lines, (sku) => look("price", sku)) ?? look("price", choice && !hasBasket() ? goods[0]?.sku : "");
  const colour = lookOf("colour", around);
  if (colour !== colourInUse) useColour(colour);
  colourInUse = colour;
  write(element("price"), page.sale ? price : "");
  const picture = /** @type {HTMLImageElement} */ (element("picture"));
  const source = page.sale === null ? "" : look("picture", goods[0]?.sku);
  if (source && picture.getAttribute("src") !== source) picture.src = source;
  const isShown = source !== "" && !(picture.complete && picture.naturalWidth === 0);
  show("picture", isShown);
  main.classList.toggle("pictured", isShown);
}

/** The small print, and a list if the moment is not about the buyer's only order. @param {Moment} shown */
function drawOrders({ place, choice, order: hold }) {
  const live = page.isReady ? myOrders().filter(isLive) : [];
  const listed = live.length > 1 || place || (choice && !hold) ? live : [];
  show("others", listed.length);
  for (const [at, item] of resize(element("orders"), listed.length, () => document.createElement("li")).entries()) {
    const order = listed[at];
    const content = contentOf(order) || t("units", { count: unitsIn([order]) });
    const head = t(order.status === "held" ? "listedHeld" : "listedConfirmed", { content });
    write(item, [head, seatsText(order.lines), t("order", { id: order.id })].filter(Boolean).join("\n"));
  }
  const about = hold ?? (live.length > listed.length && !myPurchase().since ? live[0] : undefined);
  const seats = about && seatsText(about.lines);
  const offered = page.changing && t("offerNow", { content: contentOf(page.changing) || t("units", { count: unitsIn([page.changing]) }) });
  write(element("my-seats"), [offered, seats].filter(Boolean).join("\n"));
  const ticket = place && t("ticket", { ticket: String(place.ticket), receipt: place.receipt });
  write(element("small"), ticket || (live.length > listed.length ? t("order", { id: live[0].id }) : ""));
}

function drawProof() {
  const { seed, drawn, beacon, number } = page.board?.draw ?? {};
  const place = myPlace();
  const tookPart = seed && drawn && place && place.ticket < drawn;
  show("proof", tookPart);
  // A winner has lost nothing by a change, so she reads of it only when she checks the draw.
  write(element("changed"), place?.status !== "served" || element("proof").hasAttribute("open") ? drawWarning() : "");
  if (!tookPart) return;
  const saved = savedBoard();
  show("saved", saved && !saved.draw?.seed);
  element("saved").setAttribute("href", `data:application/json,${encodeURIComponent(JSON.stringify(saved))}`);
  const turn = place.rank !== undefined && t("proofTurn", { ticket: String(place.ticket), turn: place.rank + 1, count: drawn });
  write(element("proof-text"), sentences(turn, beacon ? t("proofBeacon", { beacon, number: number ?? "" }) : t("proofNoBeacon")));
  write(element("command"), verifyCommand(place));
  show("check", canHash());
}
