// The title, the hours and the limits of a sale or item, and its deletion.

import { go, saleAddress } from "../address.js";
import { may } from "../api.js";
import { MAX_BUYER_LIMIT, MAX_TITLE_CHARS } from "../limits.js";
import { announce, offer } from "../ui/acts.js";
import { h } from "../ui/dom.js";
import { form, minutesField, numberField, pair, textField } from "../ui/forms.js";
import { guarded } from "../ui/leaving.js";
import { card, notice } from "../ui/parts.js";
import { remove, saveSettings } from "./changes.js";
import { canPostpone } from "./postpone.js";
import { scheduleFields } from "./schedule.js";
import { isIncomplete } from "./state.js";

/** @import { Row, Settings, Sku, Tab } from "../types.js" */

const LATER = "To move the opening, the closing and the presales together, press “Stop sale” at the top, and choose “Postpone”.";

/** @param {string} hint @param {number | null} [value] */
export const limitField = (hint, value) => numberField("Most units for one buyer", 1, MAX_BUYER_LIMIT, { isOptional: true, value, hint });

/** @param {number | undefined} ms @param {boolean} isOptional */
export function holdField(ms, isOptional) {
  const hint = `Unpaid units go back on sale after it. With 0, orders count as sold at once.${isOptional ? " Empty: the usual time." : ""}`;
  return minutesField("Time to pay, in minutes", ms, { isOptional, hint });
}

/** @param {Row} row @param {Sku} sku @returns {Tab} */
export function settingsTab(row, sku) {
  const title = textField("Title", { isOptional: true, value: sku.title, maxlength: MAX_TITLE_CHARS, hint: "Buyers see it." });
  const limit = limitField(row.is_sale ? "Over all items together." : "Held and sold together.", sku.per_buyer_limit);
  const hold = !row.is_sale && holdField(sku.hold_ttl_ms, false);
  const schedule = !isIncomplete(sku) && scheduleFields(sku);
  const unfinished = notice("warn", h("p", {}, "It can be scheduled when it has all its items. Its overview says how to finish it."));
  const cards = [
    card("Schedule", schedule ? schedule.element : unfinished, canPostpone(row) && h("p", "soft", LATER)),
    card("Details", title.element, hold ? pair(limit, hold) : [pair(limit), h("p", "soft", "The time to pay is a setting of each item.")]),
  ];

  const settings = form("Save", cards, async () => {
    /** @type {Settings} */
    const wanted = { ...(schedule ? schedule.read() : {}), title: title.text() || null, per_buyer_limit: limit.read() };
    if (hold) wanted.hold_ttl_ms = hold.read() ?? undefined;
    await saveSettings(sku, wanted);
    announce("The settings are saved.");
    go(saleAddress(sku.sku));
  });

  const obstacle = row.held + row.confirmed > 0 ? "Orders have units of it" : row.waiting !== undefined && "It has a queue";
  const deletion = obstacle
    ? h("p", "soft", `${obstacle}, so it cannot be deleted. You can close it.`)
    : h(
        "div",
        "top",
        h("p", "soft", "No order has units of it."),
        offer("Delete", row.sku, () => remove(row)),
      );
  return { element: h("div", "stack narrow", guarded(settings.element), may("removeSku") && card("Delete", deletion)) };
}
