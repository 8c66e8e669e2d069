// The members, each with its share of the orders.

import { call, may } from "../api.js";
import { offer } from "../ui/acts.js";
import { h } from "../ui/dom.js";
import { chip } from "../ui/parts.js";
import { counted, number } from "../ui/words.js";

/** @import { Act, Health, Member, Overview, Sample } from "../types.js" */

/** In a sale every node seems a little behind, because its last report is a moment old. */
const NOTABLE_LAG = 1000;

/** Why a member says that it is not ready. @param {Member} member @param {Health} health */
const unready = (member, health) => health.members.find(({ id }) => id === member.id)?.reason;

/** @param {Member} member @param {Health} health */
export const sells = (member, health) => member.alive === true && member.session !== null && !member.drained && !unready(member, health);

/** @param {Overview} overview @param {Sample} [sample] */
export function nodes(overview, sample) {
  const { members, leader } = overview.cluster;
  const rows = members.map((member) => {
    const { id, drained } = member;
    const rate = sample?.nodes.get(id);
    const canLead = id !== leader && member.role === "voter" && sells(member, overview.health);
    const buttons = [
      h("span", {}, may("transferLeader") && canLead && offer("Let lead", `node ${id}`, () => lead(id))),
      may("patchMember") && offer(drained ? "Resume" : "Drain", `node ${id}`, () => (drained ? resume(id) : drain(id))),
    ];
    return h(
      "li",
      { "data-key": id },
      h(
        "div",
        "top",
        h("div", "name", h("h3", {}, `Node ${id}`), chip(...state(member, overview))),
        leader !== null && h("div", "buttons", buttons),
      ),
      h("p", "soft", overview.changes.find((change) => change.member === id)?.detail ?? details(member, rate)),
      h("div", "bar", h("i", { class: "sold", style: `width: ${(100 * (rate ?? 0)) / (sample?.accepted || 1)}%` })),
    );
  });
  return h("ul", { id: "nodes", class: "rows" }, rows);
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
  if (cluster.catch_up || cluster.space.orders_stopped) return ["refuses new orders", "bad"];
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

/** @param {number} id @param {boolean} drained */
const setDrained = (id, drained) => call(`/v1/cluster/members/${id}`, { method: "PATCH", body: { drained } });

/** @param {number} id @returns {Act} */
const drain = (id) => ({
  question: `Drain node ${id}?`,
  effect:
    "It finishes its orders, gives its units to the others, and sells nothing until you resume it. If it leads, another node takes over.",
  confirm: "Drain the node",
  run: () => setDrained(id, true).then(() => `Node ${id} is being drained.`),
});

/** @param {number} id @returns {Act} */
const resume = (id) => ({
  question: `Let node ${id} sell again?`,
  effect: "It gets its share of the stock and takes orders.",
  confirm: "Resume the node",
  run: () => setDrained(id, false).then(() => `Node ${id} may sell again.`),
});

/** @param {number} id @returns {Act} */
const lead = (id) => ({
  question: `Let node ${id} lead?`,
  effect: "The leader puts all orders into sequence. Orders wait for a moment while it changes, and none is lost.",
  confirm: "Hand over",
  run: async () => {
    /** @type {{leader: number}} */
    const { leader } = await call("/v1/cluster/leader", { method: "POST", body: { to: id } });
    return leader === id ? `The lead was handed to node ${id}.` : `Node ${leader} was elected instead of node ${id}.`;
  },
});
