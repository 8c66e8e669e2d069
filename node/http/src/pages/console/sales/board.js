// Names the lines of a sale: its own, and one for each presale.

import { address } from "../address.js";
import { call, skuPath, unless, withQuery } from "../api.js";
import { now } from "../cluster/watch.js";
import { isDraft } from "./state.js";

/** @import { Board, LineName, Phase, Sku } from "../types.js" */

/** @param {LineName} line @param {Parameters<typeof withQuery>[1]} [query] */
export const linePath = ({ sku, presale }, rest = "", query = {}) => withQuery(skuPath(sku, `/line${rest}`), { presale, ...query });

/** @param {LineName} line @param {string} part */
export const lineAddress = ({ sku, presale }, part = "line") => address(["sales", sku, part], { presale });

/** Also that of an ended line. @param {LineName} line */
export const readAnyBoard = (line) => /** @type {Promise<Board>} */ (call(linePath(line))).catch(unless("no-line"));

/** @param {LineName} line */
export const readBoard = (line) => readAnyBoard(line).then((board) => (board?.ended ? undefined : board));

/** @param {Board} board */
export const kindOf = ({ draw }) => (draw ? "raffle" : "queue");

/** @param {Board} board */
export const awaitsNumber = ({ draw }) => Boolean(draw?.beacon && !draw.seed) && typeof draw?.drawn === "number";

/** @param {Pick<Phase, "closes_at">} phase */
export const hasEnded = ({ closes_at }) => Date.parse(closes_at ?? "") <= now();

/** The presales by their opening, and then the public sale. @param {Sku} sku @returns {Phase[]} */
export function phasesOf(sku) {
  const presales = (sku.presales ?? []).map(({ name, opens_at, closes_at, per_buyer_limit }) => ({
    sku: sku.sku,
    presale: name,
    opens_at,
    closes_at: [closes_at, sku.opens_at ?? opens_at].flatMap((time) => time ?? []).sort()[0],
    isLimited: Boolean(per_buyer_limit ?? sku.per_buyer_limit),
  }));
  const opens_at = isDraft(sku) ? null : sku.opens_at;
  const last = { sku: sku.sku, opens_at, closes_at: sku.closes_at, isLimited: Boolean(sku.per_buyer_limit) };
  return [...presales.sort((a, b) => a.opens_at.localeCompare(b.opens_at)), last];
}

/** @param {Sku} sku */
export const readPhases = (sku) => Promise.all(phasesOf(sku).map(async (phase) => ({ phase, board: await readBoard(phase) })));
