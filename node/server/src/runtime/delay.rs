//! Measures the node's load for [admission control](holdfast_node_http::overload), for shedding reads, and for the Desk's timeouts.
//!
//! The wait for a processor is how late a timer fires. For reads, only its minimum over the last samples counts, because a single pause of
//! the process is no overload.
//!
//! * Costly reads of callers without a key are shed as soon as new orders wait long, for a processor or for admission.
//! * The other lists of orders are shed only for lack of a processor, so that a merchant keeps her console in a rush.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use holdfast_inventory::Millis;
use holdfast_node_http::overload::Load;
use holdfast_node_http::port::Work;
use holdfast_node_process::locks::locked;
use tokio::sync::Notify;
use tokio::time::sleep_until;

use super::Runtime;
use super::limits::{DELAY_LOOK, DELAY_SAMPLES, PACE_GRAIN, SHED_LISTS_AT_PART, SHED_READS_AT_PART, SLOWEST_PACE};

/// The estimate of how long a new request would wait on this node.
#[derive(Default)]
pub(super) struct Delay {
    lateness_ms: AtomicU64,
    /// That, plus the wait for admission.
    total_ms: AtomicU64,
    /// The rounded commit time by which the Desk's timeouts are scaled.
    pace_ms: AtomicU64,
    /// Whether a request has read the delay since the last sample. An idle node takes no samples.
    is_wanted: AtomicBool,
    wanted: Notify,
    estimate: Mutex<Estimate>,
}

#[derive(Default)]
struct Estimate {
    samples: [u64; DELAY_SAMPLES],
    /// How long the last two batches took, in microseconds. The shorter time counts, because the other batch may have hit a stall.
    commits: [u64; 2],
}

impl Delay {
    /// Records how long a commit took. Returns the rounded commit time for scaling the Desk's timeouts, if that has changed.
    pub(super) fn committed(&self, micros: u64) -> Option<Millis> {
        let commits = &mut locked(&self.estimate).commits;
        *commits = [commits[1], micros];
        // The first commit under a leader may have waited for the election, and says nothing yet.
        let usual = Some(commits[0].min(commits[1])).filter(|usual| *usual > 0)? / 1_000;
        let pace = usual.next_multiple_of(PACE_GRAIN.0).clamp(PACE_GRAIN.0, SLOWEST_PACE.0);
        (self.pace_ms.swap(pace, Relaxed) != pace).then_some(Millis(pace))
    }

    pub(super) fn leader_changed(&self) {
        locked(&self.estimate).commits = [0; 2];
    }

    fn sample(&self, lateness: Millis, queued: Duration) {
        let samples = &mut locked(&self.estimate).samples;
        samples.rotate_right(1);
        samples[0] = lateness.0;
        let lasting = samples.iter().copied().min().unwrap_or(0);
        self.lateness_ms.store(lasting, Relaxed);
        self.total_ms.store(lasting + u64::try_from(queued.as_millis()).unwrap_or(0), Relaxed);
    }

    pub(super) fn sheds(&self, work: Work, request_ttl: Millis) -> bool {
        if !self.is_wanted.load(Relaxed) {
            self.is_wanted.store(true, Relaxed);
            self.wanted.notify_one();
        }
        match work {
            Work::Read => self.total_ms.load(Relaxed) > request_ttl.0 / SHED_READS_AT_PART,
            Work::List => self.lateness_ms.load(Relaxed) > request_ttl.0 / SHED_LISTS_AT_PART,
        }
    }
}

impl Runtime {
    /// Takes samples while requests arrive or wait.
    pub(crate) async fn run_delay(self: Arc<Self>) {
        let Some(raft) = self.consensus() else { return };
        loop {
            let due = self.clock.moment().after(DELAY_LOOK);
            sleep_until(self.clock.instant(due)).await;
            let late = self.clock.moment().since(due);
            let [elapsed, lateness] = [DELAY_LOOK.0 + late.0, late.0].map(Duration::from_millis);
            let view =
                self.admission.tick(Load { elapsed, lateness, sync: raft.sync_time(), unwritten_bytes: raft.orders().unwritten_bytes() });
            let is_idle = !self.delay.is_wanted.swap(false, Relaxed) && view.is_idle;
            self.delay.sample(if is_idle { Millis(0) } else { late }, view.wait);
            self.metrics.delay_seconds.set(self.delay.total_ms.load(Relaxed) as f64 / 1e3);
            self.metrics.admission.set(&view);
            if is_idle {
                tokio::select! {
                    biased;
                    () = self.admission.woken() => {}
                    () = self.delay.wanted.notified() => {}
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether costly reads, and whether lists, are shed after `samples` samples of this timer `lateness` and wait for admission.
    fn shed_after(delay: &Delay, samples: usize, lateness: u64, queued: u64) -> [bool; 2] {
        for _ in 0..samples {
            delay.sample(Millis(lateness), Duration::from_millis(queued));
        }
        [Work::Read, Work::List].map(|work| delay.sheds(work, Millis(2_000)))
    }

    #[test]
    fn a_queue_of_orders_sheds_costly_reads_but_no_lists() {
        for (lateness, queued, shed) in
            [(0, 250, [false, false]), (1, 250, [true, false]), (9, 1_000, [true, false]), (1_001, 0, [true; 2])]
        {
            assert_eq!(shed_after(&Delay::default(), DELAY_SAMPLES, lateness, queued), shed, "{lateness} and {queued} ms");
        }
    }

    #[test]
    fn lateness_must_last() {
        let delay = Delay::default();
        assert_eq!(shed_after(&delay, DELAY_SAMPLES - 1, 9_000, 0), [false; 2]);
        assert_eq!(shed_after(&delay, 1, 9_000, 0), [true; 2]);
        assert_eq!(shed_after(&delay, 1, 0, 0), [false; 2]);
    }

    #[test]
    fn the_waits_follow_slow_commits_but_not_one_stall() {
        let delay = Delay::default();
        let paces = [620, 640, 610, 9_000, 9_000, 1, 2, 9_000].map(|ms| delay.committed(ms * 1_000).map(|pace| pace.0));
        assert_eq!(paces, [None, Some(700), None, None, Some(1_000), Some(100), None, None]);
    }
}
