// What the buyer's forms share.

import { HoldfastError, RefusedError } from "holdfast-sdk";

export function seeOther(location: string): Response {
  return new Response(null, { status: 303, headers: { location } });
}

/** After a refusal, the buyer reads why. After any other error of Holdfast, she can send the same form again. */
export function explain(error: unknown): Response {
  if (error instanceof RefusedError) return seeOther(`/?note=${error.code}`);
  if (error instanceof HoldfastError) return new Response("No answer yet. Reload this page: nothing happens twice.", { status: 503 });
  throw error;
}
