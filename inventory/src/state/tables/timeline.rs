//! Tells the approximate age of log entries, so that a record needs no timestamp of its own. It keeps one *mark* (a time and a log index)
//! for each sixteenth of the *span*, the longest age that callers ask about.

use std::collections::VecDeque;

use crate::state::hashing::{Keyed, StateHash};
use crate::{LogIndex, Millis, Stamp};

/// How many marks (pairs of a time and a log index) the timeline keeps within the longest age that callers ask about. This affects when
/// buyers are forgotten, so change it only with a new level.
const MARKS: u64 = 16;

/// A list of *marks* in ascending order. Each mark says that all entries up to its `LogIndex` were applied at or before its `Stamp`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::state) struct Timeline(VecDeque<(Stamp, LogIndex)>);

impl Timeline {
    /// Appends the mark `(now, index)` if the last mark is at least `span / MARKS` old. `span` is the longest age that callers ask about.
    /// Drops old marks that are no longer needed for such ages.
    pub(in crate::state) fn note(&mut self, now: Stamp, index: LogIndex, span: Millis) {
        if self.0.back().is_none_or(|&(last, _)| last + Millis(span.0 / MARKS) <= now) {
            self.0.push_back((now, index));
        }
        while self.0.get(1).is_some_and(|&(next, _)| next + span <= now) {
            self.0.pop_front();
        }
    }

    /// The last entry that is known to be at least `age` old. Zero if there is none.
    pub(in crate::state) fn last_older_than(&self, now: Stamp, age: Millis) -> LogIndex {
        self.0.iter().rev().find(|&&(at, _)| at + age <= now).map_or(LogIndex(0), |&(_, index)| index)
    }

    /// Moves the times of all marks (pairs of a time and a log index) earlier by `by`. Marks that would reach time zero are dropped,
    /// because stamps must be strictly ascending.
    pub(in crate::state) fn set_back(&mut self, by: Millis) {
        self.0 = self.marks().map(|(at, index)| (at.before(by), index)).filter(|(at, _)| *at > Stamp(0)).collect();
    }

    pub(in crate::state) fn marks(&self) -> impl Iterator<Item = (Stamp, LogIndex)> {
        self.0.iter().copied()
    }

    /// Builds a timeline from the pairs of a time and a log index that a snapshot stores. None if they are not strictly ascending.
    pub(in crate::state) fn from_marks(marks: Vec<(Stamp, LogIndex)>) -> Option<Self> {
        marks.is_sorted_by(|a, b| a.0 < b.0 && a.1 < b.1).then(|| Self(marks.into()))
    }
}

impl StateHash for Timeline {
    fn hash_into(&self, hash: &mut Keyed) {
        for (at, index) in self.marks() {
            hash.u64(at.0).u64(index.0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_is_old_at_most_a_step_late_and_few_marks_are_kept() {
        let (span, mut timeline) = (Millis(1_600), Timeline::default());
        for at in 1..=10_000_u64 {
            timeline.note(Stamp(at), LogIndex(at), span);
            let old = timeline.last_older_than(Stamp(at), span).0;
            assert!(old + span.0 <= at || old == 0, "entry {old} is too young at {at}");
            assert!(old + span.0 + 100 >= at, "entry {old} is the last old one at {at}");
        }
        assert!(timeline.0.len() <= 18, "{} marks", timeline.0.len());
    }

    #[test]
    fn marks_that_do_not_rise_are_refused() {
        let mark = |at, index| (Stamp(at), LogIndex(index));
        assert!(Timeline::from_marks(vec![mark(1, 1), mark(2, 2)]).is_some());
        assert!(Timeline::from_marks(vec![mark(2, 1), mark(1, 2)]).is_none());
        assert!(Timeline::from_marks(vec![mark(1, 2), mark(2, 2)]).is_none());
    }
}
