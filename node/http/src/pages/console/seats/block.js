// Blocks seats, or puts them on sale again.

import { call, skuPath } from "../api.js";
import { isTrain } from "../sales/state.js";
import { textField } from "../ui/forms.js";
import { counted, seatsText } from "../ui/words.js";

/** @import { Act, Row } from "../types.js" */

/** @param {Row} row @param {"block" | "unblock"} step @param {string[]} names @param {() => void} done @returns {Act} */
export function blocking(row, step, names, done) {
  const [verb, seats] = [step === "block" ? "Block" : "Unblock", counted(names.length, "seat")];
  const hint = `For the record, such as “${step === "block" ? "Camera" : "Camera is gone"}”.`;
  const reason = textField("Reason", { maxlength: 200, hint });
  const route = isTrain(row) ? ", on the whole route" : "";
  const effect = step === "block" ? `Off sale until you unblock them${route}` : `On sale again at once${route}`;
  return {
    question: `${verb} ${seats}?`,
    effect: `${effect}: ${seatsText(names)}.`,
    confirm: `${verb} ${seats}`,
    fields: [reason.element],
    run: async (key) => {
      if (!reason.text()) throw reason.wrong("Say why.");
      const body = { [step]: names, reason: reason.text() };
      await call(skuPath(row.sku, "/adjustments"), { method: "POST", body, headers: { "Idempotency-Key": key } });
      done();
      return `${seats} ${step}ed.`;
    },
  };
}
