// Places one order. Its key is stored before it is sent, so a second click, a reload or a dead node makes no second order.

import { APPLY_WITHIN_MS, post, syncClock } from "./calls.js";
import { msOf, now, pause } from "./clock.js";
import { sentences, spanText, t } from "./language.js";
import { goOn, keepOrder } from "./orders.js";
import { refusalText } from "./refusals.js";
import { learnOpening, myPresale } from "./sale.js";
import { answerSeats, chosenLines, getsBestSeats } from "./seating.js";
import { session, signIn } from "./session.js";
import { linesOf, myPurchase, page } from "./state.js";
import { randomId } from "./store.js";

/** @import { Answer, Line } from "./types.js" */

const ORDER_PATIENCE_MS = 300000;
const LONGEST_ORDER_PAUSE_MS = 60000;

/** @param {{ units?: number, apart?: true }} [instead] What the buyer takes after too few seats were side by side. */
export function buy({ units, apart } = {}) {
  const last = myPurchase();
  const changed = (/** @type {Line} */ line) => (getsBestSeats(line) ? { ...line, quantity: units ?? line.quantity, apart } : line);
  const lines = last.since ? linesOf(last) : chosenLines().map(changed);
  const isSame = last.key && JSON.stringify(lines) === JSON.stringify(linesOf(last));
  const [{ sku: goods, quantity, ...wish }, ...more] = lines;
  goOn();
  myPurchase({ key: isSame ? last.key : randomId(), goods, quantity, wish, more, doubt: last.doubt, since: now() });
  return settle();
}

/** Whether a refusal will pass by itself. @param {Answer} answer @param {number} tries @param {number} deadline */
function passesSoon({ status, kind, body }, tries, deadline) {
  const openings = [body.opens_at, myPresale()?.opens_at].map(msOf);
  const opensSoon = kind === "not-open" && openings.some((at) => at < deadline && !(at < msOf(body.server_time)));
  return status === 429 || (status === 401 && session.token !== "" && tries === 0) || opensSoon;
}

/** Asks with the stored key until the answer is final. */
export async function settle() {
  for (let tries = 0; now() < (myPurchase().since ?? 0) + ORDER_PATIENCE_MS; tries++) {
    const before = myPurchase();
    const { key = "", goods, quantity, wish, more } = before;
    const lines = linesOf(before);
    const deadline = Math.max(now() + APPLY_WITHIN_MS, (before.doubt ?? 0) + 1);
    const giveUp = (/** @type {string} */ note, together = 0) => {
      page.note = note;
      myPurchase({ key, goods, quantity, wish, more, together });
    };
    myPurchase({ ...before, doubt: deadline });
    const request = { headers: { "Idempotency-Key": key }, json: { buyer: session.buyer, lines } };
    const isRepeated = (/** @type {Answer} */ it) => passesSoon(it, tries, deadline) && !(it.body.retry_after_ms > LONGEST_ORDER_PAUSE_MS);
    const answer = await post("orders", deadline, request, isRepeated);
    const { status, kind, stamp, body } = answer;
    page.note = "";
    if (status === 201) {
      keepOrder(body);
      page.counts.clear();
    }
    answerSeats(lines, answer);
    // Another tab has the answer.
    if (myPurchase().key !== key) return;
    if (status === 201) return void myPurchase({});
    const isRefused = status >= 400 && status < 500 && kind !== "key-in-progress";
    if (isRefused && !answer.mayHideCopy && myPurchase().doubt === deadline) myPurchase(before);
    if (isRefused && !passesSoon(answer, tries, deadline)) {
      learnOpening(answer);
      const together = kind === "not-together" ? body.available : 0;
      if (stamp >= (myPurchase().doubt ?? 0)) return giveUp(sentences(refusalText(answer, lines), t("nothingOrdered")), together);
      if (!stamp) {
        page.note = refusalText(answer, lines);
        return;
      }
    }
    const wait = Math.max(body.retry_after_ms ?? 0, Math.min(250 * 2 ** tries, 2000));
    if (status === 429 && wait > LONGEST_ORDER_PAUSE_MS && !myPurchase().doubt) {
      return giveUp(sentences(t("tooMany"), t("nothingOrdered"), t("tryAgainIn", { span: spanText(Math.ceil(wait / 60000) * 60000) })));
    }
    page.note = status === 429 ? sentences(t("tooMany"), t("askingAgainIn", { span: spanText(wait + 999) })) : t("askingAgain");
    await pause(wait);
    await Promise.all([syncClock(true), signIn()]);
  }
  const { since, doubt } = myPurchase();
  page.note = since && !doubt ? sentences(t("nothingOrdered"), t("tryAgain")) : "";
  if (page.note) myPurchase({});
}
