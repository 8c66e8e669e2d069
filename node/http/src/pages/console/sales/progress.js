// Shows how far a job is, and offers to go on with one that broke off.

import { address, go, refresh as redraw, saleAddress } from "../address.js";
import { announce } from "../ui/acts.js";
import { h, patch } from "../ui/dom.js";
import { heading, messageView, notice } from "../ui/parts.js";
import { counted, number } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";
import { findJob, forgetJob, runJob } from "./job.js";
import { isDraft } from "./state.js";

/** @param {string} id @returns {import("../types.js").View} */
export function progressView(id) {
  const job = findJob(id);
  if (!job || job.isFinished)
    return messageView("Nothing is left to do", "This was finished or given up, or it was begun in another browser.");
  const { label, items, sale, schedule, shared } = job.plan;
  const body = h("div", "card stack");
  const [title, after] = [`Creating ${label}`, sale ? saleAddress(sale) : address(["sales"])];
  const { opens_at } = schedule ?? shared;
  const then = isDraft({ opens_at }) ? "stays a draft" : opens_at ? `opens ${fullMoment(opens_at)}` : "opens at once";
  const safety = schedule
    ? `Nobody can order before the sale has all its items. Then it ${then}.`
    : "Each item is whole as soon as it exists.";

  const resume = () => {
    runJob(id);
    redraw();
  };
  const giveUp = () => {
    forgetJob(id);
    go(address(["sales"]));
  };

  const refresh = () => {
    if (job.isFinished) {
      announce(`${counted(items.length, "item")} created.`);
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
  return { title, element: h("div", "stack narrow", heading(title, { back: [address(["sales"]), "Sales"] }), body), refresh };
}
