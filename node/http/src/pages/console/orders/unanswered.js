// Sends a change of orders that must not happen twice under two keys.
//
// The tab notes each request before it leaves. Until a clear answer has come, views offer only to repeat that request, also after a reload.
//
// A merchant need not know of the cancel window. `any_age` is sent only when a refusal asks for it.

import { isFailure } from "../api.js";
import { now } from "../cluster/watch.js";
import { REPEAT_WITHIN_MS } from "../limits.js";
import { Wrong } from "../ui/forms.js";

/** @typedef {{key: string, at: number, anyAge?: true}} Noted */

/** The names whose request is on its way. @type {Set<string>} */
const sending = new Set();

/** @param {Noted} request */
const isTooOld = ({ at }) => now() - at > REPEAT_WITHIN_MS;

/** @param {unknown} error */
const needsAnyAge = (error) => isFailure(error, "unknown-order") && error.problem.pointer === "/any_age";

/**
 * @template {Noted} Request @template Answer
 * @param {string} name of what has at most one such request at a time @param {(request: Request) => Promise<Answer>} attempt
 */
export function notedRequest(name, attempt) {
  const note = `holdfast ${name}`;

  /** @returns {Request | null} */
  function pending() {
    const request = JSON.parse(sessionStorage.getItem(note) ?? "null");
    return request && !isTooOld(request) ? request : null;
  }

  /** @param {Request} request @returns {Promise<Answer>} */
  async function send(request) {
    if (isTooOld(request)) throw new Wrong("This dialog has been open for too long. Go back, and read the history of the order.");
    const isRepeat = pending() !== null;
    sessionStorage.setItem(note, JSON.stringify(request));
    sending.add(name);
    try {
      const answer = await attempt(request);
      sessionStorage.removeItem(note);
      return answer;
    } catch (error) {
      if (!request.anyAge && needsAnyAge(error)) {
        if (!isRepeat) sessionStorage.removeItem(note);
        return await send({ ...request, anyAge: true });
      }
      // "Not now" says nothing about an earlier attempt. A refusal by the order or its units does.
      if (isFailure(error) && !error.isUnknown && (!isRepeat || [404, 409, 410, 412, 422].includes(error.status)))
        sessionStorage.removeItem(note);
      throw error;
    } finally {
      sending.delete(name);
    }
  }

  return { pending, send, unanswered: () => (sending.has(name) ? null : pending()) };
}
