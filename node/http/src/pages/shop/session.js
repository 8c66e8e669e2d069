// Who the buyer is: the subject of the shop's token, or a guest where the shop has no sign-in.

import { backoff, jittered, retryAfter } from "./backoff.js";
import { now } from "./clock.js";
import { shop } from "./settings.js";
import { randomId, stored } from "./store.js";

/** A token is replaced so long before it ends. */
const TOKEN_MARGIN_MS = 30000;
const TOKEN_PATIENCE_MS = 10000;
/** The pauses of a signed-out page. A sign-in usually reloads the page or returns to its tab, and both ask at once. */
const SIGNED_OUT_PAUSES_MS = [20000, 120000];
const LONGEST_PAUSE_MS = 900000;
/** The longest backoff while an offer may be running out. */
const URGENT_BACKOFF_MS = 15000;
const LAST_BUYER = "\nlast buyer";
const LAST_TOKEN = "holdfast token";
const NOBODY = { buyer: "", ends: 0, presale: "" };

/** The presale whose line the link asks for. It is empty for the general sale, and `null` leaves the choice to the page. */
export const linkedPresale = new URLSearchParams(location.search).get("presale");

export const session = {
  /** `failing`: the token's address gives neither a token nor a no. @type {"unknown" | "guest" | "in" | "out" | "failing"} */
  state: "unknown",
  buyer: "",
  token: "",
  /** The presale that the token entitles to. A guest has only the word of her link. */
  presale: linkedPresale ?? "",
  /** The sale that has this presale. With `*`, every sale. */
  sale: "*",
  ends: 0,
  /** When to ask the shop next. */
  due: 0,
};

/** The same for a buyer whose turn is near, and for one whose turn has come. */
let dueIf = { near: 0, urgent: 0 };
/** From `Retry-After`. It outranks every reason to ask. */
let notBefore = 0;
/** How often in a row the shop has failed or said no, and the nodes have refused its token. */
const streaks = { failed: 0, signedOut: 0, refused: 0 };
let isRefused = false;
/** @type {Promise<void> | undefined} */
let asking;

/** The token's text; empty if the buyer is signed out. Throws if the shop does not say. @param {string} url */
async function fetchToken(url) {
  const ask = (/** @type {RequestRedirect} */ redirect) =>
    fetch(url, { cache: "no-store", redirect, signal: AbortSignal.timeout(TOKEN_PATIENCE_MS) });
  // A redirect to a sign-in page on another host fails like a dead server, unless it is not followed.
  const answer = await ask("follow").catch((error) => (error instanceof TypeError ? ask("manual") : Promise.reject(error)));
  notBefore = now() + jittered(retryAfter(answer));
  if (answer.type === "opaqueredirect" || answer.status === 401 || answer.status === 403) return "";
  if (!answer.ok) throw new Error(`status ${answer.status}`);
  const text = (await answer.text()).trim();
  return answer.redirected && !/^[\w-]+\.[\w-]+\.[\w-]+$/.test(text) ? "" : text;
}

/** @param {string} token */
function claimsOf(token) {
  const bytes = Uint8Array.from(atob(token.split(".")[1].replace(/-/g, "+").replace(/_/g, "/")), (byte) => byte.charCodeAt(0));
  const { sub, exp, presale, presale_of: sale } = JSON.parse(new TextDecoder().decode(bytes));
  if (typeof sub !== "string" || !(exp > 0)) throw new Error("the token lacks sub or exp");
  const text = (/** @type {unknown} */ claim) => (typeof claim === "string" ? claim.normalize() : "");
  return { buyer: sub, ends: exp * 1000, presale: text(presale), sale: text(sale) };
}

/** Reads the token that outlasts a reload of this tab, or replaces it first. @param {string} [token] @returns {string} */
function tabToken(token) {
  try {
    if (token !== undefined) sessionStorage[LAST_TOKEN] = token;
    return sessionStorage[LAST_TOKEN] ?? "";
  } catch {
    return "";
  }
}

/**
 * While the shop cannot say who is here, follows the place of this browser's last buyer. The state stays `failing`, in which nothing
 * can be ordered or given up: somebody else may have signed in since. Extending does no harm, and the checkout checks the buyer itself.
 * @param {() => unknown} isInLine
 */
export function recallBuyer(isInLine) {
  if (session.state !== "failing" || session.buyer) return;
  Object.assign(session, stored(LAST_BUYER));
  if (!isInLine()) Object.assign(session, NOBODY);
  else if (tabToken() && claimsOf(tabToken()).buyer === session.buyer) session.token = tabToken();
}

/** A refused token is replaced at once, but not again and again. @param {number} status A node's answer to a call with the token. */
export function judgeToken(status) {
  if (status >= 200 && status < 300) streaks.refused = 0;
  if (status !== 401 || streaks.failed || isRefused || !session.token) return;
  isRefused = true;
  dueIf.urgent = Math.min(dueIf.urgent, now() + jittered(URGENT_BACKOFF_MS));
  session.due = Math.min(session.due, streaks.refused ? now() + backoff(streaks.refused - 1) : 0);
  streaks.refused++;
}

/** Gets a token if one is due. @param {keyof typeof dueIf} [need] */
export async function signIn(need) {
  if (!shop.tokenUrl()) {
    session.buyer ||= shop.buyer() || (stored("buyer") ?? stored("buyer", `guest-${randomId()}`));
    session.state = "guest";
    return;
  }
  if (now() >= Math.max(notBefore, Math.min(session.due, need ? dueIf[need] : Infinity))) {
    // A buyer who has a token does not wait for a request that is already slow.
    if (asking && session.buyer) return;
    asking ??= askShop();
    await asking;
    asking = undefined;
  }
  if (streaks.failed && now() >= session.ends) session.state = "failing";
}

async function askShop() {
  try {
    const token = await fetchToken(shop.tokenUrl());
    const claims = token ? claimsOf(token) : NOBODY;
    stored(LAST_BUYER, { ...claims, ends: undefined });
    tabToken(token);
    // Nothing of one buyer may stay on the screen of the next.
    if (session.buyer && claims.buyer !== session.buyer) return location.reload();
    const soonest = now() + (token ? backoff(0) : jittered(SIGNED_OUT_PAUSES_MS[streaks.signedOut++] ?? LONGEST_PAUSE_MS));
    Object.assign(session, claims, { token, state: token ? "in" : "out", due: Math.max(soonest, claims.ends - jittered(TOKEN_MARGIN_MS)) });
    // With half of its life left, a token outlasts a shop that fails at the opening.
    const early = Math.max(soonest, now() + jittered((claims.ends - now()) / 3));
    dueIf = { near: early, urgent: early };
    streaks.failed = 0;
    isRefused = false;
  } catch (error) {
    console.error(`${shop.tokenUrl()} gives no token:`, error);
    session.due = now() + backoff(streaks.failed++);
    dueIf = { near: session.due, urgent: Math.max(now() + jittered(URGENT_BACKOFF_MS), session.ends - TOKEN_MARGIN_MS) };
  }
}
