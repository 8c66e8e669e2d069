// Saves the board of a draw when its list of tickets is frozen, and compares each later board with it.

import { t } from "./language.js";
import { myPlace, mySavedBoard, page } from "./state.js";

/** @import { TextName } from "./texts/table.js" */

/** By the keys of the board's `changes`. @type {Record<string, TextName | undefined>} */
const CHANGES = {
  hours: "changedHours",
  stock: "changedStock",
  items: "changedItems",
  presales: "changedPresales",
  limits: "changedLimits",
  halts: "changedHalts",
  removals: "changedRemovals",
  units: "changedUnits",
  returns: "changedStock",
};
const FIXED = /** @type {const} */ (["roll", "drawn", "commitment", "beacon", "seed"]);

/** The first frozen board that this browser saw, if the buyer is in the draw. */
export function savedBoard() {
  const saved = mySavedBoard();
  return saved?.place === myPlace()?.id ? saved?.board : undefined;
}

export function saveBoard() {
  const [board, place] = [page.board, myPlace()];
  if (board && place && place.ticket < (board.draw?.drawn ?? 0) && !savedBoard()) mySavedBoard({ place: place.id, board });
}

/** Both boards, unless a cache has answered with one that is older than the saved one. */
function boards() {
  const [saved, board] = [savedBoard(), page.board];
  return saved && board && board.as_of_ms >= saved.as_of_ms ? { saved, board } : {};
}

/** Whether the board differs from the saved one in a way that no command can cause. */
export function contradictsSaved() {
  const { saved, board } = boards();
  if (!saved) return false;
  const hasFallen = Object.entries(saved.changes ?? {}).some(([kind, count]) => (board.changes?.[kind] ?? 0) < count);
  return (hasFallen && board.index > saved.index) || FIXED.some((part) => saved.draw?.[part] && saved.draw[part] !== board.draw?.[part]);
}

/** Empty for a draw that was left alone. */
export function drawWarning() {
  const { saved, board } = boards();
  if (!saved) return "";
  if (contradictsSaved()) return t("boardDiffers");
  const names = Object.entries(board.changes ?? {}).flatMap(([kind, count]) => (count ? t(CHANGES[kind] ?? "changedOther") : []));
  return names.length ? t("drawChanged", { names: [...new Set(names)].join(", ") }) : "";
}
