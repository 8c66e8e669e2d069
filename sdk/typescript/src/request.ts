// Turns a call into the request that all its attempts send.

import { OPERATIONS, type Shapes } from "./contract.js";
import { UsageError } from "./errors.js";
import { LONGEST_POLL_MS } from "./limits.js";
import { type CallOptions, type KeyedOptions, only, visible } from "./options.js";
import { timers } from "./timers.js";
import { isObject } from "./transport.js";
import type { CreateOrder } from "./types.js";

export interface Parts<Name extends keyof Shapes> {
  /** Fills the path. */
  id?: string;
  query?: Shapes[Name]["query"];
  body?: Shapes[Name]["body"];
  headers?: Record<string, string>;
  idempotencyKey?: string;
  /** For a call without another query: the monotonic time until which the node is asked to delay its answer. */
  waitUntil?: number;
}

export interface Request {
  name: keyof Shapes;
  operation: (typeof OPERATIONS)[keyof Shapes];
  admin: boolean;
  /** Path and query. */
  target: string;
  headers: Record<string, string>;
  body: string | undefined;
  idempotencyKey: string | undefined;
  /** Equal for calls that repeat each other. */
  identity: string;
  /** What path, query and body say, which the answer must not contradict. */
  subject: Record<string, unknown>;
  waitUntil?: number;
  signal: AbortSignal | undefined;
}

const ZONED_TIME = /^\d{4}-\d\d-\d\d[T ][\d:.]+(Z|[+-]\d\d:\d\d)$/i;
const ABOUT_BUYERS: readonly (keyof Shapes)[] = ["listOrders", "listPlaces", "followEvents"];

export function prepare<Name extends keyof Shapes>(name: Name, parts: Parts<Name>, options: CallOptions = {}): Request {
  const operation = OPERATIONS[name];
  const { idempotencyKey, waitUntil, query = {} } = parts;
  // A buyer that is undefined by mistake must not widen the call to all buyers.
  if ("buyer" in query) visible("buyer", query.buyer);
  const target = filled(operation.path, parts.id) + (parts.query ? search(query) : "");
  const body = parts.body === undefined ? undefined : json(parts.body);
  const headers = { ...parts.headers };
  if (body !== undefined) headers["content-type"] = "application/json";
  if (idempotencyKey) headers["idempotency-key"] = idempotencyKey.startsWith('"') ? JSON.stringify(idempotencyKey) : idempotencyKey;
  const admin = operation.admin || (ABOUT_BUYERS.includes(name) && !("buyer" in query));
  const identity = `${operation.method} ${target} ${idempotencyKey ?? body}`;
  // From the text, because the caller may change its object during the call.
  const sent: unknown = body === undefined ? {} : JSON.parse(body);
  const subject: Request["subject"] = !parts.query && isObject(sent) ? sent : { ...query, ...(sent as object) };
  // A map may be that of a sale above the SKU.
  if (parts.id && name !== "readMap") subject[operation.path.includes("{sku}") ? "sku" : "id"] = parts.id;
  const { signal } = only(options, "signal");
  return { name, operation, admin, target, headers, body, idempotencyKey, identity, subject, waitUntil, signal };
}

/** How long an attempt that starts now asks the node to delay its answer. */
export function waitMsOf({ waitUntil = 0 }: Pick<Request, "waitUntil">): number {
  return Math.ceil(Math.max(0, Math.min(waitUntil - timers.now(), LONGEST_POLL_MS)));
}

/** Splits the options into the idempotency key, which is required, and the rest. */
export function keyed(options: KeyedOptions = {}): [string, CallOptions] {
  const { idempotencyKey, signal } = only(options, "idempotencyKey", "signal");
  return [ownKey("idempotencyKey", idempotencyKey), { signal }];
}

/** A second hold expires, so a hold may have a random key. A second purchase stays. */
export function orderKey(order: CreateOrder, option: string, key: string | undefined): string {
  return key === undefined && !order?.confirm && order?.hold_ttl_ms !== 0 ? randomKey() : ownKey(option, key);
}

function ownKey(option: string, key: string | undefined): string {
  if (key !== undefined) return visible("An idempotency key", key);
  throw new UsageError(`Pass ${option}, such as your id of this purchase or return. Otherwise a repeated call would act twice.`);
}

export function randomKey(): string {
  // It is the cheapest, but pages without TLS lack it.
  if (typeof crypto.randomUUID === "function") return crypto.randomUUID().replaceAll("-", "");
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Each buyer has keys of their own, and a key is the same in a batch. */
export function orderIdentity(buyer: string, key: string): string {
  return `order ${buyer} ${key}`;
}

/** A text without a time zone is refused, because JavaScript would read it in that of this machine. */
export function unixMs(name: string, time: unknown): number {
  const ms = isDate(time) ? time.getTime() : typeof time === "string" && ZONED_TIME.test(time) ? Date.parse(time) : Number.NaN;
  if (Number.isNaN(ms)) throw new UsageError(`${name} must be a Date, or a time such as 2040-11-20T11:30:00Z.`);
  return ms;
}

function filled(path: string, id: string | undefined): string {
  const [start, end] = [path.indexOf("{"), path.indexOf("}")];
  return start < 0 ? path : path.slice(0, start) + segment(path.slice(start + 1, end), id) + path.slice(end + 1);
}

function search(query: object): string {
  const fields = Object.entries(query).filter(([, value]) => value !== undefined && value !== null);
  return fields.map(([field, value], position) => `${position ? "&" : "?"}${encode(field)}=${encode(textOf(value))}`).join("");
}

function textOf(value: unknown): string {
  return (isDate(value) && value.toJSON()) || String(value);
}

/** `instanceof` fails for a date of another realm, and while a test has replaced the class. */
function isDate(value: unknown): value is Date {
  return Object.prototype.toString.call(value) === "[object Date]";
}

function segment(name: string, value: unknown): string {
  // URLs drop these segments, and the request would reach another endpoint.
  if (typeof value !== "string" || ["", ".", ".."].includes(value)) throw new UsageError(`${JSON.stringify(value)} is no valid ${name}.`);
  return encode(value);
}

function encode(text: string): string {
  try {
    return encodeURIComponent(text);
  } catch (cause) {
    throw new UsageError(`${JSON.stringify(text)} is not valid Unicode.`, { cause });
  }
}

function json(body: unknown): string {
  try {
    const text = JSON.stringify(body);
    if (!text?.includes("null")) return text;
    return JSON.stringify(body, function (this: Record<string, unknown>, name, value: unknown) {
      // JSON would have `null` for these, which means "no limit" or "the default".
      const given = this[name];
      const number = isDate(given) ? given.getTime() : given;
      if (typeof number === "number" && !Number.isFinite(number)) throw new RangeError(`${name} is ${given}`);
      return value;
    });
  } catch (cause) {
    throw new UsageError(`The body cannot be written as JSON: ${cause instanceof Error ? cause.message : cause}`, { cause });
  }
}
