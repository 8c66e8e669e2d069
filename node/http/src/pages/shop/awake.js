// Keeps the screen on. A phone that sleeps suspends the page, which then misses its offer.
//
// WebKit grants a page its first lock only just after a tap, and later ones only if it has had one. So the page takes a lock for a moment
// when the buyer taps anything, such as the button to join. After a reload it may have to ask her for a tap.

/** A browser refuses the lock while it saves power. */
const ASK_EVERY_MS = 10000;

/** @type {WakeLockSentinel | undefined} */
let lock;
let askAt = 0;
let wasTapped = false;
/** The lock was refused, and a tap may change that. */
export let needsTap = false;

/** The browser ends the lock when the tab is hidden, so each drawing calls this. @param {unknown} isWanted */
export async function keepAwake(isWanted) {
  if (lock && !lock.released) {
    if (!isWanted) await lock.release();
  } else if (isWanted && !document.hidden && navigator.wakeLock && performance.now() >= askAt) {
    askAt = Infinity;
    lock = await navigator.wakeLock.request("screen").catch(() => undefined);
    askAt = lock ? 0 : performance.now() + ASK_EVERY_MS;
    needsTap = !lock && !wasTapped;
  }
}

/** Call it during a click. */
export function useTap() {
  if (lock || askAt === Infinity) return;
  wasTapped = true;
  askAt = 0;
  keepAwake(true);
}
