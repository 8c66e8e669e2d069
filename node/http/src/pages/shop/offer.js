// Changes an offer before it is paid. The buyer chooses as in a sale without a line, and one order replaces the offer.
//
// An order can be replaced only once, and then names its successor. So unlike a purchase, a change needs no stored key.

import { grouped, isGone, unitsOf } from "./basket.js";
import { APPLY_WITHIN_MS, post, syncClock } from "./calls.js";
import { msOf, now, pause } from "./clock.js";
import { categoryOf, isOver } from "./goods.js";
import { sentences, t } from "./language.js";
import { isOffer, keepOrder, readOrder, standsStill, urgentHold } from "./orders.js";
import { refusalText } from "./refusals.js";
import { allGoods, goodsOf } from "./sale.js";
import { answerSeats, chosenLines, seatPicker, withSeats } from "./seating.js";
import { session, signIn } from "./session.js";
import { myPlace, page } from "./state.js";
import { randomId } from "./store.js";

/** @import { Answer, KeptOrder, Line, Moment } from "./types.js" */

const RETRY_PAUSE_MS = 500;
/** Refusals that another choice would get too, such as that of the hundredth change. */
const FINAL_REFUSALS = ["forbidden", "malformed", "order-state", "chain-too-long"];

const isFinal = (/** @type {Answer} */ { kind, body }) => FINAL_REFUSALS.includes(kind) && body.rule !== "standing";

/** The offer that the cluster will not change. */
let fixedOffer = "";

/** @param {KeptOrder} offer */
export const offeredUnits = (offer) => myPlace()?.quantity ?? unitsOf(offer.lines);

/** @param {KeptOrder} [order] */
export function mayChange(order) {
  const { sale, board } = page;
  if (!order || !sale || !board || !isOffer(order) || order.id === fixedOffer || session.state === "failing") return false;
  if (sale.stopped || isOver(sale) || standsStill(order) || msOf(order.expires_at) <= now() || msOf(board.opens_at) > now()) return false;
  if (allGoods().some((goods) => goods.seating)) return Boolean(seatPicker);
  return offeredUnits(order) > 1 || allGoods().filter((goods) => !isGone(goods)).length > 1;
}

/** Begins the choice with what the offer has. @param {KeptOrder} offer */
export function startChange(offer) {
  const lines = allGoods().flatMap((goods) => offer.lines.filter(({ sku }) => sku === goods.sku).map((line) => ({ ...line, goods })));
  const [{ sku, quantity }] = offer.lines;
  const counts = new Map(lines.map((line) => [line.sku, line.quantity]));
  Object.assign(page, { changing: offer, counts, picked: [sku], shown: sku, quantity });
  const parties = grouped(lines, ({ goods }) => categoryOf(goods));
  seatPicker?.startFrom(parties.map((party) => ({ seating: party[0].goods.seating, seats: party.flatMap((line) => line.seats ?? []) })));
}

export function endChange() {
  page.changing = undefined;
  page.counts.clear();
  seatPicker?.startFrom([]);
}

/** The offer may have ended, or been changed on another device. */
export function dropStaleChange() {
  const hold = urgentHold();
  if (page.changing && !(hold?.id === page.changing.id && mayChange(hold))) endChange();
}

const contentKey = (/** @type {Line[]} */ lines) => String(lines.flatMap((it) => [`${it.quantity} ${it.sku}`, ...(it.seats ?? [])]).sort());

/** It has no button to pay: she would pay for the offer, not for the choice that she sees. @param {KeptOrder} order @returns {Moment} */
export function changeMoment(order) {
  const [lines, until] = [chosenLines(), msOf(order.expires_at)];
  const text = t("changeRules", { count: offeredUnits(order) });
  const open = { head: t("changeOffer"), text, order, until, untilWhat: t("timeLeft"), choice: true };
  if (page.isBusy) return { ...open, go: t("oneMoment") };
  if (!lines.length) return { ...open, go: t("chooseFirst") };
  if (contentKey(lines) === contentKey(order.lines)) return { ...open, go: t("nothingChanged") };
  if (lines.some(({ sku }) => goodsOf(sku)?.stopped)) return { ...open, go: t("chooseAnother") };
  const go = t(unitsOf(lines) < unitsOf(order.lines) ? "takeOnly" : "takeChoice", { count: unitsOf(lines) });
  return withSeats({ ...open, go, action: () => change(order, lines) });
}

/** Returns no answer if the outcome is unknown. Either way no attempt can succeed later. @param {KeptOrder} offer @param {Line[]} lines */
async function replace(offer, lines) {
  await syncClock();
  const json = { buyer: session.buyer, replaces: offer.id, if_units: unitsOf(offer.lines), lines };
  const request = { headers: { "Idempotency-Key": randomId() }, json };
  const deadline = now() + APPLY_WITHIN_MS;
  let isInDoubt = false;
  /** @type {Answer | undefined} */
  let refusal;
  for (let tries = 0; now() < deadline; tries++) {
    const answer = await post("orders", deadline, request, () => false);
    const { status, kind, body } = answer;
    isInDoubt ||= !status || status >= 500 || kind === "key-in-progress";
    if (status === 201 || !(isInDoubt || (status === 401 && !tries))) return answer;
    if (status === 409 && kind !== "key-in-progress") refusal = answer;
    await pause(Math.min(Math.max(body.retry_after_ms ?? 0, RETRY_PAUSE_MS * 2 ** tries), deadline - now()));
    await signIn();
  }
  // From the deadline on, an answer also speaks for the unanswered attempts.
  const last = await post("orders", deadline, request, () => true);
  return last.status === 201 ? last : last.stamp >= deadline ? refusal : undefined;
}

/** @param {Answer} answer @param {Line[]} lines */
function whyRefused(answer, lines) {
  if (isFinal(answer)) return t("cannotChange");
  if (answer.status === 429) return t("tooMany");
  return answer.kind === "in-line" ? t("earlierWaits") : refusalText(answer, lines);
}

/** @param {KeptOrder} offer @param {Line[]} lines */
async function change(offer, lines) {
  const answer = await replace(offer, lines);
  if (answer) answerSeats(lines, answer);
  if (answer?.status === 201) {
    keepOrder({ ...offer, status: "released", replaced_by: answer.body.id, index: answer.body.index });
    keepOrder({ extended: offer.extended, ...answer.body });
    return;
  }
  await readOrder(offer.id);
  // An offer that the shop has cut cannot grow again, but it can still change.
  const grows = unitsOf(lines) > unitsOf(offer.lines);
  if (answer && isFinal(answer) && !grows) fixedOffer = offer.id;
  if (answer?.kind === "order-replaced") page.note = t("changedElsewhere");
  else if (urgentHold()?.id === offer.id) page.note = answer ? sentences(whyRefused(answer, lines), t("offerStays")) : t("mayHaveFailed");
}
