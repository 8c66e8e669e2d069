// What a framework throws to steer a request. It is no failure of a node: the call must neither retry it nor hide it in an error.
//
// It comes from the framework's `fetch`, or from a function of the shop, such as that for the key.

/** Next.js marks its signals with a code such as `DYNAMIC_SERVER_USAGE` or `NEXT_REDIRECT;push;/login`. Other errors have a hash there. */
const DIGEST = /^[A-Z]+(_[A-Z]+)+(;|$)/;
const POSTPONE = Symbol.for("react.postpone");

interface Thrown {
  digest?: unknown;
  code?: unknown;
  $$typeof?: unknown;
  status?: unknown;
  location?: unknown;
  headers?: Partial<Pick<Headers, "get">>;
  cause?: unknown;
}

/** The signal that was thrown, by itself or as the cause of a wrapper's error. Undefined for a failure. */
export function frameworkSignal(thrown: unknown): unknown {
  return [thrown, (thrown as Thrown | undefined)?.cause].find((each) => typeof each === "object" && each !== null && isSignal(each));
}

function isSignal({ digest, code, $$typeof, status, location, headers }: Thrown): boolean {
  if (typeof digest === "string" && DIGEST.test(digest)) return true;
  if (code === "NEXT_STATIC_GEN_BAILOUT" || $$typeof === POSTPONE) return true;
  // The redirects of SvelteKit and React Router. Any other response is a failure, as from a wrapper that throws unless it is `ok`.
  return typeof status === "number" && status >= 300 && status < 400 && typeof (location ?? headers?.get?.("location")) === "string";
}
