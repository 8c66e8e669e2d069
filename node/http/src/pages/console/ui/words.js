// Numbers, durations and seats as people read them.

import { NAMED_SEATS } from "../limits.js";

const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const SMALL = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });

/** @param {number | null} [value] */
export const number = (value) => (value === undefined || value === null ? "–" : (value < 10 ? SMALL : WHOLE).format(value));

/** @param {number} value @param {string} noun */
export const counted = (value, noun) => `${number(value)} ${noun}${number(value) === "1" ? "" : "s"}`;

/** @param {number} [ms] */
export const millis = (ms) => (ms === undefined ? "–" : ms < 1000 ? `${number(ms)} ms` : `${number(ms / 1000)} s`);

/** In the largest unit of which it has two. @param {number} ms */
export function duration(ms) {
  /** @type {[number, string][]} */
  const units = [
    [31_557_600_000, "year"],
    [86_400_000, "day"],
    [3_600_000, "hour"],
    [60_000, "minute"],
  ];
  const [size, name] = units.find(([size]) => ms >= 2 * size || ms === size) ?? [1000, "second"];
  return counted(Math.round(ms / size), name);
}

/** @param {string[]} names */
export const seatsText = (names) =>
  names.slice(0, NAMED_SEATS).join(", ") + (names.length > NAMED_SEATS ? ` and ${number(names.length - NAMED_SEATS)} more` : "");

/** Empty for a hall. Otherwise it begins with a space. @param {import("../types.js").Journey} journey */
export const journeyText = ({ from, to }) => (from ? ` from ${from} to ${to}` : "");

/** Text of a user inside a sentence. @param {string} text */
export const quoted = (text) => `“${text.length > 60 ? `${text.slice(0, 60).replace(/[\ud800-\udbff]$/, "")}…` : text}”`;
