// Shows how far a job is, and offers to go on with one that broke off.

import { address, go, refresh as redraw, saleAddress } from "../address.js";
import { now } from "../cluster/watch.js";
import { PREVIEW_ROWS } from "../limits.js";
import { announce, ask } from "../ui/acts.js";
import { h, patch } from "../ui/dom.js";
import { amount, button, card, heading, messageView, notice, table } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";
import { carriedPlan } from "./handover.js";
import { findJob, forgetJob, runJob, settleJob } from "./job.js";
import { isDraft } from "./state.js";

/** @import { Settings, View } from "../types.js" */
/** @import { Item } from "./job.js" */

const ELSEWHERE =
  "It may not be finished. The list of sales shows an unfinished sale as incomplete. Give its items again, or the separate items: " +
  "nothing is created twice.";
const NO_PICTURE =
  "The sale is created with all its seats, but buyers see one category at a time. The cluster did not take the picture of the whole " +
  "hall, because a node is down or not yet upgraded, or because it has no room for more plans.";

/** @param {string} id @returns {Promise<View>} */
export async function progressView(id) {
  const job = findJob(id, carriedPlan());
  if (!job) return messageView("This page does not have the list", ELSEWHERE);
  await settleJob(id);
  if (job.isFinished && !job.lacksPicture) return messageView("Nothing is left to do", `Creating ${job.plan.label} is finished.`);
  const { label, items, sale, schedule, shared } = job.plan;
  const body = h("div", "card stack");
  const [title, after] = [`Creating ${label}`, sale ? saleAddress(sale) : address(["sales"])];
  const { opens_at } = schedule ?? shared;
  const then = isDraft({ opens_at }) ? "stays a draft" : opens_at ? `opens ${fullMoment(opens_at)}` : "opens at once";
  const safety = schedule
    ? `Nobody can order before the sale has all its items. Then it ${then}.`
    : "Each item is whole as soon as it exists.";

  const run = async () => {
    runJob(id);
    redraw();
    return "";
  };
  const resume = () => {
    const effect = passed(schedule ?? shared);
    return effect ? ask({ question: "Continue although its time has passed?", effect, confirm: "Continue anyway", run }) : run();
  };
  const giveUp = () => {
    forgetJob(id);
    go(address(["sales"]));
  };

  const refresh = () => {
    if (job.isFinished && job.lacksPicture) {
      const note = notice("warn", h("p", {}, NO_PICTURE), button(after, "Go to the sale", true));
      return patch(body, h("div", { role: "alert", "data-key": "problem" }, note));
    }
    if (job.isFinished) {
      announce(`${counted(items.filter(([, , , own]) => !own?.kind).length, "item")} created.`);
      // Back leads to the form, not to a page that is over.
      return location.replace(after);
    }
    const buttons = [
      h("button", { type: "button", onclick: giveUp }, "Give up"),
      h("button", { type: "button", class: "primary", onclick: resume }, "Continue"),
    ];
    const progress = [
      h("progress", { max: items.length || 1, value: job.done, "aria-label": "Items created" }),
      h("p", {}, `${number(job.done)} of ${counted(items.length, "item")}`),
    ];
    patch(
      body,
      (job.isRunning || job.problem) && progress,
      h("div", { role: "alert", "data-key": "problem" }, !job.isRunning && notice("warn", h("p", {}, `It broke off. ${job.problem}`))),
      h(
        "p",
        "soft",
        `${safety} ${job.isRunning ? "Keep this tab open." : "Continuing creates nothing twice. If you give up, what exists stays."}`,
      ),
      !job.isRunning && h("div", "buttons", buttons),
    );
  };
  const top = heading(title, { back: [address(["sales"]), "Sales"] });
  // The job may have come in a link, so the page shows what it creates.
  const list = card(sale ? `Items for the sale ${quoted(sale)}` : "Separate items", itemsTable(items));
  return { title, element: h("div", "stack narrow", top, body, list), refresh };
}

/** The effect of hours that have passed while the job waited, if any. @param {Settings} hours */
function passed({ opens_at, closes_at }) {
  if (closes_at && Date.parse(closes_at) <= now()) return `It was to close ${fullMoment(closes_at)}, so nobody can order.`;
  return opens_at && Date.parse(opens_at) <= now() ? `It was to open ${fullMoment(opens_at)}, so buyers can order at once.` : "";
}

/** @param {Item[]} items */
export function itemsTable(items) {
  const inner = new Set(items.flatMap(([sku, , , own]) => (own?.kind ? sku : [])));
  const rows = items.slice(0, PREVIEW_ROWS).map(([sku, title, units, own]) => {
    const name = h("th", { scope: "row" }, h("bdi", {}, title || "–"));
    const isInner = inner.has(own?.sale ?? "");
    const has = units === null ? amount("", own?.plan ? "own seats" : isInner ? "shared" : "no limit") : amount("units", units);
    return h("tr", isInner ? "inner" : "", name, h("td", "wide", h("code", {}, sku)), has);
  });
  const more = items.length > PREVIEW_ROWS && h("p", "soft", `And ${number(items.length - PREVIEW_ROWS)} more.`);
  return [table("Items", ["Title", "SKU", "Units#"], rows), more];
}
