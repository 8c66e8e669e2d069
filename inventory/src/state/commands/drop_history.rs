//! `DropHistory`: history begins at a later entry from now on. Each node then deletes the older part of its order log.
//!
//! Only a prefix of history goes, so an order that is kept has all its later events, and its units cannot return twice. An order that the state
//! remembers is never dropped: it may still be retried, paid or cancelled.
//!
//! Later events repeat the buyer of a dropped order, and no erasure could find that order any more. So a drop counts as an erasure of all
//! dropped orders: readers mask their events, and the nodes clean their disks.

use std::sync::Arc;

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{EntryAt, Gap, HistoryBegin, LogIndex, Stamp, UpkeepDone, UpkeepRefusal};

impl Inventory {
    /// Where history begins. None if nothing was dropped.
    pub fn history_begin(&self) -> Option<HistoryBegin> {
        self.history_begin
    }

    /// The history before this entry may be dropped: the state remembers no order of it. This index never falls.
    pub fn droppable_before(&self) -> LogIndex {
        self.orders().next().map_or(LogIndex(self.last_index.0 + 1), |oldest| oldest.index)
    }

    pub(in crate::state) fn drop_history(&mut self, cx: &EntryContext, index: LogIndex, at: Stamp) -> Result<UpkeepDone, UpkeepRefusal> {
        if index > cx.index {
            return Err(UpkeepRefusal::OutOfBounds);
        }
        if self.orders().next().is_some_and(|oldest| oldest.index < index) {
            return Err(UpkeepRefusal::OrderRemembered);
        }
        if index <= self.erased.dropped_before() {
            return Ok(UpkeepDone::default());
        }
        // Carry out.
        self.begin_history(HistoryBegin { index, at, dropped_at: cx.clock });
        let kept = Gap { from: index, through: cx.index };
        let gaps: Vec<Gap> = self.gaps.iter().filter_map(|(gap, _)| gap.common(kept)).collect();
        self.gaps = Arc::new(self.gaps.replaced(&gaps, cx.index, cx.clock));
        self.latest.erasure = Some(EntryAt { index: cx.index, stamp: cx.clock });
        Ok(UpkeepDone { changed: true, ..UpkeepDone::default() })
    }

    pub(in crate::state) fn begin_history(&mut self, begin: HistoryBegin) {
        self.history_begin = Some(begin);
        self.erased.drop_before(begin.index);
    }
}
