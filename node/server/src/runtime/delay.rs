//! Measures how long a new request would wait, and decides what the node sheds.
//!
//! The delay has two parts. One is how late a timer fires, which measures the wait for a processor. Only its minimum over the last samples
//! counts, as in RFC 8289, because a single pause of the process is no overload. The other part is the time needed to commit the full
//! batches that wait at the Desk. That part counts at once, because confirms wait in the same queue, and a burst of orders can fill it
//! beyond their deadline between two samples.
//!
//! * Costly reads of callers without a key are shed first.
//! * New orders are shed at twice the delay at which those reads are, since refusing a new order loses no work. They are shed only while a
//!   full batch waits. A refusal costs half as much as an order, so a node that shed by timer lateness alone could spend all its time on
//!   refusals.
//! * The other lists of orders are shed at twice the delay at which new orders are.
//! * Confirms and the other steps are never shed by delay.
//! * Requests that queue up during an election do not count as delay, because orders outlive an election.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use holdfast_inventory::{Millis, MonotonicTime, NodeId};
use holdfast_node_http::port::Work;
use holdfast_node_process::locks::locked;
use tokio::sync::Notify;
use tokio::time::sleep_until;

use super::Runtime;
use super::limits::{DELAY_LOOK, DELAY_SAMPLES, PACE_GRAIN, SHED_LISTS_AT_PART, SHED_ORDERS_AT_PART, SHED_READS_AT_PART, SLOWEST_PACE};

/// The estimate of how long a new request would wait on this node.
#[derive(Default)]
pub(super) struct Delay {
    lateness_ms: AtomicU64,
    /// The number of full batches ahead of a request that arrives now. `batch_micros` is the time that each takes.
    full_batches: AtomicU64,
    batch_micros: AtomicU64,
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
    /// The moment from which samples count. `None` while there is no leader.
    counts_from: Option<MonotonicTime>,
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

    /// Resets the estimate after a change of leader. No delay counts until the requests from before `now` have timed out.
    pub(super) fn leader_changed(&self, now: MonotonicTime, leader: Option<NodeId>, request_ttl: Millis) {
        let mut estimate = locked(&self.estimate);
        *estimate = Estimate { counts_from: leader.map(|_| now.after(request_ttl)), ..Estimate::default() };
        self.lateness_ms.store(0, Relaxed);
        self.batch_micros.store(0, Relaxed);
    }

    /// Records the length of the Desk's queue.
    pub(super) fn queued(&self, requests: usize, per_batch: usize) {
        let full_batches = (requests / per_batch.max(1)) as u64;
        // Every order reads this value, so write it only when it changes.
        if self.full_batches.load(Relaxed) != full_batches {
            self.full_batches.store(full_batches, Relaxed);
        }
    }

    fn sample(&self, now: MonotonicTime, lateness: Millis) {
        let mut estimate = locked(&self.estimate);
        if estimate.counts_from.is_some_and(|from| now >= from) {
            estimate.samples.rotate_right(1);
            estimate.samples[0] = lateness.0;
            self.lateness_ms.store(estimate.samples.into_iter().min().unwrap_or(0), Relaxed);
            self.batch_micros.store(estimate.commits[0].min(estimate.commits[1]), Relaxed);
        }
    }

    fn millis(&self) -> u64 {
        self.lateness_ms.load(Relaxed) + self.full_batches.load(Relaxed) * self.batch_micros.load(Relaxed) / 1_000
    }

    fn has_backlog(&self) -> bool {
        self.full_batches.load(Relaxed) > 0
    }

    pub(super) fn sheds(&self, work: Work, request_ttl: Millis) -> bool {
        if !self.is_wanted.load(Relaxed) {
            self.is_wanted.store(true, Relaxed);
            self.wanted.notify_one();
        }
        let delay = self.millis();
        match work {
            Work::Read => delay > request_ttl.0 / SHED_READS_AT_PART,
            Work::Order => delay > request_ttl.0 / SHED_ORDERS_AT_PART && self.has_backlog(),
            Work::List => delay > request_ttl.0 / SHED_LISTS_AT_PART,
        }
    }
}

impl Runtime {
    /// Takes samples while requests arrive or wait.
    pub(crate) async fn run_delay(self: Arc<Self>) {
        loop {
            let due = self.clock.moment().after(DELAY_LOOK);
            sleep_until(self.clock.instant(due)).await;
            let now = self.clock.moment();
            let is_idle = !self.delay.is_wanted.swap(false, Relaxed) && !self.delay.has_backlog();
            self.delay.sample(now, if is_idle { Millis(0) } else { now.since(due) });
            self.metrics.delay_seconds.set(self.delay.millis() as f64 / 1e3);
            if is_idle {
                self.delay.wanted.notified().await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TTL: Millis = Millis(2_000);
    const NOW: MonotonicTime = MonotonicTime(10_000_000);

    /// A node with a leader, whose batches take 100 ms.
    fn selling() -> Delay {
        let delay = Delay::default();
        delay.leader_changed(MonotonicTime(0), Some(NodeId(1)), TTL);
        delay.committed(100_000);
        delay.committed(100_000);
        delay
    }

    /// Whether orders, and whether lists, are shed after `samples` samples of this timer `lateness`, with `batches` full batches waiting.
    fn shed_after(delay: &Delay, samples: usize, now: MonotonicTime, lateness: u64, batches: usize) -> [bool; 2] {
        delay.queued(batches * 10 + 9, 10);
        for _ in 0..samples {
            delay.sample(now, Millis(lateness));
        }
        [Work::Order, Work::List].map(|work| delay.sheds(work, TTL))
    }

    #[test]
    fn orders_go_before_lists_but_not_while_the_log_could_take_them() {
        for (lateness, batches, shed) in [(0, 5, [false, false]), (1, 5, [true, false]), (0, 11, [true, true]), (5_000, 0, [false, true])] {
            assert_eq!(shed_after(&selling(), DELAY_SAMPLES, NOW, lateness, batches), shed, "{lateness} ms, {batches} batches");
        }
    }

    #[test]
    fn costly_reads_go_before_orders() {
        for (lateness, batches, shed) in [(0, 2, [false, false]), (0, 3, [true, false]), (251, 0, [true, false]), (0, 6, [true, true])] {
            let delay = selling();
            let [orders, _] = shed_after(&delay, DELAY_SAMPLES, NOW, lateness, batches);
            assert_eq!([delay.sheds(Work::Read, TTL), orders], shed, "{lateness} ms, {batches} batches");
        }
    }

    #[test]
    fn lateness_must_last_and_a_backlog_counts_at_once() {
        let delay = selling();
        assert_eq!(shed_after(&delay, DELAY_SAMPLES - 1, NOW, 9_000, 1), [false; 2]);
        assert_eq!(shed_after(&delay, 1, NOW, 9_000, 1), [true; 2]);
        assert_eq!(shed_after(&delay, 1, NOW, 0, 1), [false; 2]);
        assert_eq!(shed_after(&delay, 0, NOW, 0, 6), [true, false]);
        delay.committed(9_000_000);
        assert_eq!(shed_after(&delay, DELAY_SAMPLES, NOW, 0, 1), [false; 2], "one stalled batch");
    }

    #[test]
    fn the_waits_follow_slow_commits_but_not_one_stall() {
        let delay = Delay::default();
        let paces = [620, 640, 610, 9_000, 9_000, 1, 2, 9_000].map(|ms| delay.committed(ms * 1_000).map(|pace| pace.0));
        assert_eq!(paces, [None, Some(700), None, None, Some(1_000), Some(100), None, None]);
    }

    #[test]
    fn nothing_is_shed_in_an_election_or_for_its_backlog() {
        let delay = selling();
        for leader in [None, Some(NodeId(2))] {
            delay.leader_changed(NOW, leader, TTL);
            assert_eq!(shed_after(&delay, DELAY_SAMPLES, NOW.after(Millis(1_999)), 9_000, 30), [false; 2]);
        }
        assert_eq!(shed_after(&delay, DELAY_SAMPLES, NOW.after(TTL), 9_000, 30), [true; 2]);
    }
}
