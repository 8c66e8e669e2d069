// Saves the board of a draw when its list of tickets is frozen, compares each later board with it, and shows the check of the draw.

import { element, show, write } from "./dom.js";
import { sentences, t } from "./language.js";
import { readRoll } from "./line.js";
import { isTyped } from "./line-moments.js";
import { EXTRAS, loader } from "./loading.js";
import { myPlace, mySavedBoard, page } from "./state.js";
import { TEXTS } from "./translations.js";

/** @import { Proof } from "./types.js" */

/** No command changes these once they are set. */
const FIXED = /** @type {const} */ (["roll", "drawn", "commitment", "beacon", "seed"]);

/** @type {Proof | undefined} */
let proof;
/** @type {unknown} */
let isWanted;
const load = loader(EXTRAS);

/** The first frozen board that this browser saw, if the buyer is in the draw. */
function savedBoard() {
  const saved = mySavedBoard();
  return saved?.place === myPlace()?.id ? saved?.board : undefined;
}

export function saveBoard() {
  const [board, place] = [page.board, myPlace()];
  if (board && place && place.ticket < (board.draw?.drawn ?? 0) && !savedBoard()) mySavedBoard({ place: place.id, board });
}

/** The script has the check, and the warnings. */
export async function loadProof() {
  if (!isWanted) return;
  await load(({ startProof }) => {
    proof = startProof({ root: element("proof"), english: TEXTS.en, t, sentences, readRoll });
  });
}

export function drawProof() {
  const [board, saved, place] = [page.board, savedBoard(), myPlace()];
  const differs = FIXED.some((part) => saved?.draw?.[part] && saved.draw[part] !== board?.draw?.[part]);
  const mayWarn = saved && (differs || Object.keys({ ...saved.changes, ...board?.changes }).length);
  // A winner has lost nothing by a change, so she reads of it only when she checks the draw.
  isWanted = element("proof").hasAttribute("open") || (place?.status !== "served" && mayWarn);
  show("proof", place && board?.draw?.seed && place.ticket < (board.draw.drawn ?? 0));
  write("changed", isWanted && board && place ? proof?.({ board, place, saved, differs, isTyped: isTyped(board) }) : "");
}
