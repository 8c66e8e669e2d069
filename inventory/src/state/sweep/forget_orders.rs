//! Forgets confirmed orders that outlived their keys, once they can't be cancelled any more.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;

impl Inventory {
    pub(in crate::state) fn forget_orders(&mut self, cx: &EntryContext, most: u32) {
        for _ in 0..most {
            let Some(at) = self.order_deadlines.pop_due(cx.clock) else { return };
            if self.orders.get(at).is_some_and(|record| !record.keyed) {
                self.forget_order(at);
                self.keyless -= 1;
            }
        }
    }

    pub(in crate::state) fn forget_order(&mut self, at: Packed) {
        self.orders.remove(at);
        self.payments.remove(at);
    }
}
