// @ts-check
// The newest events. Buyers are left out: a console often hangs on a wall.

import { clock, find, number, rows, say } from "./dom.js";

const SHOWN = 8;

/** @type {Record<string, [words: string, tone: string]>} */
const KINDS = {
  "order-held": ["held", "held"],
  "order-confirmed": ["sold", "good"],
  "order-released": ["given back", "quiet"],
  "order-reduced": ["given back", "quiet"],
  "order-expired": ["not paid in time", "quiet"],
  "order-cancelled": ["cancelled", "quiet"],
  "sold-out": ["has no units left", "bad"],
  "back-in-stock": ["has units again", "good"],
  "line-drawn": ["is drawn", "good"],
  "place-served": ["offered to the next in line", "quiet"],
};

/** An overview looks only a little back, so earlier events stay until newer ones replace them. @type {FeedEvent[]} */
let shown = [];

/** @param {FeedEvent} event */
const id = (event) => `${event.index}-${event.position}`;

/** @param {Overview} overview */
export function drawFeed({ events }) {
  const all = new Map([...shown, ...events].map((event) => [id(event), event]));
  shown = [...all.values()].sort((a, b) => b.index - a.index || b.position - a.position).slice(0, SHOWN);
  rows(find("#feed"), "#event", shown, id, (row, event) => {
    say(find("span", row), ...sentence(event));
    say(find("time", row), clock(event.at));
  });
  find("#quiet").hidden = shown.length > 0;
}

/** @param {FeedEvent} event @returns {[text: string, tone: string]} */
function sentence({ type, order, returned, sku = "", delta, reason }) {
  if (delta) return [`${number(Math.abs(delta))} × ${sku} ${delta > 0 ? "added" : "removed"}: ${reason}`, "quiet"];
  const [words, tone] = KINDS[type] ?? [type, "quiet"];
  const units = (returned ?? order?.lines)?.map((line) => `${line.quantity} × ${line.sku}`).join(", ");
  return [`${units ?? sku} ${words}`, tone];
}
