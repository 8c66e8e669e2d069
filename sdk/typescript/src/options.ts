// The settings of a client and of a call.

import { UsageError } from "./errors.js";
import { MAX_SETTING } from "./limits.js";

export interface HoldfastOptions {
  /** The api listeners, such as `http://127.0.0.1:7110`: a list, or one text with commas. The client stays with the first that serves. */
  api?: string | readonly string[];
  /** The admin listeners. Only a merchant's calls, and lists and feeds without a buyer need them. */
  admin?: string | readonly string[];
  /** A key or a buyer's token. A function is called before the first request, and again when a node refuses its result. */
  key?: string | (() => string | Promise<string>);
  /** Longest time for one attempt, and how long it may take effect. Default: 2,000. */
  attemptTimeoutMs?: number;
  /** No attempt starts later than this after its call, unless it waits in a burst. A rush ends new orders sooner. Default: 10,000. */
  retryForMs?: number;
  /** Retries before new calls must earn more. New orders, steps of orders, and other calls each have so many. Default: 500. */
  retryBurst?: number;
  /** The hardest puzzle that the client solves to pass a rate limit. Default: 0, none. */
  maxPuzzleBits?: number;
  /** Whether concurrent calls of `create`, and of `confirm`, share requests where that is safe. Default: true. */
  joinCalls?: boolean;
  /** Sends the requests. Default: the global `fetch`. In Node the library below it, and the authority in `HOLDFAST_CA` is trusted too. */
  fetch?: typeof fetch;
}

export interface CallOptions {
  /** Ends the call with the signal's reason. A request that was sent may still take effect. */
  signal?: AbortSignal;
}

export interface KeyedOptions extends CallOptions {
  /** Makes the request happen at most once: 1–255 visible ASCII characters. Only a hold may lack it, and then gets a random one. */
  idempotencyKey?: string;
}

export type WithKey = KeyedOptions & { idempotencyKey: string };

/** Refuses other options than these, which JavaScript would pass over. */
export function only<T extends object>(options: T, ...names: (keyof T & string)[]): T {
  if (typeof options !== "object" || options === null) throw new UsageError(`Pass an object with these options: ${names.join(", ")}.`);
  const wrong = Object.keys(options).find((name) => !(names as string[]).includes(name));
  if (wrong !== undefined) throw new UsageError(`"${wrong}" is no option here. The options are: ${names.join(", ")}.`);
  return options;
}

export function whole(name: string, value: number, least: number, most = MAX_SETTING): number {
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  throw new UsageError(`${name} must be a whole number from ${least} to ${most}.`);
}

/** Ids of buyers and payments, and idempotency keys. */
export function visible(name: string, value: unknown): string {
  if (typeof value === "string" && /^[!-~]{1,255}$/.test(value)) return value;
  throw new UsageError(`${name} must be a text of 1 to 255 visible ASCII characters.`);
}
