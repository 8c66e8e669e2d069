// Asks the cluster what this buyer has, so that orders and places show on every device.
//
// No cache can answer that, and a crowd may wait. So the page asks when it loads, when the buyer returns or acts, at the steps of a line
// that it has no place in, and otherwise every few minutes.

import { call, skuPath } from "./calls.js";
import { now } from "./clock.js";
import { keepPlace } from "./line.js";
import { isLive, keepOrder, readOrder, unitsIn } from "./orders.js";
import { session } from "./session.js";
import { myOrders, myPlace, page, waitingPlace } from "./state.js";

/** @import { Order } from "./types.js" */

const HOLDINGS_LAST_MS = 180000;
const HOLDINGS_RETRY_MS = 8000;

export const holdings = {
  /** Without an answer the page knows only what this browser did: in mode `open`, or behind a proxy that does not pass the call on. */
  areKnown: false,
  hasStanding: true,
  /** Units that count for the limit, of orders that the cluster lists no more. */
  olderUnits: 0,
  due: 0,
  /** The step of the line and the token at the last answer. */
  askedAt: "",
};

/** The buyer's units, as the limit counts them. */
export const myUnits = () => holdings.olderUnits + unitsIn(myOrders().filter(isLive));

export async function readHoldings() {
  const { draw, served, presale } = page.board ?? {};
  const stage = `${page.sku} ${presale} ${waitingPlace() ? "" : [draw?.roll, draw?.seed, Boolean(served)]}`;
  if (session.state !== "in" || !page.sale || (now() < holdings.due && stage === holdings.askedAt)) return;
  const { status, kind, body } = await call("GET", `me/${skuPath(page.sku)}`);
  const mayPass = kind !== "not-passed-on" && (status === 0 || status === 429 || status >= 500 || (status === 401 && !holdings.due));
  holdings.due = now() + (mayPass ? HOLDINGS_RETRY_MS : HOLDINGS_LAST_MS * (1 + Math.random() / 2));
  // An answer from before this step of the line may lack a place that she took on another device.
  holdings.areKnown &&= stage === holdings.askedAt;
  holdings.askedAt = stage;
  if (status !== 200 || body.buyer !== session.buyer) return;
  /** @type {Order[]} */
  const orders = body.orders;
  for (const order of orders) keepOrder(order);
  for (const place of [body.place, body.presale_place]) if (place) keepPlace(place);
  if (!(page.board?.presale ? body.presale_place : body.place) && (myPlace()?.index ?? Infinity) <= body.index) myPlace({});
  const unlisted = myOrders().filter((kept) => isLive(kept) && !orders.some(({ id }) => id === kept.id));
  await Promise.all(unlisted.map(({ id }) => readOrder(id)));
  const counted = myOrders().filter((kept) => kept.status === "confirmed" && unlisted.some(({ id }) => id === kept.id));
  const olderUnits = Math.max(body.units - unitsIn([...orders, ...counted]), 0);
  Object.assign(holdings, { areKnown: true, hasStanding: body.has_standing, olderUnits });
}
