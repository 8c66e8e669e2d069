// Draws samples as lines. The drawing is 100 by 100 and stretched; labels are HTML, so that they are not.

import { h } from "../ui/dom.js";
import { GAP_MS } from "./rates.js";

/** @import { Sample, Series } from "../types.js" */

export const LONGEST_MS = 300_000;
const SHORTEST_MS = 30_000;
const SVG = "http://www.w3.org/2000/svg";

/** @param {string} title @param {Partial<Record<Series, string>>} names of its series @param {(value: number) => string} format */
export function chartCard(title, names, format) {
  const series = /** @type {Series[]} */ (Object.keys(names));
  const chart = h("div", { class: "chart live", role: "img" });
  const legend = h("p", "legend", series.map((name) => h("span", name, names[name])).reverse());
  return {
    element: h("section", "card", h("div", "top", h("h2", {}, title), legend), chart),
    draw: (/** @type {Sample[]} */ samples, /** @type {number} */ now) => drawChart(chart, samples, now, series, format),
  };
}

/**
 * @param {HTMLElement} chart @param {Sample[]} samples @param {number} now
 * @param {Series[]} series the last one is on top; the others are drawn only if they have something to show
 * @param {(value: number) => string} format
 */
function drawChart(chart, samples, now, series, format) {
  const span = Math.max(SHORTEST_MS, now - (samples[0]?.at ?? now));
  const peak = (/** @type {Series} */ name) => Math.max(0, ...samples.map((sample) => sample[name] ?? 0));
  const top = roundUp(Math.max(4, ...series.map(peak)));
  const svg = drawing();
  for (const name of series.filter((name) => name === series.at(-1) || peak(name) > 0)) {
    for (const run of runs(samples, name)) {
      const points = run.map((sample) => [100 - (100 * (now - sample.at)) / span, 100 - (100 * (sample[name] ?? 0)) / top]);
      const line = `M${points.join("L")}h0`;
      svg.append(path(`area ${name}`, `${line}V100H${points[0][0]}Z`), path(`line ${name}`, line));
    }
  }
  const length = span < 120_000 ? `${Math.round(span / 1000)} s` : `${Math.round(span / 60_000)} min`;
  const scale = [0, 50, 100].map((down) => label("y", down === 100 ? "0" : format(top * (1 - down / 100)), { top: `${down}%` }));
  chart.replaceChildren(svg, ...scale, label("x", `${length} ago`, { left: "0" }), label("x", "now", { right: "0" }));
  chart.setAttribute("aria-label", `Highest in the last ${length}: ${series.map((name) => `${name} ${format(peak(name))}`).join(", ")}`);
}

/** Stretches without a gap: nothing is drawn where nothing was measured. @param {Sample[]} samples @param {Series} name */
function runs(samples, name) {
  const found = /** @type {Sample[][]} */ ([]);
  samples.forEach((sample, place) => {
    if (sample[name] === undefined) return;
    const before = samples[place - 1];
    if (before?.[name] === undefined || sample.at - before.at > GAP_MS) found.push([]);
    found.at(-1)?.push(sample);
  });
  return found;
}

/** An empty grid. */
export function drawing() {
  const svg = document.createElementNS(SVG, "svg");
  svg.setAttribute("viewBox", "0 0 100 100");
  svg.setAttribute("preserveAspectRatio", "none");
  svg.append(path("grid", "M0 0H100M0 50H100M0 100H100"));
  return svg;
}

/** The next round number whose half is round too. @param {number} value */
export function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 3, 4, 6, 8].find((step) => step * power >= value) ?? 10);
}

/** @param {string} classes @param {string} shape */
export function path(classes, shape) {
  const element = document.createElementNS(SVG, "path");
  element.setAttribute("class", classes);
  element.setAttribute("d", shape);
  return element;
}

/** @param {string} className @param {string} textContent @param {Record<string, string>} place */
export function label(className, textContent, place) {
  const element = Object.assign(document.createElement("span"), { className, textContent });
  Object.assign(element.style, place);
  return element;
}
