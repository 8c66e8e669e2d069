//! Notices that a lasting share of buyers' requests fails. It applies the rule of the alert `HoldfastRequestsFail` to one node, for
//! operators without Prometheus.

use holdfast_node_process::locks::locked;

use super::Metrics;
use super::catalogue::{JOINS, Metric, ORDERS, TRANSITIONS};
use super::counted::series;
use crate::limits::{FAILING_PERCENT, LASTING_LOOKS, SERVING_PER_SECOND, WATCH_EVERY};

/// The outcomes that are the cluster's fault. `capacity` has alarms of its own, and one buyer can cause it. `draining` is planned.
const FAILED: [&str; 5] = ["no-leader", "stale", "outcome-unknown", "internal", "refilling"];
const SHED: &str = "overloaded";
/// Other outcomes that show no work of the node.
const UNSERVED: [&str; 4] = ["capacity", "draining", "apply-before-passed", "buyer-share"];
/// Anybody can send such requests, and must not hide failures with them.
const STRANGERS: &str = "unauthorized";

/// Each counter, its name for operators, and whether a node sheds such requests to protect the others.
const CALLS: [(&Metric, &str, bool); 3] =
    [(&ORDERS, "orders", true), (&TRANSITIONS, "confirms and other steps", false), (&JOINS, "joins of a queue", true)];

/// For each of the [`CALLS`], since when too many have failed.
#[derive(Default)]
pub(super) struct Failures([Failing; CALLS.len()]);

#[derive(Default)]
struct Failing {
    /// The counters at the last look.
    counted: Answers,
    looks: u64,
    failed: u64,
    all: u64,
}

#[derive(Clone, Copy, Default)]
struct Answers {
    served: u64,
    failed: u64,
    shed: u64,
    all: u64,
}

impl Answers {
    fn of(page: &str, metric: &Metric) -> Self {
        let mut answers = Self::default();
        for (outcome, count) in series(page, metric.name).filter(|(outcome, _)| *outcome != STRANGERS) {
            answers.all += count;
            match outcome {
                SHED => answers.shed += count,
                _ if FAILED.contains(&outcome) => answers.failed += count,
                _ if UNSERVED.contains(&outcome) => {}
                _ => answers.served += count,
            }
        }
        answers
    }

    fn since(self, before: Self) -> Self {
        Self {
            served: self.served - before.served,
            failed: self.failed - before.failed,
            shed: self.shed - before.shed,
            all: self.all - before.all,
        }
    }
}

impl Failures {
    /// Reads the counters in the Prometheus text `page`. Call it at intervals of `WATCH_EVERY`.
    pub(super) fn look(&mut self, page: &str) {
        let counted = CALLS.map(|(metric, ..)| Answers::of(page, metric));
        let new: Vec<Answers> = counted.iter().zip(&self.0).map(|(now, before)| now.since(before.counted)).collect();
        let is_serving = new.iter().map(|answers| answers.served).sum::<u64>() >= SERVING_PER_SECOND * WATCH_EVERY.as_secs();
        for (at, failing) in self.0.iter_mut().enumerate() {
            let (new, (.., may_shed)) = (new[at], CALLS[at]);
            let failed = new.failed + if may_shed && is_serving { 0 } else { new.shed };
            *failing = if failed * 100 > new.all * FAILING_PERCENT {
                Failing { counted: counted[at], looks: failing.looks + 1, failed: failing.failed + failed, all: failing.all + new.all }
            } else {
                Failing { counted: counted[at], ..Failing::default() }
            };
        }
    }
}

impl Metrics {
    /// An alarm for each kind of request of which too many keep failing.
    pub fn failure_alarms(&self) -> Vec<String> {
        let failures = locked(&self.failures);
        let lasting = failures.0.iter().zip(CALLS).filter(|(failing, _)| failing.looks >= LASTING_LOOKS);
        let sentence = |(Failing { looks, failed, all, .. }, (_, calls, _)): (&Failing, (_, &str, _))| {
            let seconds = looks * WATCH_EVERY.as_secs();
            format!("in the last {seconds} s, {failed} of {all} {calls} failed with 5xx: docs/operating/alerts.md#holdfastrequestsfail")
        };
        lasting.map(sentence).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The alarms after these answers to orders and to steps in each of so many looks.
    fn after(looks: u64, orders: &[(&'static str, u64)], steps: &[(&'static str, u64)]) -> String {
        let metrics = Metrics::new();
        for _ in 0..looks {
            for (counter, answers) in [(&metrics.orders, orders), (&metrics.transitions, steps)] {
                for (outcome, count) in answers {
                    counter.add(outcome, *count);
                }
            }
            metrics.look_at_refusals();
        }
        metrics.failure_alarms().concat()
    }

    #[test]
    fn a_lasting_share_of_failures_is_an_alarm_whatever_else_is_answered() {
        let failing = [("accepted", 80), ("stale", 20), ("unauthorized", 9_000)];
        assert_eq!(after(2, &failing, &[]), "");
        assert!(after(3, &failing, &[]).starts_with("in the last 30 s, 60 of 300 orders failed"));
        assert!(after(3, &[("sold-out", 90_000)], &[("changed", 5), ("outcome-unknown", 5)]).contains("15 of 30 confirms"));
        assert!(after(3, &[("accepted", 9), ("overloaded", 9_000)], &[]).contains("orders failed"), "it sheds, and hardly sells");
        assert!(after(3, &[("accepted", 9_000)], &[("overloaded", 50)]).contains("confirms"));
    }

    #[test]
    fn a_rush_a_sell_out_a_drain_and_one_greedy_buyer_are_none() {
        assert_eq!(after(9, &[("accepted", 9_000), ("overloaded", 90_000)], &[("changed", 9_000)]), "");
        for outcome in ["sold-out", "draining", "capacity", "buyer-share", "unauthorized"] {
            assert_eq!(after(9, &[(outcome, 500)], &[]), "", "{outcome}");
        }
    }

    #[test]
    fn the_shipped_rules_count_the_same_outcomes() {
        let rules = include_str!("../../../../deploy/prometheus/alerts.yml");
        let unserved = [&FAILED[..], &[SHED], &UNSERVED].concat().join("|");
        let numbers = [format!(">= {SERVING_PER_SECOND}"), format!("> {}", FAILING_PERCENT as f64 / 100.0)];
        for part in [format!("=~\"{}\"", FAILED.join("|")), format!("!~\"{unserved}\"")].iter().chain(&numbers) {
            assert!(rules.contains(part), "{part}");
        }
    }
}
