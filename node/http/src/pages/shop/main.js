// Starts the shop page, looks at the cluster every few seconds, and runs the buyer's actions one at a time.

import { useTap } from "./awake.js";
import { watchBasket } from "./basket-view.js";
import { drawBrand } from "./brand.js";
import { readsPauseUntil, syncClock } from "./calls.js";
import { now, pause } from "./clock.js";
import { element, write } from "./dom.js";
import { restoreDraft } from "./draft.js";
import { loadProof, saveBoard } from "./frozen.js";
import { holdings, readHoldings } from "./holdings.js";
import { language, sentences, t } from "./language.js";
import { changePlace, followPlace, leave, readBoard } from "./line.js";
import { moment } from "./moments.js";
import { endChange, startChange } from "./offer.js";
import { askForStep, extendOffers, isOffer, readOrders, urgentHold } from "./orders.js";
import { watchPicker } from "./picker.js";
import { buy, settle } from "./purchase.js";
import { hasLine, linedPresale, readSale } from "./sale.js";
import { readSeats } from "./seating.js";
import { recallBuyer, session, signIn } from "./session.js";
import { loadSettings } from "./settings.js";
import { myPurchase, page, placeIn, waitingPlace } from "./state.js";
import { loadTranslations } from "./translations.js";
import { draw, translate } from "./view.js";

/** With its random part, a look every 3 to 6 seconds. That also keeps the connection open. */
const LOOK_EVERY_MS = 3000;
const DRAW_EVERY_MS = 500;
/** The page shows what it has if its first look takes longer. */
const FIRST_LOOK_MS = 4000;
const DOUBLE_CLICK_MS = 600;
/** Returns to the tab that come faster than this count as one. */
const RETURN_MS = 1000;

const question = /** @type {HTMLDialogElement} */ (element("question"));
let hasSettings = false;
let hasResumed = false;
let clickedAt = -Infinity;
let returnedAt = -Infinity;
/** The order or place that the open question is about. */
let askedAbout = "";

async function look() {
  const [areKnown] = await Promise.all([hasSettings || loadSettings(), syncClock()]);
  if (areKnown && !hasSettings) {
    hasSettings = true;
    translate();
    drawBrand();
  }
  const translated = loadTranslations(language, translate);
  const signedIn = hasSettings && signIn(moment().turn);
  const trouble = await readSale();
  const isAnswered = !trouble && (await readBoard());
  if (page.sale) await restoreDraft(signedIn);
  const hasSeats = hasSettings && (await readSeats(draw));
  const shopTrouble = isAnswered && hasSeats ? "" : trouble || t("noAnswer");
  if (shopTrouble) page.trouble = shopTrouble;
  // A slow token address must not hold up a buyer who has a token.
  if (!session.buyer) await signedIn;
  recallBuyer(() => {
    const place = hasLine() && placeIn(linedPresale());
    return place && (place.status === "waiting" || urgentHold());
  });
  // Only the token says which line is hers.
  if (isAnswered && linedPresale() !== page.board?.presale) await readBoard();
  await readHoldings();
  // A node that has lost its majority still tells what is on sale, but not what has become of a hold.
  const [holdTrouble] = await Promise.all([readOrders(), followPlace()]);
  page.trouble = shopTrouble || holdTrouble;
  saveBoard();
  await Promise.all([extendOffers(), translated]);
  page.isReady = true;
  const isKnown = session.buyer !== "" && session.state !== "failing";
  if (isKnown && !hasResumed && myPurchase().since) run(settle);
  hasResumed ||= isKnown;
  draw();
  loadProof();
}

/** @param {() => unknown} action */
async function run(action) {
  if (page.isBusy) return;
  Object.assign(page, { isBusy: true, note: "" });
  try {
    const done = action();
    draw();
    await done;
    await extendOffers();
  } finally {
    page.isBusy = false;
  }
  // A refusal may come from what the buyer did on another device.
  if (page.note) holdings.due = 0;
  draw();
  // Under a plan, the note may be off the screen.
  if (page.note) element("ways-out").scrollIntoView({ block: "nearest" });
  look();
}

/**
 * A second click must not hit the button that has taken the place of the first.
 * @param {string} id @param {(target: unknown) => unknown} clicked
 */
function onClick(id, clicked) {
  element(id).addEventListener("click", ({ target }) => {
    if (page.isBusy || (performance.now() - clickedAt >= DOUBLE_CLICK_MS && clicked(target))) clickedAt = performance.now();
  });
}

/** @param {string} id @param {string} head @param {string} text @param {() => unknown} action */
function askFirst(id, head, text, action, no = t("keep"), yes = t("giveUp")) {
  askedAbout = id;
  write("question-head", head);
  write("question-text", text);
  write("no", no);
  write("yes", yes);
  question.returnValue = "";
  question.onclose = () => question.returnValue === "yes" && run(action);
  question.showModal();
  return true;
}

/** @param {Parameters<typeof buy>[0]} instead */
function buyInstead(instead) {
  element("go").focus();
  return run(() => buy(instead));
}

function tick() {
  const { until = 0, order, place } = draw();
  if (question.open && askedAbout !== (order ?? place)?.id) question.close("");
  // On the second, so that the button wakes up with the countdown's end.
  setTimeout(tick, until > now() ? (until - now()) % DRAW_EVERY_MS || DRAW_EVERY_MS : DRAW_EVERY_MS);
}

/** The buyer may have signed in, paid or joined elsewhere. */
async function comeBack() {
  if (document.hidden || !page.isReady || performance.now() - returnedAt < RETURN_MS) return;
  returnedAt = performance.now();
  session.due = 0;
  holdings.due = 0;
  await Promise.all([syncClock(true), extendOffers()]);
  await look();
}

onClick("go", () => {
  const { action } = moment();
  return action && run(action);
});
onClick("takeFewer", () => buyInstead({ units: myPurchase().together }));
onClick("takeApart", () => buyInstead({ apart: true }));
onClick("change", () => {
  const { order } = moment();
  return order && run(() => (page.changing ? endChange() : startChange(order)));
});
onClick("extend", () => {
  const { order } = moment();
  return order && run(() => askForStep(order, "extend"));
});
onClick("release", () => {
  const { order } = moment();
  if (!order) return false;
  return askFirst(order.id, t("askGiveBack"), t(isOffer(order) ? "offerIsLost" : "holdIsLost"), () => askForStep(order, "release"));
});
onClick("leave", () => {
  const { place } = moment();
  return place && askFirst(place.id, t("askLeave"), t("placeIsLost"), () => leave(place));
});
onClick("fallbacks", (button) => {
  const { place, fallbacks } = moment();
  const way = fallbacks?.find((_, at) => button === element("fallbacks").children[at]);
  if (!place || !way) return false;
  return askFirst(place.id, way.name, sentences(way.effect, t("noUndo")), () => changePlace(place, way.change), t("back"), t("confirm"));
});
onClick("notify", () => Notification.requestPermission());
element("proof").ontoggle = () => draw() && loadProof();
watchPicker(draw);
watchBasket(draw);
document.addEventListener("visibilitychange", comeBack);
addEventListener("click", () => page.board && useTap(), true);
addEventListener("focus", comeBack);
addEventListener("storage", draw);
addEventListener("resize", draw);

translate();
tick();
setTimeout(() => Object.assign(page, { isReady: true }), FIRST_LOOK_MS);
for (;;) {
  // An error in one look must not end the next.
  if (!document.hidden || !page.sale || waitingPlace() || urgentHold()) await look().catch(reportError);
  await pause(Math.max(LOOK_EVERY_MS, readsPauseUntil - performance.now()));
}
