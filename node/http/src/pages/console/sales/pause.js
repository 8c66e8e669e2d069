// Pauses and resumes a sale, and says on its page that it is paused or called off.

import { saleAddress } from "../address.js";
import { call, exchange, may, skuPath } from "../api.js";
import { now } from "../cluster/watch.js";
import { h } from "../ui/dom.js";
import { option } from "../ui/forms.js";
import { button, notice } from "../ui/parts.js";
import { quoted } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";
import { readSku } from "./changes.js";
import { isDraft, isOver, nameOf } from "./state.js";

/** @import { Act, MovedTime, Row, Sku } from "../types.js" */

/** For each state of an unfinished call-off. @type {Record<string, [sentence: string, action: string] | undefined>} */
const UNFINISHED = {
  undecided: [" Nobody has said what happens to its paid orders, so their buyers get no refund yet.", "Decide"],
  running: [" Its orders are being cancelled.", "Show the progress"],
  stuck: [" Some of its orders cannot be cancelled.", "See why"],
};

/** A sale that is closed or over may still have holds whose time runs. @param {Row} row */
export const canPause = (row) => may("pauseSku") && !row.halt && !isDraft(row) && (row.held > 0 || !(row.stopped || isOver(row)));

/** @param {Row} row @returns {Act} */
export function pause(row) {
  const line =
    row.waiting === undefined
      ? ""
      : ` Buyers keep their places in the queue, and more can join.${row.line === "draw" ? " The raffle keeps its time." : ""}`;
  const closing = row.closes_at && !isOver(row) ? ` It still closes ${fullMoment(row.closes_at)}.` : "";
  return {
    question: `Pause the sale of ${quoted(nameOf(row))}?`,
    effect:
      "Until you resume it, it takes no order and makes no offer. Its holds and offers do not expire, and can still be paid." +
      `${line}${closing} If a closing time or the end of a presale passes meanwhile, you can move it when you resume.`,
    confirm: "Pause the sale",
    run: async () => {
      await call(skuPath(row.sku, "/pause"), { method: "POST" });
      return `The sale of ${quoted(nameOf(row))} is paused.`;
    },
  };
}

/** @param {MovedTime} time */
export const movedText = ({ presale, field, before, after }) =>
  `${presale ? `The presale ${quoted(presale)}` : "It"} ${field === "opens_at" ? "opens" : "closes"} ${fullMoment(after)}` +
  `${before ? ` instead of ${fullMoment(before)}` : ""}.`;

/** @param {string} name @param {MovedTime[]} times of that SKU */
async function moveHours(name, times) {
  /** @type {{body: Sku, etag: string}} */
  const { body: sku, etag } = await exchange(skuPath(name));
  /** @param {Record<string, unknown>} old @param {string} [presale] */
  const changes = (old, presale) =>
    Object.fromEntries(times.filter((time) => time.presale === presale && old[time.field]).map((time) => [time.field, time.after]));
  const presales = sku.presales?.map((presale) => ({ ...presale, ...changes(presale, presale.name) }));
  await call(skuPath(name), { method: "PATCH", body: { ...changes(sku), presales }, headers: { "If-Match": etag } });
}

/** @param {Row} row @returns {Promise<Act>} */
export async function resume(row) {
  const { overrun = [] } = await readSku(row.sku);
  const choices = [...new Set(overrun.map(({ sku }) => sku))].map((name) => {
    const times = overrun.filter(({ sku }) => sku === name);
    return { name, times, ...option(`Give ${quoted(name)} the time of the pause back`, times.map(movedText).join(" "), {}) };
  });
  const passed = choices.length > 0 ? " A closing time or the end of a presale has passed during the pause. You can move it now." : "";
  const sells = row.halt?.stays_closed
    ? "It is also closed, so it sells again only when you reopen it."
    : isOver(row)
      ? "Its closing time has passed, so it takes no new orders."
      : `${row.waiting === undefined ? "Buyers can order" : "The queue makes offers"} again at once, within the hours of the sale.`;
  const opening = row.opens_at && !isDraft(row) && Date.parse(row.opens_at) > now() && fullMoment(row.opens_at);
  const moved = overrun.find(({ sku, presale, field }) => sku === row.sku && !presale && field === "opens_at");
  const opens =
    (opening ? ` It opens ${opening}.` : "") + (moved ? ` If you give it the time back, it opens ${fullMoment(moved.after)}.` : "");
  return {
    question: `Resume the sale of ${quoted(nameOf(row))}?`,
    effect: `${sells} Each hold and offer goes on with the time that it had left.${passed}${opens}`,
    confirm: "Resume the sale",
    fields: choices.map(({ element }) => element),
    run: async () => {
      for (const { name, times } of choices.filter(({ control }) => control.checked)) await moveHours(name, times);
      await call(skuPath(row.sku, "/resume"), { method: "POST" });
      return `The pause of ${quoted(nameOf(row))} has ended.`;
    },
  };
}

/** @param {Row} row @param {string} part of the address that names the tab */
export function haltNotice({ sku, halt, call_off }, part) {
  if (!halt || (halt.kind === "called_off" && halt.sku === sku && part === "call-off")) return undefined;
  const [isOwn, since] = [halt.sku === sku, fullMoment(halt.since)];
  const above = !isOwn && button(saleAddress(halt.sku), "Go to its sale");
  if (halt.kind === "called_off") {
    const [unfinished, action] = UNFINISHED[call_off ?? ""] ?? ["", "Show the refunds"];
    const refunds = may("callOffSku") && button(saleAddress(sku, "call-off"), action);
    const text = `${isOwn ? "It" : "Its sale"} was called off ${since}. Nobody can order, join a queue or pay a hold.${unfinished}`;
    return notice("bad", h("p", {}, text), above || refunds);
  }
  const text = `${isOwn ? "It" : "Its sale"} has been paused since ${since}${halt.stays_closed ? ", and is also closed" : ""}.`;
  return notice("warn", h("p", {}, `${text} Nobody can order. Holds do not expire, and can be paid.`), above);
}
