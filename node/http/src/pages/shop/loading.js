// Loads the scripts that not every buyer needs.

import { pause } from "./clock.js";

/** A look goes on without a script after this. */
const PATIENCE_MS = 1500;

/**
 * Each call of the result tries to load the script, until `use` has had it once. It returns how often that has failed.
 * @param {string} path
 */
export function loader(path) {
  let failures = 0;
  /** @type {Promise<unknown> | undefined} */
  let loading;
  return async (/** @type {(script: typeof import("./extras.js") & typeof import("./texts/table.js")) => unknown} */ use) => {
    // A browser remembers that an address has failed.
    loading ??= import(failures ? `${path}?${failures}` : path).then(use).catch((error) => {
      console.error(`${path} cannot be loaded:`, error);
      failures++;
      loading = undefined;
    });
    await Promise.race([loading, pause(PATIENCE_MS)]);
    return failures;
  };
}

export const EXTRAS = "/shop/page/seats.js";
