// The fields for the hours of a sale.

import { h } from "../ui/dom.js";
import { pair, radios } from "../ui/forms.js";
import { timeField, zoneField } from "../ui/times.js";
import { DRAFT, isDraft } from "./state.js";

/** @param {import("../types.js").Settings & {sale?: string}} present */
export function scheduleFields(present) {
  /** @type {[string, string, string][]} */
  const choices = [
    ["draft", "Not yet", "It stays a draft. Nobody can order."],
    ["time", "At a set time", "Until then buyers see a countdown."],
    present.sale ? ["now", "With its sale", "It has no opening of its own."] : ["now", "At once", "Buyers can order when you are done."],
  ];
  const first = isDraft(present) ? "draft" : present.opens_at ? "time" : "now";
  const when = radios("When does it open?", choices.slice(first === "draft" ? 0 : 1), first);
  const opens = timeField("Opens", first === "time" ? present.opens_at : null, { ifPast: "Buyers can order at once." });
  const closes = timeField("Closes", present.closes_at, { isOptional: true, ifPast: "New orders are refused at once." });
  const times = h("div", "stack", pair(zoneField(opens, closes)), pair(opens, closes));
  when.watch((value) => {
    times.hidden = value === "draft";
    opens.element.hidden = value !== "time";
  });

  function read() {
    if (when.value() === "draft") return { opens_at: DRAFT, closes_at: null };
    const [opens_at, closes_at] = [when.value() === "time" ? opens.read() : null, closes.read()];
    if (opens_at && closes_at && closes_at <= opens_at) throw closes.wrong("It must close after it opens.");
    const later = present.presales?.find((presale) => !opens_at || presale.opens_at >= opens_at);
    if (later)
      throw (opens_at ? opens : when).wrong(`The presale ${later.name} needs an opening after its own. Change or remove it first.`);
    return { opens_at, closes_at };
  }

  return { element: h("div", "stack", when.element, times), when, read };
}
