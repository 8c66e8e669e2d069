// The address of each view. It lies behind the `#`, so names of buyers reach no log of a proxy.

import { withQuery } from "./api.js";

/** @typedef {Record<string, string | number | null | undefined>} Parameters */

/** @param {string[]} parts @param {Parameters} [parameters] */
export const address = (parts, parameters = {}) => withQuery(`#/${parts.map(encodeURIComponent).join("/")}`, parameters);

/** @param {string} sku @param {string[]} tab */
export const saleAddress = (sku, ...tab) => address(["sales", sku, ...tab]);

/** The parts of the present address. One that is not well formed stays as it is written, and so names nothing. */
export function parts() {
  const written = location.hash.slice(1).split("?")[0].split("/").filter(Boolean);
  try {
    return written.map(decodeURIComponent);
  } catch {
    return written;
  }
}

/** @returns {Record<string, string | undefined>} */
export const parameters = () => Object.fromEntries(new URLSearchParams(location.hash.split("?").slice(1).join("?")));

/** The present address with other parameters. @param {Parameters} changes */
export const changed = (changes) => address(parts(), { ...parameters(), ...changes });

/** Draws the present view again. */
export const refresh = () => dispatchEvent(new Event("refresh"));

/** Shows a view, and makes it anew if it is the present one. @param {string} [to] */
export function go(to = location.hash) {
  if (to !== location.hash) history.pushState(null, "", to);
  dispatchEvent(new Event("reopen"));
}

/** Changes parameters without a new entry in the history, as while one types. @param {Parameters} changes */
export function adjust(changes) {
  history.replaceState(null, "", changed(changes));
  refresh();
}
