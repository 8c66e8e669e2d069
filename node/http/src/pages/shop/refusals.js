// Why the cluster refused an order or a join, in the buyer's words.

import { msOf } from "./clock.js";
import { sentences, t, whenText } from "./language.js";
import { session } from "./session.js";

/** @import { Answer } from "./types.js" */

/** @type {Record<string, (problem: Answer["body"]) => string>} */
const REFUSALS = {
  "sold-out": () => t("othersFaster"),
  "insufficient-stock": (problem) => t("onlyLeft", { count: problem.available }),
  "seat-taken": () => t("seatTaken"),
  "not-together": (problem) => t("notTogether", { count: problem.available }),
  "no-plan": () => t("refused"),
  "buyer-limit": (problem) => t("limitReached", { limit: problem.limit, count: problem.bought }),
  "not-open": () => t("hadNotStarted"),
  "presale-full": (problem) => sentences(t("presaleFull"), t("everybodyAt", { time: whenText(msOf(problem.opens_at)) })),
  "not-goods": () => t("refused"),
  "in-line": (problem) => t(problem.waiting ? "othersWait" : "soldByDraw"),
  closed: () => t("wasClosed"),
  unauthorized: () => t(session.token ? "signInRefused" : "signInFirst"),
  forbidden: (problem) => t(problem.rule === "standing" ? "noStanding" : "mayNotOrder"),
};

/** @param {Answer} answer */
export const refusalText = ({ kind, body }) => (Object.hasOwn(REFUSALS, kind) ? REFUSALS[kind](body) : t("refused"));
