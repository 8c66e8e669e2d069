// Requests to the cluster.

import { setClock } from "./clock.js";
import { session } from "./session.js";

/** @import { Answer } from "./types.js" */

const CALL_PATIENCE_MS = 10000;
const CLOCK_LASTS_MS = 60000;
let clockSetAt = 0;

/** A public read, which a cache may answer. @param {string} path @param {RequestInit} [init] @returns {Promise<Answer>} */
export async function read(path, init = {}) {
  try {
    const answer = await fetch(`/v1/${path}`, { signal: AbortSignal.timeout(CALL_PATIENCE_MS), ...init });
    const { status, headers } = answer;
    // An answer that is not JSON is a proxy's. It says nothing about an order, so it counts as none.
    const body = await answer.json().catch(() => null);
    if (!body) return { status: 0, kind: status === 404 ? "not-passed-on" : "", body: {}, stamp: 0 };
    return { status, body, kind: body.type?.split(":").pop() ?? "", stamp: Number(headers.get("Holdfast-Stamp")) };
  } catch {
    return { status: 0, kind: "", body: {}, stamp: 0 };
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
  if (answer.status === 401) session.due = 0;
  return answer;
}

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
