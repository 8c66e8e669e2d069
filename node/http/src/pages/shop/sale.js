// What is for sale, and on which terms for this buyer. A cache may have answered, so times are judged by the clock.

import { basketLines, hasBasket, isGone } from "./basket.js";
import { read, skuPath } from "./calls.js";
import { isOlder, msOf, now } from "./clock.js";
import { myUnits } from "./holdings.js";
import { apart, isolated, t } from "./language.js";
import { journeyLeft } from "./seating.js";
import { session } from "./session.js";
import { ownLook } from "./settings.js";
import { page } from "./state.js";

/** @import { Answer, Offer } from "./types.js" */

export const MOST_CHOICES = 4;
const PAUSE_TEXTS = /** @type {const} */ ({
  salePaused: "onPause",
  pausedEarly: "onPauseEarly",
  pausedJoin: "onPauseJoin",
  optionPaused: "optionOnPause",
});

/** Returns whether the cluster answered. @returns {Promise<boolean>} */
export async function readSale() {
  const { status, kind, body } = page.sku ? await read(`${skuPath(page.sku)}/availability`) : { status: 0, kind: "malformed", body: {} };
  if (isOlder(body, page.sale)) return true;
  if (kind === "unknown-sku" || kind === "malformed") page.sale = null;
  else if (status !== 200) return false;
  else if (body.top_sale && body.top_sale !== page.sku && body.waiting >= 0) {
    // Only the top sale has the line.
    page.picked = body.kind === "sale" ? [] : [page.sku];
    page.sku = body.top_sale;
    return readSale();
  } else {
    if (page.sale && msOf(body.opens_at) > (msOf(page.sale.opens_at) || now())) page.putOffTo = msOf(body.opens_at);
    page.sale = { ...body, skus: body.skus && bySize(body.skus) };
  }
  if (page.sale?.kind === "sale") Object.assign(page.sale, stateOfGoods());
  return true;
}

/** The cluster counts no units of closed goods in their sale, so it calls a sale sold out that is only closed for now, or over. */
function stateOfGoods() {
  const [all, running] = [allGoods(), allGoods().filter((goods) => !isOver(goods))];
  if (!running.length) return all.length ? { state: "closed", stopped: false, halt: all.every(isCalledOff) && all[0].halt } : {};
  const left = running.filter((goods) => !isGone(goods));
  const rest = left.length ? left : running;
  const halt = rest.every(isPaused) && rest[0].halt;
  return rest.every((goods) => goods.stopped) ? { stopped: true, halt, final: page.sale?.final && !left.length } : {};
}

/** A size that the shop added later belongs between its neighbours. Sizes are names that differ in a last number. @param {Offer[]} all */
function bySize(all) {
  const partsOf = (/** @type {Offer} */ { title, sku }) => /^(.*?)(\d+(?:[.,]\d)?)$/.exec(title || sku) ?? [];
  const sizeOf = (/** @type {Offer} */ goods) => Number(partsOf(goods)[2].replace(",", "."));
  const areSizes = all.every((goods) => isGoods(goods) && !goods.seating && partsOf(goods)[2] && partsOf(goods)[1] === partsOf(all[0])[1]);
  if (!areSizes) return all;
  const sorted = /** @type {Offer[]} */ ([]);
  for (const goods of all) {
    // Children's sizes go 12, 13, 1.
    const at = sorted.findIndex((next, at) => at > 0 && sizeOf(sorted[at - 1]) < sizeOf(goods) && sizeOf(goods) < sizeOf(next));
    sorted.splice(at < 0 ? sorted.length : at, 0, goods);
  }
  return sorted;
}

/** Whether this buyer goes by a line. She passes it while she changes her offer, or her presale has room for her. @returns {boolean} */
export const hasLine = () =>
  page.sale?.waiting !== undefined &&
  !page.changing &&
  !(msOf(usablePresale()?.opens_at) <= now() && myUnits() < limitWith(usablePresale()));

/** Everything that can be ordered here. @returns {Offer[]} */
export const allGoods = () => (page.sale?.kind === "sale" ? (page.sale.skus ?? []) : page.sale ? [page.sale] : []).filter(isGoods);

export const goodsOf = (/** @type {string} */ sku) => allGoods().find((goods) => goods.sku === sku);

const isGoods = (/** @type {Offer} */ offer) => offer.kind !== "sale";

/** The numbers of a train are those of its whole route. They say nothing about a shorter journey. @param {Offer} [offer] */
export const isTrain = (offer) => Boolean(offer?.seating?.stops);

/** What the buyer has chosen, best first. A single SKU needs no choice. */
export function chosenGoods() {
  const all = allGoods();
  if (all.length === 1) return all;
  if (hasBasket()) return basketLines().flatMap(({ sku }) => goodsOf(sku) ?? []);
  return page.picked.flatMap((sku) => all.filter((goods) => goods.sku === sku)).slice(0, hasLine() ? MOST_CHOICES : 1);
}

const listed = (/** @type {string | undefined} */ sku) => page.sale?.skus?.find((one) => one.sku === sku);

/** The title of goods or of an inner sale, without that of a sale in front. @param {string} sku */
export function ownName(sku) {
  const goods = listed(sku);
  if (!goods) return isolated((sku === page.sku && page.sale?.title) || sku);
  const whole = goods.title || sku;
  const behind = (front = "") => front && whole.startsWith(front) && /^\s*[,:/·–-]\s*(.+)/.exec(whole.slice(front.length))?.[1];
  return isolated(behind(listed(goods.sale)?.title) || behind(page.sale?.title) || whole);
}

/** The same, behind the name of an inner sale. @param {string} sku @returns {string} */
export function goodsName(sku) {
  const sale = listed(sku)?.sale;
  return sale && sale !== page.sku ? t("within", { sale: goodsName(sale), name: ownName(sku) }) : ownName(sku);
}

/** Its own, or else that of its inner sale. @param {Offer} goods */
export const priceOf = ({ sku, sale = "" }) => apart(ownLook("price", sku) || (sale === page.sku ? "" : ownLook("price", sale)));

/** @param {Offer} offer */
export const isOver = (offer) => msOf(offer.closes_at) <= now() || (offer.state === "closed" && !offer.stopped) || isCalledOff(offer);

export const isCalledOff = (/** @type {Offer | null | undefined} */ offer) => offer?.halt?.kind === "called_off";
export const isPaused = (/** @type {Offer | null | undefined} */ offer) => offer?.halt?.kind === "paused";

/** A text about a stopped sale. The names with `paused` are older than pauses, and speak of a closed one. @param {Offer} offer */
export const stopText = (offer, /** @type {keyof typeof PAUSE_TEXTS} */ name) => t(isPaused(offer) ? PAUSE_TEXTS[name] : name);

/** The presales that have not ended, earliest first. */
export function comingPresales() {
  // Trains have no line, and `journeyLeft` asks `hasLine`, which asks this.
  const { presales = [] } = (page.sale?.waiting === undefined ? journeyLeft() : undefined) ?? page.sale ?? {};
  const coming = presales.filter((presale) => msOf(presale.closes_at) > Math.max(now(), msOf(presale.opens_at)));
  return coming.sort((a, b) => msOf(a.opens_at) - msOf(b.opens_at));
}

const isMySale = () => session.sale === "*" || session.sale === (page.sale?.top_sale ?? page.sale?.sku);

/** The presale, by name and opening, that has refused the buyer's token. In mode `open` no token is read. */
let refusingPresale = "";
/** The own openings of SKUs under the page's sale, as refusals have told them. Its availability has only the latest of a path. */
const ownOpenings = new Map();

export const myPresale = () =>
  comingPresales().find(({ name, opens_at }) => isMySale() && name === session.presale && `${name} ${opens_at}` !== refusingPresale);

/** Learns from a refusal why a running presale did not let the buyer in. @param {Answer} answer */
export function learnOpening({ kind, body }) {
  const presale = myPresale();
  if (kind !== "not-open" || !presale) return;
  if (body.sku !== (page.sale?.top_sale ?? page.sku)) ownOpenings.set(body.sku, msOf(body.opens_at));
  else if (msOf(body.server_time) >= msOf(presale.opens_at)) refusingPresale = `${presale.name} ${presale.opens_at}`;
}

/** The latest known opening of a SKU and the inner sales above it. @param {string} sku @returns {number} */
function ownOpeningOf(sku) {
  const above = listed(sku)?.sale;
  return above ? Math.max(ownOpenings.get(sku) ?? 0, ownOpeningOf(above)) : 0;
}

/** When this buyer may order these goods. A presale passes only the opening of the whole sale. @param {Offer} offer */
export function openingOf(offer) {
  const presale = myPresale();
  const own = ownOpeningOf(offer.sku);
  const isEarly = presale && presale.available > 0 && offer.opens_at === page.sale?.opens_at && own < msOf(presale.closes_at);
  return (isEarly ? Math.max(msOf(presale.opens_at), own) : offer.state === "not_open" && msOf(offer.opens_at)) || 0;
}

/** The presale in which the buyer would order next. */
export const usablePresale = () => (myPresale()?.available ? myPresale() : undefined);

const limitWith = (/** @type {{per_buyer_limit?: number}} */ presale = {}) =>
  Math.min(page.sale?.per_buyer_limit ?? Infinity, presale.per_buyer_limit ?? Infinity);

/** Most units that the buyer may have of the page's SKU now. The limit of a presale does not hold in a line. */
export const limitNow = () => limitWith(hasLine() ? {} : usablePresale());
