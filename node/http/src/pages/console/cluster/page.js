// The page of the cluster: alarms, rates, the nodes, and at which node the units are.

import { parameters, saleAddress } from "../address.js";
import { leftText, nameOf } from "../sales/state.js";
import { readTable, searchBox } from "../sales/table.js";
import { h, patch } from "../ui/dom.js";
import { card, figures, heading, link } from "../ui/parts.js";
import { millis, number } from "../ui/words.js";
import { clock, moment } from "../ui/zones.js";
import { chartCard } from "./chart.js";
import { feed } from "./feed.js";
import { nodes } from "./nodes.js";
import { outageNotice } from "./summary.js";
import { live, now } from "./watch.js";

/** @import { Member, Row, View } from "../types.js" */

const SKUS_SHOWN = 10;

/** @returns {View} */
export function clusterView() {
  const [top, side, units] = [h("div", "stack live"), h("div", "stack live"), h("div", { id: "units", class: "live" })];
  const rates = chartCard("Orders a second", { failed: "told to retry", refused: "refused", accepted: "accepted" }, number);
  const times = chartCard("Time to commit", { slowest: "slowest of 100", typical: "typical" }, millis);
  const search = searchBox("Find a SKU");
  const kinds = Object.entries({ sold: "sold", held: "held", slice: "for sale at a node", pool: "in the pool" });
  const legend = h(
    "p",
    "legend",
    kinds.map(([kind, text]) => h("span", kind, text)),
  );
  const where = h("section", "card stack", h("div", "top", h("h2", {}, "Where the units are"), search.element), legend, units);

  async function refresh() {
    const { overview, sample, samples } = live;
    if (!overview) return;
    const { cluster, alarms, health, held, now_ms } = overview;
    const gaps = health.lost.filter((gap) => gap.accepted_at).map((gap) => ` The history of index ${gap.from} to ${gap.through} is lost.`);
    const begin = health.history_begin ? ` History begins on ${moment(health.history_begin.at)}. Older orders were dropped.` : "";
    const history = begin + gaps.join("");
    const filling = health.capacities.filter((capacity) => capacity.warning && !capacity.alarm);
    const warnings = [...filling.map(({ warning, way_out }) => `${warning}. To make room, ${way_out}`), ...(health.warnings ?? [])];
    patch(
      top,
      heading("Cluster", { below: `The machines that sell, as node ${cluster.node} saw them at ${clock(now_ms)}.${history}` }),
      alarms.length > 0 &&
        h(
          "ul",
          { id: "alarms", class: "notice", "data-tone": "bad" },
          alarms.map((alarm) => h("li", {}, alarm)),
        ),
      warnings.length > 0 &&
        h(
          "ul",
          { id: "warnings", class: "notice", "data-tone": "warn" },
          warnings.map((warning) => h("li", {}, warning)),
        ),
      outageNotice(),
      figures(
        [number(sample?.accepted), "orders a second", "accepted"],
        [number(sample?.refused), sample?.reason ? `refused, mostly ${sample.reason.replaceAll("-", " ")}` : "refused a second", "refused"],
        [number(held), "units held, not yet paid"],
        [millis(sample?.typical), "to commit, typically", "typical"],
        [millis(sample?.slowest), "to commit, slowest of 100"],
      ),
    );
    for (const chart of [rates, times]) chart.draw(samples, now());
    patch(side, card("Nodes", nodes(overview, sample)), feed());
    search.follow();
    const { skus, matching } = await readTable({ q: parameters().q, sort: "changed", desc: "true", limit: SKUS_SHOWN });
    const more = matching > skus.length ? `These ${skus.length} of ${number(matching)} changed last. Search for the others.` : "";
    // In the order of their names, so that they do not jump with every order.
    const rows = skus.sort((a, b) => a.sku.localeCompare(b.sku)).map((row) => unitsOf(row, cluster.members));
    patch(units, h("ul", "rows", rows), h("p", "soft", matching === 0 ? "No SKU is found." : more));
  }

  const element = h("div", "stack", top, h("div", "columns", rates.element, times.element), h("div", "columns", where, side));
  return { title: "Cluster", element, refresh, followsParameters: true };
}

/** Every member has a part, also an empty one, so that units are seen to move. @param {Row} row @param {Member[]} members */
function unitsOf(row, members) {
  const slice = (/** @type {number} */ id) => row.slices.find(({ node }) => node === id)?.units ?? 0;
  const parts = [
    { kind: "sold", place: "sold", mark: "", units: row.confirmed },
    { kind: "held", place: "held", mark: "", units: row.held },
    ...members.map(({ id }) => ({ kind: "slice", place: `at node ${id}`, mark: `${id}`, units: slice(id) })),
    { kind: "pool", place: "in the pool", mark: "", units: row.is_sale ? (row.left ?? 0) : row.pool },
  ].map((part) => ({ ...part, title: `${number(part.units)} ${part.place}` }));
  const all = parts.reduce((sum, { units }) => sum + units, 0);
  const drawn = parts.map(({ kind, title, mark, units }) => {
    const percent = (100 * units) / (all || 1);
    return h("i", { class: kind, title, style: `width: ${percent}%` }, mark && percent >= 20 ? `node ${mark}` : percent >= 4 ? mark : "");
  });
  const sums = `${number(row.confirmed)} sold · ${number(row.held)} held · ${leftText(row)}${row.left === null ? "" : " left"}`;
  const name = h("div", "top", h("h3", {}, link(saleAddress(row.sku), nameOf(row))), h("p", "soft", sums));
  return h(
    "li",
    { "data-key": row.sku },
    name,
    h("div", { class: "bar tall", role: "img", "aria-label": parts.map((part) => part.title).join(", ") }, drawn),
  );
}
