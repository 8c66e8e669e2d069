//! A histogram of request durations that increments its buckets directly.
//!
//! The recorder's histograms store each observation and sort them into buckets later, which is too slow for every order.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::SECONDS_BUCKETS;
use super::catalogue::Metric;
use super::scrape::{head, line};

/// A histogram with the bounds `SECONDS_BUCKETS`.
#[derive(Default)]
pub struct Times {
    /// The count of each bucket, not cumulative. The last bucket has no upper bound.
    counts: [AtomicU64; SECONDS_BUCKETS.len() + 1],
    micros: AtomicU64,
}

impl Times {
    /// Counts one request.
    pub fn record(&self, time: Duration) {
        let seconds = time.as_secs_f64();
        self.counts[SECONDS_BUCKETS.partition_point(|bound| *bound < seconds)].fetch_add(1, Ordering::Relaxed);
        self.micros.fetch_add(time.as_micros().try_into().unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    pub(super) fn render_into(&self, page: &mut String, metric: &Metric) {
        head(page, metric);
        let (name, mut count) = (metric.name, 0);
        for (bound, own) in SECONDS_BUCKETS.iter().map(f64::to_string).chain(["+Inf".to_owned()]).zip(&self.counts) {
            count += own.load(Ordering::Relaxed);
            line(page, format_args!("{name}_bucket{{le=\"{bound}\"}} {count}"));
        }
        line(page, format_args!("{name}_sum {}", Duration::from_micros(self.micros.load(Ordering::Relaxed)).as_secs_f64()));
        line(page, format_args!("{name}_count {count}"));
    }
}
