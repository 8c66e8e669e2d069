// The report of a sale. The node makes it from history, a part with each call.

import { address, go } from "../address.js";
import { call, insist, may, skuPath } from "../api.js";
import { saveExport } from "../orders/export.js";
import { catalog } from "../sales/catalog.js";
import { nameOf } from "../sales/state.js";
import { fill, h, patch, say } from "../ui/dom.js";
import { explained, selectField } from "../ui/forms.js";
import { chip, figures, heading, link, notice } from "../ui/parts.js";
import { number } from "../ui/words.js";
import { moment, zoneName } from "../ui/zones.js";
import { adjustmentsCard, channelsCard, holdsCard, itemsCard, lineCard, paymentCard, refusalsCard } from "./cards.js";
import { rushOf, salesChart } from "./chart.js";

/** @import { Report, Tab, View } from "../types.js" */
/** @import { Namer } from "./cards.js" */

/** @param {{sku: string}} sale @returns {Tab} */
export function reportTab({ sku }) {
  const [element, items] = [h("div", { id: "report", class: "stack" }), catalog()];
  let isShown = true;

  async function read() {
    for (let percent = 0; isShown; ) {
      const bar = h("progress", { max: 100, value: percent, "aria-label": "History read" });
      patch(element, h("div", "card stack", bar, h("p", {}, `Reading the history of the sale: ${percent} %`)));
      /** @type {{percent: number, report?: Report}} */
      const answer = await insist(() => call(skuPath(sku, "/report")));
      percent = answer.percent;
      if (!answer.report) continue;
      await items.learn([{ sku }]);
      return fill(element, parts(answer.report, items.shortName));
    }
  }

  read().catch((error) => fill(element, notice("bad", h("p", { role: "alert" }, explained(error)), again("Try again"))));
  const end = () => {
    isShown = false;
  };
  return { element, end };
}

/** All that is left of a retired sale. Fails with `unknown-sku` if no sale had this name. @param {string} sku @returns {Promise<View>} */
export async function retiredView(sku) {
  /** @type {{report?: Report}} */
  const { report } = await insist(() => call(skuPath(sku, "/report")));
  const [title, { element, end }] = [nameOf(report?.total ?? { sku }), reportTab({ sku })];
  const below = "It is no longer on sale, and only its report is left.";
  const top = heading(title, { back: [address(["sales"]), "Sales"], beside: chip("retired", "quiet"), below });
  return { title: `${title}: Report`, element: h("div", "stack", top, element), end };
}

/** @param {string} text */
const again = (text) => h("button", { type: "button", onclick: () => go() }, text);

/** @param {Report} report @param {Namer} name */
function parts(report, name) {
  const { sku, total, holds, as_of, notes } = report;
  const saved = h("p", { class: "soft", role: "status" });
  const onclick = () => saveExport("report", { sku }, saved).catch((error) => say(saved, explained(error)));
  const save = may("exportReport") && h("button", { type: "button", onclick }, "Download the CSV file");
  const buttons = h("div", "buttons", again("Update"), save);
  const semicolons = may("exportReport") && [" ", link(address(["export"], { sku, what: "report" }), "More ways to export")];
  const scope = h("div", {}, h("p", "soft", `As of ${moment(as_of, true)}. Times are in ${zoneName()}.`, semicolons), saved);
  const paid = holds.placed > 0 ? `${Math.round((100 * holds.paid) / holds.placed)} %` : "–";
  return [
    h("div", "top", scope, buttons),
    ...notes.map((note) => notice("warn", h("p", {}, note))),
    figures(
      [number(total.sold), "units sold", "sold"],
      [number(total.held), "held, not yet paid", "held"],
      [number(total.returned), "returned after payment", "returned"],
      [paid, "of held orders were paid"],
    ),
    chartCard(report, name),
    itemsCard(report, name),
    h("div", "tiles", holdsCard(report), paymentCard(report), channelsCard(report), lineCard(report)),
    refusalsCard(report, name),
    adjustmentsCard(report, name),
  ];
}

/** @param {Report} report @param {Namer} name */
function chartCard(report, name) {
  const all = [report.total, ...report.items];
  const text = (/** @type {number} */ at) => (at === 0 ? "The whole sale" : all[at].retired ? nameOf(all[at]) : name(all[at].sku));
  const rush = rushOf(report);
  /** @type {[string, string][]} */
  const choices = (report.items.length > 1 ? all : [report.total]).map((_, at) => [`${at}`, text(at)]);
  if (rush) choices.unshift(["rush", "The rush"]);
  const shown = selectField("Show", choices, rush?.isMain ? "rush" : "0");
  const chart = h("div");
  const draw = () => fill(chart, shown.text() === "rush" ? rush?.chart() : salesChart(report, all[Number(shown.text())]));
  shown.control.onchange = draw;
  shown.element.classList.add("inline");
  draw();
  return h("section", "card", h("div", "top", h("h2", {}, "Units sold over time"), choices.length > 1 && shown.element), chart);
}
