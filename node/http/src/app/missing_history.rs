//! Where history begins, and which of its gaps a reader may pass: those that this node lacks *and* that an operator has accepted.

use holdfast_api::{HistoryBegin, HistoryGap, Time};
use holdfast_inventory::{AcceptedGaps, Gap, LogIndex};
use holdfast_storage::{LogPosition, Missing};

use super::App;
use crate::port::Port;

/// The contract's struct.
pub(crate) fn gap_to_api(gap: Gap, accepted: &AcceptedGaps) -> HistoryGap {
    HistoryGap::new(gap.from.0, gap.through.0, accepted.since(gap).map(|since| Time(since.0)))
}

impl<P: Port> App<P> {
    /// Where history begins, if its oldest part was dropped. Call it after a read of history, which a drop may have overtaken.
    pub(crate) fn history_begin(&self) -> Option<HistoryBegin> {
        self.port.inventory().history_begin().map(|begin| HistoryBegin::new(begin.index.0, Time(begin.at.0)))
    }

    /// Whether the history of this entry is dropped. Call it after a read of that history too.
    pub(crate) fn is_dropped(&self, index: LogIndex) -> bool {
        index < self.port.orders().begin()
    }

    /// The dropped history, as the feed names it. None if the entry `index` is kept.
    pub(crate) fn dropped_with(&self, index: LogIndex) -> Option<HistoryGap> {
        let begin = self.port.orders().begin();
        if index >= begin {
            return None;
        }
        // After a restart the order log knows of a drop before the state has applied it again.
        let known = self.port.inventory().history_begin().filter(|known| known.index == begin);
        let mut gap = HistoryGap::new(0, begin.0 - 1, known.map(|known| Time(known.dropped_at.0)));
        gap.dropped_before = known.map(|known| Time(known.at.0));
        Some(gap)
    }
}

/// The history that this node lacks. Take it before a read: a page that arrives in between then still counts as missing, which is safe.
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

    /// The ranges whose loss was accepted.
    pub(crate) fn lost(&self) -> Vec<Missing> {
        self.missing.iter().copied().filter(|range| self.is_lost(range)).collect()
    }

    /// The ranges that may still arrive.
    pub(crate) fn awaited(&self) -> Vec<Missing> {
        self.missing.iter().copied().filter(|range| !self.is_lost(range)).collect()
    }

    /// The first lost range that has a place of `from..to`.
    pub(crate) fn lost_in(&self, from: LogPosition, to: LogPosition) -> Option<Missing> {
        self.missing.iter().copied().find(|range| range.meets(from, to) && self.is_lost(range))
    }

    /// A range as answers name it.
    pub(crate) fn name(&self, range: &Missing) -> HistoryGap {
        gap_to_api(range.entries(), &self.accepted)
    }

    fn is_lost(&self, range: &Missing) -> bool {
        self.accepted.since(range.entries()).is_some()
    }
}
