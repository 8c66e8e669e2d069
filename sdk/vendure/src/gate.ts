// Without a quorum, nodes still answer reads while each hold times out. Waiting checkouts would take all database connections.

import { FAIL_FAST_MS } from "./limits.js";

/** After a call has timed out, only one at a time passes, until one ends in time. */
export class Gate {
  #running = 0;
  #timedOutAt = -Infinity;

  /** Undefined if the call may not pass. `signal` is its time-out. */
  async pass<T>(signal: AbortSignal, call: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    if (this.#running > 0 && performance.now() - this.#timedOutAt < FAIL_FAST_MS) return undefined;
    this.#running++;
    try {
      return await call(signal);
    } finally {
      this.#running--;
      this.#timedOutAt = signal.aborted ? performance.now() : -Infinity;
    }
  }
}
