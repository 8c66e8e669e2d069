// The nodes of one kind of listener, and which of them is asked.

import { UsageError } from "./errors.js";
import { AVOIDED_MS } from "./limits.js";
import { timers } from "./timers.js";

/** An address without a scheme is plain HTTP only for these hosts, so that no key leaves this machine in clear by omission. */
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

export class Nodes {
  readonly #urls: string[];
  readonly #avoidedUntil = new Map<string, number>();
  #current = 0;

  constructor(
    readonly listener: "api" | "admin",
    addresses: string | readonly string[] = [],
  ) {
    this.#urls = [...new Set((typeof addresses === "string" ? addresses.split(",") : addresses).map(origin))];
  }

  get isEmpty(): boolean {
    return this.#urls.length === 0;
  }

  get hasTls(): boolean {
    return this.#urls.some((url) => url.startsWith("https:"));
  }

  current(): string {
    const url = this.#urls[this.#current];
    if (url !== undefined) return url;
    const which = this.listener === "admin" ? " Lists and feeds need it unless they name a buyer." : "";
    throw new UsageError(`This call needs the option "${this.listener}".${which}`);
  }

  /** Moves on from a node that did not serve, unless another call has done so. With `avoids` it is passed over for a while. */
  leave(url: string, avoids: boolean): void {
    const now = timers.now();
    this.#avoidedUntil.set(url, avoids ? now + AVOIDED_MS : 0);
    if (url !== this.current()) return;
    const inTurn = [...this.#urls.slice(this.#current + 1), ...this.#urls.slice(0, this.#current + 1)];
    const next = inTurn.find((other) => (this.#avoidedUntil.get(other) ?? 0) <= now) ?? inTurn[0] ?? url;
    this.#current = this.#urls.indexOf(next);
  }
}

function origin(address: string, position: number): string {
  const text = String(address).trim();
  // The address stays out of the message: it may have a password.
  const wrong = new UsageError(
    `Address ${position + 1} is not that of a node. Write http://host:port or https://host:port, without a path.`,
  );
  let url: URL;
  try {
    url = new URL(text.includes("://") ? text : `${LOOPBACK.test(new URL(`http://${text}`).hostname) ? "http" : "https"}://${text}`);
  } catch {
    throw wrong;
  }
  if (typeof address !== "string" || !["http:", "https:"].includes(url.protocol) || url.href !== `${url.origin}/`) throw wrong;
  return url.origin;
}
