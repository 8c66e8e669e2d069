// The public number of a draw: the ways in which it can be spelled, and entering it.

import { go } from "../address.js";
import { call, may, skuPath } from "../api.js";
import { ask } from "../ui/acts.js";
import { download, h } from "../ui/dom.js";
import { form, textField } from "../ui/forms.js";
import { card } from "../ui/parts.js";
import { counted, quoted } from "../ui/words.js";

/** @import { Board } from "../types.js" */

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

/** The card of a draw whose list is frozen. @param {string} sku @param {Board} board */
export function numberCard(sku, board) {
  const { rule, fits } = spellingOf(board);
  const number = textField("The public number", { hint: `Write ${rule}.` });
  const entering = form("Check and draw", [number.element], () => {
    const beacon = number.text();
    if (!fits(beacon)) throw number.wrong("This is not written as the draw demands.");
    ask({
      question: "Draw with this number?",
      effect: `Compare it once more with ${quoted(board.draw?.beacon ?? "")}. A draw is made once, and cannot be undone.`,
      confirm: "Draw",
      fields: [h("p", "number", beacon)],
      run: async () => {
        await call(skuPath(sku, "/line/draw"), { method: "POST", body: { beacon } });
        go();
        return "The draw is made.";
      },
    });
  });
  const save = h(
    "button",
    { type: "button", onclick: () => download("frozen.json", [JSON.stringify(board)], "application/json") },
    "Save the frozen list",
  );
  const publish = h("div", "top", h("p", "soft", "Publish the list before the number is out. Then anybody can check the draw."), save);
  return card(
    "Enter the number",
    publish,
    may("drawLine") ? entering.element : h("p", {}, "The draw waits for a merchant to enter its number."),
  );
}
