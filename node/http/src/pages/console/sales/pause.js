// Pauses and resumes a sale, and says on its page that it is paused or called off.

import { saleAddress } from "../address.js";
import { call, may, skuPath } from "../api.js";
import { needsLevel, raisesLevel } from "../level.js";
import { offer } from "../ui/acts.js";
import { h } from "../ui/dom.js";
import { button, notice } from "../ui/parts.js";
import { quoted } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";
import { isDraft, isOver, nameOf, ownHalt } from "./state.js";

/** @import { Act, Row } from "../types.js" */

/** A sale that is closed or over may still have holds whose time runs. @param {Row} row */
export const canPause = (row) => may("pauseSku") && !row.halt && !isDraft(row) && (row.held > 0 || !(row.stopped || isOver(row)));

/** @param {Row} row */
export function pauseButton(row) {
  const isPaused = ownHalt(row) === "paused";
  if (!(isPaused ? may("resumeSku") : canPause(row))) return false;
  const made = isPaused ? offer("Resume sale", row.sku, () => resume(row)) : offer("Pause sale", row.sku, () => pause(row));
  made.dataset.key = "pause";
  return made;
}

/** @param {Row} row @returns {Act} */
function pause(row) {
  const line =
    row.waiting === undefined
      ? ""
      : ` Buyers keep their places in the line, and more can join.${row.line === "draw" ? " The draw keeps its time." : ""}`;
  const closing = row.closes_at && !isOver(row) ? ` It still closes ${fullMoment(row.closes_at)}.` : "";
  const instead = " Until then you can close the sale. That stops orders too, but holds and offers still expire.";
  return {
    question: `Pause the sale of ${quoted(nameOf(row))}?`,
    effect:
      "Until you resume it, it takes no order and makes no offer. Its holds and offers do not expire, and can still be paid." +
      `${line}${closing}${raisesLevel()}`,
    confirm: "Pause the sale",
    run: async () => {
      await call(skuPath(row.sku, "/pause"), { method: "POST" }).catch(needsLevel(instead));
      return `The sale of ${quoted(nameOf(row))} is paused.`;
    },
  };
}

/** @param {Row} row @returns {Act} */
function resume(row) {
  const sells = row.halt?.stays_closed
    ? "It is also closed, so it sells again only when you reopen it."
    : isOver(row)
      ? "Its closing time has passed, so it takes no new orders."
      : `${row.waiting === undefined ? "Buyers can order" : "The line makes offers"} again at once, within the hours of the sale.`;
  return {
    question: `Resume the sale of ${quoted(nameOf(row))}?`,
    effect: `${sells} Each hold and offer goes on with the time that it had left.`,
    confirm: "Resume the sale",
    run: () => call(skuPath(row.sku, "/resume"), { method: "POST" }).then(() => `The pause of ${quoted(nameOf(row))} has ended.`),
  };
}

/** @param {Row} row @param {string} part of the address that names the tab */
export function haltNotice({ sku, halt }, part) {
  if (!halt || (halt.kind === "called_off" && halt.sku === sku && part === "call-off")) return undefined;
  const [isOwn, since] = [halt.sku === sku, fullMoment(halt.since)];
  const above = !isOwn && button(saleAddress(halt.sku), "Go to its sale");
  if (halt.kind === "called_off") {
    const refunds = may("cancelOrder") && button(saleAddress(sku, "call-off"), "Show the refunds");
    const text = `${isOwn ? "It" : "Its sale"} was called off ${since}. Nobody can order, join a line or pay a hold.`;
    return notice("bad", h("p", {}, text), above || refunds);
  }
  const text = `${isOwn ? "It" : "Its sale"} has been paused since ${since}${halt.stays_closed ? ", and is also closed" : ""}.`;
  return notice("warn", h("p", {}, `${text} Nobody can order. Holds do not expire, and can be paid.`), above);
}
