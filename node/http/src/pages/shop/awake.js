// Keeps the screen on. A phone that sleeps suspends the page, which then misses its offer.

/** A browser refuses the lock while it saves power. */
const ASK_EVERY_MS = 10000;

/** @type {WakeLockSentinel | undefined} */
let lock;
let askAt = 0;

/** The browser ends the lock when the tab is hidden, so each drawing calls this. @param {boolean} isWanted */
export async function keepAwake(isWanted) {
  if (lock && !lock.released) {
    if (!isWanted) await lock.release();
  } else if (isWanted && !document.hidden && performance.now() >= askAt) {
    askAt = Infinity;
    lock = await navigator.wakeLock?.request("screen").catch(() => undefined);
    askAt = lock ? 0 : performance.now() + ASK_EVERY_MS;
  }
}
