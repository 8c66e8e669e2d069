//! The results of one measurement, which a report calls a point.
use std::time::Duration;

use serde::Serialize;

use crate::bench::generator::Generator;
use crate::bench::histogram::Histogram;
use crate::bench::limits::{ACHIEVED_LEAST, LITTLE_TOLERANCE};
use crate::bench::load::{Load, Measured};
use crate::bench::serial::Serial;
use crate::bench::tally::{Counts, Slot};
use crate::bench::thread::Pace;

/// The results of one measurement, such as one request rate or one number of connections.
#[derive(Clone, Debug, Serialize)]
pub struct Point {
    /// What was measured.
    pub what: String,
    /// Connections of the generator.
    pub connections: usize,
    /// Length of the measurement after the warm-up, in seconds.
    pub seconds: f64,
    /// Requests a second that were scheduled; `None` unless requests were sent at a fixed rate.
    pub offered_per_second: Option<f64>,
    /// Responses a second. Each order of a batch counts as one response.
    pub answered_per_second: f64,
    /// Acknowledged orders a second. The `purchase` benchmark counts only confirmed orders.
    pub acknowledged_per_second: f64,
    /// Whether the cluster fell behind: it answered less than 99 % of the scheduled requests. If all requests were orders, only
    /// acknowledged ones count as answered. `None` for a flash sale, and without a fixed rate.
    pub saturated: Option<bool>,
    /// All requests by outcome, including the warm-up.
    pub counts: Counts,
    /// Latencies, counted from when the requests should have been sent.
    pub latency: Latency,
    /// The check that rate × latency matches the number of connections; `None` if requests were sent at a fixed rate.
    pub little: Option<Little>,
    /// The load generator's processor use.
    pub generator: Generator,
    /// The nodes' processor time and memory; `None` if unknown.
    pub nodes: Option<Nodes>,
    /// Processor time of the nodes' single-threaded parts; `None` if unknown.
    pub serial: Option<Serial>,
    /// The results of a flash sale; `None` in other benchmarks.
    pub flash: Option<Flash>,
    /// Orders in each request of the `batch` benchmark; `None` in other benchmarks.
    pub batch_size: Option<u64>,
    /// Answers in slots of 50 ms, starting with the first request, for at most 204.8 s.
    pub timeline: Vec<Slot>,
}

/// Latencies by outcome; `None` if there was no such outcome.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Latency {
    /// Latency of accepted orders, or of whole requests if they are batches. At a fixed rate, requests that were never sent count too, with
    /// the time that they had waited.
    pub acknowledged: Option<Quantiles>,
    /// Refused orders.
    pub refused: Option<Quantiles>,
    /// Confirms and releases.
    pub steps: Option<Quantiles>,
    /// Reads.
    pub reads: Option<Quantiles>,
    /// Latency of requests with an unknown outcome, up to their error response or timeout. The other latencies do not include them.
    pub unknown: Option<Quantiles>,
}

/// Quantiles in milliseconds, at most 1/128 too high.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Quantiles {
    /// Number of measured requests.
    pub count: u64,
    /// Mean.
    pub mean_ms: f64,
    /// Median.
    pub p50_ms: f64,
    /// 90th percentile.
    pub p90_ms: f64,
    /// 99th percentile.
    pub p99_ms: f64,
    /// 99.9th percentile.
    pub p99_9_ms: f64,
    /// Maximum.
    pub max_ms: f64,
}

/// Little's law: the average number of requests in flight is rate × latency.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Little {
    /// The number of busy connections that Little's law predicts: rate times mean latency.
    pub expected_connections: f64,
    /// Whether `expected_connections` is within 5 % of the real number. If not, the connections spent time on something other than
    /// requests.
    pub holds: bool,
}

/// The processor time and memory of all nodes together.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Nodes {
    /// Processor time for each answered request, in microseconds. The `batch` benchmark divides by orders instead, and the `purchase`
    /// benchmark by confirmed orders.
    pub cpu_us_per_request: Option<f64>,
    /// Highest memory seen, in bytes; `None` unless the nodes run on the generator's machine.
    pub peak_memory_bytes: Option<u64>,
}

/// The results of a flash sale.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Flash {
    /// Requests.
    pub requests: u64,
    /// Units on sale.
    pub stock: u64,
    /// Planned rate of requests.
    pub wanted_per_second: f64,
    /// Actual rate of requests.
    pub reached_per_second: f64,
    /// Time from the first request to the last acknowledgement, if all was sold.
    pub sold_out_after_s: Option<f64>,
    /// Acknowledged orders a second, from the start of the sale to the last acknowledgement.
    pub goodput_per_second: f64,
    /// Time from the last answer until orders were as fast as before; `None` if that took too long.
    pub recovered_after_s: Option<f64>,
    /// Whether the units add up and the sold units match the clients' answers.
    pub sound: bool,
}

impl Quantiles {
    pub(in crate::bench) fn of(histogram: &Histogram) -> Option<Self> {
        let at = |percent| ms(histogram.percentile(percent));
        (histogram.count() > 0).then(|| Self {
            count: histogram.count(),
            mean_ms: ms(histogram.mean()),
            p50_ms: at(50.0),
            p90_ms: at(90.0),
            p99_ms: at(99.0),
            p99_9_ms: at(99.9),
            max_ms: ms(histogram.max()),
        })
    }
}

impl Little {
    /// Checks Little's law for `connections` that received `per_second` responses a second, with a mean latency of `mean_ms`.
    pub(in crate::bench) fn of(connections: usize, per_second: f64, mean_ms: f64) -> Self {
        Self::expecting(connections, per_second * mean_ms / 1e3)
    }

    fn expecting(connections: usize, expected: f64) -> Self {
        let holds = (expected / connections.max(1) as f64 - 1.0).abs() <= LITTLE_TOLERANCE;
        Self { expected_connections: expected, holds }
    }
}

impl Point {
    /// The figures of one measurement.
    pub(in crate::bench) fn of(load: &Load, measured: &Measured) -> Self {
        let tally = &measured.tally;
        let seconds = tally.window.measured().as_secs_f64();
        let per_second = |count: u64| if seconds > 0.0 { count as f64 / seconds } else { 0.0 };
        let answered = per_second(tally.answered_within);
        let all = tally.sent.saturating_sub(tally.counts.unknown.get("no-answer").copied().unwrap_or(0));
        let offered = matches!(load.pace, Pace::Open { .. }).then(|| per_second(tally.due_within));
        Self {
            what: load.what.clone(),
            connections: load.connections,
            seconds,
            offered_per_second: offered,
            answered_per_second: answered,
            acknowledged_per_second: per_second(tally.acknowledged_within),
            saturated: offered.map(|offered| answered < offered * ACHIEVED_LEAST),
            counts: tally.counts.clone(),
            latency: Latency {
                acknowledged: Quantiles::of(&tally.latencies.acknowledged),
                refused: Quantiles::of(&tally.latencies.refused),
                steps: Quantiles::of(&tally.latencies.steps),
                reads: Quantiles::of(&tally.latencies.reads),
                unknown: Quantiles::of(&tally.latencies.unknown),
            },
            little: (load.pace == Pace::Closed).then(|| Little::of(load.connections, answered, mean_ms(tally))),
            generator: Generator::of(&measured.threads, all, &tally.lag),
            nodes: measured.servers_cpu.map(|cpu| Nodes {
                cpu_us_per_request: (all > 0).then(|| cpu.as_secs_f64() * 1e6 / all as f64),
                peak_memory_bytes: measured.peak_memory,
            }),
            serial: Serial::of(measured.serial, all),
            flash: None,
            batch_size: None,
            timeline: tally.timeline.clone(),
        }
    }
}

impl Point {
    /// Computes the figures for batches of `size` orders. Rates and processor times are per order, and latencies are per request.
    pub(in crate::bench) fn of_batch(load: &Load, measured: &Measured, size: u64) -> Self {
        let point = Self::for_each_of(measured.tally.sent.saturating_mul(size), load, measured);
        Self { batch_size: Some(size), ..point.with_calls_per_request(size) }
    }

    /// Computes the figures for purchases. The acknowledged rate and the processor times are per confirmed order, and latencies are per
    /// request.
    pub(in crate::bench) fn of_purchases(load: &Load, measured: &Measured) -> Self {
        let point = Self::for_each_of(measured.tally.counts.steps, load, measured);
        let acknowledged_per_second = if point.seconds > 0.0 { measured.tally.steps_within as f64 / point.seconds } else { 0.0 };
        Self { acknowledged_per_second, ..point }
    }

    /// Corrects the figures for requests that carry `size` calls each. Responses were counted in calls, but the offered rate and the
    /// connections in requests, so the figures that compare the two must be scaled by `size`.
    pub(in crate::bench) fn with_calls_per_request(self, size: u64) -> Self {
        let offered_per_second = self.offered_per_second.map(|requests| requests * size as f64);
        let saturated = offered_per_second.map(|offered| self.answered_per_second < offered * ACHIEVED_LEAST);
        let little = self.little.map(|little| Little::expecting(self.connections, little.expected_connections / size as f64));
        Self { offered_per_second, saturated, little, ..self }
    }

    /// Like `of`, but divides the processor times by `orders` instead of by the number of requests.
    fn for_each_of(orders: u64, load: &Load, measured: &Measured) -> Self {
        Self {
            generator: Generator::of(&measured.threads, orders, &measured.tally.lag),
            nodes: measured.servers_cpu.map(|cpu| Nodes {
                cpu_us_per_request: (orders > 0).then(|| cpu.as_secs_f64() * 1e6 / orders as f64),
                peak_memory_bytes: measured.peak_memory,
            }),
            serial: Serial::of(measured.serial, orders),
            ..Self::of(load, measured)
        }
    }
}

/// Mean latency of all finished requests.
fn mean_ms(tally: &crate::bench::tally::Tally) -> f64 {
    let mut all = Histogram::default();
    let latencies = &tally.latencies;
    for one in [&latencies.acknowledged, &latencies.refused, &latencies.steps, &latencies.reads, &latencies.unknown] {
        all.add(one);
    }
    ms(all.mean())
}

fn ms(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn littles_law_is_held_against_the_connections() {
        assert!(Little::of(100, 20_000.0, 5.0).holds);
        assert!(Little::of(100, 20_000.0, 5.2).holds);
        let little = Little::of(100, 20_000.0, 4.0);
        assert!(!little.holds && (little.expected_connections - 80.0).abs() < 1e-9);
    }
}
