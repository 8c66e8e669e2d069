// The public number of a draw: the ways in which it can be spelled, and entering it.

import { go } from "../address.js";
import { call, may } from "../api.js";
import { ask } from "../ui/acts.js";
import { download, h } from "../ui/dom.js";
import { form, textField } from "../ui/forms.js";
import { card } from "../ui/parts.js";
import { counted, quoted } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";
import { linePath } from "./board.js";

/** @import { Board } from "../types.js" */

const QUICKNET = "https://api.drand.sh/52db9ba70e0cc0f6eaf7803dd07447a1f5477735fd3f661792ba94600c84e971";
const [FIRST_ROUND_MS, PERIOD_MS] = [1_692_803_367_000, 3_000];
/** The first round of drand that is so long after joining ends decides a draw. */
export const ROUND_MARGIN_MS = 600_000;

const WHOLE = "(0|[1-9]\\d*)";

/**
 * `count` says what the N of `kind:N` means.
 * @type {Record<string, {name: string, count: string, rule: (n: number) => string, pattern: (n: number) => string}>}
 */
export const FORMATS = {
  ascending: {
    name: "Lottery numbers, such as 3 11 19",
    count: "How many numbers",
    rule: (n) => `${counted(n, "whole number")} from the lowest to the highest, with spaces between them and no zeros in front`,
    pattern: (n) => `${WHOLE}( ${WHOLE}){${n - 1}}`,
  },
  decimal: {
    name: "A price or an index, such as 1204.50",
    count: "Digits after the point",
    rule: (n) => (n ? `one number with a point and ${counted(n, "digit")} after it` : "one whole number"),
    pattern: (n) => (n ? `${WHOLE}\\.\\d{${n}}` : WHOLE),
  },
  digits: { name: "Digits, such as 0071", count: "How many digits", rule: (n) => counted(n, "digit"), pattern: (n) => `\\d{${n}}` },
  hex: {
    name: "Hex digits, such as 0a7f",
    count: "How many digits",
    rule: (n) => `${counted(n, "hex digit")} in lower case`,
    pattern: (n) => `[0-9a-f]{${n}}`,
  },
};

/** @param {Board} board */
export function spellingOf({ beacon_format }) {
  const [kind = "", n] = beacon_format?.split(":") ?? [];
  const format = FORMATS[kind];
  const pattern = new RegExp(`^${format?.pattern(Number(n)) ?? "[!-~]+( [!-~]+)*"}$`);
  const ascends = (/** @type {string} */ text) =>
    text
      .split(" ")
      .map(BigInt)
      .every((one, place, all) => place === 0 || all[place - 1] <= one);
  return {
    rule: format?.rule(Number(n)) ?? "plain letters and digits, exactly as it was published",
    fits: (/** @type {string} */ text) => pattern.test(text) && (kind !== "ascending" || ascends(text)),
  };
}

/** The beacon that `--beacon drand` chooses too. @param {string} drawAt */
export function beaconFor(drawAt) {
  return `drand:quicknet:${Math.ceil((Date.parse(drawAt) + ROUND_MARGIN_MS - FIRST_ROUND_MS) / PERIOD_MS) + 1}`;
}

/** The round of drand that decides the draw, if any. @param {Board} [board] */
export function roundOf(board) {
  const round = board?.beacon_format === "hex:96" && /^drand:quicknet:(\d{1,10})$/.exec(board.draw?.beacon ?? "")?.[1];
  return round ? { round, due: fullMoment(new Date(FIRST_ROUND_MS + PERIOD_MS * (Number(round) - 1)).toISOString()) } : undefined;
}

/** @param {Board} board @param {string} beacon */
async function draw(board, beacon) {
  await call(linePath(board, "/draw"), { method: "POST", body: { beacon } });
  go();
  return "The raffle is drawn.";
}

/**
 * The console may call only its node, so the merchant brings the round.
 * @param {Board} board @param {{round: string, due: string}} drand
 */
function roundForm(board, { round, due }) {
  const link = h("a", { href: `${QUICKNET}/public/${round}`, target: "_blank", rel: "noreferrer" }, `Open round ${round} of drand`);
  const pasted = textField("The text of the round", { hint: "Paste all that its page shows. Holdfast accepts only the true number." });
  return form("Check and draw", [h("p", {}, link, `. It is published ${due}.`), pasted.element], () => {
    const beacon = /\b[0-9a-f]{96}\b/.exec(pasted.text())?.[0];
    if (!beacon) throw pasted.wrong("This text has no signature. Is the round published yet?");
    const effect = "A raffle is drawn once, and that cannot be undone.";
    ask({ question: "Draw with this round?", effect, confirm: "Draw", run: () => draw(board, beacon) });
  });
}

/** @param {Board} board */
function numberForm(board) {
  const { rule, fits } = spellingOf(board);
  const number = textField("The public number", { hint: `Write ${rule}.` });
  return form("Check and draw", [number.element], () => {
    const beacon = number.text();
    if (!fits(beacon)) throw number.wrong("This is not written as the raffle demands.");
    ask({
      question: "Draw with this number?",
      effect: `Compare it once more with ${quoted(board.draw?.beacon ?? "")}. A raffle is drawn once, and that cannot be undone.`,
      confirm: "Draw",
      fields: [h("p", "number", beacon)],
      run: () => draw(board, beacon),
    });
  });
}

/** The card of a draw whose list is frozen. @param {Board} board */
export function numberCard(board) {
  const round = roundOf(board);
  const entering = round ? roundForm(board, round) : numberForm(board);
  const save = h(
    "button",
    { type: "button", onclick: () => download("frozen.json", [JSON.stringify(board)], "application/json") },
    "Save the frozen list",
  );
  const publish = h("div", "top", h("p", "soft", "Publish the list before the number is out. Then anybody can check the raffle."), save);
  return card(
    "Enter the number",
    publish,
    may("drawLine") ? entering.element : h("p", {}, "The raffle waits for a merchant to enter its number."),
  );
}

/** @type {Record<string, string>} */
const CHANGES = { halts: "stops and reopenings", units: "units sold without an offer", returns: "units back from other orders" };

/** @param {Record<string, number>} changes */
export function changesText(changes) {
  const all = Object.entries(changes).map(([kind, count]) => `${CHANGES[kind] ?? kind} (${count})`);
  return `${all.join(", ") || "nothing"}. Buyers are warned of each change, even if you set it back.`;
}
