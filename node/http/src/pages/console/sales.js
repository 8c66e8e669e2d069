// @ts-check
// Each sale as a bar of all its units.

import { offer } from "./acts.js";
import { counted, find, number, rows, say } from "./dom.js";

/** @param {Overview} overview @param {string} searched */
export function drawSales({ skus, matching, now_ms, cluster }, searched) {
  rows(find("#sales"), "#sale", skus, (sale) => sale.sku, (row, sale) => {
    say(find("a", row), sale.title || sale.sku);
    find("a", row).setAttribute("href", `/shop/${encodeURIComponent(sale.sku)}`);
    say(find("code", row), sale.title ? sale.sku : "");
    say(find(".chip", row), ...state(sale, now_ms));
    say(find("b.sold", row), number(sale.confirmed));
    say(find("b.held", row), number(sale.held));
    say(find("b.left", row), number(left(sale)));
    say(find(".queue", row), sale.waiting === undefined ? "" : `${counted(sale.waiting, "buyer")} in line`);
    drawBar(find(".bar", row), sale, cluster.members);
    offer(find(".adjust", row), "Change stock", sale.sku, adjust(sale));
    offer(find(".switch", row), sale.stopped ? "Resume" : "Stop", sale.sku, sale.stopped ? resume(sale) : stop(sale));
    find(".switch", row).hidden = sale.state === "closed" && !sale.stopped;
  });
  const none = searched ? `No sale has “${searched}” in its name or title.` : "Nothing is on sale yet. Start with: holdfast sku create";
  const more = matching > skus.length ? `These ${skus.length} of ${number(matching)} sales changed last. Search for the others.` : "";
  say(find("#more"), matching === 0 ? none : more);
}

/** @param {Sale} sale */
const left = (sale) => sale.stock - sale.held - sale.confirmed;

/** @param {Sale} sale @param {number} now @returns {[text: string, tone: string]} */
function state(sale, now) {
  if (sale.stopped) return ["stopped", "bad"];
  if (sale.state === "closed") return ["over", "quiet"];
  if (sale.awaits_number) return ["the draw needs its number", "warn"];
  if (sale.state === "not_open") return [opening(Date.parse(sale.opens_at ?? ""), now), "quiet"];
  if (left(sale) > 0) return [sale.waiting === undefined ? "on sale" : "sold in turn", "good"];
  return sale.held > 0 ? [`all taken, ${number(sale.held)} may come back`, "warn"] : ["sold out", "quiet"];
}

/** @param {number} at @param {number} now */
function opening(at, now) {
  if (at - now < 3_600_000) return `opens in ${new Date(Math.max(0, at - now)).toISOString().slice(14, 19)}`;
  return `opens ${new Date(at).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" })}`;
}

/** Every member has a part, also an empty one, so that units are seen to move. @param {HTMLElement} bar @param {Sale} sale @param {Member[]} members */
function drawBar(bar, sale, members) {
  const slice = (/** @type {number} */ id) => sale.slices.find(({ node }) => node === id)?.units ?? 0;
  const parts = [
    { kind: "sold", place: "sold", mark: "", units: sale.confirmed },
    { kind: "held", place: "held", mark: "", units: sale.held },
    ...members.map(({ id }) => ({ kind: "slice", place: `at node ${id}`, mark: `${id}`, units: slice(id) })),
    { kind: "pool", place: "in the pool", mark: "", units: sale.pool },
  ].map((part) => ({ ...part, title: `${number(part.units)} ${part.place}` }));
  rows(bar, "#part", parts, (part) => part.place, (element, { kind, title, mark, units }) => {
    const percent = (100 * units) / (sale.stock || 1);
    Object.assign(element, { className: kind, title }).style.width = `${percent}%`;
    say(element, mark && percent >= 15 ? `node ${mark}` : percent >= 4 ? mark : "");
  });
  bar.setAttribute("aria-label", parts.map((part) => part.title).join(", "));
}

/** @param {Sale} sale @param {string} step */
const path = (sale, step) => `/v1/skus/${encodeURIComponent(sale.sku)}/${step}`;

/** @param {Sale} sale @returns {Act} */
const stop = (sale) => ({
  question: `Stop the sale of ${sale.sku}?`,
  effect: `All nodes refuse new orders at once, until you resume it.${sale.held ? ` The ${counted(sale.held, "held unit")} can still be paid.` : ""}`,
  confirm: "Stop the sale",
  done: `The sale of ${sale.sku} is stopped.`,
  path: path(sale, "close"),
});

/** @param {Sale} sale @returns {Act} */
const resume = (sale) => ({
  question: `Resume the sale of ${sale.sku}?`,
  effect: `Buyers can order the ${counted(left(sale), "unit")} left at once, within the hours of the sale.`,
  confirm: "Resume the sale",
  done: `The sale of ${sale.sku} is resumed.`,
  path: path(sale, "open"),
});

/** @param {Sale} sale @returns {Act} */
const adjust = (sale) => ({
  question: `Change the stock of ${sale.sku}`,
  effect: `It has ${counted(sale.stock, "unit")}, with ${number(left(sale))} left. New units join the sale at once. Held and sold ones are never removed.`,
  confirm: "Change the stock",
  done: `The stock of ${sale.sku} is changed.`,
  path: path(sale, "adjustments"),
  adjusts: true,
});
