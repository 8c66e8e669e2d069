// Removes many buyers from a line for good, or takes that back. Preview and change send the same pieces, which may be repeated.

import { parameters } from "../address.js";
import { call, insist, isFailure } from "../api.js";
import { now } from "../cluster/watch.js";
import { MAX_LISTED_BUYERS, MAX_REMOVED_AT_ONCE, NAMED_BUYERS } from "../limits.js";
import { offer } from "../ui/acts.js";
import { download, fill, h, patch } from "../ui/dom.js";
import { Wrong, explained, field, form, radios } from "../ui/forms.js";
import { slug } from "../ui/names.js";
import { button, card, notice } from "../ui/parts.js";
import { counted, number } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";
import { lineAddress, linePath, readBoard } from "./board.js";
import { buyersIn, textOf } from "./buyers.js";
import { buyersWith, groupsCard } from "./tags.js";

/** @import { Act, Board, Row, Tab } from "../types.js" */
/**
 * `results` are those of the first buyers.
 * @typedef {{buyers: string[], undo: boolean, dry_run: boolean, results: string[], tag?: string}} Run
 */

/** What a result means in the preview, and afterwards. @type {Record<string, [string, string] | [string]>} */
const RESULTS = {
  removed: ["Will be removed for good", "Removed for good"],
  restored: ["Will get the place back", "Back in place"],
  may_join: ["Will be free to join again, without the old place", "Free to join again, without the old place"],
  served: [
    "Will be kept from joining again. Their orders stay unless you cancel them",
    "Kept from joining again. Their orders stay unless you cancel them",
  ],
  not_in_line: ["Never in this queue, and free to join it"],
};
const CHANGES = ["removed", "served", "restored", "may_join"];

/** @param {Run} run @param {string} result */
function wordsOf({ undo, dry_run }, result) {
  const words = result === "unchanged" ? [undo ? "Not removed" : "Removed already"] : (RESULTS[result] ?? [result]);
  return words[dry_run ? 0 : words.length - 1];
}

/** @param {Board} board */
function wayBack({ draw }) {
  if (!draw) return "If you take it back before their turn, they get their places back.";
  return Date.parse(draw.draw_at) > now()
    ? `If you take it back before joining ends, ${fullMoment(draw.draw_at)}, they get their places back.`
    : "Joining has ended, so a place in the raffle is lost for ever, even if you take the removal back.";
}

/** @param {string} sku @param {Run} run */
function summary(sku, run) {
  const rows = [...new Set(run.results)].map((result) => {
    const names = run.buyers.filter((_, at) => run.results[at] === result);
    const more = names.length > NAMED_BUYERS ? ` and ${number(names.length - NAMED_BUYERS)} more` : "";
    const text = h(
      "div",
      {},
      h("p", {}, h("b", {}, `${wordsOf(run, result)}: ${number(names.length)}`)),
      h("p", "soft", names.slice(0, NAMED_BUYERS).join(", ") + more),
    );
    const onclick = () => download(`${slug(sku)}-${result}.txt`, [names.join("\n"), "\n"], "text/plain");
    return h(
      "li",
      "top",
      text,
      h("button", { type: "button", onclick, "aria-label": `Save the names: ${wordsOf(run, result)}` }, "Save the names"),
    );
  });
  return h("ul", "rows", rows);
}

/** @param {Row} row @returns {Promise<Tab>} */
export async function removalTab({ sku }) {
  const line = { sku, presale: parameters().presale };
  const board = await readBoard(line);
  if (!board) return { element: h("div", "narrow", card("Remove buyers", h("p", {}, "This sale has no queue."))) };
  const [back, shown] = [wayBack.bind(null, board), h("div", { id: "removal", class: "unless-empty", tabindex: -1 })];
  /** @type {[string, string, string][]} */
  const choices = [
    ["remove", "Remove them", "They lose their places, and cannot join this queue again."],
    ["undo", "Take a removal back", "A place comes back only before joining for its raffle has ended, or before its turn."],
  ];
  const step = radios("What shall happen to these buyers?", choices, "remove");
  const hint = `One on each line, or a table with a column “buyer”, such as the export. At most ${number(MAX_LISTED_BUYERS)}.`;
  const pasted = field("Buyers", h("textarea", { rows: 5, spellcheck: "false" }), { hint });
  const file = field("Or choose a file", h("input", { type: "file", accept: ".csv,.tsv,.txt,text/*" }));
  const fields = h("fieldset", "stack", step.element, pasted.element, file.element);
  const groups = groupsCard(line, previewGroup);
  let isShown = true;

  /** Goes on where the run stands. @param {Run} run */
  async function send(run) {
    const { buyers, undo, dry_run, results } = run;
    fields.disabled = true;
    try {
      while (results.length < buyers.length && isShown) {
        const text = `${dry_run ? "Checking" : "Done"}: ${number(results.length)} of ${counted(buyers.length, "buyer")}. Keep this page open.`;
        const bar = h("progress", { value: results.length, max: buyers.length, "aria-label": "Progress" });
        patch(shown, h("div", "card stack", bar, h("p", {}, text)));
        const body = { buyers: buyers.slice(results.length, results.length + MAX_REMOVED_AT_ONCE), undo, dry_run };
        /** @type {{results: string[]}} */
        const answer = await insist(() => call(linePath(line, "/removals"), { method: "POST", body }));
        results.push(...answer.results);
      }
      show(run);
    } catch (error) {
      brokeOff(run, isFailure(error) && error.isUnknown ? "No clear answer came." : explained(error));
    } finally {
      fields.disabled = false;
      shown.focus();
      if (!dry_run) groups.refresh();
    }
  }

  /** @param {string} tag */
  async function previewGroup(tag) {
    if (fields.disabled) return;
    fields.disabled = true;
    fill(shown, h("p", "card", "Reading the buyers of this group…"));
    shown.focus();
    try {
      await send({ buyers: await buyersWith(line, tag), undo: false, dry_run: true, results: [], tag });
    } catch (error) {
      fields.disabled = false;
      fill(shown, h("div", { role: "alert" }, notice("warn", h("p", {}, `${explained(error)} Nothing was changed.`))));
    }
  }

  /** @param {Run} run @param {string} why */
  function brokeOff(run, why) {
    const state = run.dry_run ? "Nothing was changed." : "Continue, or give the same list again later: that does no harm.";
    const text = `It broke off after ${number(run.results.length)} of ${counted(run.buyers.length, "buyer")}. ${why} ${state}`;
    const again = h("button", { type: "button", onclick: () => send(run) }, "Continue");
    fill(shown, h("div", { role: "alert" }, notice("warn", h("p", {}, text), again)));
  }

  /** @param {Run} run */
  function show(run) {
    const count = run.results.filter((result) => CHANGES.includes(result)).length;
    const name = `${run.undo ? "Let" : "Remove"} ${counted(count, "buyer")}${run.undo ? " back in" : ""}`;
    const note = h("p", "soft", count > 0 ? "Nothing is changed yet." : "This list would change nothing.");
    const last = run.dry_run
      ? h("div", "top", note, count > 0 && offer(name, "", () => act(run, name)))
      : h("div", "buttons start", button(lineAddress(line), "Show the queue"), !run.undo && count > 0 && undoButton(run));
    const group = run.tag && h("p", {}, `The buyers with the tag ${run.tag}. Others can still join with it.`);
    fill(shown, card(run.dry_run ? "Preview" : "Done", group, summary(sku, run), last));
  }

  /** Previews the way back for the buyers whom this run has removed. @param {Run} done */
  function undoButton(done) {
    const buyers = done.buyers.filter((_, at) => CHANGES.includes(done.results[at]));
    return h("button", { type: "button", onclick: () => send({ buyers, undo: true, dry_run: true, results: [] }) }, "Take this back");
  }

  /** @param {Run} previewed @param {string} name @returns {Act} */
  const act = ({ buyers, undo, tag }, name) => ({
    question: `${name}?`,
    effect: undo
      ? "Those who get their places back wait as before. The others may join again, at the end."
      : "They lose their places, and cannot join this queue again. The public record shows the removals, without names. " +
        back(),
    confirm: undo ? "Let them back in" : "Remove them for good",
    isGrave: !undo,
    run: async () => {
      // After the dialog has closed and given the focus back.
      setTimeout(() => send({ buyers, undo, dry_run: false, results: [], tag }));
      return "";
    },
  });

  async function readBuyers() {
    const chosen = file.control.files?.[0];
    try {
      return buyersIn(chosen ? await textOf(chosen) : pasted.control.value);
    } catch (error) {
      throw error instanceof Wrong ? (chosen ? file : pasted).wrong(error.message) : error;
    }
  }

  // Only one list counts, and a preview only for what was entered.
  pasted.control.addEventListener("input", () => Object.assign(file.control, { value: "" }));
  file.control.addEventListener("input", () => Object.assign(pasted.control, { value: "" }));
  fields.addEventListener("input", () => fill(shown));
  const checking = form("Show the preview", [fields], async () => {
    if (!fields.disabled) await send({ buyers: await readBuyers(), undo: step.value() === "undo", dry_run: true, results: [] });
  });
  const end = () => {
    isShown = false;
  };
  const title = `Remove buyers from the queue${line.presale ? ` of the presale ${line.presale}` : ""}`;
  return { element: h("div", "stack narrow", groups.element, card(title, checking.element), shown), end };
}
