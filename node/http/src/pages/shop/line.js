// The buyer's place in a line or draw.
//
// A waiting page reads only the board, which a cache serves, and computes its own rank. It asks a node for its place when the board shows
// that the place may have been served. In a sale the front says nothing about that: one unloved size sends it past everybody.

import { APPLY_WITHIN_MS, call, post, read, skuPath, syncClock } from "./calls.js";
import { isOlder, msOf, now, pause } from "./clock.js";
import { sentences, spanText, t } from "./language.js";
import { goOn, keepOrder } from "./orders.js";
import { refusalText } from "./refusals.js";
import { chosenGoods, hasLine, isLined, linedPresale } from "./sale.js";
import { session, signIn } from "./session.js";
import { canHash, ROLL_PAGE, rankOf } from "./shuffle.js";
import { myPlace, page, placeIn, waitingPlace } from "./state.js";
import { prospectsOf } from "./turn.js";

/** @import { Answer, Board, Fallback, KeptPlace, Place } from "./types.js" */

const JOIN_TRIES = 6;
const LONGEST_JOIN_PAUSE_MS = 10000;

/** The `turnMark` for which a node has said that the place still waits. */
let waitedAt = "";
/** The board's count of removed places at the last look, and when the roll was last searched for this one. */
let removedSeen = 0;
let removedChecked = 0;

const linePath = () => `${skuPath(page.sku)}/line`;

/** A front caches only this order of the parameters. @param {Board} board @param {number} from */
export const readRoll = ({ presale }, from) => read(`${linePath()}/roll?${presale ? `presale=${presale}&` : ""}from=${from}`);

/** Returns whether the cluster answered. */
export async function readBoard() {
  if (!hasLine() && !page.changing) {
    page.board = undefined;
    return true;
  }
  const presale = linedPresale();
  const { status, body } = await read(presale ? `${linePath()}?presale=${presale}` : linePath());
  if (status === 200 && presale === linedPresale() && !(presale === page.board?.presale && isOlder(body, page.board))) page.board = body;
  return status === 200;
}

/**
 * Empty while the place cannot have been served. Otherwise it changes whenever that may have happened.
 * @param {Board} board @param {Place} place
 */
function turnMark(board, place) {
  const { id, rank = Infinity, choices } = place;
  if (!choices) return rank < board.front ? `${id} ${board.served}` : "";
  const reached = prospectsOf(board, place).filter(({ served_to = -1 }) => rank <= served_to);
  // Later places were served, so this one needs more units than were free. Its choices are served again only if units come back.
  return reached.length ? `${id} ${reached.map(({ waiting, available, held }) => [waiting, available, held])}` : "";
}

/** Whether the board is ahead of what the page knows about its place. @param {Board} board @param {Place} place */
export const mayBeServed = (board, place) => ![waitedAt, ""].includes(turnMark(board, place));

/** Whether a node has said that the place waits although its turn has come. @param {Place} place */
export const isAside = ({ id }) => waitedAt.startsWith(id);

/** Follows a waiting place by the board. */
export async function followPlace() {
  const { board } = page;
  await learnRank();
  const place = waitingPlace();
  if (board && !place) await followRemoval(board);
  if (!board || !place) return;
  // A ticket that the board lacks is that of an ended line or a removed SKU, or was lost in a restore.
  const mayBeLost = board.index >= place.index && (place.ticket >= board.joined || place.line_number !== board.number);
  const needsRank = place.rank === undefined && board.draw?.seed;
  if (!(mayBeLost || needsRank || mayBeServed(board, place) || (await isRemoved(board, place.ticket)))) return;
  const answer = await call("GET", `places/${place.id}`);
  await takePlace(answer);
  if (answer.body.status === "waiting" && answer.body.index >= board.index) waitedAt = turnMark(board, answer.body);
}

/** The shop may take a removal back. That changes the board's count. @param {Board} board */
async function followRemoval({ removed = 0 }) {
  const place = myPlace();
  if (place?.fate !== "removed" || removed === removedChecked) return;
  if (await takePlace(await call("GET", `places/${place.id}`))) removedChecked = removed;
}

async function learnRank() {
  const place = waitingPlace();
  const { seed, drawn } = page.board?.draw ?? {};
  if (!place || place.rank !== undefined || !seed || !canHash()) return;
  const rank = await rankOf(place.ticket, drawn ?? 0, seed);
  const latest = waitingPlace();
  if (latest?.id === place.id) myPlace({ ...latest, rank });
}

/**
 * Searches the roll, which a cache serves too. It waits for one look after a removal, because the cached roll may be older than the board.
 * @param {Board} board @param {number} ticket
 */
async function isRemoved(board, ticket) {
  const { removed = 0 } = board;
  const isDue = removed === removedSeen && removed !== removedChecked;
  removedSeen = removed;
  if (!isDue) return false;
  const { status, body } = await readRoll(board, ticket - (ticket % ROLL_PAGE));
  const found = body.record?.some((/** @type {Place} */ told) => told.ticket === ticket && told.fate === "removed");
  if (status === 200 && !found) removedChecked = removed;
  return found;
}

/** Takes in a place and its order, unless a later answer is known. @param {Place} given */
export function keepPlace({ order, ...place }) {
  const old = placeIn(place.presale);
  // A read of an ended place may cross the join that follows it, and have the later index.
  const isFormer = old?.status === "waiting" && place.status === "left" && place.ticket < old.ticket;
  if (isFormer || (old && place.ticket <= old.ticket && place.index < old.index)) return;
  const goesOn = old?.id === place.id && old.status === "waiting";
  const asksSame = goesOn && String([old.quantity, old.choices]) === String([place.quantity, place.choices]);
  placeIn(place.presale, { rank: goesOn ? old.rank : undefined, ...place, since: asksSame ? (old.since ?? old.index) : place.index });
  if (order) keepOrder(order);
}

/** Returns whether the answer was definite. @param {Answer} answer @returns {Promise<boolean>} */
async function takePlace({ status, kind, body }) {
  if (kind === "place-state") return takePlace(await call("GET", `places/${body.place}`));
  if (kind === "unknown-place") {
    page.note = t("placeGone");
    myPlace({});
  } else if (status === 200 || status === 202) keepPlace(body);
  else return false;
  return true;
}

/** @param {KeptPlace} [staying] Her place, if she asks to stay for the waiting list. */
export async function join(staying) {
  const picked = page.sale?.kind === "sale" ? chosenGoods().map(({ sku }) => sku) : undefined;
  const [{ quantity, choices }, old, presale] = [staying ?? { quantity: page.quantity, choices: picked }, myPlace(), page.board?.presale];
  // Her token would choose the line of its presale. Nodes of 0.8.0 refuse the field, but then no presale has a line.
  const isPublic = (!presale && page.sale?.presales?.some(isLined)) || undefined;
  const json = { buyer: session.buyer, quantity, choices, presale, public: isPublic, stay: staying && true };
  // Until she leaves a paid place, every join returns it.
  if (page.wantsMore && old?.status === "served" && !(await leave(old))) return;
  goOn();
  /** Until when an earlier attempt may still succeed. */
  let doubt = 0;
  for (let tries = 0; tries < JOIN_TRIES; tries++) {
    const deadline = now() + APPLY_WITHIN_MS;
    const answer = await post(linePath(), deadline, { json }, ({ body }) => body.retry_after_ms <= LONGEST_JOIN_PAUSE_MS);
    page.note = answer.kind === "place-state" ? t(answer.body.rule === "removed" ? "stillRemoved" : "hadPlace") : "";
    if (await takePlace(answer)) return;
    const wait = answer.body.retry_after_ms ?? 250 * 2 ** tries;
    page.note = answer.status === 401 && session.token && tries === 0 ? "" : joinRefusal(answer, wait);
    if (page.note && answer.stamp < doubt) page.note = sentences(page.note, t("mayNotBeInLine"));
    if (page.note) return;
    if (!answer.status || answer.status >= 500 || answer.kind === "key-in-progress" || answer.mayHideCopy) doubt = deadline;
    page.note = t("askingAgain");
    await pause(Math.min(wait, LONGEST_JOIN_PAUSE_MS));
    await Promise.all([syncClock(true), signIn()]);
  }
  page.note = t("mayNotBeInLine");
}

/** Empty if asking again may help. @param {Answer} answer @param {number} wait */
function joinRefusal(answer, wait) {
  const { status, kind, body } = answer;
  // The page's clock may be a moment ahead.
  if (kind === "not-open" && msOf(body.opens_at) < now() + APPLY_WITHIN_MS) return "";
  if (kind === "line-full") return t(body.limit ? "joinedTooOften" : "lineFull");
  if (status === 429) return wait > LONGEST_JOIN_PAUSE_MS ? sentences(t("tooMany"), t("tryAgainIn", { span: spanText(wait) })) : "";
  return status >= 400 && status < 500 && !body.retry_after_ms ? refusalText(answer) : "";
}

/** @param {KeptPlace} place @param {Fallback["change"]} json */
export async function changePlace({ id }, json) {
  const answer = await call(json.choices ? "POST" : "PATCH", `places/${id}${json.choices ? "/choices" : ""}`, { json });
  const { status, kind } = answer;
  // The answer may have been lost, or another device may have changed the place.
  await takePlace(status === 200 ? answer : await call("GET", `places/${id}`));
  const place = waitingPlace();
  if (!place || JSON.stringify({ ...place, ...json }) === JSON.stringify(place)) return;
  if (kind === "buyer-limit") page.note = refusalText(answer);
  else page.note = t(status === 400 || status === 409 ? "cannotChange" : "mayHaveFailed");
}

/** Returns whether the answer was definite. @param {KeptPlace} place */
export async function leave({ id }) {
  const isDone = await takePlace(await call("DELETE", `places/${id}`));
  if (!isDone) page.note = t("mayHaveFailed");
  return isDone;
}
