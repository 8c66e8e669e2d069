// The notice that a merchant posts to the buyers in a line.

import { call, may } from "../api.js";
import { MAX_NOTICE_CHARS } from "../limits.js";
import { offer } from "../ui/acts.js";
import { h } from "../ui/dom.js";
import { field } from "../ui/forms.js";
import { card } from "../ui/parts.js";
import { fullMoment } from "../ui/zones.js";
import { linePath } from "./board.js";

/** @import { Act, Board } from "../types.js" */

/** @param {Board} board */
export function noticeCard(board) {
  const [{ notice }, path] = [board, linePath(board, "/notice")];
  const shown = notice
    ? [h("p", { dir: "auto" }, notice.text), h("p", "soft", `Posted ${fullMoment(notice.posted_at)}.`)]
    : h("p", "soft", "There is no notice.");
  const buttons = [
    offer(notice ? "Change the notice" : "Post a notice", "", () => posting(path, notice?.text)),
    notice && offer("Clear the notice", "", () => clearing(path)),
  ];
  return card("Notice to the buyers", shown, may("setNotice") && h("div", "buttons start", buttons));
}

/** @param {string} path @param {string} [present] @returns {Act} */
function posting(path, present) {
  const hint = `One paragraph of plain text, with at most ${MAX_NOTICE_CHARS} characters. It is not translated.`;
  const entered = field("Notice", h("textarea", { rows: 4, dir: "auto" }, present), { hint });
  async function run() {
    const text = entered.text().replace(/\s*[\n\t]\s*/g, " ");
    if (!text || [...text].length > MAX_NOTICE_CHARS) throw entered.wrong(`Write 1 to ${MAX_NOTICE_CHARS} characters.`);
    await call(path, { method: "PUT", body: { text } });
    return "The notice is posted.";
  }
  const effect = "Waiting buyers see it within seconds, and anybody can read it.";
  return { question: "What do you want to tell the buyers?", effect, fields: [entered.element], confirm: "Post it", run };
}

/** @param {string} path @returns {Act} */
const clearing = (path) => ({
  question: "Clear the notice?",
  effect: "It leaves the buyers’ pages within seconds.",
  confirm: "Clear it",
  run: () => call(path, { method: "DELETE" }).then(() => "The notice is cleared."),
});
