//! Group commit on the leader: batches of several nodes share one append, one sync and one round of messages.
//!
//! Each node has one batch in flight. A batch costs every node wake-ups, frames and a sync, whatever its size. So the leader logs batches
//! together, as a *group*, and waits twice to form one. First, it holds batches that arrive while a group is in flight, until that group is
//! applied. Second, it waits for the next batches of that group's nodes; without this second wait, grouping would cost a sixth of the
//! orders. With one connection at each of three nodes, grouping gives a sixth more orders for 30 % less processor time. A node that sends
//! alone never waits.
//!
//! The price is that a node may wait for others. The bounds:
//!
//! * Each of the two waits ends after [`GROUP_WAIT`](limits::GROUP_WAIT). If the nodes are [busy](limits::GROUP_BUSY_REQUESTS), the first
//!   may last two syncs longer. Otherwise it would end before a slow sync does, and each batch would queue behind another node's sync.
//! * The second wait may last one sync longer, which is what queueing behind a sync would cost. So a far node does not set the pace of the
//!   near ones. Neither wait grows with the time of a commit, because on a slow network, batches that overlap are faster than groups.
//! * After a wait has timed out, the next batches are logged without waiting: 1 at first, then twice as many each time, up to
//!   [`GROUP_PASSES`](limits::GROUP_PASSES). Two complete groups in a row reset this backoff. So slow nodes or irregular buyers cost
//!   little.
//! * A batch of [`GROUP_BYTES`](limits::GROUP_BYTES) or more never waits.
//!
//! Consensus drops a queued batch if no quorum has answered the leader within its lease. Its node got the reply `Queued` and would wait
//! `stock.resend_after_ms` before it proposes again. So the leader itself proposes dropped batches again: see `run_dropped` in
//! `proposals.rs`.

use std::time::Duration;

use bytes::Bytes;
use holdfast_inventory::{Millis, MonotonicTime, NodeId};
use holdfast_raft::ProposeError;
use tokio::sync::oneshot;

use super::limits;

/// A node's batch of orders on the leader, and the channel that reports whether it was queued for the log.
#[derive(Debug)]
pub(super) struct Batch {
    pub(super) node: NodeId,
    pub(super) bytes: Bytes,
    pub(super) queued: oneshot::Sender<Result<(), ProposeError>>,
}

/// The leader's group commit: the batches that it holds back in order to log them together, and what they wait for.
#[derive(Debug)]
pub(super) struct Group<T> {
    held: Vec<(NodeId, T)>,
    /// Nodes whose batches are logged but not applied yet. Cleared when a wait times out, because a batch may be lost.
    in_flight: Vec<NodeId>,
    /// Nodes whose batches were applied since the last group was logged, and that have sent no new ones.
    answered: Vec<NodeId>,
    /// Number of batches that the next group waits for.
    expected: usize,
    /// When the current wait times out. A new wait begins when a group of batches is logged, and again when that group is applied.
    until: MonotonicTime,
    /// How many of the next batches are logged without waiting, because an earlier wait timed out.
    passing: usize,
    /// The value that `passing` gets when the next wait times out. It doubles each time, as a backoff.
    penalty: usize,
    /// Number of batches in the last group.
    last_size: usize,
    /// Whether a batch that was applied since the last group was logged had fewer than `limits::GROUP_BUSY_REQUESTS` requests. Its node
    /// then counts as not busy, and waits are not extended for slow syncs.
    has_idle_node: bool,
    /// The time that a sync of the leader's log takes.
    sync: Duration,
}

impl<T> Default for Group<T> {
    fn default() -> Self {
        Self {
            held: Vec::new(),
            in_flight: Vec::new(),
            answered: Vec::new(),
            expected: 0,
            until: MonotonicTime(0),
            passing: 0,
            penalty: 1,
            last_size: 0,
            has_idle_node: false,
            sync: Duration::ZERO,
        }
    }
}

impl<T> Group<T> {
    /// Sets the time that a sync of the leader's log takes.
    pub(super) fn follow_disk(&mut self, sync: Duration) {
        self.sync = sync;
    }

    /// Adds a node's batch of `bytes` bytes. Returns the batches to log now.
    pub(super) fn offer(&mut self, now: MonotonicTime, node: NodeId, batch: T, bytes: usize) -> Vec<T> {
        let has_timed_out = now >= self.until && !self.held.is_empty();
        if now < self.until {
            // A node that sends a new batch has applied its last one. A follower may do so before the leader does.
            self.landed(now, node);
        }
        self.answered.retain(|other| *other != node);
        self.held.push((node, batch));
        let passes = self.passing > 0;
        self.passing = self.passing.saturating_sub(1);
        if has_timed_out {
            self.wait_failed();
        } else if self.in_flight.is_empty() && self.held.len() >= self.expected {
            // The expected batches arrived. Reset the backoff only after two such groups in a row, because one may be a coincidence.
            self.penalty = if self.held.len() > 1 && self.last_size > 1 { 1 } else { self.penalty };
        } else if !passes && now < self.until && bytes < limits::GROUP_BYTES && self.held.len() < limits::GROUP_BATCHES {
            return Vec::new();
        }
        self.take(now)
    }

    /// Returns the held batches if their wait has ended.
    pub(super) fn overdue(&mut self, now: MonotonicTime) -> Vec<T> {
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

    fn take(&mut self, now: MonotonicTime) -> Vec<T> {
        if now >= self.until {
            self.in_flight.clear();
        }
        let (nodes, batches): (Vec<NodeId>, Vec<T>) = self.held.drain(..).unzip();
        self.in_flight.extend(nodes);
        self.answered.clear();
        self.last_size = batches.len();
        self.begin_wait(now, limits::GROUP_WAIT_SYNCS);
        self.has_idle_node = false;
        batches
    }

    /// Starts a wait. If all nodes are busy, the wait is extended by the time of `syncs` disk syncs.
    fn begin_wait(&mut self, now: MonotonicTime, syncs: u32) {
        let longer = if self.has_idle_node { 0 } else { u64::try_from((self.sync * syncs).as_millis()).unwrap_or(u64::MAX) };
        self.until = now.after(limits::GROUP_WAIT).after(Millis(longer).min(limits::GROUP_DISK_WAIT_AT_MOST));
    }

    /// When the wait of the held batches ends.
    pub(super) fn wake_at(&self) -> Option<MonotonicTime> {
        (!self.held.is_empty()).then_some(self.until)
    }

    /// Records that a node's batch of `requests` requests was applied.
    pub(super) fn saw_applied(&mut self, now: MonotonicTime, node: NodeId, requests: usize) {
        self.has_idle_node |= requests < limits::GROUP_BUSY_REQUESTS;
        self.landed(now, node);
    }

    /// Records that the batch of `node` is no longer in flight. Does nothing if this leader did not count it as in flight.
    fn landed(&mut self, now: MonotonicTime, node: NodeId) {
        if !self.in_flight.contains(&node) {
            return;
        }
        self.in_flight.retain(|other| *other != node);
        self.answered.push(node);
        if self.in_flight.is_empty() {
            // The nodes of this group are expected to send their next batches.
            self.expected = self.answered.len() + self.held.len();
            self.begin_wait(now, 1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: MonotonicTime = MonotonicTime(1_000_000);

    impl Group<()> {
        fn small(&mut self, now: MonotonicTime, node: u64) -> usize {
            self.offer(now, NodeId(node), (), 5).len()
        }

        fn applied(&mut self, now: MonotonicTime, node: u64) {
            self.saw_applied(now, NodeId(node), 1);
        }
    }

    /// A group with the batch of node 1 in flight and that of node 2 held.
    fn one_in_flight_one_held() -> Group<()> {
        let mut group = Group::default();
        assert_eq!(group.small(NOW, 1), 1);
        assert_eq!(group.small(NOW, 2), 0, "one is in flight");
        group
    }

    #[test]
    fn a_node_that_sends_alone_never_waits() {
        let mut group = Group::default();
        for step in 0..5 {
            let now = NOW.after(Millis(step));
            assert_eq!(group.small(now, 1), 1, "{step}");
            group.applied(now, 1);
        }
        assert_eq!([2, 2].map(|node| group.small(NOW.after(Millis(5)), node)), [1, 1], "nor if it applies before the leader");
    }

    #[test]
    fn batches_that_meet_are_logged_together_from_then_on() {
        let mut group = one_in_flight_one_held();
        assert_eq!(group.small(NOW, 3), 0);
        group.applied(NOW, 1);
        assert!(group.overdue(NOW).is_empty(), "the next batch of the answered node is expected");
        assert_eq!(group.small(NOW, 1), 3);
        for node in 1..=3 {
            group.applied(NOW, node);
        }
        assert_eq!([1, 2, 3].map(|node| group.small(NOW, node)), [0, 0, 3]);
    }

    #[test]
    fn nodes_that_take_turns_come_to_share_a_group() {
        let mut group = Group { passing: 2, ..Group::default() };
        assert_eq!([1, 2].map(|node| group.small(NOW, node)), [1, 1]);
        group.applied(NOW, 1);
        assert_eq!(group.small(NOW, 1), 0, "the batch of node 2 is still in flight");
        group.applied(NOW, 2);
        assert_eq!(group.small(NOW, 2), 2);
    }

    #[test]
    fn only_the_waits_for_busy_nodes_follow_the_disk() {
        for (requests, sync_micros, first, second) in [(30, 300, 4, 4), (30, 8_000, 20, 12), (30, 350_000, 104, 104), (3, 8_000, 4, 4)] {
            let mut group = Group::default();
            group.follow_disk(Duration::from_micros(sync_micros));
            group.small(NOW, 1);
            group.saw_applied(NOW, NodeId(1), requests);
            assert_eq!([1, 2].map(|node| group.small(NOW, node)), [1, 0]);
            assert_eq!(group.wake_at(), Some(NOW.after(Millis(first))), "{requests} requests, {sync_micros} µs");
            group.saw_applied(NOW.after(Millis(1)), NodeId(1), requests);
            assert_eq!(group.wake_at(), Some(NOW.after(Millis(1 + second))), "{requests} requests, {sync_micros} µs");
        }
    }

    #[test]
    fn a_busy_node_that_is_further_away_than_a_sync_takes_is_not_waited_for() {
        let (mut group, round_trip) = (Group { expected: 2, until: NOW.after(Millis(1)), ..Group::default() }, Millis(15));
        group.follow_disk(Duration::from_millis(8));
        assert_eq!([1, 2].map(|node| group.small(NOW, node)), [0, 2]);
        let applied = NOW.after(Millis(9));
        for node in [1, 2] {
            group.saw_applied(applied, NodeId(node), 30);
        }
        assert_eq!(group.small(applied, 1), 0);
        let until = group.wake_at().unwrap();
        assert!(until < applied.after(round_trip));
        assert_eq!((group.overdue(until).len(), group.passing), (1, 1), "and the next batch passes");
    }

    #[test]
    fn the_wait_for_an_absent_node_is_short_and_happens_once() {
        let mut group = one_in_flight_one_held();
        group.applied(NOW, 1);
        let until = group.wake_at().unwrap();
        assert!(until > NOW && group.overdue(MonotonicTime(until.0 - 1)).is_empty());
        assert_eq!(group.overdue(until).len(), 1);
        for _ in 0..3 {
            group.applied(until, 2);
            assert_eq!(group.small(until, 2), 1, "alone from here on");
        }
    }

    #[test]
    fn a_lost_group_delays_others_only_briefly() {
        let mut group = one_in_flight_one_held();
        let until = group.wake_at().unwrap();
        assert_eq!(group.overdue(until).len(), 1);
        for _ in 0..3 {
            group.applied(until, 2);
            assert_eq!(group.small(until, 2), 1, "the lost batch no longer counts as in flight");
        }
    }

    #[test]
    fn batches_of_other_leaders_do_not_extend_a_wait() {
        let mut group = one_in_flight_one_held();
        group.applied(NOW, 1);
        let until = group.wake_at().unwrap();
        group.applied(MonotonicTime(until.0 - 1), 3);
        assert_eq!(group.wake_at(), Some(until));
    }

    #[test]
    fn failed_waits_become_rare_until_a_wait_succeeds() {
        let mut group = Group::default();
        let (mut now, mut waits) = (NOW, 0);
        // Two nodes that no longer send at the same time.
        for _ in 0..1_000 {
            for node in [1, 2] {
                if group.small(now, node) == 0 {
                    now = group.wake_at().unwrap();
                    waits += usize::from(!group.overdue(now).is_empty());
                }
            }
            group.applied(now, 1);
            group.applied(now, 2);
            now = now.after(Millis(1));
        }
        assert!((8..80).contains(&waits), "{waits} failed waits for 2,000 batches");
        // Both send together again, until a wait succeeds.
        let mut steps = 0;
        while group.penalty > 1 {
            steps += 1;
            assert!(steps < 200, "{group:?}");
            for node in [1, 2] {
                group.small(now, node);
            }
            group.applied(now, 1);
            group.applied(now, 2);
        }
    }

    #[test]
    fn a_node_that_seldom_sells_is_seldom_waited_for() {
        let mut group = Group::default();
        let (mut now, mut waits) = (NOW, 0);
        for round in 0..1_000 {
            if group.small(now, 1) == 0 {
                now = group.wake_at().unwrap();
                waits += usize::from(!group.overdue(now).is_empty());
            }
            if round % 10 == 0 {
                group.small(now, 2);
            }
            group.applied(now, 1);
            group.applied(now, 2);
        }
        assert!((5..30).contains(&waits), "{waits} failed waits for 100 batches of node 2");
    }

    #[test]
    fn a_large_batch_does_not_wait_and_takes_the_held_ones_along() {
        let mut group = one_in_flight_one_held();
        assert_eq!(group.offer(NOW, NodeId(3), (), limits::GROUP_BYTES).len(), 2);
    }

    #[test]
    fn the_number_of_held_batches_is_bounded() {
        let mut group = one_in_flight_one_held();
        let held = (2..=limits::GROUP_BATCHES).map(|_| group.small(NOW, 2)).max();
        assert_eq!(held, Some(limits::GROUP_BATCHES));
    }
}
