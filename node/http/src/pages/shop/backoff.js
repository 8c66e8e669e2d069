// When to ask a server again. A waiting room must not send its crowd to the shop that it shields.

import { now } from "./clock.js";

const FIRST_BACKOFF_MS = 8000;
const LONGEST_BACKOFF_MS = 300000;
const LONGEST_RETRY_AFTER_MS = 3600000;

/** Adds up to a half, so that a crowd does not ask in step. @param {number} ms */
export const jittered = (ms) => ms * (1 + Math.random() / 2);

/** @param {number} earlier The failures before this one. */
export const backoff = (earlier) => jittered(Math.min(FIRST_BACKOFF_MS * 2 ** earlier, LONGEST_BACKOFF_MS));

/** The milliseconds that `Retry-After` asks for, as seconds or as a date; 0 without it. @param {Response} answer */
export function retryAfter({ headers }) {
  const value = headers.get("Retry-After") ?? "";
  const ms = /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - now();
  return ms > 0 ? Math.min(ms, LONGEST_RETRY_AFTER_MS) : 0;
}
