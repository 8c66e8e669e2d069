//! `DropHistory`: moves the start of history to a later entry. Each node then deletes the older part of its order log.
//!
//! Only a prefix of history is dropped. So an order that is kept also keeps all its later events, and its units cannot be returned twice.
//! An order that the state remembers is never dropped, because it may still be retried, paid or cancelled.
//!
//! Events that are kept may repeat the buyer's name of a dropped order, and no later erasure could find that order. So a drop counts as an
//! erasure of all dropped orders: readers mask their events, and the nodes scrub their files. Only a refund record that is kept
//! keeps the id of its payment from level 16 on, because the shop may still have to pay it.

use std::sync::Arc;

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{EntryAt, Gap, HistoryBegin, Level, LogIndex, Stamp, UpkeepDone, UpkeepRefusal};

impl Inventory {
    /// Where history begins. None if nothing was dropped.
    pub fn history_begin(&self) -> Option<HistoryBegin> {
        self.history_begin
    }

    /// The index before which history may be dropped, because the state remembers no older order. This index never decreases.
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
        // Validation is done: change the state.
        self.history_begin = Some(HistoryBegin { index, at, dropped_at: cx.clock });
        if self.level >= Level::DROPS_KEEP_PAYMENTS {
            self.erased.drop_keeping_payments(index);
        } else {
            self.erased.drop_before(index);
        }
        let kept = Gap { from: index, through: cx.index };
        let gaps: Vec<Gap> = self.gaps.iter().filter_map(|(gap, _)| gap.common(kept)).collect();
        self.gaps = Arc::new(self.gaps.replaced(&gaps, cx.index, cx.clock));
        self.latest.erasure = Some(EntryAt { index: cx.index, stamp: cx.clock });
        Ok(UpkeepDone { changed: true, ..UpkeepDone::default() })
    }
}
