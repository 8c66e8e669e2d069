// Draws how many units were sold by each time, as stairs.

import { drawing, label, path, roundUp } from "../cluster/chart.js";
import { h } from "../ui/dom.js";
import { counted, duration, number } from "../ui/words.js";
import { moment } from "../ui/zones.js";

/** @import { Report, ReportItem, Step } from "../types.js" */
/** @typedef {[start: number, end: number]} Span */

/** The chart goes on after the peak for as long as the sale took to reach it, and at least for this time. */
const DRAWN_AFTER_PEAK_MS = 60_000;

const timeOf = (/** @type {Step} */ { at }) => Date.parse(at);

/**
 * The time axis that all items share. It leaves out steps long after the peak: one late refund would squeeze the sale into a corner.
 * @param {Report} report @returns {Span}
 */
function spanOf({ total: { timeline }, step_ms }) {
  const most = Math.max(...timeline.map(({ sold }) => sold));
  const [start, peak] = [timeline[0], timeline.find(({ sold }) => sold === most) ?? timeline[0]].map(timeOf);
  const near = timeline.map(timeOf).filter((at) => at <= peak + Math.max(peak - start, DRAWN_AFTER_PEAK_MS));
  return [start, Math.max(...near) + step_ms];
}

/** The rush, if the chart of the whole sale is too coarse for it. `isMain`: it has a tenth of the sales. @param {Report} report */
export function rushOf(report) {
  if (!report.rush) return undefined;
  const { step_ms, sold_before, timeline } = report.rush;
  const [first, last, [start, end]] = [timeline[0], timeline[timeline.length - 1], spanOf(report)];
  const [length, units] = [timeOf(last) + step_ms - timeOf(first), last.sold - sold_before];
  if (4 * length > end - start) return undefined;
  const about = `${counted(units, "unit")} in ${duration(length)}`;
  /** @type {Span} */
  const span = [timeOf(first) - step_ms, timeOf(last) + step_ms];
  const chart = () => [stairs(span, timeline, sold_before, report.total.sold_out_at), h("p", "soft", `The busiest time: ${about}.`)];
  return { isMain: timeline.length > 1 && 10 * units >= report.total.sold, chart };
}

/** @param {Report} report @param {ReportItem} item */
export function salesChart(report, { timeline, sold, sold_out_at }) {
  if (timeline.length === 0) return h("p", "soft", "Nothing is sold yet.");
  const span = spanOf(report);
  const shown = timeline.filter((step) => timeOf(step) < span[1]);
  const later = `The chart leaves out what happened long after the peak. Sold now: ${counted(sold, "unit")}.`;
  return [stairs(span, shown, 0, sold_out_at), shown.length < timeline.length && h("p", "soft", later)];
}

/** @param {Span} span @param {Step[]} steps @param {number} before the units at the start @param {string} [soldOutAt] */
function stairs([start, end], steps, before, soldOutAt) {
  const values = [before, ...steps.map(({ sold }) => sold)];
  const bottom = Math.min(...values);
  const height = roundUp(Math.max(4, Math.max(...values) - bottom));
  const across = (/** @type {string} */ at) => (100 * (Date.parse(at) - start)) / (end - start);
  const down = (/** @type {number} */ sold) => 100 - (100 * (sold - bottom)) / height;
  const line = `M0 ${down(before)}${steps.map(({ at, sold }) => `H${across(at)}V${down(sold)}`).join("")}H100`;
  const svg = drawing();
  svg.append(path("area sold", `${line}V100H0Z`), path("line sold", line));
  const marks = [];
  const out = soldOutAt ? across(soldOutAt) : -1;
  if (out >= 0 && out <= 100) {
    svg.append(path("mark", `M${out} 0V100`));
    marks.push(label("above", "sold out", out < 50 ? { left: `${out}%` } : { right: `${100 - out}%` }));
  }
  const scale = [0, 50, 100].map((at) => label("y", number(bottom + height * (1 - at / 100)), { top: `${at}%` }));
  const [from, [day, time]] = [moment(start), moment(end).split(", ")];
  const to = from.startsWith(day) ? time : `${day}, ${time}`;
  const about = `Units sold from ${from} to ${to}: ${number(values.at(-1))} in the end`;
  const ends = [label("x", from, { left: "0" }), label("x", to, { right: "0" })];
  return h("div", { class: "chart tall", role: "img", "aria-label": about }, svg, scale, ends, marks);
}
