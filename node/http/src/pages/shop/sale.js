// What is for sale, and on which terms for this buyer. A cache may have answered, so times are judged by the clock.

import { basketLines, grouped, hasBasket, isGone } from "./basket.js";
import { read, skuPath, troubleOf } from "./calls.js";
import { isOlder, msOf, now } from "./clock.js";
import { categoryOf, isCalledOff, isOver, isPaused, MOST_CHOICES } from "./goods.js";
import { myUnits } from "./holdings.js";
import { apart, isolated, t } from "./language.js";
import { isOffer, urgentHold } from "./orders.js";
import { journeyLeft } from "./seating.js";
import { linkedPresale, session } from "./session.js";
import { ownLook } from "./settings.js";
import { page, placeIn } from "./state.js";
import { stored } from "./store.js";

/** @import { Answer, Offer, Presale } from "./types.js" */

/** A buyer who comes back within this time after the opening that she saw still learns that it has moved. */
const OPENING_LASTS_MS = 86400000;
/** A line with more goods lists one kind of ticket for each category. */
const MOST_LISTED_GOODS = 12;

/** @param {{waiting?: number} | null} [phase] A sale, or a presale. */
export const isLined = (phase) => phase?.waiting !== undefined;

/** Returns why the cluster did not answer, or nothing. @returns {Promise<string>} */
export async function readSale() {
  const answer = page.sku ? await read(`${skuPath(page.sku)}/availability`) : { status: 0, kind: "malformed", body: {}, stamp: 0 };
  const { status, kind, body } = answer;
  if (isOlder(body, page.sale)) return "";
  if (kind === "unknown-sku" || kind === "malformed") page.sale = null;
  else if (status !== 200) return troubleOf(answer);
  else if (body.top_sale && body.top_sale !== page.sku && [body, ...(body.presales ?? [])].some(isLined)) {
    // Only the top sale has lines.
    page.picked = body.kind === "sale" ? [] : [page.sku];
    page.sku = body.top_sale;
    return readSale();
  } else {
    noteOpening(msOf(body.opens_at));
    page.sale = { ...body, skus: body.skus && bySize(body.skus) };
  }
  if (page.sale?.kind === "sale") Object.assign(page.sale, stateOfGoods());
  return "";
}

/** The cluster does not say that a sale was postponed, so the browser remembers the opening. @param {number} opening */
function noteOpening(opening) {
  const name = `\nopening ${page.sku}`;
  const [seen, wasPutOff] = stored(name) ?? [];
  const isLater = page.sale ? opening > (msOf(page.sale.opens_at) || now()) : opening > seen && seen > now() - OPENING_LASTS_MS;
  page.isPutOff = isLater || (opening === seen && wasPutOff);
  if (opening && opening !== seen) stored(name, [opening, isLater]);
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

/** The name of her presale, if she goes by its line: until it ends, and then until her offer from it is settled. */
export function linedPresale() {
  const presale = page.sale?.presales?.find((one) => isMine(one) && isLined(one));
  const hold = presale && urgentHold();
  const hasOffer = hold && isOffer(hold) && placeIn()?.status !== "served";
  return hasOffer || (linkedPresale ?? msOf(presale?.closes_at) > now()) ? presale?.name : undefined;
}

/**
 * Whether this buyer goes by a line. She passes it while she changes her offer, or a presale without a line has room for her.
 * @returns {boolean}
 */
export const hasLine = () =>
  !page.changing &&
  (Boolean(linedPresale()) ||
    (isLined(page.sale) && !(msOf(usablePresale()?.opens_at) <= now() && myUnits() < limitWith(usablePresale()))));

/** Everything that can be ordered here. @returns {Offer[]} */
export const allGoods = () => (page.sale?.kind === "sale" ? (page.sale.skus ?? []) : page.sale ? [page.sale] : []).filter(isGoods);

export const goodsOf = (/** @type {string} */ sku) => allGoods().find((goods) => goods.sku === sku);

const isGoods = (/** @type {Offer} */ offer) => offer.kind !== "sale";

/** The numbers of a train are those of its whole route. They say nothing about a shorter journey. @param {Offer} [offer] */
export const isTrain = (offer) => Boolean(offer?.seating?.stops);

/** The page's SKU, and all under it. @returns {Offer[]} */
export const allSkus = () => (page.sale ? [page.sale, ...(page.sale.skus ?? [])] : []);

/** What the buyer can choose. In a line, a sale stands for the best that is left of it. @returns {Offer[]} */
export function options() {
  const { choices, presale, best, ranking } = page.board ?? {};
  if (!choices || !hasLine()) return allGoods();
  const goods = allGoods().filter(({ sku }) => !presale || choices.some((one) => one.sku === sku));
  // Seats are better or worse, but sizes are not.
  const hasBest = best && (ranking || goods.some((one) => one.seating));
  const hasLevels = (/** @type {Offer} */ { sku }) => grouped(goods.filter((one) => [one.sale, page.sku].includes(sku)), categoryOf)[1];
  const firstKinds = grouped(goods, categoryOf).map((kinds) => kinds.find((kind) => !isOver(kind)));
  return [
    ...allSkus().filter((one) => hasBest && !isGoods(one) && hasLevels(one)),
    ...goods.filter((one) => goods.length <= MOST_LISTED_GOODS || firstKinds.includes(one) || page.picked.includes(one.sku)),
  ];
}

/** What the buyer has chosen, best first. A single SKU needs no choice. */
export function chosenGoods() {
  const all = options();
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

/** The name of one of `options`. @param {string} sku */
export const optionName = (sku) =>
  goodsOf(sku) ? goodsName(sku) : sku === page.sku ? t("best") : t("within", { sale: goodsName(sku), name: t("best") });

/** Its own, or else that of its inner sale. @param {Offer} goods */
export const priceOf = ({ sku, sale = "" }) => apart(ownLook("price", sku) || (sale === page.sku ? "" : ownLook("price", sale)));

/** The presales that have not ended, earliest first. */
export function comingPresales() {
  // Trains have no line, and `journeyLeft` asks `hasLine`, which asks this.
  const { presales = [] } = (isLined(page.sale) ? undefined : journeyLeft()) ?? page.sale ?? {};
  const coming = presales.filter((presale) => msOf(presale.closes_at) > Math.max(now(), msOf(presale.opens_at)));
  return coming.sort((a, b) => msOf(a.opens_at) - msOf(b.opens_at));
}

/** A guest's order names no presale, but her join does. @param {Presale} presale */
const isMine = (presale) =>
  presale.name === session.presale &&
  ["*", page.sale?.top_sale ?? page.sku].includes(session.sale) &&
  (session.token || isLined(presale));

/** The presale, by name and opening, that has refused the buyer's token. In mode `open` no token is read. */
let refusingPresale = "";
/** The own openings of SKUs under the page's sale, as refusals have told them. Its availability has only the latest of a path. */
const ownOpenings = new Map();

export const myPresale = () =>
  comingPresales().find((one) => isMine(one) && linkedPresale !== "" && `${one.name} ${one.opens_at}` !== refusingPresale);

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
  const isSold = offer === page.sale || (presale?.goods?.some((sku) => [offer.sku, offer.sale].includes(sku)) ?? true);
  const isEarly = presale && isSold && presale.available > 0 && offer.opens_at === page.sale?.opens_at && own < msOf(presale.closes_at);
  return (isEarly ? Math.max(msOf(presale.opens_at), own) : offer.state === "not_open" && msOf(offer.opens_at)) || 0;
}

/** The presale in which the buyer would order next. */
export const usablePresale = () => (myPresale()?.available ? myPresale() : undefined);

const limitWith = (/** @type {{per_buyer_limit?: number}} */ presale = {}) =>
  Math.min(page.sale?.per_buyer_limit ?? Infinity, presale.per_buyer_limit ?? Infinity);

/** Most units that the buyer may have of the page's SKU now. The limit of a presale does not hold in the sale's own line. */
export const limitNow = () => limitWith(page.board?.presale ? myPresale() : hasLine() ? {} : usablePresale());
