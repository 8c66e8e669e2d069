// What the overviews have told since the page was opened. Every view can draw from it.

import { LONGEST_MS } from "./chart.js";
import { recordEvents } from "./feed.js";
import { between } from "./rates.js";

/** @import { Overview, Sample } from "../types.js" */

/** `sample` is that of the last second. @type {{overview?: Overview, sample?: Sample, samples: Sample[]}} */
export const live = { samples: [] };

let readAt = 0;

/** Cluster time: the clock of this computer may be wrong. */
export const now = () => (live.overview ? live.overview.now_ms + Math.round(performance.now() - readAt) : Date.now());

/** @param {Overview} overview */
export function record(overview) {
  const last = live.overview;
  // Another cluster has taken this address, as after a new `holdfast dev`.
  if (last && last.cluster.cluster_id !== overview.cluster.cluster_id) return location.reload();
  const { now_ms } = overview;
  live.overview = overview;
  live.sample = last && between(last, overview);
  live.samples = live.samples.filter(({ at }) => at < now_ms && now_ms - at <= LONGEST_MS).concat(live.sample ?? []);
  readAt = performance.now();
  recordEvents(overview.events);
}
