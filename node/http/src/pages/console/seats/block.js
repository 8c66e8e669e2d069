// Blocks seats, or puts them on sale again.

import { call, skuPath } from "../api.js";
import { lineNote } from "../sales/catalog.js";
import { textField } from "../ui/forms.js";
import { counted, seatsText } from "../ui/words.js";

/** @import { Act } from "../types.js" */

/**
 * @param {{ sku: string, names: string[], done: () => void }[]} parts one for each category
 * @param {"block" | "unblock"} step @param {boolean} isTrain @param {number} [waiting] buyers in line @returns {Act}
 */
export function blocking(parts, step, isTrain, waiting) {
  const names = parts.flatMap((part) => part.names);
  const [verb, seats] = [step === "block" ? "Block" : "Unblock", counted(names.length, "seat")];
  const hint = `Such as “${step === "block" ? "Camera" : "Camera is gone"}”. The report shows it.`;
  const reason = textField("Reason", { maxlength: 200, hint });
  const route = isTrain ? ", on the whole route" : "";
  const effect = step === "block" ? `Off sale until you unblock them${route}` : `On sale again whenever the sale is open${route}`;
  const line = step === "unblock" ? lineNote(waiting) : "";
  return {
    question: `${verb} ${seats}?`,
    effect: `${effect}: ${seatsText(names)}.${parts.length > 1 ? " The categories change one after the other." : ""}${line}`,
    confirm: `${verb} ${seats}`,
    fields: [reason.element],
    run: async (key) => {
      if (!reason.text()) throw reason.wrong("Say why.");
      for (const [at, part] of parts.entries()) {
        const body = { [step]: part.names, reason: reason.text() };
        await call(skuPath(part.sku, "/adjustments"), { method: "POST", body, headers: { "Idempotency-Key": `${key}-${at}` } });
        part.done();
      }
      return `${seats} ${step}ed.`;
    },
  };
}
