// Recomputes a draw from its public data: steps 1 to 4 of docs/reference/draw-proof.md.

import { read } from "./calls.js";
import { contradictsSaved } from "./frozen.js";
import { t } from "./language.js";
import { linePath, ROLL_PAGE } from "./line.js";
import { bytesOf, hexOf, rankOf, sha256 } from "./shuffle.js";
import { page } from "./state.js";

/** @import { Draw, Place } from "./types.js" */

/** Returns the result as a sentence. @param {Draw} draw @param {Place} place @param {(progress: string) => void} tell */
export async function checkDraw(draw, { ticket, receipt, rank }, tell) {
  if (contradictsSaved()) return t("checkFailed");
  const drawn = draw.drawn ?? 0;
  const secret = bytesOf(draw.secret ?? "");
  let chain = new Uint8Array(32);
  let listed = "";
  for (let from = 0; from < drawn; from += ROLL_PAGE) {
    tell(t("checking", { done: from, count: drawn }));
    const { status, body } = await read(`${linePath()}/roll?from=${from}`);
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
export function verifyCommand({ ticket, receipt }) {
  const sku = /^\w[\w.-]*$/.test(page.sku) ? page.sku : `-- '${page.sku.replaceAll("'", "'\\''")}'`;
  return `holdfast line verify --api ${location.origin} --ticket ${ticket} --receipt ${receipt} ${sku}`;
}
