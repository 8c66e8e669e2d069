//! Forgets confirmed orders at the end of their cancel window, if they were kept beyond their idempotency keys.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;

impl Inventory {
    pub(in crate::state) fn forget_orders(&mut self, cx: &EntryContext, most: u32) {
        for _ in 0..most {
            let Some(at) = self.ledger.order_deadlines.pop_due(cx.clock) else { return };
            self.forget_keyless(at);
        }
    }

    /// Forgets an order if its idempotency key is already forgotten. Otherwise does nothing.
    pub(in crate::state) fn forget_keyless(&mut self, at: Packed) {
        if self.ledger.orders.get(at).is_some_and(|record| !record.keyed) {
            self.forget_order(at);
            self.ledger.keyless -= 1;
        }
    }

    pub(super) fn forget_order(&mut self, at: Packed) {
        self.ledger.orders.remove(at);
        self.ledger.payments.remove(at);
        self.ledger.presales.remove(at);
        self.ledger.marks.remove(at);
    }
}
