// What an order costs. The shop writes its prices as texts, so the page adds up only those that it cannot misread.

/** @typedef {{price: string, quantity: number}} Priced */

/** A number with a short currency before it or after it, such as `€59`, `1.234,50 €` or `CHF 20.00`. */
const PRICE = /^([^\d\s/]{1,3}\s?)?([1-9]\d{0,2}(?:([.,'’\s])\d{3})+|\d+)(?:([.,])(\d\d))?(\s?[^\d\s/]{1,3})?$/;

/** Such as "2 × €59 + 1 × €29". Empty if a price is missing. @param {Priced[]} parts */
export function amountText(parts) {
  const units = new Map();
  for (const { price, quantity } of parts) units.set(price, quantity + (units.get(price) ?? 0));
  return units.has("") ? "" : [...units].map(([price, count]) => (count > 1 || units.size > 1 ? `${count} × ${price}` : price)).join(" + ");
}

/** The sum, written like the prices. Empty unless all are plain amounts of one currency. @param {Priced[]} parts */
export function totalText(parts) {
  let [cents, form, group, point] = [0, "", "", ""];
  for (const { price, quantity } of parts) {
    const [, before = "", whole, thousands, comma, fraction = 0, after = ""] = PRICE.exec(price) ?? [];
    if (!whole || (before && after) || (form && form !== `${before}0${after}`)) return "";
    cents += quantity * (100 * Number(whole.replace(/\D/g, "")) + Number(fraction));
    [form, group, point] = [`${before}0${after}`, thousands ?? group, comma ?? point];
  }
  const digits = String(cents).padStart(3, "0");
  return form.replace("0", digits.slice(0, -2).replace(/\B(?=(\d{3})+$)/g, group) + (point && point + digits.slice(-2)));
}
