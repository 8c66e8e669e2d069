// @ts-check
// Asks for an overview once a second while the page is visible, and draws it.

import { call, forgetKey, hasKey, keepKey } from "./api.js";
import { LONGEST_MS, drawChart } from "./chart.js";
import { find, input, millis, number, say } from "./dom.js";
import { drawFeed } from "./feed.js";
import { drawNodes } from "./nodes.js";
import { between } from "./rates.js";
import { drawSales } from "./sales.js";
import { drawLost, drawState, drawSummary } from "./summary.js";

const POLL_MS = 1000;
const ANSWER_WITHIN_MS = 4000;
const MOST_SALES = 50;

/** @type {Overview | undefined} */
let last;
/** @type {Sample[]} */
let samples = [];
let isAsking = false;
let needsKey = false;

async function poll() {
  if (isAsking || needsKey || document.hidden) return;
  isAsking = true;
  const q = input("#search").value.trim();
  const { status, body } = await call(`/v1/overview?${new URLSearchParams({ q, limit: `${MOST_SALES}` })}`, { within: ANSWER_WITHIN_MS });
  isAsking = false;
  needsKey = ["unauthorized", "forbidden"].includes(body.type?.split(":").pop());
  find("#sign-in").hidden = !needsKey;
  find("#sign-out").hidden = needsKey || !hasKey();
  find("#lost").hidden = needsKey || status === 200;
  if (status === 200) draw(body, q);
  else if (needsKey) askForKey(body.detail);
  else drawLost(last, body.detail);
  find("#board").hidden = needsKey || !last;
  find("#board").inert = status !== 200;
}

/** @param {Overview} overview @param {string} searched */
function draw(overview, searched) {
  // Another cluster has taken this address, as after a new `holdfast dev`.
  if (last && last.cluster.cluster_id !== overview.cluster.cluster_id) return location.reload();
  const now = overview.now_ms;
  const sample = last && between(last, overview);
  last = overview;
  samples = samples.filter(({ at }) => at < now && now - at <= LONGEST_MS).concat(sample ?? []);
  drawSummary(overview, sample);
  drawChart(find("#rate-chart"), samples, now, ["failed", "refused", "accepted"], number);
  drawChart(find("#time-chart"), samples, now, ["slowest", "typical"], millis);
  drawSales(overview, searched);
  drawNodes(overview, sample);
  drawFeed(overview);
}

/** @param {string} refusal */
function askForKey(refusal) {
  drawState("Locked", "quiet");
  say(find("#where"), "");
  // The node's advice about the header is for programs.
  const reason = refusal.includes("Authorization") ? "This is not a key. Paste all of it, with the name in front." : refusal;
  say(find("#key-problem"), hasKey() ? reason : "");
  forgetKey();
  input("#key").focus();
}

find("#sign-in").onsubmit = (event) => {
  event.preventDefault();
  keepKey(input("#key").value.trim());
  input("#key").value = "";
  needsKey = false;
  poll();
};
find("#sign-out").onclick = () => {
  forgetKey();
  location.reload();
};
document.onvisibilitychange = poll;
setInterval(poll, POLL_MS);
poll();
