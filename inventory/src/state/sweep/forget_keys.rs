//! Forgets idempotency keys by cluster time, so every node forgets a key at the same entry. A released, expired or cancelled order is
//! forgotten with its key. A confirmed order is kept until the end of `cancel_window`.

use crate::KeyHash;
use crate::planted::{self, Planted};
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{OrderRecord, Phase};

impl Inventory {
    pub(in crate::state) fn forget_keys(&mut self, cx: &EntryContext, most: u32) {
        for _ in 0..most {
            let Some(key) = self.key_deadlines.pop_due(cx.clock) else { return };
            let Some(entry) = self.keys.get(key).copied() else { continue };
            match self.orders.get(entry.order).copied() {
                // A later status change has extended the key's retention.
                Some(record) if record.key_until() > cx.clock && !planted::is(Planted::EvictKeysEarly) => {
                    self.key_deadlines.push(record.key_until(), key);
                }
                record => {
                    self.forget_key(key);
                    self.leave_order(cx, entry.order, record);
                }
            }
        }
    }

    fn forget_key(&mut self, key: KeyHash) {
        let Some(entry) = self.keys.remove(key) else { return };
        self.buyers.update(entry.buyer, |buyer| buyer.keys = buyer.keys.saturating_sub(1));
    }

    /// Handles an order whose key was just forgotten: forgets the order too, unless it is confirmed and still within `cancel_window`.
    fn leave_order(&mut self, cx: &EntryContext, at: Packed, record: Option<OrderRecord>) {
        let Some(record) = record else { return };
        let until = record.since + self.params().cancel_window;
        if record.phase != Phase::Confirmed || until <= cx.clock {
            self.forget_order(at);
            return;
        }
        self.orders.update(at, |record| record.keyed = false);
        self.keyless += 1;
        self.order_deadlines.push(until, at);
    }
}
