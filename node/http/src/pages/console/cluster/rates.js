// Turns the counters of two overviews into rates and quantiles.

/** @import { Overview, Sample } from "../types.js" */

/** Overviews that are further apart leave a gap in the charts. */
export const GAP_MS = 6000;

/** Outcomes that say "not now" instead of "no": the problem types with a status from 500 on. */
const FAILED = ["no-leader", "overloaded", "draining", "refilling", "stale", "capacity", "outcome-unknown", "internal"];

/**
 * Counts only nodes that both overviews have from the same start, so that a restart makes no spike.
 * @param {Overview} before @param {Overview} after @returns {Sample | undefined}
 */
export function between(before, after) {
  /** @type {Sample} */
  const sample = { at: after.now_ms, accepted: 0, refused: 0, failed: 0, nodes: new Map() };
  const refusals = /** @type {Map<string, number>} */ (new Map());
  const commits = /** @type {Map<number, number>} */ (new Map());
  for (const node of after.nodes) {
    const old = before.nodes.find(({ id, started }) => id === node.id && started === node.started);
    const ms = node.uptime_ms - (old?.uptime_ms ?? 0);
    if (!old || ms <= 0 || ms > GAP_MS) continue;
    for (const [outcome, count] of Object.entries(node.orders)) {
      const rate = ((count - (old.orders[outcome] ?? 0)) * 1000) / ms;
      if (outcome === "accepted") {
        sample.accepted += rate;
        sample.nodes.set(node.id, rate);
      } else if (FAILED.includes(outcome)) {
        sample.failed += rate;
      } else if (outcome !== "replayed" && rate > 0) {
        sample.refused += rate;
        add(refusals, outcome, rate);
      }
    }
    node.commit_buckets.forEach(({ within_us, count }, place) => {
      add(commits, (within_us ?? Infinity) / 1000, count - (old.commit_buckets[place]?.count ?? 0));
    });
  }
  if (sample.nodes.size === 0) return undefined;
  const reason = [...refusals].sort((a, b) => b[1] - a[1])[0]?.[0];
  return { ...sample, reason, typical: quantile(commits, 0.5), slowest: quantile(commits, 0.99) };
}

/** @template K @param {Map<K, number>} sums @param {K} key @param {number} value */
function add(sums, key, value) {
  sums.set(key, (sums.get(key) ?? 0) + value);
}

/** Interpolates within a bucket, as Prometheus does. @param {Map<number, number>} buckets cumulative, by bound @param {number} share */
function quantile(buckets, share) {
  const rank = share * (buckets.get(Infinity) ?? 0);
  let [lower, below] = [0, 0];
  for (const [upper, count] of buckets) {
    if (rank > 0 && count >= rank) return upper === Infinity ? lower : lower + ((upper - lower) * (rank - below)) / (count - below);
    [lower, below] = [upper, count];
  }
  return undefined;
}
