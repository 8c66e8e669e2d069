import { Holdfast } from "holdfast-sdk";

declare global {
  var holdfastClient: Holdfast | undefined;
}

/** The one client of this process. Next.js loads a module several times, and also while it builds, when no key is set. */
export function holdfast(): Holdfast {
  globalThis.holdfastClient ??= new Holdfast({ api: process.env.HOLDFAST_API, key: process.env.HOLDFAST_KEY });
  return globalThis.holdfastClient;
}
