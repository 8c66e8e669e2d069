// The key or token that requests carry. No message shows it.

import { UsageError } from "./errors.js";
import type { HoldfastOptions } from "./options.js";
import { CALLS_CAN_VANISH } from "./runtime.js";
import { timers } from "./timers.js";

export class Key {
  readonly #source: (() => string | Promise<string>) | undefined;
  #header: Promise<string> | undefined;
  #mayBeToken = false;

  /** @param patienceMs How long the function may take. One that hangs would stop all calls for good. */
  constructor(
    key: HoldfastOptions["key"],
    private readonly patienceMs: number,
  ) {
    if (typeof key === "function") this.#source = key;
    else if (key !== undefined) this.#header = Promise.resolve(bearer(key));
    this.#mayBeToken = typeof key === "string" ? isToken(key) : key !== undefined;
  }

  /** True for a buyer's token, and for a function that has not answered yet. */
  get mayBeToken(): boolean {
    return this.#mayBeToken;
  }

  /** Whether `header` would return what an earlier call has asked for. */
  get isAsked(): boolean {
    return this.#header !== undefined;
  }

  /** The `Authorization` header. Calls that ask at the same time share one call of the function, unless its owner can vanish. */
  header(): Promise<string> | undefined {
    if (!this.#source || this.#header) return this.#header;
    const header: Promise<string> = within(this.patienceMs, Promise.resolve().then(this.#source)).then((key) => {
      const text = bearer(key);
      [this.#header, this.#mayBeToken] = [header, isToken(key)];
      return text;
    });
    header.catch(() => this.forget(header));
    if (!CALLS_CAN_VANISH) this.#header = header;
    return header;
  }

  /** Drops a header that a node has refused. Returns whether the next one may differ. */
  forget(header: Promise<string> | undefined): boolean {
    if (this.#source && this.#header === header) [this.#header, this.#mayBeToken] = [undefined, true];
    return this.#source !== undefined;
  }
}

/** A key looks like `shop-web.1.SECRET`. */
function isToken(credential: string): boolean {
  return !/^\d*$/.test(credential.split(".")[1] ?? "");
}

function within<T>(ms: number, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = timers.setTimeout(() => reject(new Error(`It took more than ${ms} ms.`)), ms);
    work.then(resolve, reject).finally(() => timers.clearTimeout(timer));
  });
}

export function bearer(key: unknown): string {
  // A file with a key ends with a newline.
  if (typeof key === "string" && /^[!-~]+$/.test(key.trim())) return `Bearer ${key.trim()}`;
  throw new UsageError("The key is empty or has characters that no key has. Copy it again.");
}
