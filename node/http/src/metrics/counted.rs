//! The counters for the console's charts.
//!
//! The Prometheus recorder's counters are write-only, so this module parses the numbers from the text that the recorder renders for
//! `/metrics`. An order thus need not increment a second set of counters, and the console cannot disagree with Prometheus.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Metrics, catalogue};

/// What a node has counted since it started. This struct is also a wire format between nodes, so never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counted {
    /// Order requests by outcome.
    pub orders: Vec<(String, u64)>,
    /// Histogram of commit times: each bucket's upper bound in microseconds, and its number of batches. The last bucket has no bound.
    pub commits: Vec<(Option<u64>, u64)>,
}

impl Metrics {
    /// Reads the counters.
    pub fn counted(&self) -> Counted {
        let page = self.handle.render();
        let buckets = format!("{}_bucket", catalogue::COMMIT_SECONDS.name);
        Counted {
            orders: series(&page, catalogue::ORDERS.name)
                .filter(|(outcome, count)| *count > 0 || *outcome == "accepted")
                .map(|(outcome, count)| (outcome.to_owned(), count))
                .collect(),
            commits: series(&page, &buckets).map(|(bound, count)| (micros(bound), count)).collect(),
        }
    }
}

/// Finds each line `name{label="value"} count` in the Prometheus text `page`, and returns its label value and its count.
pub(super) fn series<'a>(page: &'a str, name: &'a str) -> impl Iterator<Item = (&'a str, u64)> {
    page.lines().filter_map(move |line| {
        let (_label, rest) = line.strip_prefix(name)?.strip_prefix('{')?.split_once('"')?;
        let (value, count) = rest.split_once("\"} ")?;
        Some((value, count.parse().ok()?))
    })
}

/// Parses a bucket's bound in seconds as microseconds. `None` for `+Inf`.
fn micros(seconds: &str) -> Option<u64> {
    Duration::try_from_secs_f64(seconds.parse().ok()?).ok()?.as_micros().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_recorded_is_read_back() {
        let metrics = Metrics::new();
        metrics.orders_accepted.increment(7);
        metrics.orders.add("sold-out", 2);
        metrics.problems.add("malformed", 1);
        metrics.commit_seconds.record(0.003);
        metrics.commit_seconds.record(60.0);
        let Counted { mut orders, commits } = metrics.counted();
        orders.sort();
        assert_eq!(orders, [("accepted".to_owned(), 7), ("sold-out".to_owned(), 2)]);
        assert_eq!(commits[2..4], [(Some(2_000), 0), (Some(4_000), 1)]);
        assert_eq!(commits.last(), Some(&(None, 2)));
    }
}
