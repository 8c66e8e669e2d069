//! The history that this node does not have: the dropped beginning, and gaps. A read may skip a gap only if an operator has accepted its
//! loss.

use holdfast_api::{HistoryBegin, HistoryGap, Time};
use holdfast_inventory::{AcceptedGaps, Gap, LogIndex};
use holdfast_storage::{LogPosition, Missing};

use super::App;
use crate::port::Port;

/// Converts `gap` to its API type, with the time at which an operator accepted the loss, if that has happened.
pub(crate) fn gap_to_api(gap: Gap, accepted: &AcceptedGaps) -> HistoryGap {
    HistoryGap::new(gap.from.0, gap.through.0, accepted.since(gap).map(|since| Time(since.0)))
}

impl<P: Port> App<P> {
    /// Where history begins, if its oldest part was dropped. Call it after reading history, because a drop may happen during the read.
    pub(crate) fn history_begin(&self) -> Option<HistoryBegin> {
        self.port.inventory().history_begin().map(|begin| HistoryBegin::new(begin.index.0, Time(begin.at.0)))
    }

    /// Whether the history of this entry is dropped. Call it after reading that history, because a drop may happen during the read.
    pub(crate) fn is_dropped(&self, index: LogIndex) -> bool {
        index < self.port.orders().begin()
    }

    /// The dropped range as a gap for the change feed. `None` if the entry `index` is not dropped.
    pub(crate) fn dropped_with(&self, index: LogIndex) -> Option<HistoryGap> {
        let begin = self.port.orders().begin();
        if index >= begin {
            return None;
        }
        // `known` has the timestamps of the drop. It is `None` after a restart, until the state has replayed the entry that
        // dropped history.
        let known = self.port.inventory().history_begin().filter(|known| known.index == begin);
        let mut gap = HistoryGap::new(0, begin.0 - 1, known.map(|known| Time(known.dropped_at.0)));
        gap.dropped_before = known.map(|known| Time(known.at.0));
        Some(gap)
    }
}

/// The ranges of history that this node lacks. Create this value before reading history. If it were created afterwards, a range that was
/// backfilled in between would seem present, although the read did not see it.
pub(crate) struct MissingHistory {
    /// All ranges, oldest first.
    pub(crate) missing: Vec<Missing>,
    accepted: AcceptedGaps,
}

impl MissingHistory {
    pub(crate) fn of<P: Port>(app: &App<P>) -> Self {
        let missing = app.port.orders().missing();
        let accepted = if missing.is_empty() { AcceptedGaps::default() } else { app.port.inventory().accepted_gaps().clone() };
        Self { missing, accepted }
    }

    /// The missing ranges that an operator has accepted as lost for good.
    pub(crate) fn lost(&self) -> Vec<Missing> {
        self.missing.iter().copied().filter(|range| self.is_lost(range)).collect()
    }

    /// The ranges that may still be fetched from a peer.
    pub(crate) fn awaited(&self) -> Vec<Missing> {
        self.missing.iter().copied().filter(|range| !self.is_lost(range)).collect()
    }

    /// The first lost range that overlaps `from..to`.
    pub(crate) fn lost_in(&self, from: LogPosition, to: LogPosition) -> Option<Missing> {
        self.missing.iter().copied().find(|range| range.meets(from, to) && self.is_lost(range))
    }

    /// Converts a range to its API type.
    pub(crate) fn name(&self, range: &Missing) -> HistoryGap {
        gap_to_api(range.entries(), &self.accepted)
    }

    fn is_lost(&self, range: &Missing) -> bool {
        self.accepted.since(range.entries()).is_some()
    }
}
