//! Whether the generator itself was the bottleneck.

use serde::Serialize;

use super::histogram::Histogram;
use super::limits::{BUSY_SHARE, LATE_SEND, STARVED_SHARE};
use super::machine::ThreadUse;
use super::thread::ThreadCost;

/// The load generator's processor use, and whether the generator was the bottleneck.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Generator {
    /// Processor time for a request, including the kernel, in microseconds; `None` if nothing was answered.
    pub cpu_us_per_request: Option<f64>,
    /// Fraction of the sending phase in which the generator's busiest thread was running.
    pub busy_share: f64,
    /// Fraction of the sending phase in which a generator thread waited for a core; the highest value of all threads.
    pub starved_share: f64,
    /// At a fixed request rate: how late requests were sent although a connection was free. 99th percentile, in milliseconds.
    pub lag_p99_ms: Option<f64>,
    /// Why the figures may show the generator's limit and not the cluster's; `None` if they do not.
    pub limit: Option<String>,
}

impl Generator {
    /// Computes the figures from the processor use of `threads`, which together received `answered` responses.
    pub(super) fn of(threads: &[ThreadCost], answered: u64, lag: &Histogram) -> Self {
        let share = |part: fn(&ThreadUse) -> std::time::Duration| {
            let of_each = threads.iter().map(|thread| part(&thread.sending).as_secs_f64() / thread.sending.wall.as_secs_f64().max(1e-9));
            of_each.fold(0.0, f64::max)
        };
        let cpu: f64 = threads.iter().map(|thread| thread.whole.cpu.as_secs_f64()).sum();
        let mut generator = Self {
            cpu_us_per_request: (answered > 0).then(|| cpu * 1e6 / answered as f64),
            busy_share: share(|thread| thread.cpu),
            starved_share: share(|thread| thread.starved),
            lag_p99_ms: (lag.count() > 0).then(|| lag.percentile(99.0).as_secs_f64() * 1e3),
            limit: None,
        };
        generator.limit = generator.why();
        generator
    }

    fn why(&self) -> Option<String> {
        let percent = |share: f64| format!("{:.0} %", share * 100.0);
        if self.busy_share >= BUSY_SHARE {
            return Some(format!(
                "a generator thread was busy for {} of the time: use more --threads or another machine",
                percent(self.busy_share)
            ));
        }
        if self.starved_share >= STARVED_SHARE {
            return Some(format!(
                "the generator waited for a core for {} of the time: its machine is overloaded",
                percent(self.starved_share)
            ));
        }
        let late = self.lag_p99_ms.filter(|late| *late > LATE_SEND.as_secs_f64() * 1e3)?;
        Some(format!("requests were sent up to {late:.1} ms late (p99) although connections were free"))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn of(cpu_ms: u64, starved_ms: u64, lag_ms: u64) -> Generator {
        let used = crate::bench::machine::thread_use();
        let sending = ThreadUse {
            wall: Duration::from_secs(1),
            cpu: Duration::from_millis(cpu_ms),
            starved: Duration::from_millis(starved_ms),
            ..used
        };
        // Simulate one second of sending, followed by five idle seconds of waiting for the last response.
        let whole = ThreadUse { wall: Duration::from_secs(6), ..sending };
        let cost = ThreadCost { sending, whole };
        let mut lag = Histogram::default();
        lag.record(Duration::from_millis(lag_ms));
        Generator::of(&[cost], 10_000, &lag)
    }

    #[test]
    fn a_generator_with_room_is_no_limit() {
        let generator = of(500, 50, 1);
        assert_eq!((generator.limit, generator.cpu_us_per_request), (None, Some(50.0)));
    }

    #[test]
    fn a_busy_starved_or_late_generator_says_so() {
        for (generator, word) in [(of(950, 0, 0), "busy"), (of(100, 400, 0), "core"), (of(100, 0, 20), "late")] {
            assert!(generator.limit.as_ref().is_some_and(|why| why.contains(word)), "{generator:?}");
        }
    }
}
