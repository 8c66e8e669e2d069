// The presales of a sale: earlier openings for buyers whom the shop has entitled.

import { go, saleAddress } from "../address.js";
import { caller } from "../api.js";
import { now } from "../cluster/watch.js";
import { MAX_PRESALES, MAX_STOCK } from "../limits.js";
import { h } from "../ui/dom.js";
import { Wrong, numberField, option, pair, radios, textField } from "../ui/forms.js";
import { button, notice } from "../ui/parts.js";
import { timeField, zoneField } from "../ui/times.js";
import { fullMoment } from "../ui/zones.js";
import { saveSettings } from "./changes.js";
import { limitField } from "./settings.js";
import { isDraft, nameOf } from "./state.js";

/** @import { Act, Offer, Presale, Sku } from "../types.js" */

/** Outside mode `keys` nobody checks who a buyer is. @param {string} consequence */
export function anyNameOption(consequence) {
  const made = option("Go on without sign-in", `This Holdfast does not check who buyers are, so ${consequence}.`, {});
  made.element.hidden = caller.mode === "keys";
  const read = () => {
    if (caller.mode !== "keys" && !made.control.checked)
      throw new Wrong("Tick “Go on without sign-in”, or have Holdfast set to ask for keys.");
    return caller.mode === "keys" ? {} : { any_name: true };
  };
  return { element: made.element, read };
}

/** Why no presale can be added. @param {Sku} sku */
export function presaleObstacle(sku) {
  const because = (/** @type {string} */ text) => notice("info", h("p", {}, text));
  if ((sku.presales?.length ?? 0) >= MAX_PRESALES) return because(`A sale can have at most ${MAX_PRESALES} presales.`);
  if (sku.opens_at && !isDraft(sku) && Date.parse(sku.opens_at) > now()) return undefined;
  return notice(
    "info",
    h("p", {}, "A presale needs an opening that is still to come."),
    button(saleAddress(sku.sku, "settings"), "Schedule the sale"),
  );
}

/** @param {Offer[]} under all SKUs of the sale @param {string[]} chosen */
function goodsFields(under, chosen) {
  /** @type {[string, string, string][]} */
  const ways = [
    ["all", "All items", "Also those that you add later."],
    ["some", "Only some", "The others wait for the public sale."],
  ];
  const way = radios("What does it sell?", ways, chosen.length > 0 ? "some" : "all");
  const boxes = under.map((one) =>
    option(nameOf(one), one.kind === "sale" ? "With all its items." : one.sku, { value: one.sku, checked: chosen.includes(one.sku) }),
  );
  const list = h("fieldset", {}, h("legend", {}, "Items"), h("div", "options", boxes.map(({ element }) => element)));
  way.watch((value) => {
    list.hidden = value === "all";
  });
  function read() {
    const ticked = way.value() === "all" ? [] : boxes.filter(({ control }) => control.checked).map(({ control }) => control.value);
    if (way.value() === "some" && ticked.length === 0) throw way.wrong("Tick at least one item.");
    // Without the field, the presale keeps its items.
    return ticked.length > 0 || chosen.length > 0 ? ticked : undefined;
  }
  return { elements: under.length > 1 ? [way.element, list] : [], read };
}

/** @param {Sku} sku @param {Offer[]} under all SKUs of the sale @param {Presale} [old] @returns {Act} */
export function editPresale(sku, under, old) {
  const others = sku.presales?.filter((presale) => presale !== old) ?? [];
  const name = textField("Name", {
    value: old?.name,
    readonly: old !== undefined,
    maxlength: 64,
    hint: "As your shop writes it, such as fans.",
  });
  const opens = timeField("Begins", old?.opens_at, { ifPast: "Its buyers can order at once." });
  const closes = timeField("Ends", old?.closes_at, { isOptional: true, ifPast: "The presale is over at once." });
  const hint = "It stops when this many units are taken, by all presales together.";
  const ceiling = numberField("Ceiling", 1, MAX_STOCK, { isOptional: true, value: old?.up_to, hint });
  const limit = limitField("The limit of the sale counts too.", old?.per_buyer_limit);
  const goods = goodsFields(under, old?.goods ?? []);
  const anyName = anyNameOption("anyone who knows the name can order in the presale");
  const opening = sku.opens_at ?? "";
  return {
    question: old ? `Edit the presale ${old.name}` : "Add a presale",
    effect: `It ends at the latest when the sale opens: ${fullMoment(opening)}.`,
    confirm: "Save the presale",
    fields: [
      pair(name, zoneField(opens, closes)),
      pair(opens, closes),
      pair(ceiling, limit),
      ...goods.elements,
      ...(old ? [] : [anyName.element]),
    ],
    run: async () => {
      if (!/^[\w.-]+$/.test(name.text())) throw name.wrong("Use letters from a to z, digits, dots, hyphens and underscores.");
      if (others.some((other) => other.name === name.text())) throw name.wrong("Another presale has this name.");
      const [opens_at, closes_at] = [opens.read() ?? "", closes.read()];
      if (opens_at >= opening) throw opens.wrong("It must begin before the sale opens.");
      if (closes_at && closes_at <= opens_at) throw closes.wrong("It must end after it begins.");
      const bounds = Object.entries({ closes_at, up_to: ceiling.read(), per_buyer_limit: limit.read(), goods: goods.read() });
      const presale = { name: name.text(), opens_at, ...Object.fromEntries(bounds.filter(([, value]) => value)) };
      const presales = old ? sku.presales?.map((other) => (other === old ? presale : other)) : [...others, presale];
      await saveSettings(sku, { presales }, old ? {} : anyName.read());
      go();
      return `The presale ${presale.name} is saved.`;
    },
  };
}

/** @param {Sku} sku @param {Presale} presale @returns {Act} */
export const removePresale = (sku, presale) => ({
  question: `Remove the presale ${presale.name}?`,
  effect: "Its buyers then wait for the opening like everybody else. Their orders stay.",
  confirm: "Remove the presale",
  isGrave: true,
  run: async () => {
    await saveSettings(sku, { presales: sku.presales?.filter((other) => other !== presale) });
    go();
    return `The presale ${presale.name} is removed.`;
  },
});
