// @ts-check
// The members, each with its share of the orders.

import { offer } from "./acts.js";
import { counted, find, number, rows, say } from "./dom.js";

/** In a sale every node seems a little behind, because its last report is a moment old. */
const NOTABLE_LAG = 1000;

/** Why a member says that it is not ready. @param {Member} member @param {Health} health */
const unready = (member, health) => health.members.find(({ id }) => id === member.id)?.reason;

/** @param {Member} member @param {Health} health */
export const sells = (member, health) => member.alive === true && member.session !== null && !member.drained && !unready(member, health);

/** @param {Overview} overview @param {Sample} [sample] */
export function drawNodes(overview, sample) {
  const { members, leader } = overview.cluster;
  rows(find("#nodes"), "#node", members, (member) => member.id, (row, member) => {
    const { id, drained } = member;
    const rate = sample?.nodes.get(id);
    say(find("h3", row), `Node ${id}`);
    say(find(".chip", row), ...state(member, overview));
    say(find("p", row), overview.changes.find((change) => change.member === id)?.detail ?? details(member, rate));
    find("i", row).style.width = `${(100 * (rate ?? 0)) / (sample?.accepted || 1)}%`;
    offer(find(".switch", row), drained ? "Resume" : "Drain", `node ${id}`, drained ? resume(id) : drain(id));
    offer(find(".lead", row), "Let lead", `node ${id}`, lead(id));
    find(".buttons", row).hidden = leader === null;
    find(".lead", row).hidden = id === leader || member.role !== "voter" || !sells(member, overview.health);
  });
}

/** @param {Member} member @param {Overview} overview @returns {[text: string, tone: string]} */
function state(member, { cluster, nodes, health }) {
  if (member.standing !== "member") return [member.standing, "warn"];
  // Without a leader, only its counters show that a node runs.
  if (!(member.alive ?? nodes.some(({ id }) => id === member.id))) return ["no answer", "bad"];
  if (cluster.leader === null) return ["waits for a leader", "warn"];
  if (member.drained) return ["drained", "warn"];
  if (member.session !== null && unready(member, health)) return ["not ready", "bad"];
  if (!sells(member, health)) return ["catches up", "warn"];
  if (cluster.space.orders_stopped) return ["refuses new orders", "bad"];
  return [member.id === cluster.leader ? "sells and leads" : "sells", "good"];
}

/** @param {Member} member @param {number} [rate] */
function details({ role, lag, clock_offset_ms: offset, admin }, rate) {
  const parts = [
    rate === undefined ? admin : `${counted(rate, "order")} a second`,
    role === "learner" && "no vote",
    lag !== null && lag >= NOTABLE_LAG && `${number(lag)} log entries behind`,
    offset !== null && `clock ${offset < 0 ? "−" : "+"}${number(Math.abs(offset))} ms`,
  ];
  return parts.filter(Boolean).join(" · ");
}

/** @param {number} id @returns {Act} */
const drain = (id) => ({
  question: `Drain node ${id}?`,
  effect: "It finishes its orders, gives its units to the others, and sells nothing until you resume it. If it leads, another node takes over.",
  confirm: "Drain the node",
  done: `Node ${id} is being drained.`,
  method: "PATCH",
  path: `/v1/cluster/members/${id}`,
  body: { drained: true },
});

/** @param {number} id @returns {Act} */
const resume = (id) => ({
  ...drain(id),
  question: `Let node ${id} sell again?`,
  effect: "It gets its share of the stock and takes orders.",
  confirm: "Resume the node",
  done: `Node ${id} may sell again.`,
  body: { drained: false },
});

/** @param {number} id @returns {Act} */
const lead = (id) => ({
  question: `Let node ${id} lead?`,
  effect: "The leader puts all orders into sequence. Orders wait for a moment while it changes, and none is lost.",
  confirm: "Hand over",
  done: ({ leader }) => (leader === id ? `The lead was handed to node ${id}.` : `Node ${leader} was elected instead of node ${id}.`),
  path: "/v1/cluster/leader",
  body: { to: id },
});
