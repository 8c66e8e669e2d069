// The cluster's time, whatever the device's clock says.

const MOST_JITTER_MS = 3000;
let clockOffset = Date.now() - performance.now();

export const now = () => Math.floor(clockOffset + performance.now());

/** @param {number} clusterMs What a node answered. @param {number} asked `performance.now()` before the request. */
export function setClock(clusterMs, asked) {
  clockOffset = clusterMs - (asked + performance.now()) / 2;
}

/** Waits at least so long. The rest is random, so that a crowd does not ask in step. @param {number} ms */
export const pause = (ms) => new Promise((done) => setTimeout(done, ms + Math.random() * Math.min(ms, MOST_JITTER_MS)));

/** Milliseconds of a time in an answer; NaN, which fails every comparison, if there is none. @param {string | null | undefined} time */
export const msOf = (time) => Date.parse(time ?? "");

/**
 * Whether a lagging node or a cache has answered from before what the page shows. Index and time must not disagree: a new cluster counts
 * its log from 0, and a clock can be set back.
 * @param {{index: number, as_of_ms: number}} answer @param {{index: number, as_of_ms: number} | null} [shown]
 */
export const isOlder = (answer, shown) => shown && Math.sign(answer.index - shown.index) + Math.sign(answer.as_of_ms - shown.as_of_ms) < 0;
