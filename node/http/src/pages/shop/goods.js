// What a SKU's availability says about it. Nothing here reads the page.

import { msOf, now } from "./clock.js";
import { t } from "./language.js";

/** @import { Offer } from "./types.js" */

export const MOST_CHOICES = 4;
const PAUSE_TEXTS = /** @type {const} */ ({
  salePaused: "onPause",
  pausedEarly: "onPauseEarly",
  pausedJoin: "onPauseJoin",
  optionPaused: "optionOnPause",
});

/** The same for all goods that share their seats. @param {Offer} goods */
export const categoryOf = (goods) => goods.seating?.sku ?? goods.sku;

export const isCalledOff = (/** @type {Offer | null | undefined} */ offer) => offer?.halt?.kind === "called_off";
export const isPaused = (/** @type {Offer | null | undefined} */ offer) => offer?.halt?.kind === "paused";

/** @param {Offer} offer */
export const isOver = (offer, time = now()) =>
  msOf(offer.closes_at) <= time || (offer.state === "closed" && !offer.stopped) || isCalledOff(offer);

/** Why goods that are over do not sell. @param {Offer} goods */
export const endText = (goods) => t(isCalledOff(goods) ? "optionCalledOff" : "optionClosed");

/** A text about a stopped sale. The names with `paused` are older than pauses, and speak of a closed one. @param {Offer} offer */
export const stopText = (offer, /** @type {keyof typeof PAUSE_TEXTS} */ name) => t(isPaused(offer) ? PAUSE_TEXTS[name] : name);
