// Requests to the cluster.

import { retryAfter } from "./backoff.js";
import { now, pause, setClock } from "./clock.js";
import { t } from "./language.js";
import { judgeToken, session } from "./session.js";

/** @import { Answer } from "./types.js" */

export const APPLY_WITHIN_MS = 8000;
const CALL_PATIENCE_MS = 10000;
const CLOCK_LASTS_MS = 60000;
const RECHECK_PAUSE_MS = 1000;
const RECHECKS = 5;
/** A longer pause could cost an offer. */
const LONGEST_READ_PAUSE_MS = 30000;
let clockSetAt = 0;
/** Until when a node or a proxy has asked for no more public reads. */
export let readsPauseUntil = 0;

/** Whether no proxy may have sent the request twice. `reply/direct.rs` explains the headers. @param {Headers} headers */
function wasDeliveredOnce(headers) {
  if (headers.get("Holdfast-Delivery") === "once") return true;
  if (headers.has("Server") || headers.has("Via")) return false;
  return !headers.has("Holdfast-Delivery") || (headers.get("Keep-Alive") === "direct" && headers.has("Connection"));
}

/** A public read, which a cache may answer. @param {string} path @param {RequestInit} [init] @returns {Promise<Answer>} */
export async function read(path, init = {}) {
  try {
    const answer = await fetch(`/v1/${path}`, { signal: AbortSignal.timeout(CALL_PATIENCE_MS), ...init });
    const { status, headers } = answer;
    if (!init.method && status >= 429) readsPauseUntil = performance.now() + Math.min(retryAfter(answer), LONGEST_READ_PAUSE_MS);
    // An answer that is not JSON is a proxy's. It says nothing about an order, so it counts as none.
    const body = await answer.json().catch(() => null);
    if (!body) return { status: 0, kind: status === 404 ? "not-passed-on" : "", body: {}, stamp: 0 };
    const mayHideCopy = (status === 409 || status >= 429) && !wasDeliveredOnce(headers);
    return { status, body, kind: body.type?.split(":").pop() ?? "", stamp: Number(headers.get("Holdfast-Stamp")), mayHideCopy };
  } catch {
    return { status: 0, kind: "", body: {}, stamp: 0, isLost: true };
  }
}

/**
 * A request in the buyer's name.
 * @param {string} method @param {string} path @param {{json?: unknown, headers?: Record<string, string>, signal?: AbortSignal}} [more]
 */
export async function call(method, path, { json, headers = {}, ...init } = {}) {
  if (session.token) headers.Authorization = `Bearer ${session.token}`;
  if (json) headers["Content-Type"] = "application/json";
  const answer = await read(path, { ...init, method, headers, body: json ? JSON.stringify(json) : undefined });
  judgeToken(answer.status);
  return answer;
}

/**
 * An order or a join that has no effect from `deadline` on. If a proxy may have copied it, a refusal is rechecked after the deadline, which
 * a new attempt could not do: it might be copied too. A refusal that stays in doubt counts as no answer.
 * @param {string} path @param {number} deadline @param {{json: unknown, headers?: Record<string, string>}} request
 * @param {(answer: Answer) => boolean} isRepeated Whether the caller will ask again anyway.
 * @returns {Promise<Answer>}
 */
export async function post(path, deadline, { json, headers }, isRepeated) {
  const send = () => call("POST", path, { json, headers: { ...headers, "Apply-Before": String(deadline) } });
  const first = await send();
  if (!first.mayHideCopy || first.status >= 500 || first.kind === "key-in-progress" || isRepeated(first)) return first;
  for (let tries = 0; tries < RECHECKS; tries++) {
    await pause(Math.max(deadline - now(), RECHECK_PAUSE_MS));
    const again = await send();
    if (again.status === 201 || again.status === 202) return again;
    if (again.stamp >= deadline) return { ...first, stamp: again.stamp, mayHideCopy: false };
  }
  return { status: 0, kind: "", body: {}, stamp: 0 };
}

/** Why a read has failed. A node's or a proxy's error shows that the buyer's own network works. @param {{isLost?: boolean}} answer */
export const troubleOf = ({ isLost }) => t(isLost ? (navigator.onLine ? "noConnection" : "offline") : "noAnswer");

/** @param {string} sku */
export const skuPath = (sku) => `skus/${encodeURIComponent(sku)}`;

/** @param {boolean} [atOnce] Also if the last time is recent: `performance.now()` stands still while a device sleeps. */
export async function syncClock(atOnce) {
  if (!atOnce && Math.abs(Date.now() - clockSetAt) < CLOCK_LASTS_MS) return;
  const asked = performance.now();
  const { status, body } = await read("time");
  if (status !== 200) return;
  setClock(body.now_ms, asked);
  clockSetAt = Date.now();
}
