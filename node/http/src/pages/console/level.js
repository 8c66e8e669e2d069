// What the console says about steps that need a higher level of the cluster.

import { isFailure } from "./api.js";
import { live } from "./cluster/watch.js";
import { MISHAPS_LEVEL } from "./limits.js";
import { Wrong } from "./ui/forms.js";

export const RAISE = "An operator must upgrade every node, and then run “holdfast level raise” while all are up.";

/** @param {number} level */
export const hasLevel = (level) => (live.overview?.cluster.level ?? 0) >= level;

/** For the dialog of a step that would raise the level. Otherwise empty. */
export const raisesLevel = (level = MISHAPS_LEVEL) =>
  hasLevel(level) ? "" : ` This raises the cluster to level ${level}, so its nodes cannot go back to an older release.`;

/** For `catch`. `instead` names what works at any level. @returns {(error: unknown) => never} */
export const needsLevel =
  (instead = "") =>
  (error) => {
    throw isFailure(error, "older-member") && !error.isUnknown ? new Wrong(`The cluster cannot do this yet. ${RAISE}${instead}`) : error;
  };
