// Why the cluster refused an order or a join, in the buyer's words.

import { msOf } from "./clock.js";
import { sentences, t, timed } from "./language.js";
import { goodsName } from "./sale.js";
import { session } from "./session.js";
import { page } from "./state.js";

/** @import { Answer, Line } from "./types.js" */

/** @type {Record<string, (problem: Answer["body"]) => string>} */
const REFUSALS = {
  "sold-out": () => t("othersFaster"),
  "insufficient-stock": (problem) => t("onlyLeft", { count: problem.available }),
  "seat-taken": () => t("seatTaken"),
  "not-together": (problem) => t("notTogether", { count: problem.available }),
  "no-plan": () => t("refused"),
  "buyer-limit": (problem) => t("limitReached", { limit: problem.limit, count: problem.bought }),
  "not-open": () => t("hadNotStarted"),
  "presale-full": (problem) => sentences(t("presaleFull"), timed("everybodyAt", msOf(problem.opens_at))),
  "not-goods": () => t("refused"),
  "in-line": (problem) => t(problem.waiting ? "othersWait" : "soldByDraw"),
  closed: ({ rule }) => t(rule === "paused" ? "wasPaused" : "wasClosed"),
  unauthorized: () => t(session.token ? "signInRefused" : "signInFirst"),
  forbidden: (problem) => t(problem.rule === "standing" ? "noStanding" : "mayNotOrder"),
};

/** @param {Answer} answer @param {Line[]} [lines] With several, the text names the goods or the category that was refused. */
export function refusalText({ kind, body }, lines = []) {
  const text = Object.hasOwn(REFUSALS, kind) ? REFUSALS[kind](body) : t("refused");
  const isAboutPart = lines.length > 1 && page.sale?.skus?.some(({ sku }) => sku === body.sku);
  return isAboutPart ? t("within", { sale: goodsName(body.sku), name: text }) : text;
}
