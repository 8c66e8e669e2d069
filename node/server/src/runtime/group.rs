//! Group commit on the leader: batches of several nodes share one append, one sync and one round of messages.
//!
//! Each node has one batch in flight. A batch costs every node wake-ups, frames and a sync, whatever its size. So the leader holds batches
//! that arrive while a group is in flight, until that group is applied. Then it waits for the next batches of the same nodes; without this
//! second wait, grouping would cost a sixth of the orders. With one connection at each of three nodes, this gives a sixth more orders for
//! 30 % less processor time. A node that sends alone never waits.
//!
//! The price is that a node may wait for others. The bounds:
//!
//! * Each of the two waits ends after [`GROUP_WAIT`](limits::GROUP_WAIT).
//! * After a wait without success, the next batches pass without waiting: 1 at first, then twice as many each time, up to
//!   [`GROUP_PASSES`](limits::GROUP_PASSES). A successful wait resets this. So slow nodes or irregular buyers cost little.
//! * A batch of [`GROUP_BYTES`](limits::GROUP_BYTES) or more never waits.
//!
//! Consensus drops a queued batch if no quorum has answered the leader within its lease. Its node got the reply `Queued` and would wait
//! `stock.resend_after_ms` before it proposes again. So the leader itself proposes dropped batches again: see `run_dropped` in `proposals.rs`.

use bytes::Bytes;
use holdfast_inventory::Moment;
use holdfast_raft::ProposeError;
use tokio::sync::oneshot;

use super::limits;

/// A batch, and the channel that reports that it was queued.
#[derive(Debug)]
pub(super) struct Batch {
    pub(super) bytes: Bytes,
    pub(super) queued: oneshot::Sender<Result<(), ProposeError>>,
}

/// The batches that the leader holds, and what they wait for.
#[derive(Debug)]
pub(super) struct Group<T> {
    held: Vec<T>,
    /// Batches of the last group that are not applied yet. An estimate: a batch may be lost, or applied twice.
    in_flight: usize,
    /// Batches of the last group that are applied.
    applied: usize,
    /// Number of batches that the next group waits for.
    expected: usize,
    /// End of the current wait. It moves when a group is logged, and when it is applied.
    until: Moment,
    /// Number of next batches that pass without waiting.
    passing: usize,
    /// Value of `passing` after the next wait without success.
    penalty: usize,
}

impl<T> Default for Group<T> {
    fn default() -> Self {
        Self { held: Vec::new(), in_flight: 0, applied: 0, expected: 0, until: Moment(0), passing: 0, penalty: 1 }
    }
}

impl<T> Group<T> {
    /// Adds a batch of `bytes` bytes. Returns the batches to log now.
    pub(super) fn offer(&mut self, now: Moment, batch: T, bytes: usize) -> Vec<T> {
        let has_timed_out = now >= self.until && !self.held.is_empty();
        self.held.push(batch);
        let passes = self.passing > 0;
        self.passing = self.passing.saturating_sub(1);
        if has_timed_out {
            self.wait_failed();
        } else if self.in_flight == 0 && self.held.len() >= self.expected {
            // The expected batches came.
            self.penalty = if self.held.len() > 1 { 1 } else { self.penalty };
        } else if !passes && now < self.until && bytes < limits::GROUP_BYTES && self.held.len() < limits::GROUP_BATCHES {
            return Vec::new();
        }
        self.take(now)
    }

    /// Returns the held batches if their wait has ended.
    pub(super) fn overdue(&mut self, now: Moment) -> Vec<T> {
        if self.held.is_empty() || now < self.until {
            return Vec::new();
        }
        self.wait_failed();
        self.take(now)
    }

    fn wait_failed(&mut self) {
        self.passing = self.penalty;
        self.penalty = (self.penalty * 2).min(limits::GROUP_PASSES);
    }

    fn take(&mut self, now: Moment) -> Vec<T> {
        self.in_flight = self.held.len();
        self.applied = 0;
        self.until = now.after(limits::GROUP_WAIT);
        std::mem::take(&mut self.held)
    }

    /// When the wait of the held batches ends.
    pub(super) fn wake_at(&self) -> Option<Moment> {
        (!self.held.is_empty()).then_some(self.until)
    }

    /// Records applied batches. Those that are applied while none is in flight do not belong to this leader's group.
    pub(super) fn saw_applied(&mut self, now: Moment, batches: usize) {
        if self.in_flight == 0 {
            return;
        }
        self.applied += batches;
        self.in_flight = self.in_flight.saturating_sub(batches);
        if self.in_flight == 0 {
            // The nodes of this group are expected to send their next batches.
            self.expected = self.applied + self.held.len();
            self.until = now.after(limits::GROUP_WAIT);
        }
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::Millis;

    use super::*;

    const NOW: Moment = Moment(1_000_000);

    impl Group<()> {
        fn small(&mut self, now: Moment) -> usize {
            self.offer(now, (), 5).len()
        }
    }

    /// A group with one batch in flight and one held.
    fn one_in_flight_one_held() -> Group<()> {
        let mut group = Group::default();
        assert_eq!(group.small(NOW), 1);
        assert_eq!(group.small(NOW), 0, "one is in flight");
        group
    }

    #[test]
    fn a_node_that_sends_alone_never_waits() {
        let mut group = Group::default();
        for step in 0..5 {
            let now = NOW.after(Millis(step));
            assert_eq!(group.small(now), 1, "{step}");
            group.saw_applied(now, 1);
        }
    }

    #[test]
    fn batches_that_meet_are_logged_together_from_then_on() {
        let mut group = one_in_flight_one_held();
        assert_eq!(group.small(NOW), 0);
        group.saw_applied(NOW, 1);
        assert!(group.overdue(NOW).is_empty(), "the next batch of the answered node is expected");
        assert_eq!(group.small(NOW), 3);
        for _ in 0..3 {
            group.saw_applied(NOW, 1);
        }
        assert_eq!((group.small(NOW), group.small(NOW), group.small(NOW)), (0, 0, 3));
    }

    #[test]
    fn the_wait_for_an_absent_node_is_short_and_happens_once() {
        let mut group = one_in_flight_one_held();
        group.saw_applied(NOW, 1);
        let until = group.wake_at().unwrap();
        assert!(until > NOW && group.overdue(Moment(until.0 - 1)).is_empty());
        assert_eq!(group.overdue(until).len(), 1);
        group.saw_applied(until, 1);
        assert_eq!(group.small(until), 1, "alone from here on");
    }

    #[test]
    fn a_lost_group_delays_others_only_briefly() {
        let mut group = one_in_flight_one_held();
        let until = group.wake_at().unwrap();
        assert_eq!(group.overdue(until).len(), 1);
        group.saw_applied(until, 1);
        assert_eq!(group.small(until), 1, "the lost batch no longer counts as in flight");
    }

    #[test]
    fn batches_of_other_leaders_do_not_extend_a_wait() {
        let mut group = one_in_flight_one_held();
        group.saw_applied(NOW, 1);
        let until = group.wake_at().unwrap();
        group.saw_applied(Moment(until.0 - 1), 1);
        assert_eq!(group.wake_at(), Some(until));
    }

    #[test]
    fn failed_waits_become_rare_until_a_wait_succeeds() {
        let mut group = Group::default();
        let (mut now, mut waits, mut batches) = (NOW, 0, 0);
        // Two nodes that no longer send at the same time.
        while batches < 2_000 {
            for _ in 0..2 {
                batches += 1;
                if group.small(now) == 0 {
                    now = group.wake_at().unwrap();
                    waits += usize::from(!group.overdue(now).is_empty());
                }
            }
            group.saw_applied(now, 1);
            now = now.after(Millis(1));
        }
        assert!((8..80).contains(&waits), "{waits} failed waits for {batches} batches");
        // Both send together again, until a wait succeeds.
        let mut steps = 0;
        while group.penalty > 1 {
            steps += 1;
            assert!(steps < 200, "{group:?}");
            let logged: usize = (0..2).map(|_| group.small(now)).sum();
            group.saw_applied(now, logged.max(1));
        }
    }

    #[test]
    fn a_large_batch_does_not_wait_and_takes_the_held_ones_along() {
        let mut group = one_in_flight_one_held();
        assert_eq!(group.offer(NOW, (), limits::GROUP_BYTES).len(), 2);
    }

    #[test]
    fn the_number_of_held_batches_is_bounded() {
        let mut group = one_in_flight_one_held();
        let held = (2..=limits::GROUP_BATCHES).map(|_| group.small(NOW)).max();
        assert_eq!(held, Some(limits::GROUP_BATCHES));
    }
}
