// Recomputes a draw from its public data: steps 1 to 4 of docs/reference/draw-proof.md.

import { bytesOf, ROLL_PAGE, rankOf, sha256 } from "../shuffle.js";

/** @import { Place, ProofHost, ProofScene } from "../types.js" */

/** @param {Iterable<number>} bytes */
const hexOf = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/** A cache may have answered with a board that is older than the saved one. @param {ProofScene} scene */
export const isComparable = ({ board, saved }) => saved !== undefined && board.as_of_ms >= saved.as_of_ms;

/** Whether the board differs from the saved one in a way that no command can cause. @param {ProofScene} scene */
export function contradictsSaved(scene) {
  const { board, saved = board, differs } = scene;
  const hasFallen = Object.entries(saved.changes ?? {}).some(([kind, count]) => (board.changes?.[kind] ?? 0) < count);
  return isComparable(scene) && (differs || (hasFallen && board.index > saved.index));
}

/** Returns the result as a sentence. @param {ProofHost} host @param {ProofScene} scene @param {(progress: string) => void} tell */
export async function checkDraw({ t, readRoll }, scene, tell) {
  const { board, place } = scene;
  const [{ draw }, { ticket, receipt, rank }] = [board, place];
  if (!draw || contradictsSaved(scene)) return t("checkFailed");
  const drawn = draw.drawn ?? 0;
  const secret = bytesOf(draw.secret ?? "");
  let chain = new Uint8Array(32);
  let listed = "";
  for (let from = 0; from < drawn; from += ROLL_PAGE) {
    tell(t("checking", { done: from, count: drawn }));
    const { status, body } = await readRoll(board, from);
    if (status !== 200) return t("checkUnanswered");
    for (const one of body.receipts.slice(0, drawn - from)) chain = await sha256([...chain, ...bytesOf(one)]);
    listed = body.receipts[ticket - from] ?? listed;
  }
  const ascii = (/** @type {string} */ text) => new TextEncoder().encode(text);
  const seed = hexOf(await sha256([...ascii("holdfast line 1"), ...secret, ...chain, ...ascii(draw.number ?? "")]));
  const computed = await rankOf(ticket, drawn, seed);
  const agrees = hexOf(await sha256(secret)) === draw.commitment && hexOf(chain) === draw.roll && seed === draw.seed;
  return agrees && listed === receipt && computed === (rank ?? computed) ? t("checkPassed", { turn: computed + 1 }) : t("checkFailed");
}

/** The command that checks the winners too. @param {Place} place */
export function verifyCommand({ sku, ticket, receipt, presale }) {
  const name = /^\w[\w.-]*$/.test(sku) ? sku : `-- '${sku.replaceAll("'", "'\\''")}'`;
  const line = presale ? `--presale=${presale} ${name}` : name;
  return `holdfast line verify --api ${location.origin} --ticket ${ticket} --receipt ${receipt} ${line}`;
}
