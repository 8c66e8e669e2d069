//! Notices refusals that go on and on, for operators without Prometheus. It reads the existing counters, so a request costs no more.

use holdfast_node_process::locks::locked;

use super::counted::series;
use super::{Metrics, catalogue};
use crate::limits::{LASTING_LOOKS, WATCH_EVERY};
use crate::overload::Bottleneck;

const CONNECTIONS: &str = "connections";
const NEWCOMERS: &str = "newcomers";

/// Each watched counter, the least rise between two looks that counts, and what it means.
const WATCHED: [(&str, u64, &str); 6] = [
    ("overloaded", 10, "orders or reads were refused as `overloaded`"),
    (CONNECTIONS, 10, "connections were refused: raise `http.max_connections` and the limit on open files, or use a load balancer"),
    (NEWCOMERS, 10, "new connections waited in vain: the node is short of processor time. Put HAProxy in front, which reuses connections"),
    ("apply-before-passed", 1, "requests arrived after their deadline: compare the clocks of this node and of its callers"),
    ("outcome-unknown", 1, "requests were not committed in time: check the disk and the network with `holdfast doctor`"),
    ("internal", 1, "requests failed with `internal`: the node's log has the cause"),
];

/// For each watched counter, since when it has kept rising.
#[derive(Default)]
pub(super) struct Streaks([Streak; WATCHED.len()]);

#[derive(Default)]
struct Streak {
    first: u64,
    last: u64,
    looks: u64,
}

impl Metrics {
    /// Reads the counters. Call it at intervals of `WATCH_EVERY`.
    pub(crate) fn look_at_refusals(&self) {
        let page = self.handle.render();
        locked(&self.failures).look(&page);
        let connections = (CONNECTIONS, holdfast_node_listen::refused_connections());
        let counts: Vec<(&str, u64)> =
            series(&page, catalogue::PROBLEMS.name).chain([connections, (NEWCOMERS, self.listeners.shed_connections())]).collect();
        for (streak, (name, least, _)) in locked(&self.streaks).0.iter_mut().zip(WATCHED) {
            let last = counts.iter().find(|(counted, _)| *counted == name).map_or(0, |(_, count)| *count);
            let (first, looks) = if last >= streak.last + least { (streak.first, streak.looks + 1) } else { (last, 0) };
            *streak = Streak { first, last, looks };
        }
    }

    /// A sentence for each kind of refusal that lasts.
    pub fn lasting_refusals(&self) -> Vec<String> {
        let streaks = locked(&self.streaks);
        let lasting = streaks.0.iter().zip(WATCHED).filter(|(streak, _)| streak.looks >= LASTING_LOOKS);
        let sentences = lasting.map(|(streak, (name, _, meaning))| {
            let remedy = if name == "overloaded" { remedy(self.admission.last_bottleneck()) } else { "" };
            format!("in the last {} s, {} {meaning}{remedy}", streak.looks * WATCH_EVERY.as_secs(), streak.last - streak.first)
        });
        sentences.collect()
    }
}

fn remedy(bottleneck: Option<Bottleneck>) -> &'static str {
    match bottleneck {
        Some(Bottleneck::Processor) => ". Orders last waited for processor time: add cores, or sell by a queue",
        Some(Bottleneck::Batches | Bottleneck::Commits) => ". Orders last waited for commits: run `holdfast doctor`, or sell by a queue",
        Some(Bottleneck::History) => ". Orders last waited for history to be written: use a faster disk, or sell by a queue",
        None => ": docs/operating/sizing.md#what-limits-what",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_is_no_warning_and_lasting_overload_is_one_until_it_ends() {
        let metrics = Metrics::new();
        let after = |refused: u64| {
            metrics.problems.add("overloaded", refused);
            metrics.problems.add("sold-out", 9_000);
            metrics.look_at_refusals();
            metrics.lasting_refusals().concat()
        };
        assert_eq!([90_000, 500, 9, 100, 100].map(after).concat(), "");
        assert!(after(100).starts_with("in the last 30 s, 300 orders or reads were refused as `overloaded`"));
        assert_eq!(after(0), "");
    }
}
