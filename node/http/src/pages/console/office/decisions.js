// The questions of a call-off. Each answer is one call, and the cluster does the rest.

import { call, insist, skuPath } from "../api.js";
import { nameOf } from "../sales/state.js";
import { option, textField } from "../ui/forms.js";
import { number, quoted } from "../ui/words.js";
import { fateFields } from "./items.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Act, CallOff, CallOffItem, Row } from "../types.js" */

/** @param {Row} row */
export const nounOf = (row) => (!row.sale ? "sale" : row.is_sale ? "group of items" : "item");

/** A phone has no key for some signs of a title. @param {string} name */
const spelling = (name) => name.normalize("NFKD").toLowerCase().replace(/[^\p{L}\p{N}]/gu, "") || name;

/** @param {Row} row @param {object} [body] */
const send = (row, body) => insist(() => call(skuPath(row.sku, "/call-off"), { method: "POST", body })).then(() => "");

/** What stops, unless it has stopped already. @param {Row} row */
const ending = (row) =>
  row.call_off ? "" : row.sale ? `The ${nounOf(row)} will be withdrawn, and the rest of its sale goes on. ` : "The sale will end. ";

/**
 * `open` has the items that the merchant chooses for.
 * @param {Row} row @param {CallOff} planned @param {CallOffItem[]} open @param {Catalog} items @returns {Act}
 */
export function refund(row, planned, open, items) {
  const hint = `To confirm, type ${quoted(nameOf(row))}${row.title ? ` or ${quoted(row.sku)}` : ""}.`;
  const [name, fates] = [textField(`Name of the ${nounOf(row)}`, { hint }), fateFields(open, items)];
  const whole = option("Cancel the remaining orders whole", "Their buyers also lose their other items. An erased buyer’s order needs this.", {});
  const gone = option("The money has already left", "You have refunded all these buyers yourself. Nobody is refunded again.", {});
  const listed = planned.items ?? [];
  const sold = listed.reduce((sum, item) => sum + (item.fate === "refund" || open.includes(item) ? item.paid : 0), 0);
  const held = listed.reduce((sum, item) => sum + item.held, 0);
  const unless = open.length > 0 ? ", except those that you keep below" : "";
  return {
    question: `Call off ${quoted(nameOf(row))}?`,
    effect:
      `${ending(row)}Its units will be taken back: ${number(sold)} sold and ${number(held)} held${unless}. ` +
      "This cannot be undone. Each paid order gets a refund record, which your shop pays.",
    fields: [...fates.elements, ...(planned.state === "stuck" ? [whole.element] : []), gone.element, name.element],
    confirm: "Cancel all its orders",
    isGrave: true,
    run: async () => {
      const chosen = fates.chosen();
      if (![row.sku, nameOf(row)].map(spelling).includes(spelling(name.text()))) throw name.wrong("This is not its name. Nothing was done.");
      // Without the field, a further try keeps what the first has said.
      const settled = gone.control.checked || (planned.state === "stuck" ? undefined : false);
      return send(row, { orders: "refund", ...chosen, whole_orders: whole.control.checked, settled });
    },
  };
}

/** @param {Row} row @returns {Act} */
export const keep = (row) => ({
  question: `Keep the remaining orders of ${quoted(nameOf(row))}?`,
  effect: "It stays called off. No further order is cancelled, so those buyers get no refund. You can still refund them later.",
  confirm: "Keep the orders",
  run: () => send(row, { orders: "keep" }),
});

/** For a cluster that cannot cancel the orders yet. @param {Row} row @returns {Act} */
export const stopOnly = (row) => ({
  question: `Call off ${quoted(nameOf(row))}?`,
  effect: `${ending(row)}Nobody can order it or pay for it any more. No order is cancelled yet.`,
  confirm: "Stop selling",
  isGrave: true,
  run: () => send(row),
});
