// Calls the node that served this page, and knows what the caller may do.

import { ATTEMPTS, CHANGE_WITHIN_MS, READ_WITHIN_MS } from "./limits.js";

/** @import { Caller, Problem } from "./types.js" */
/** @typedef {{method?: string, body?: object, headers?: Record<string, string>, within?: number}} Options */

const KEY = "holdfast key";
/** The problems after which a change may have been made all the same. */
const UNCERTAIN = ["", "outcome-unknown", "key-in-progress", "internal"];
const CHECK_EARLIER = "A proxy may have sent this twice: check whether the change was made.";

export const hasKey = () => sessionStorage.getItem(KEY) !== null;
export const forgetKey = () => sessionStorage.removeItem(KEY);
/** @param {string} key */
export const keepKey = (key) => sessionStorage.setItem(KEY, key);

/** @type {Caller} */
export const caller = { mode: "keys", operations: [] };

/** @param {string[]} operations as OpenAPI names them */
export const may = (...operations) => operations.every((operation) => caller.operations.includes(operation));

/** Door staff may use only a part of their operations: they change no order, and list none. */
export const isAtDoor = () => caller.role === "door";

/** A call that did not succeed. Without a `type`, no answer of a node came. */
export class Failure extends Error {
  /** @param {number} status @param {Problem} problem @param {boolean} isChange @param {boolean} mayHideCopy */
  constructor(status, problem, isChange, mayHideCopy) {
    super(problem.detail ?? "No answer came.");
    this.status = status;
    this.problem = problem;
    this.type = problem.type?.split(":").pop() ?? "";
    this.isUnknown = isChange && (UNCERTAIN.includes(this.type) || (mayHideCopy && status >= 429));
    if (mayHideCopy && [404, 409, 412].includes(status)) this.message += ` ${CHECK_EARLIER}`;
  }
}

/** @param {unknown} error @param {string[]} types @returns {error is Failure} */
export const isFailure = (error, ...types) => error instanceof Failure && (types.length === 0 || types.includes(error.type));

/** For `catch`: these problems give `undefined`. @param {string[]} types */
export const unless =
  (...types) =>
  (/** @type {unknown} */ error) => {
    if (!isFailure(error, ...types)) throw error;
    return undefined;
  };

/** @param {string} sku @param {string} [rest] */
export const skuPath = (sku, rest = "") => `/v1/skus/${encodeURIComponent(sku)}${rest}`;

/** Leaves out the parameters without a value. @param {string} path @param {Record<string, string | number | null | undefined>} query */
export function withQuery(path, query) {
  const given = Object.entries(query).filter(([, value]) => value || value === 0);
  return given.length > 0 ? `${path}?${given.map(([name, value]) => `${name}=${encodeURIComponent(`${value}`)}`).join("&")}` : path;
}

/** Whether no proxy may have sent the request twice. `reply/direct.rs` explains the headers. @param {Headers} headers */
function wasDeliveredOnce(headers) {
  if (headers.get("Holdfast-Delivery") === "once") return true;
  if (headers.has("Server") || headers.has("Via")) return false;
  return !headers.has("Holdfast-Delivery") || (headers.get("Keep-Alive") === "direct" && headers.has("Connection"));
}

/**
 * The body and the ETag of an answer. Throws a `Failure`.
 * @template T @param {string} path @param {Options} [options] @returns {Promise<{body: T, etag: string}>}
 */
export async function exchange(path, { method = "GET", body, headers: more, within } = {}) {
  const isChange = method !== "GET";
  const headers = new Headers(more);
  if (hasKey()) headers.set("Authorization", `Bearer ${sessionStorage.getItem(KEY)}`);
  if (body) headers.set("Content-Type", "application/json");
  const signal = AbortSignal.timeout(within ?? (isChange ? CHANGE_WITHIN_MS : READ_WITHIN_MS));
  const answer = await fetch(path, { method, headers, body: JSON.stringify(body), signal, cache: "no-store" }).catch(() => undefined);
  const json = answer?.status === 204 ? {} : await answer?.json().catch(() => undefined);
  const mayHideCopy = isChange && !!answer && !wasDeliveredOnce(answer.headers);
  if (!answer?.ok || !json) throw new Failure(json ? (answer?.status ?? 0) : 0, json ?? {}, isChange, mayHideCopy);
  return { body: json, etag: answer.headers.get("ETag") ?? "" };
}

/** @template T @param {string} path @param {Options} [options] @returns {Promise<T>} */
export const call = async (path, options) => /** @type {T} */ ((await exchange(path, options)).body);

/** Repeats work that may be done twice, while the cluster says "not now" or nothing. @template T @param {() => Promise<T>} work */
export async function insist(work) {
  let isUncertain = false;
  for (let attempt = 1; ; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (!isFailure(error)) throw error;
      // A later failure says nothing about an earlier attempt.
      isUncertain ||= error.isUnknown;
      error.isUnknown = isUncertain;
      if ((error.status > 0 && error.status < 429) || attempt === ATTEMPTS) throw error;
      await new Promise((resume) => setTimeout(resume, Math.max(error.problem.retry_after_ms ?? 0, 250 * 2 ** attempt)));
    }
  }
}

/** `randomUUID` needs HTTPS. */
export const newKey = () => `console-${crypto.getRandomValues(new Uint32Array(4)).join("-")}`;
