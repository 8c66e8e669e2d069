//! Tracks the read indexes which show that this node's state is fresh.
//!
//! A read index counts once a quorum has confirmed the leader after the request was sent, and this node has applied the log up to that
//! index. It is valid for 1 s from the sending of the request. A refusal that skips the log needs a valid read index. This costs each
//! node one request to the leader per half second.

use std::collections::VecDeque;

use crate::desk::limits::MAX_UNREACHED_READ_INDEXES;
use crate::{LogIndex, Millis, MonotonicTime};

/// The newest read index that this node has applied, and the read index requests in progress.
#[derive(Debug, Default)]
pub(super) struct ReadIndexes {
    /// The time at which this node requested the newest read index that it has applied. The state's freshness counts from then.
    best: Option<MonotonicTime>,
    /// Read indexes that this node has not applied yet, each with the time of its request, oldest first.
    unreached: VecDeque<(MonotonicTime, LogIndex)>,
    /// When the last unanswered read index request was sent.
    asked: Option<MonotonicTime>,
    /// Whether a buyer's request waits for a read index.
    pub(super) wanted: bool,
}

impl ReadIndexes {
    /// Whether a read index shows that the state is at most `fresh_for` old at `now`.
    pub(super) fn is_fresh(&self, now: MonotonicTime, fresh_for: Millis) -> bool {
        self.best.is_some_and(|sent| now <= sent.after(fresh_for))
    }

    /// Whether this node has applied a read index that it requested at `since` or later.
    pub(super) fn has_read_index_since(&self, since: MonotonicTime) -> bool {
        self.best.is_some_and(|sent| sent >= since)
    }

    /// Whether the read index has used up half of its lifetime, and should be renewed.
    pub(super) fn is_ageing(&self, now: MonotonicTime, fresh_for: Millis) -> bool {
        !self.is_fresh(now, Millis(fresh_for.0 / 2))
    }

    /// Records the leader's response to the read index request that was sent at `sent`. Returns true if the state is now known to be
    /// fresher than before.
    pub(super) fn answered(&mut self, sent: MonotonicTime, read_index: LogIndex, applied: LogIndex) -> bool {
        if self.asked.is_some_and(|asked| asked <= sent) {
            self.asked = None;
        }
        if read_index <= applied {
            return self.improve(sent);
        }
        if self.unreached.len() < MAX_UNREACHED_READ_INDEXES {
            self.unreached.push_back((sent, read_index));
        }
        false
    }

    /// Records that the entry `applied` was applied. Returns true if the state has thereby reached a newer read index.
    pub(super) fn reached(&mut self, applied: LogIndex) -> bool {
        let mut better = false;
        while let Some((sent, _)) = self.unreached.front().copied().filter(|(_, index)| *index <= applied) {
            self.unreached.pop_front();
            better |= self.improve(sent);
        }
        better
    }

    /// Whether to request a read index now. If so, the request is recorded as sent.
    pub(super) fn ask(&mut self, now: MonotonicTime, again_after: Millis) -> bool {
        if self.asked.is_some_and(|asked| now < asked.after(again_after)) {
            return false;
        }
        self.asked = Some(now);
        true
    }

    /// Allows a new read index request at once, because the outstanding one may be lost.
    pub(super) fn forget_asking(&mut self) {
        self.asked = None;
    }

    /// When the next read index request may be sent.
    pub(super) fn ask_at(&self, again_after: Millis) -> MonotonicTime {
        self.asked.map_or(MonotonicTime(0), |asked| asked.after(again_after))
    }

    fn improve(&mut self, sent: MonotonicTime) -> bool {
        let better = self.best.is_none_or(|best| best < sent);
        if better {
            self.best = Some(sent);
            self.wanted = false;
        }
        better
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_index_counts_only_once_its_index_is_applied() {
        let mut read_indexes = ReadIndexes::default();
        assert!(!read_indexes.answered(MonotonicTime(1_000), LogIndex(7), LogIndex(6)));
        assert!(!read_indexes.is_fresh(MonotonicTime(1_001), Millis(1_000)));
        assert!(read_indexes.reached(LogIndex(7)));
        assert!(read_indexes.is_fresh(MonotonicTime(1_001), Millis(1_000)));
    }

    #[test]
    fn a_read_index_ends_counted_from_when_its_probe_was_sent() {
        let mut read_indexes = ReadIndexes::default();
        assert!(read_indexes.answered(MonotonicTime(0), LogIndex(1), LogIndex(1)));
        assert!(read_indexes.is_fresh(MonotonicTime(1_000_000), Millis(1_000)));
        assert!(!read_indexes.is_fresh(MonotonicTime(1_000_001), Millis(1_000)));
    }

    #[test]
    fn one_probe_is_in_flight_at_a_time() {
        let mut read_indexes = ReadIndexes::default();
        assert!(read_indexes.ask(MonotonicTime(0), Millis(100)));
        assert!(!read_indexes.ask(MonotonicTime(99_999), Millis(100)));
        assert!(read_indexes.ask(MonotonicTime(100_000), Millis(100)));
    }
}
