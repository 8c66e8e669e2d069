//! Expires holds and returns their units to the pool: oldest first, a bounded number per entry. If a request refers to an overdue hold that
//! is not swept yet, the request expires it at once.

use crate::planted::{self, planted};
use crate::state::entry::EntryContext;
use crate::state::holds::Deadline;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::Phase;
use crate::state::{Inventory, hooks};

impl Inventory {
    pub(in crate::state) fn expire_holds(&mut self, cx: &mut EntryContext, most: u32) {
        let clock = cx.clock;
        planted!(ExpireByWallClock => let clock = planted::wall());
        for _ in 0..most {
            let Some(at) = self.ledger.hold_deadlines.pop_due(clock) else { return };
            // The deadline may be stale: the hold may have ended, or been extended to a later deadline.
            let Some(held) = self.ledger.held.get(at).filter(|held| self.ledger.hold_deadlines.is_due(held.until, clock)) else { continue };
            // A paused hold is parked under its SKU. The end of the pause files it under a deadline again.
            match hooks::deadline(self, held) {
                Deadline { paused_by: Some(sku), .. } => self.ledger.hold_deadlines.park(sku.0, at),
                Deadline { until, .. } if !self.ledger.hold_deadlines.is_due(until, clock) => self.ledger.hold_deadlines.push(until, at),
                _ => self.expire(cx, at),
            }
        }
    }

    pub(in crate::state::ledger) fn expire(&mut self, cx: &mut EntryContext, at: Packed) {
        self.end_hold(cx, at, Phase::Expired);
    }
}
