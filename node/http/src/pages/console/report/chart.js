// Draws how many units were sold by each time, as stairs.

import { drawing, label, path, roundUp } from "../cluster/chart.js";
import { h } from "../ui/dom.js";
import { number } from "../ui/words.js";
import { moment } from "../ui/zones.js";

/** @import { Report, ReportItem } from "../types.js" */

/** All items share the time axis of the whole sale. @param {Report} report @param {ReportItem} item */
export function salesChart({ total, items, step_ms }, { timeline, sold, sold_out_at }) {
  if (timeline.length === 0) return h("p", "soft", "Nothing is sold yet.");
  const times = [total, ...items].flatMap((one) => one.timeline.map(({ at }) => Date.parse(at)));
  const [start, end] = [times.reduce((a, b) => Math.min(a, b)), times.reduce((a, b) => Math.max(a, b)) + step_ms];
  const top = roundUp(Math.max(4, ...timeline.map((point) => point.sold)));
  const across = (/** @type {string} */ at) => Math.min(100, Math.max(0, (100 * (Date.parse(at) - start)) / (end - start)));
  const line = `M0 100${timeline.map((point) => `H${across(point.at)}V${100 - (100 * point.sold) / top}`).join("")}H100`;
  const svg = drawing();
  svg.append(path("area sold", `${line}V100Z`), path("line sold", line));
  const marks = [];
  if (sold_out_at) {
    const at = across(sold_out_at);
    svg.append(path("mark", `M${at} 0V100`));
    marks.push(label("above", "sold out", at < 50 ? { left: `${at}%` } : { right: `${100 - at}%` }));
  }
  const scale = [0, 50, 100].map((down) => label("y", number(top * (1 - down / 100)), { top: `${down}%` }));
  const [from, [day, time]] = [moment(start), moment(end).split(", ")];
  const to = from.startsWith(day) ? time : `${day}, ${time}`;
  const about = `Units sold from ${from} to ${to}: ${number(sold)} in the end`;
  const ends = [label("x", from, { left: "0" }), label("x", to, { right: "0" })];
  return h("div", { class: "chart tall", role: "img", "aria-label": about }, svg, scale, ends, marks);
}
