// Amounts of money, and the fields in which staff state them. Holdfast knows no currency, so they are whole numbers of the smallest unit.

import { MAX_AMOUNT } from "../limits.js";
import { h } from "../ui/dom.js";
import { numberField } from "../ui/forms.js";
import { number } from "../ui/words.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { Lines, Order, Price } from "../types.js" */

export const UNIT = "Amounts are in cents, or whatever your smallest unit of money is.";

/** @type {Record<string, string>} */
export const METHODS = { cash: "Cash", card: "Card terminal", transfer: "Bank transfer", other: "Something else" };

/** @param {string} method */
export const methodText = (method) => METHODS[method] ?? method;

/** What an order says that its lines cost. @param {Order} order @returns {Price[] | undefined} */
export const pricesOf = ({ value, paid }) => value ?? paid?.lines;

/** @param {string} label @param {import("../ui/forms.js").Options} options */
export const amountField = (label, options) => numberField(label, 0, MAX_AMOUNT, options);

/**
 * A field for the price of each line, filled from the `known` prices. Optional ones are given for all lines or for none.
 * @param {Lines} lines @param {Price[]} known @param {Catalog} items @param {boolean} isOptional
 */
export function priceFields(lines, known, items, isOptional) {
  const fields = lines.map(({ sku, quantity }) => {
    const price = known.find((line) => line.sku === sku);
    // As in a refund record, the last unit has the remainder.
    const value = price && Math.floor(price.amount / price.quantity) * quantity + (price.amount % price.quantity);
    return amountField(`Price of ${number(quantity)} × ${items.shortName(sku)}, in cents`, { value, isOptional });
  });

  /** @returns {Price[] | undefined} */
  function read() {
    const amounts = fields.map((field) => field.read());
    if (amounts.every((amount) => amount === null)) return undefined;
    if (amounts.includes(null)) throw fields[amounts.indexOf(null)].wrong("Enter the price of every item, or of none.");
    return lines.map(({ sku, quantity }, place) => ({ sku, quantity, amount: amounts[place] ?? 0 }));
  }
  const hint = h("p", "hint", `${UNIT} Write 1250 for 12.50.`);
  return { element: h("div", "stack", ...fields.map(({ element }) => element), hint), read };
}
