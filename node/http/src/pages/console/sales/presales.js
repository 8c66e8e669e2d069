// The presales of a sale: earlier openings for buyers whom the shop has entitled.

import { go, saleAddress } from "../address.js";
import { caller, may } from "../api.js";
import { now } from "../cluster/watch.js";
import { MAX_PRESALES, MAX_STOCK } from "../limits.js";
import { offer } from "../ui/acts.js";
import { h, patch } from "../ui/dom.js";
import { Wrong, numberField, option, pair, textField } from "../ui/forms.js";
import { amount, button, card, chip, notice, table, unseenHeading } from "../ui/parts.js";
import { timeField, zoneField } from "../ui/times.js";
import { fullMoment, moment, zoneName } from "../ui/zones.js";
import { saveSettings } from "./changes.js";
import { limitField } from "./settings.js";
import { isDraft } from "./state.js";

/** @import { Act, Presale, Row, Sku, Tab } from "../types.js" */

const ABOUT = "A presale lets chosen buyers order before the opening, from the same stock. Your shop names the presale when they sign in.";

export const BESIDE_LINE =
  "Buyers can join the queue or raffle during a presale, and get the rest from the opening on. Orders in a presale skip the queue. " +
  "Once somebody has joined, the presales can end later only if you postpone the whole sale.";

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

/** @param {Row} _ @param {Sku} sku @returns {Tab} */
export function presalesTab(_, sku) {
  const element = h("div", "narrow");
  const presales = sku.presales ?? [];

  /** @param {Row} row */
  function refresh(row) {
    const rows = presales.map((presale) => {
      const ends = [presale.closes_at, sku.opens_at].flatMap((time) => time ?? []).sort()[0];
      const state =
        Date.parse(ends) <= now()
          ? chip("over", "quiet")
          : Date.parse(presale.opens_at) > now()
            ? chip("to come", "info")
            : chip("begun", "good");
      const buttons = [offer("Edit", presale.name, () => edit(sku, presale)), offer("Remove", presale.name, () => remove(sku, presale))];
      return h(
        "tr",
        { "data-key": presale.name },
        h("th", { scope: "row" }, presale.name, h("p", "soft", `${moment(presale.opens_at)} to ${moment(ends)}`)),
        h("td", "wide", state),
        [amount("ceiling", presale.up_to ?? "none"), amount("per buyer", presale.per_buyer_limit ?? "any")],
        may("patchSku") && h("td", "actions", h("div", "buttons", buttons)),
      );
    });
    const headings = ["Presale", "State", "Ceiling#", "Per buyer#", ...(may("patchSku") ? [unseenHeading("Actions")] : [])];
    const list =
      rows.length > 0
        ? [table("Presales", headings, rows) || "", h("p", "soft", `Times are in ${zoneName()}.`)]
        : h("p", {}, "This sale has no presale.");
    patch(
      element,
      card(
        "Presales",
        h("p", "soft", ABOUT, row.line && ` ${BESIDE_LINE}`),
        list,
        may("patchSku") &&
          (obstacle(sku) ??
            h(
              "div",
              {},
              offer("Add a presale", "", () => edit(sku)),
            )),
      ),
    );
  }

  return { element, refresh };
}

/** Why no presale can be added. @param {Sku} sku */
function obstacle(sku) {
  const because = (/** @type {string} */ text) => notice("info", h("p", {}, text));
  if ((sku.presales?.length ?? 0) >= MAX_PRESALES) return because(`A sale can have at most ${MAX_PRESALES} presales.`);
  if (sku.opens_at && !isDraft(sku) && Date.parse(sku.opens_at) > now()) return undefined;
  return notice(
    "info",
    h("p", {}, "A presale needs an opening that is still to come."),
    button(saleAddress(sku.sku, "settings"), "Schedule the sale"),
  );
}

/** @param {Sku} sku @param {Presale} [old] @returns {Act} */
function edit(sku, old) {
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
  const anyName = anyNameOption("anyone who knows the name can order in the presale");
  const opening = sku.opens_at ?? "";
  return {
    question: old ? `Edit the presale ${old.name}` : "Add a presale",
    effect: `It ends at the latest when the sale opens: ${fullMoment(opening)}.`,
    confirm: "Save the presale",
    fields: [pair(name, zoneField(opens, closes)), pair(opens, closes), pair(ceiling, limit), ...(old ? [] : [anyName.element])],
    run: async () => {
      if (!/^[\w.-]+$/.test(name.text())) throw name.wrong("Use letters from a to z, digits, dots, hyphens and underscores.");
      if (others.some((other) => other.name === name.text())) throw name.wrong("Another presale has this name.");
      const [opens_at, closes_at] = [opens.read() ?? "", closes.read()];
      if (opens_at >= opening) throw opens.wrong("It must begin before the sale opens.");
      if (closes_at && closes_at <= opens_at) throw closes.wrong("It must end after it begins.");
      const bounds = Object.entries({ closes_at, up_to: ceiling.read(), per_buyer_limit: limit.read() }).filter(([, value]) => value);
      const presale = { name: name.text(), opens_at, ...Object.fromEntries(bounds) };
      const presales = old ? sku.presales?.map((other) => (other === old ? presale : other)) : [...others, presale];
      await saveSettings(sku, { presales }, old ? {} : anyName.read());
      go();
      return `The presale ${presale.name} is saved.`;
    },
  };
}

/** @param {Sku} sku @param {Presale} presale @returns {Act} */
const remove = (sku, presale) => ({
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
