// @ts-check
// Calls the node that served this page.

const KEY = "holdfast key";

export const hasKey = () => sessionStorage.getItem(KEY) !== null;
export const forgetKey = () => sessionStorage.removeItem(KEY);
/** @param {string} key */
export const keepKey = (key) => sessionStorage.setItem(KEY, key);

/**
 * Never throws: status 0 means that no answer of a node came.
 * @param {string} path
 * @param {{within: number, method?: string, body?: object, idempotencyKey?: string}} options
 * @returns {Promise<{status: number, body: any}>}
 */
export async function call(path, { within, method, body, idempotencyKey }) {
  try {
    const headers = new Headers();
    if (hasKey()) headers.set("Authorization", `Bearer ${sessionStorage.getItem(KEY)}`);
    if (body) headers.set("Content-Type", "application/json");
    if (idempotencyKey) headers.set("Idempotency-Key", idempotencyKey);
    const answer = await fetch(path, { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(within) });
    return { status: answer.status, body: await answer.json() };
  } catch {
    return { status: 0, body: {} };
  }
}
