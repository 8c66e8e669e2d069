// @ts-check
// The line for copies of the shop page of 0.2.0, which load this file from the nodes. Its exports and `Page` must stay as they are.
//
// A waiting page reads only the board, which a cache serves, and computes its own rank. It asks a node for its place when its turn has come.

/** @typedef {{status: number, kind?: string, body: any}} Answer */
/** @typedef {{head: string, text?: string, terms?: string, until?: number, go?: string, action?: () => unknown, choice?: boolean, leave?: () => unknown}} Moment */
/**
 * @typedef {object} Page What the shop page lends.
 * @property {string} sku
 * @property {(path: string, init?: any) => Promise<Answer>} call
 * @property {(name: string, value?: unknown) => any} stored
 * @property {(next?: any) => any} purchase
 * @property {(name: string) => Promise<void>} step
 * @property {(ms: number) => Promise<unknown>} pause
 * @property {() => number} now
 * @property {() => {buyer: string, sale: any, quantity: number}} state
 * @property {(note: string) => unknown} say
 * @property {Record<string, (problem: any) => string>} REFUSALS
 */

const JOIN_TRIES = 6, LONGEST_PAUSE_MS = 10000, ROUNDS = 90, ROLL_PAGE = 1000;

const ENDED_BY_SHOP = ["removed", "refused"];

const number = (count = 0) => count.toLocaleString("en");
const counted = (count = 0, one = "", many = `${one}s`) => `${number(count)} ${count == 1 ? one : many}`;
const span = (ms = 0) => (ms < 120000 ? counted(Math.floor(ms / 1000), "second") : counted(Math.floor(ms / 60000), "minute"));

/** @type {Page} */
let page;
/** @type {any} */
let board;
/** The board's numbers when the place was last read. */
let readAt = "";
/** The board's count of removed places at the last look, and when the roll was last searched for this one. */
let removedSeen = 0, removedChecked = 0;

const path = () => `skus/${encodeURIComponent(page.sku)}/line`;
/** @type {(next?: unknown) => any} */
const place = (next) => page.stored(`${page.state().buyer} ${page.sku}\nplace`, next) ?? {};
/** Most units of one place. */
export const most = () => board?.max_quantity;

/** @param {Page} lent */
export async function look(lent) {
  page = lent;
  const { status, body } = await page.call(path());
  if (status == 200 && !(body.index < board?.index)) board = body;
  const mine = place(), seed = board?.draw?.seed;
  if (!board || mine.status != "waiting") return;
  // Browsers have SHA-256 only with https. Without it a node tells the rank.
  const rank = mine.rank ?? (seed && crypto.subtle ? await rankOf(mine.ticket, board.draw.drawn, seed) : undefined);
  if (place().index == mine.index) place({ ...mine, rank });
  if (await isRemoved(mine.ticket)) return void (await take(await page.call(`places/${mine.id}`)));
  const numbers = `${mine.id} ${board.joined} ${board.waiting}`;
  // A ticket that the board lacks is that of a removed SKU, or was lost in a restore.
  const mayBeLost = board.index >= mine.index && mine.ticket >= board.joined;
  if (numbers == readAt || !(mayBeLost || (rank == undefined ? seed : rank < board.front))) return;
  const seen = board.index, answer = await page.call(`places/${mine.id}`);
  if (answer.body.index >= seen && answer.body.rank < board.front) readAt = numbers;
  await take(answer);
}

/** Searches the roll, which a cache serves too. It waits for one look after a removal, because the cached roll may be older than the board. */
async function isRemoved(ticket = 0) {
  const removed = board.removed ?? 0, isDue = removed == removedSeen && removed != removedChecked;
  removedSeen = removed;
  if (!isDue) return false;
  const { status, body } = await page.call(`${path()}/roll?from=${ticket - (ticket % ROLL_PAGE)}`);
  const isMine = (/** @type {any} */ told) => told.ticket == ticket && told.fate == "removed", found = body.record?.some(isMine);
  if (status == 200 && !found) removedChecked = removed;
  return found;
}

/** Keeps a place, and hands its order to the page. Returns whether the answer was definite. @param {Answer} answer @returns {Promise<boolean>} */
async function take({ status, kind, body }) {
  if (kind == "place-state") return take(await page.call(`places/${body.place}`));
  if (kind == "unknown-place") page.say("Your place does not exist any more.");
  else if (status != 200 && status != 202) return false;
  else if (body.index < place().index) return true;
  place(body.status == "waiting" ? body : {});
  if (body.status == "left") page.say(ENDED_BY_SHOP.includes(body.fate) ? "The shop has ended your place." : "You are not in line any more.");
  if (body.status == "over_limit") page.say("Your turn came, but you had reached the limit a person.");
  if (body.status == "served" && !body.order) page.say("Your turn came earlier. The shop has your order.");
  if (body.order) page.purchase({ order: body.order });
  // The offer's time is short so that absent buyers do not stall the line. This one is here.
  if (body.order?.status == "held" && board.offer_ttl_ms && !document.hidden) await page.step("extend");
  return true;
}

async function join() {
  const { buyer, quantity } = page.state();
  const request = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ buyer, quantity }) };
  page.purchase({});
  for (let tries = 0; tries < JOIN_TRIES; tries++) {
    const answer = await page.call(path(), request), { status, kind = "", body } = answer;
    const wait = body.retry_after_ms ?? 250 * 2 ** tries;
    page.say("");
    if (await take(answer)) return;
    if (kind == "line-full") return page.say(body.limit ? "You have joined this line as often as one person may." : "The line is full.");
    if (status == 429 && wait > LONGEST_PAUSE_MS) return page.say(`Too many requests. Try again in about ${span(wait)}.`);
    if (status >= 400 && status < 500 && status != 429 && !body.retry_after_ms) return page.say(page.REFUSALS[kind]?.(body) ?? "The shop refused this.");
    page.say("No answer yet. Asking again.");
    await page.pause(Math.min(wait, LONGEST_PAUSE_MS));
  }
  page.say("You may not be in line yet. Please try again: you will not get two places.");
}

async function leave() {
  if (!(await take(await page.call(`places/${place().id}`, { method: "DELETE" })))) page.say("That may not have worked. Please try again.");
}

/** @returns {Moment | undefined} */
export function moment() {
  if (!board) return;
  const mine = place(), waits = mine.status == "waiting";
  const own = waits ? { terms: `Ticket ${mine.ticket}, receipt ${mine.receipt}`, leave } : {};
  if (board.state == "closed") return { head: "The sale is closed", text: waits ? "You keep your place in case it goes on." : "", ...own };
  return { ...(waits ? inside(mine) : outside()), ...own };
}

/** @returns {Moment} */
function outside() {
  const ends = Date.parse(board.draw?.draw_at), offer = { go: "Join the line", action: join, choice: true };
  if (ends > page.now()) return { head: "Join the draw", text: `${crowd()} ${chance()}`, until: ends, ...offer, go: "Join the draw" };
  // With seats, `final` may only mean that no waiting party fits side by side.
  const isSoldOut = board.final && !(board.together && board.available);
  if (isSoldOut) return { head: "Sold out", text: `${counted(board.waiting, "person waits", "people wait")}. ${HOPELESS}`, ...offer };
  const opens = opening() > page.now() ? ` The sale opens at ${clock(opening())}.` : "";
  return { head: "Sold in turn", text: `${crowd()} ${board.draw ? "The draw is closed: you join at the end." : "First come, first served."}${opens}`, ...offer };
}

/** @param {any} mine @returns {Moment} */
function inside({ rank, quantity }) {
  const until = opening(), isEarly = until > page.now(), ttl = board.offer_ttl_ms ?? page.state().sale.hold_ttl_ms;
  const waits = ttl ? `an offer waits ${span(ttl)} for you` : "your order is placed when your turn comes";
  const advice = isEarly ? `You may close this page until ${clock(until)}; then ${waits}.` : `Keep this page open: ${waits}.`;
  if (board.draw && !board.draw.seed) {
    const stage = Date.parse(board.draw.draw_at) > page.now() ? chance() : "The draw is closed, and its result is not out yet.";
    return { head: rank == undefined ? "You are in the draw" : "You are in line, behind the draw", text: `${crowd(1)} ${stage} ${advice}`, until };
  }
  if (rank == undefined) return { head: "The line is drawn", text: "Looking up your turn." };
  const ahead = rank - board.front, back = `${counted(board.held, "held unit")} may come back`;
  if (ahead < 0 && !(quantity > 1 && readAt)) return { head: "It is your turn", text: "Fetching your offer." };
  const isScattered = board.together < quantity && quantity <= board.available;
  if (isScattered) return { head: `Waiting for ${quantity} together`, text: `Too few free seats are side by side. ${advice}`, until };
  if (board.final) return { head: "Sold out", text: `${HOPELESS} You keep your place.` };
  if (ahead < 0) return { head: `Waiting for ${quantity} together`, text: `Your turn has come; ${back}. ${advice}` };
  // Those who were set aside before the front come first, too.
  const before = Math.min(ahead + board.aside, Math.max(board.waiting + Math.max(rank - board.joined, -1), 0));
  const units = board.unlimited ? "" : board.available ? `, for ${counted(board.available + board.held, "unit")}` : `; ${back}`;
  return { head: "You are in line", text: `${before ? `At most ${number(before)} ahead` : "You are next"}${units}. ${advice}`, until };
}

const HOPELESS = "Only cancellations or new stock can help.";
const chance = () => `Everyone who joins by ${clock(Date.parse(board.draw.draw_at))} has the same chance.`;
/** Nobody is served before this time. */
const opening = () => Math.max(Date.parse(board.opens_at) || 0, Date.parse(board.draw?.draw_at) || 0);

/** `least`: a cached board may not count this buyer yet. */
function crowd(least = 0) {
  const units = board.available || !board.held ? counted(board.available, "unit") : `${counted(board.held, "held unit")} that may come back`;
  return `${counted(Math.max(board.waiting, least), "person waits", "people wait")} for ${units}.`;
}

function clock(ms = 0) {
  const at = new Date(ms), isToday = at.toDateString() == new Date(page.now()).toDateString();
  return at.toLocaleString("en", { dateStyle: isToday ? undefined : "medium", timeStyle: at.getSeconds() ? "medium" : "short" });
}

/** The shuffle of docs/reference/draw-proof.md, backwards. @param {number} ticket @param {number} drawn @param {string} seed */
export async function rankOf(ticket, drawn, seed) {
  const input = new Uint8Array(37);
  input.set(seed.match(/../g)?.map((pair) => parseInt(pair, 16)) ?? []);
  const hash = async (length = 0) => new DataView(await crypto.subtle.digest("SHA-256", input.subarray(0, length)));
  let at = ticket;
  for (let round = ROUNDS - 1; round >= 0 && ticket < drawn; round--) {
    input[32] = round;
    const pivot = Number((await hash(33)).getBigUint64(0, true) % BigInt(drawn));
    const other = (pivot + drawn - at) % drawn, higher = Math.max(at, other);
    new DataView(input.buffer).setUint32(33, higher >>> 8, true);
    if (((await hash(37)).getUint8((higher & 255) >> 3) >> (higher & 7)) & 1) at = other;
  }
  return at;
}
