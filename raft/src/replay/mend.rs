//! Detects at startup whether the order log has lost history, and logs the loss.
//!
//! History that is lost becomes a missing range, which is fetched from a peer if one has it. An order log has *holes* if damage may have
//! removed items from anywhere in its database. It is then discarded entirely, unless its sums match the state. Entries without events have
//! no page, so there is no way to tell which entries were in a hole.

use std::panic::{AssertUnwindSafe, catch_unwind};

use holdfast_storage::{DataDir, OpenError, OrderDamage};

use super::history::{self, History};
use super::{Replay, replay_stores};
use crate::store::stores::{Stores, last_purged};

impl Stores {
    /// Repairs the order log, so that everything it lacks is recorded as missing. `damage` is the damage that was found in its database
    /// file before it was opened.
    pub(crate) fn mend(mut self, data: &DataDir, damage: Option<OrderDamage>) -> Result<Self, OpenError> {
        // An order log that could not be opened has already been replaced by an empty one, and that has been logged.
        let was_reset = self.orders.was_reset();
        let has_holes = damage == Some(OrderDamage::Holes) && !was_reset && !self.adds_up();
        if has_holes {
            drop(self.orders);
            data.discard_orders()?;
            self.orders = data.orders()?;
        }
        let (reached, snapshot) = (self.orders.appended_index().unwrap_or_default(), self.snapshot().unwrap_or_default());
        let has_lost_end = !was_reset && reached < history::certainly_reached(data, last_purged(&self.log), self.snapshot())?;
        let lacks = format!("history from index {} to {snapshot}", reached.0 + 1);
        if has_holes || has_lost_end || (damage.is_some() && reached < snapshot) {
            let dropped = if reached < snapshot { lacks } else { "history, which the Raft log writes anew,".to_owned() };
            let why = format!("the order log is damaged or incomplete: its {dropped} was dropped");
            let path = data.set_orders_aside(&why)?;
            tracing::error!(path = %path.display(), "alarm: {why}; keep these files until `holdfast status` says that no history is missing");
            return Ok(self);
        }
        if damage.is_some() {
            if !was_reset {
                tracing::warn!("the file of the order log had a torn or damaged record; no history was lost");
            }
            data.clear_orders()?;
        } else if reached < snapshot && !was_reset {
            tracing::warn!("the order log ends before the newest snapshot: its {lacks} is fetched from another node");
        }
        Ok(self)
    }

    /// Whether the order log passes every check of `holdfast verify --data`. Reads all of it. A damaged database can make its engine panic,
    /// which counts as a failed check.
    fn adds_up(&self) -> bool {
        tracing::warn!("the file of the order log is damaged: checking all history before this node starts");
        let state = self.loaded.as_ref().map(|loaded| loaded.value.clone());
        let check = || self.orders.check().is_ok().then(|| replay_stores(&self.log, &self.orders, state));
        matches!(catch_unwind(AssertUnwindSafe(check)), Ok(Some(Ok(Replay { history: History::Whole(_), .. }))))
    }
}
