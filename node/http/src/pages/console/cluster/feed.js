// The newest events. Buyers are left out: a console often hangs on a wall.

import { h } from "../ui/dom.js";
import { card } from "../ui/parts.js";
import { counted, number } from "../ui/words.js";
import { clock } from "../ui/zones.js";

/** @import { FeedEvent } from "../types.js" */

const SHOWN = 8;

/** @type {Record<string, [words: string, tone: string]>} */
const KINDS = {
  "order-held": ["held", "held"],
  "order-confirmed": ["sold", "good"],
  "order-released": ["given back", "quiet"],
  "order-reduced": ["given back", "quiet"],
  "order-expired": ["not paid in time", "quiet"],
  "order-cancelled": ["cancelled", "quiet"],
  "order-amended": ["amended", "quiet"],
  "sold-out": ["has no units left", "bad"],
  "back-in-stock": ["has units again", "good"],
  "line-drawn": ["is drawn", "good"],
  "place-served": ["offered to the next in the queue", "quiet"],
};
const ENDS = ["order-released", "order-cancelled"];

/** An overview looks only a little back, so earlier events stay until newer ones replace them. @type {FeedEvent[]} */
let shown = [];

/** @param {FeedEvent} event */
const id = (event) => `${event.index}-${event.position}`;

/** @param {FeedEvent[]} events */
export function recordEvents(events) {
  const all = new Map([...shown, ...events].map((event) => [id(event), event]));
  shown = [...all.values()].sort((a, b) => b.index - a.index || b.position - a.position).slice(0, SHOWN);
}

export function feed() {
  const rows = shown.map((event) => {
    const [text, tone] = sentence(event);
    return h("li", { "data-key": id(event) }, h("span", { "data-tone": tone }, text), h("time", "soft", clock(event.at)));
  });
  return card("Just now", rows.length > 0 ? h("ul", { id: "feed" }, rows) : h("p", "soft", "Orders appear here as they come."));
}

/** @param {FeedEvent} event @returns {[text: string, tone: string]} */
function sentence({ type, order, returned, sku = "", delta, reason, blocked, unblocked }) {
  const seats = blocked ?? unblocked;
  if (seats) return [`${counted(seats.length, "seat")} of ${sku} ${blocked ? "blocked" : "unblocked"}: ${reason}`, "quiet"];
  if (delta) return [`${number(Math.abs(delta))} × ${sku} ${delta > 0 ? "added" : "removed"}: ${reason}`, "quiet"];
  const [words, tone] = order?.replaced_by && ENDS.includes(type) ? ["replaced", "quiet"] : (KINDS[type] ?? [type, "quiet"]);
  const units = (returned ?? order?.lines)?.map((line) => `${line.quantity} × ${line.sku}`).join(", ");
  return [`${units ?? sku} ${words}`, tone];
}
