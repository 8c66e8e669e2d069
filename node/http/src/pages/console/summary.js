// @ts-check
// The top of the page: whether all is well, the alarms, and the figures of this second.

import { clock, counted, find, millis, number, rows, say } from "./dom.js";
import { sells } from "./nodes.js";

/** Also in the title of the tab. @param {string} text @param {string} tone */
export function drawState(text, tone) {
  say(find("#state"), text, tone);
  document.title = `${text} · Holdfast`;
}

/** @param {Overview} overview @param {Sample} [sample] */
export function drawSummary({ cluster, alarms, health, held, now_ms }, sample) {
  const selling = `${cluster.members.filter((member) => sells(member, health)).length} of ${counted(cluster.members.length, "node")} selling`;
  if (cluster.leader === null) drawState(`Node ${cluster.node} cannot sell, and its numbers may be old`, "bad");
  else if (cluster.space.orders_stopped) drawState("No new orders: the disks are nearly full", "bad");
  else if (alarms.length > 0) drawState(`${selling}, ${counted(alarms.length, "alarm")}`, "bad");
  else drawState(`${selling}, no alarms`, "good");
  const gaps = health.lost.filter((gap) => gap.accepted_at).map((gap) => `; history of index ${gap.from} to ${gap.through} is lost`);
  say(find("#where"), `seen from node ${cluster.node} at ${clock(now_ms)}${gaps.join("")}`);
  rows(find("#alarms"), "#alarm", alarms, (alarm) => alarm, say);
  say(find("#accepted"), number(sample?.accepted));
  say(find("#refused"), number(sample?.refused));
  say(find("#refused-why"), sample?.reason ? `refused, mostly ${sample.reason.replaceAll("-", " ")}` : "refused a second");
  say(find("#held"), number(held));
  say(find("#typical"), millis(sample?.typical));
  say(find("#slowest"), millis(sample?.slowest));
}

/** The node behind this page is gone, which says nothing about the sale. @param {Overview} [last] @param {string} [detail] */
export function drawLost(last, detail) {
  const node = last ? `Node ${last.cluster.node}` : "The node";
  drawState(`${node} gives no overview`, "bad");
  const age = last ? ` The numbers below are from ${clock(last.now_ms)}.` : "";
  say(find("#lost-why"), `${detail ?? `${node} does not answer.`} Other nodes may still be selling. This page keeps trying.${age}`);
  const others = last?.cluster.members.filter(({ id }) => id !== last.cluster.node) ?? [];
  rows(find("#others"), "#other", others, (member) => member.id, (link, member) => {
    say(link, `Watch from node ${member.id}`);
    link.setAttribute("href", `//${member.admin}/console`);
  });
}
