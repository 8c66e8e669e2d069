// Puts the present moment on the screen.

import { announce, mayAskToNotify } from "./announce.js";
import { keepAwake, needsTap } from "./awake.js";
import { hasBasket } from "./basket.js";
import { drawBasket } from "./basket-view.js";
import { msOf } from "./clock.js";
import { useColour } from "./colour.js";
import { element, resize, show, write } from "./dom.js";
import { keepDraft } from "./draft.js";
import { drawProof } from "./frozen.js";
import { isCalledOff } from "./goods.js";
import { chooseLanguage, countdown, counted, joined, ownText, sentences, speakOf, t, timeText, unitsText } from "./language.js";
import { contentOf, moment, remark } from "./moments.js";
import { dropStaleChange, mayChange } from "./offer.js";
import { isLive, isShown, unitsIn } from "./orders.js";
import { drawPicker } from "./picker.js";
import { allGoods, chosenGoods, goodsOf, hasLine, isLined } from "./sale.js";
import { chosenLines, drawSeating, seatsText } from "./seating.js";
import { session } from "./session.js";
import { lookOf, shop } from "./settings.js";
import { myOrders, myPurchase, page, placeIn, waitingPlace } from "./state.js";
import { amountText, totalText } from "./total.js";

/** @import { Line, Look, Moment } from "./types.js" */
/** @import { TextName } from "./texts/table.js" */

const [main] = document.getElementsByTagName("main");
/** The first number of a text, with its separators, and what stands around it. */
const AROUND_NUMBER = /^(.*?)(\p{N}(?:\P{L}?\p{N})*)(.*?)[.。]?$/u;
let colourInUse = "";
let wasChanging = false;
/** The height above the button, and the layout in which it was measured. */
let kept = { height: 0, layout: "" };

/** Writes the texts that never change. */
export function translate() {
  Object.assign(document.documentElement, chooseLanguage());
  element("progress").ariaLabel = t("progress");
  for (const target of document.querySelectorAll("[data-text]")) {
    write(target, t(/** @type {TextName} */ (target.getAttribute("data-text"))));
  }
}

/** What the shop has set for these goods, or else for a sale around them. @param {keyof Look} part */
const look = (part, sku = "") => lookOf(part, [sku, goodsOf(sku)?.sale ?? "", page.sku, page.sale?.sale ?? "", page.sale?.top_sale ?? ""]);

export function draw() {
  speakOf(look("sells") ? look("sells") === "tickets" : look("date") || look("place") || allGoods().some((goods) => goods.seating));
  dropStaleChange();
  const before = moment();
  drawPicker(Boolean(before.choice));
  drawSeating(before);
  drawBasket(Boolean(before.choice) && hasBasket());
  keepDraft();
  // Drawing may have replaced chosen seats, which the button names.
  const shown = moment();
  const { head, text, terms, until = 0, untilWhat, figure, go, action, order, place } = shown;
  const title = page.sale?.title || (page.sale === undefined ? "" : page.sku) || t("shop");
  const timer = countdown(until) || figure;
  write("title", title);
  write("terms", terms);
  write("head", head);
  write("text", text);
  write("go", go);
  write("timer", timer);
  write("until", timer && untilWhat);
  write("note", remark());
  element("timer").classList.toggle("wordy", (timer ?? "").length > 11);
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
  write("change", t(page.changing ? "keepOffer" : order?.lines.some((line) => line.seats) ? "changeSeats" : "changeOffer"));
  show("release", order && isKnown && !page.changing);
  write("release", order && counted("giveBack", unitsIn([order])));
  show("extend", order && go && !order.extended);
  show("leave", place && waitingPlace() && isKnown);
  show("notify", place && mayAskToNotify());
  drawOtherPhase(order);
  main.classList.toggle("with-bar", needsBar());
  holdButtonStill(Boolean(shown.choice));
  // The result of a change is shown at the top, far from the end of the basket.
  if (wasChanging !== Boolean(page.changing)) element("head").focus();
  wasChanging = Boolean(page.changing);
  return shown;
}

/** @param {Moment} shown */
function drawWaiting({ number = "", progress, details = [], fallbacks = [], turn, place }) {
  const { notice } = page.board ?? {};
  write("notice-head", notice && t("notice", { time: timeText(new Date(msOf(notice.posted_at)).setSeconds(0)) }));
  write("notice-text", notice?.text);
  element("notice").classList.toggle("posted", Boolean(notice));
  show("ahead", number);
  const [, ...parts] = AROUND_NUMBER.exec(number) ?? ["", "", number];
  for (const [at, part] of [...element("number").children].entries()) write(part, parts[at]);
  element("number").classList.toggle("wordy", parts[1] === number);
  show("progress", progress);
  element("progress").setAttribute("value", String(progress || 0));
  show("details", details.some(Boolean));
  write("facts", joined("\n", ...details));
  show("short", fallbacks.length && session.state !== "failing");
  write("short-text", sentences(number && t("notCertain"), t("keepsRank")));
  const buttons = resize(element("fallbacks"), fallbacks.length, () => document.createElement("button"));
  for (const [at, button] of buttons.entries()) write(button, fallbacks[at].name);
  keepAwake(turn);
  show("awake", place && turn && needsTap);
}

/**
 * A fan may have a place in her presale and one in the general sale. The link opens a new tab, so that this one keeps following hers.
 * @param {unknown} hold
 */
function drawOtherPhase(hold) {
  const isEarly = page.board?.presale || (isLined(page.sale) && !hasLine());
  show("phase", page.isReady && !hold && (isEarly || (session.presale && placeIn(session.presale))));
  write("phase", t(isEarly ? "toGeneralSale" : "toPresale"));
  element("phase").setAttribute("href", `?presale=${isEarly ? "" : session.presale}&${location.search.slice(1)}`);
}

/** In a wide window the plan stands beside the card, and the styles for seats place the button. */
function needsBar() {
  const hasList = !element("basket").hidden || (!element("goods").hidden && element("options").classList.contains("long"));
  const isLong = main.classList.contains("seated") ? !matchMedia("(min-width: 900px)").matches : hasList;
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

/** @param {Moment} shown */
function drawLook({ order, choice, place, action }) {
  const priced = (/** @type {Line} */ { sku, quantity }) => ({ price: goodsOf(sku) ? look("price", sku) : "", quantity });
  // A place gets one of its choices.
  const choices = place ? (place.choices ?? [page.sku]).map((sku) => ({ sku, quantity: place.quantity })) : [];
  const lines = choice || place ? [] : (order ? [order] : myOrders().filter(isLive)).flatMap((one) => one.lines);
  const goods = choice ? chosenGoods() : place ? choices : lines;
  const own = [...choices, ...lines.filter(({ sku }) => goodsOf(sku))];
  const amounts = (place ? own.map((line) => [line]) : [own]).map((some) => amountText(some.map(priced)));
  const amount = amounts.includes("") ? "" : (new Set(amounts).size > 1 ? amounts : amounts.slice(0, 1)).join(t("orElse"));
  // A basket has the prices in its rows.
  const price = own.length ? amount : look("price", choice && !hasBasket() ? goods[0]?.sku : "");
  const chosen = choice ? chosenLines().map(priced) : [];
  const total = totalText(choice && hasBasket() ? chosen : lines.map(priced));
  show("total", total);
  write("sum", total);
  // Under a plan, the button stays in view and the price does not.
  element("go").dataset.price = action ? totalText(chosen) || amountText(chosen) : "";
  // Goods may be the nights of a tour. Only an order or a place shows its own date: during a choice that would move the picker.
  const sku = new Set(own.map((line) => line.sku)).size === 1 ? own[0].sku : "";
  const event = page.sale ? [look("date", sku), look("place", sku)].filter(Boolean) : [];
  write("event", event.map((text) => ownText(text) ?? text).join("\n"));
  const colour = look("colour");
  if (colour !== colourInUse) useColour(colour);
  colourInUse = colour;
  write("price", page.sale ? price : "");
  const picture = /** @type {HTMLImageElement} */ (element("picture"));
  const source = page.sale === null ? "" : look("picture", goods[0]?.sku);
  if (source && picture.getAttribute("src") !== source) picture.src = source;
  const hasPicture = source !== "" && !(picture.complete && picture.naturalWidth === 0);
  show("picture", hasPicture);
  main.classList.toggle("pictured", hasPicture);
}

/** The small print, and a list if the moment is not about the buyer's only order. @param {Moment} shown */
function drawOrders({ place, choice, order: hold }) {
  // After a call-off she may have paid for a hold that has ended.
  const all = page.isReady ? myOrders().filter((order) => isShown(order) || isCalledOff(page.sale)) : [];
  const listed = all.length > 1 || !all.every(isLive) || place || (choice && !hold) ? all : [];
  show("others", listed.length);
  for (const [at, item] of resize(element("orders"), listed.length, () => document.createElement("li")).entries()) {
    const order = listed[at];
    const content = contentOf(order) || unitsText(unitsIn([order]));
    const head = t(order.status === "held" ? "listedHeld" : isLive(order) ? "listedConfirmed" : "listedEnded", { content });
    write(item, joined("\n", head, isLive(order) && seatsText(order.lines), t("order", { id: order.id })));
  }
  const about = hold ?? (all.length > listed.length && !myPurchase().since ? all[0] : undefined);
  const seats = about && seatsText(about.lines);
  const offered = page.changing && t("offerNow", { content: contentOf(page.changing) || unitsText(unitsIn([page.changing])) });
  write("my-seats", joined("\n", offered, seats));
  write("small", all.length > listed.length ? t("order", { id: all[0].id }) : "");
}
