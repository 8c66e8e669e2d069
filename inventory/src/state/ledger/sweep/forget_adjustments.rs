//! Forgets the idempotency keys of stock adjustments once the time in the parameter `idempotency_ttl` has passed.

use crate::state::Inventory;
use crate::state::entry::EntryContext;

impl Inventory {
    pub(in crate::state) fn forget_adjustments(&mut self, cx: &EntryContext, most: u32) {
        for _ in 0..most {
            let Some(key) = self.adjustment_deadlines.pop_due(cx.clock) else { return };
            self.adjustments.remove(key);
        }
    }
}
