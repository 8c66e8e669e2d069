// The top of every page: whether all is well, and what to do if the node behind the page is gone.

import { find, h, patch, say } from "../ui/dom.js";
import { link, notice } from "../ui/parts.js";
import { counted } from "../ui/words.js";
import { clock, moment } from "../ui/zones.js";
import { sells } from "./nodes.js";
import { live } from "./watch.js";

let viewTitle = "";

/** Trouble comes first in the title of the tab. @param {string} title of the view */
export function drawTitle(title = viewTitle) {
  viewTitle = title;
  const { dataset, textContent } = find("#state");
  document.title = [dataset.tone === "bad" && textContent, title, "Holdfast"].filter(Boolean).join(" · ");
}

/** @param {string} text @param {string} tone @param {boolean} isLost @param {string} [next] step of a catch-up */
function draw(text, tone, isLost, next) {
  say(find("#catch-up"), next ? `The cluster is catching up after a restore, and sells nothing: ${next}` : "");
  find("#catch-up").hidden = !next;
  say(find("#state"), text);
  find("#state").dataset.tone = tone;
  find("#lost").hidden = !isLost;
  document.body.classList.toggle("lost", isLost);
  drawTitle();
}

/** @param {string} [instead] of the state of the cluster */
export function drawState(instead) {
  if (instead || !live.overview) return draw(instead ?? "", "quiet", false);
  const { cluster, alarms, health } = live.overview;
  const sellers = cluster.members.filter((member) => sells(member, health));
  const selling = `${sellers.length} of ${counted(cluster.members.length, "node")} selling`;
  if (cluster.catch_up) draw("Catching up after a restore", "bad", false, cluster.catch_up.next);
  else if (cluster.leader === null) draw(`Node ${cluster.node} cannot sell, and its numbers may be old`, "bad", false);
  else if (cluster.space.orders_stopped) draw("No new orders: the disks are nearly full", "bad", false);
  else if (alarms.length > 0) draw(`${selling}, ${counted(alarms.length, "alarm")}`, "bad", false);
  else draw(`${selling}, no alarms`, "good", false);
}

/** The node behind this page is gone, which says nothing about the sale. @param {string} [detail] */
export function drawLost(detail) {
  const last = live.overview;
  const node = last ? `Node ${last.cluster.node}` : "The node";
  draw(`${node} gives no overview`, "bad", true);
  const age = last ? ` The numbers below are from ${clock(last.now_ms)}.` : "";
  const others = last?.cluster.members.filter(({ id }) => id !== last.cluster.node) ?? [];
  patch(
    find("#lost"),
    h("p", {}, `${detail ?? `${node} does not answer.`} Other nodes may still be selling. This page keeps trying.${age}`),
    h(
      "p",
      "buttons",
      others.map(({ id, admin }) => link(`//${admin}/console${location.hash}`, `Watch from node ${id}`)),
    ),
  );
}

/** The latest outage, for a day after it. */
export function outageNotice() {
  const outage = live.overview?.health.last_outage;
  if (!outage) return undefined;
  // The node writes its times in UTC.
  const times = [outage.ended_at, ...outage.missed.map(({ at }) => at)];
  const sentence = times.reduce((text, time) => text.replaceAll(time, moment(time, true, true)), outage.sentence);
  const text = h("p", { id: "outage" }, h("b", {}, "Last outage:"), ` ${sentence}.`);
  return notice(outage.missed_count > 0 ? "warn" : "info", text);
}
