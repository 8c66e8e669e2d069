// The orders that the buyer has: keeps them current, and extends, pays and gives back a hold.

import { call, troubleOf } from "./calls.js";
import { msOf, now } from "./clock.js";
import { isPaused } from "./goods.js";
import { t } from "./language.js";
import { allGoods, goodsOf } from "./sale.js";
import { session } from "./session.js";
import { shop } from "./settings.js";
import { myOrders, page } from "./state.js";

/** @import { Answer, KeptOrder, Order } from "./types.js" */

const MOST_KEPT_ORDERS = 24;
/** A node that does not answer must not keep a buyer from the checkout. */
const BEFORE_PAYMENT_MS = 4000;
/** A slow answer makes the time that a paused hold has left look shorter, by less than this. */
const READS_DIFFER_MS = 10000;
/** Paid orders before the newest are read so often. */
const OLDER_ORDERS_LAST_MS = 60000;
let olderOrdersDue = 0;

export const isLive = (/** @type {Order} */ order) => order.status === "held" || order.status === "confirmed";
/** The buyer needs the number of a cancelled order to ask about her refund. @param {KeptOrder} order */
export const isShown = (order) => isLive(order) || (order.status === "cancelled" && !order.replaced_by && !order.seen);
export const isOffer = (/** @type {Order} */ order) => order.node === 0;

/** Whether a pause has stopped the time of this hold. @param {Order} order */
export const standsStill = ({ lines }) => lines.some(({ sku }) => isPaused(goodsOf(sku)));

/** The hold that ends first. */
export function urgentHold() {
  const holds = myOrders().filter((order) => order.status === "held");
  return holds.sort((a, b) => msOf(a.expires_at) - msOf(b.expires_at)).at(0);
}

/** The units that these orders have of the page's goods: a basket may have others too. @param {Order[]} orders */
export function unitsIn(orders) {
  const isHere = (/** @type {string} */ sku) => !page.sale || allGoods().some((goods) => goods.sku === sku);
  return orders.flatMap((order) => order.lines).reduce((sum, line) => sum + (isHere(line.sku) ? line.quantity : 0), 0);
}

/** Takes in an order, unless a later answer is known. @param {KeptOrder} order */
export function keepOrder(order) {
  const all = myOrders();
  const old = all.find(({ id }) => id === order.id);
  if (order.buyer !== session.buyer || (old && old.index > order.index)) return;
  if (!old && isLive(order)) page.wantsMore = false;
  // An extension adds exactly a hold's time. A pause adds any other.
  const added = msOf(order.expires_at) - msOf(old?.expires_at);
  const extended = old?.extended || order.extended || allGoods().some((goods) => added > 0 && added === goods.hold_ttl_ms);
  const rest = standsStill(order) ? msOf(order.expires_at) - now() : 0;
  const left = rest && old?.left && Math.abs(rest - old.left) < READS_DIFFER_MS ? old.left : rest;
  const kept = { missed: isOffer(order) && document.hidden, ...old, ...order, extended, left };
  const newestFirst = [kept, ...all.filter((other) => other !== old)].sort((a, b) => msOf(b.created_at) - msOf(a.created_at));
  myOrders(newestFirst.filter((one, at) => at === 0 || isShown(one) || one === kept).slice(0, MOST_KEPT_ORDERS));
}

/** @param {string} id @param {Partial<KeptOrder>} marks */
function markOrder(id, marks) {
  myOrders(myOrders().map((order) => (order.id === id ? { ...order, ...marks } : order)));
}

/** The page stops saying how the last order ended. */
export function goOn() {
  for (const order of myOrders()) if (!isLive(order)) markOrder(order.id, { seen: true });
}

/** @param {string} id @param {Answer} answer */
function takeOrder(id, { status, kind, body }) {
  if (status === 200) keepOrder(body);
  if (["unknown-order", "order-dropped", "malformed"].includes(kind)) myOrders(myOrders().filter((order) => order.id !== id));
}

/** Also reads the order that has replaced it: a guest has no other way to it. @param {string} id @param {AbortSignal} [signal] */
export async function readOrder(id, signal) {
  const answer = await call("GET", `orders/${id}`, signal && { signal });
  takeOrder(id, answer);
  const { replaced_by, buyer } = answer.body;
  if (replaced_by && buyer === session.buyer) await readOrder(replaced_by, signal);
  return answer;
}

/** Reads the orders that may change: even an expired one may still be paid late. Returns why a hold could not be read, or nothing. */
export async function readOrders() {
  const areAllDue = now() > olderOrdersDue;
  if (areAllDue) olderOrdersDue = now() + OLDER_ORDERS_LAST_MS;
  const troubles = myOrders().map(async ({ id, status, replaced_by, seen }, at) => {
    const mayChange = status === "confirmed" || ((status === "expired" || replaced_by) && !seen);
    const answer = (status === "held" || (mayChange && (at === 0 || areAllDue))) && (await readOrder(id));
    return answer && status === "held" && (!answer.status || answer.status >= 500) && troubleOf(answer);
  });
  return (await Promise.all(troubles)).find(Boolean) || "";
}

/** Returns whether the answer was definite. @param {string} id @param {"extend" | "release"} name @param {AbortSignal} [signal] */
async function step(id, name, signal) {
  const answer = await call("POST", `orders/${id}/${name}`, signal && { signal });
  takeOrder(id, answer);
  if (answer.status === 200 && name === "extend") markOrder(id, { extended: true });
  if (answer.status === 409 || answer.body.replaced_by) await readOrder(id);
  return [200, 409, 410].includes(answer.status);
}

/** @param {Order} order @param {"extend" | "release"} name */
export async function askForStep(order, name) {
  const isSame = (/** @type {Order} */ kept) => kept.id === order.id && kept.status === "held" && kept.expires_at === order.expires_at;
  if (!(await step(order.id, name))) page.note = t("mayHaveFailed");
  else if (name === "extend" && myOrders().some(isSame)) page.note = t("extendedBefore");
  else noteChange(order);
}

/** Explains why a click did nothing, if another device had replaced the offer. @param {Order} order */
function noteChange(order) {
  const hold = urgentHold();
  if (hold && hold.id !== order.id && isOffer(order) && isOffer(hold)) page.note = t("changedElsewhere");
}

/** An offer is short so that absent buyers do not stall the line. This buyer is here. */
export async function extendOffers() {
  for (const order of myOrders()) {
    const isShort = page.board?.offer_ttl_ms || order.missed;
    if (!document.hidden && order.status === "held" && isOffer(order) && isShort && !order.extended) await step(order.id, "extend");
  }
}

/** Leads to the checkout, unless the order was paid or has ended elsewhere. @param {KeptOrder} order */
export async function pay(order) {
  const { id, extended } = order;
  const signal = AbortSignal.timeout(BEFORE_PAYMENT_MS);
  if (isOffer(order) && !extended) await step(id, "extend", signal);
  const answer = await readOrder(id, signal);
  // Without a connection to its host, the checkout would be the browser's error page.
  if (answer.isLost && !signal.aborted && (!navigator.onLine || shop.checkout().startsWith("/"))) {
    page.trouble = troubleOf(answer);
    return;
  }
  const latest = myOrders().find((one) => one.id === id);
  if (latest?.status !== "held") return noteChange(order);
  if (standsStill(latest) || msOf(latest.expires_at) > now()) location.assign(shop.checkout().replaceAll("{order}", id));
}
