// The parts of a sale's report, other than its chart.

import { orderLink } from "../orders/links.js";
import { nameOf } from "../sales/state.js";
import { h } from "../ui/dom.js";
import { amount, card, facts, table } from "../ui/parts.js";
import { counted, duration, number } from "../ui/words.js";
import { moment } from "../ui/zones.js";

/** @import { Report } from "../types.js" */
/** @typedef {(sku: string) => string} Namer */

/** @type {Record<string, string>} */
const REASONS = {
  "sold-out": "sold out",
  "insufficient-stock": "too few left",
  "buyer-limit": "over the limit per buyer",
  "not-open": "before the opening",
  closed: "the sale was closed",
  "in-line": "others waited in the queue",
  "presale-full": "the presale was full",
  "seat-taken": "the seat was taken",
  "not-together": "no seats side by side",
};

const CHANNELS = new Map([
  ["line", "Queue or raffle"],
  ["moved", "Moved from another sale"],
  ["box_office", "Box office"],
  ["import", "Imported"],
]);

/** The reasons that the cluster writes itself, in the console's words. */
const OWN_REASONS = new Map([
  ["house seats sold", "unblocked to be sold as house seats"],
  ["returned and not restocked", "returned and kept off sale"],
]);

/** @param {import("../ui/dom.js").Child[]} children */
const rowHead = (...children) => h("th", { scope: "row" }, ...children);

/** @param {number} value */
const signed = (value) => `${value < 0 ? "−" : value > 0 ? "+" : ""}${number(Math.abs(value))}`;

/** Numbers with their share of the sum. @param {[name: string, value: number][]} all */
function shares(all) {
  const sum = all.reduce((sum, [, value]) => sum + value, 0) || 1;
  const rows = all.map(([name, value]) => {
    const figure = h("span", {}, h("b", {}, number(value)), h("span", "soft", ` · ${Math.round((100 * value) / sum)} %`));
    const bar = h("div", "bar", h("i", { class: "sold", style: `width: ${(100 * value) / sum}%` }));
    return h("li", {}, h("p", "top", h("bdi", {}, name), figure), bar);
  });
  return h("ul", "shares", rows);
}

/** @param {Report} report @param {Namer} name */
export function itemsCard({ items }, name) {
  const hasChanges = items.some(({ changed }) => changed);
  const rows = items.map((item) => {
    const { sku, retired, sold, held, returned, changed = 0, sold_out_at, last_sold_out_at } = item;
    const first = sold_out_at ? [h("span", "on-phone soft", "sold out "), moment(sold_out_at, true)] : h("span", "on-desk", "–");
    return h(
      "tr",
      {},
      rowHead(h("bdi", {}, retired ? nameOf(item) : name(sku)), retired && h("p", "soft", "retired")),
      h("td", "wide", first, last_sold_out_at && h("p", "soft", `last time ${moment(last_sold_out_at, true)}`)),
      [amount("sold", sold), amount("held", held), amount("returned", returned), hasChanges && amount("by changes", signed(changed))],
    );
  });
  const headings = ["Item", "First sold out", "Sold#", "Held#", "Returned#", ...(hasChanges ? ["By changes#"] : [])];
  return card("Items", table("Items", headings, rows) || h("p", "soft", "It has none."));
}

/** @param {Report} report */
export function holdsCard({ holds }) {
  if (holds.placed === 0) return undefined;
  /** @type {[string, number][]} */
  const fates = [
    ["Paid", holds.paid],
    ["Not paid in time", holds.expired],
    ["Given back unpaid", holds.released],
    ["Replaced by another cart", holds.replaced],
    ["Still held", holds.open],
  ];
  const late = holds.paid_late > 0 && h("p", "soft", `${number(holds.paid_late)} of the payments came after the time to pay.`);
  const bars = shares(fates.filter(([, orders], at) => orders > 0 || at < 3));
  return card(`What became of ${counted(holds.placed, "held order")}`, bars, late);
}

/** @param {Report} report */
export function paymentCard({ payment }) {
  if (!payment) return undefined;
  const { median_ms, p90_ms, longest_ms, spread } = payment;
  if (longest_ms <= 1000) return card("How long payment took", h("p", "soft", "All were paid within a second."));
  const time = (/** @type {number} */ ms) => duration(Math.max(ms, 1000));
  const text = `Half were paid within ${time(median_ms)}, and nine in ten within ${time(p90_ms)}. The longest took ${time(longest_ms)}.`;
  const used = spread.filter((_, at) => spread.slice(at).some(({ orders }) => orders > 0));
  const range = (from = 0, to = 0) => (!from ? `Up to ${duration(to)}` : to ? `${duration(from)} to ${duration(to)}` : "Longer");
  const bars = shares(used.map(({ up_to_ms, orders }, at) => [range(used[at - 1]?.up_to_ms, up_to_ms), orders]));
  return card("How long payment took", h("p", "soft", text), bars);
}

/** @param {Report} report */
export function channelsCard({ channels, total: { sold, returned, changed = 0 } }) {
  if (channels.length === 0) return undefined;
  const bars = channels.map(({ channel, presale, orders, units }) => {
    const name = channel === "presale" ? `Presale ${presale ?? ""}` : (CHANNELS.get(channel) ?? "Public sale");
    return /** @type {[string, number]} */ ([`${name}, ${counted(orders, "order")}`, units]);
  });
  const sum = facts(
    ["Paid", counted(channels.reduce((sum, { units }) => sum + units, 0), "unit")],
    ["Returned", signed(-returned)],
    ["By changes", signed(changed)],
    ["Sold now", counted(sold, "unit")],
  );
  return card("Where the units were sold", shares(bars), (returned > 0 || changed !== 0) && sum);
}

/** @param {Report} report */
export function lineCard({ line }) {
  if (!line) return undefined;
  const numbers = facts(
    ["Joined", number(line.joined)],
    ["In the raffle", line.drawn !== undefined && `${number(line.drawn)}${line.drawn_at ? `, on ${moment(line.drawn_at)}` : ""}`],
    ["Got an offer", number(line.served)],
    ["Paid it", number(line.paid)],
    ["Let it expire", number(line.expired)],
    ["Gave it back", number(line.released)],
    ["Left without an offer", line.joined > 0 && number(Math.max(0, line.joined - line.served - line.waiting))],
    ["Still waiting", number(line.waiting)],
  );
  return card("The queue", numbers);
}

/** @param {Report} report @param {Namer} name */
export function refusalsCard({ turned_away: { node, since, counts } }, name) {
  const scope =
    `Only the requests to node ${node} since it started, on ${moment(since)}. Each other node counts its own. ` +
    "A buyer who tries again counts again.";
  const rows = counts.map(({ sku, reason, requests }) =>
    h("tr", {}, rowHead(h("bdi", {}, name(sku))), h("td", "wide", REASONS[reason] ?? reason), amount("requests", requests)),
  );
  return card("Turned away", h("p", "soft", scope), table("Turned away", ["Item", "Why", "Requests#"], rows) || h("p", {}, "None."));
}

/** @param {Report} report @param {Namer} name */
export function adjustmentsCard({ adjustments, adjustments_left_out }, name) {
  if (adjustments.length === 0) return undefined;
  const rows = [...adjustments].reverse().map(({ at, sku, delta, reason, reference = "" }) => {
    const source = /^[0-9a-z]{26}$/.test(reference) ? orderLink(reference) : h("bdi", {}, reference);
    const cells = [[h("bdi", {}, OWN_REASONS.get(reason) ?? reason), h("p", "soft", source)], moment(at, true)].map((cell) => h("td", "wide", cell));
    return h("tr", {}, rowHead(h("bdi", {}, name(sku))), cells, amount("units", signed(delta)));
  });
  const more = adjustments_left_out > 0 && h("p", "soft", `And ${counted(adjustments_left_out, "older change")}.`);
  return card("Changes of stock and seats", table("Changes of stock and seats", ["Item", "Reason", "When", "Units#"], rows), more);
}
