// The first page: all sales with their totals, and what is happening now.

import { address, parameters } from "../address.js";
import { may } from "../api.js";
import { chartCard } from "../cluster/chart.js";
import { feed } from "../cluster/feed.js";
import { outageNotice } from "../cluster/summary.js";
import { live, now } from "../cluster/watch.js";
import { h, patch } from "../ui/dom.js";
import { button, figures, heading, notice } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { zoneName } from "../ui/zones.js";
import { jobAddress } from "./handover.js";
import { settleJob, unfinishedJobs } from "./job.js";
import { stoppedItems } from "./state.js";
import { skuTable } from "./table.js";

/** @returns {import("../types.js").View} */
export function listView() {
  const [top, events] = [h("div", "stack live"), h("div", "live")];
  const empty = () => [
    h("h3", {}, "Nothing is on sale yet"),
    may("createSku") && h("p", "soft", "Begin with “New sale”. It takes a minute."),
  ];
  const sales = skuTable("All sales", undefined, empty);
  const rates = chartCard("Orders a second", { refused: "refused", accepted: "accepted" }, number);

  async function refresh() {
    const { totals, skus, matching } = await sales.refresh();
    const current = skus.filter(({ halt, stopped, state }) => (halt ? halt.kind === "paused" : !stopped && state !== "closed"));
    // A train, or an item without a limit, has no number to add.
    const least = current.reduce((sum, { left }) => sum + (left ?? 0), 0);
    const closed = current.reduce((sum, { closedUnits = 0 }) => sum + closedUnits, 0);
    const [word, other] = new Set(current.flatMap(({ closedUnits, closedAs }) => (closedUnits ? closedAs : [])));
    const where = stoppedItems(other ? "stopped" : word);
    const all = closed > 0 ? `left, and ${matching > skus.length ? "at least " : ""}${number(closed)} in ${where}` : "left";
    const left = totals.left === null ? [least > 0 ? `${number(least)}+` : "–", "left, not all counted"] : [number(totals.left), all];
    const { q, phase } = parameters();
    const which = q ? `found by ${quoted(q)}` : phase ? "in the listed sales" : "in all";
    const scope = `${counted(totals.goods, "item")} ${which}. Times are in ${zoneName()}.`;
    await Promise.all(unfinishedJobs().map(({ id }) => settleJob(id)));
    const unfinished = may("createSku") ? unfinishedJobs() : [];
    patch(
      top,
      heading("Sales", { below: scope, actions: may("createSku") && button(address(["new"]), "New sale", true) }),
      unfinished.map(({ id, plan }) =>
        notice("warn", h("p", {}, `Creating ${plan.label} is not finished.`), button(jobAddress(id, plan), "Show")),
      ),
      outageNotice(),
      figures(
        [number(totals.confirmed), "units sold", "sold"],
        [number(totals.held), "held, not yet paid", "held"],
        [left[0], left[1], "left"],
        [number(live.sample?.accepted), "orders a second", "accepted"],
      ),
    );
    rates.draw(live.samples, now());
    patch(events, feed());
  }

  const element = h("div", "stack", top, h("div", "columns with-side", sales.element, h("div", "stack", rates.element, events)));
  return { title: "Sales", element, refresh, followsParameters: true };
}
