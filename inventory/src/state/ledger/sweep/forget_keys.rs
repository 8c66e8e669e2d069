//! Forgets idempotency keys by cluster time, so every node forgets a key at the same entry. A released, expired or cancelled order is
//! forgotten with its key. A confirmed order is kept until the end of `cancel_window`.

use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{OrderRecord, Phase};
use crate::{KeyHash, Stamp};

impl Inventory {
    pub(in crate::state) fn forget_keys(&mut self, cx: &EntryContext, most: u32) {
        for _ in 0..most {
            let Some(key) = self.ledger.key_deadlines.pop_due(cx.clock) else { return };
            let Some(entry) = self.ledger.keys.get(key).copied() else { continue };
            let now = cx.clock;
            planted!(EvictKeysEarly => let now = Stamp(u64::MAX));
            match self.ledger.orders.get(entry.order).copied() {
                // A later status change has extended the key's retention.
                Some(record) if record.key_until() > now => {
                    self.ledger.key_deadlines.push(record.key_until(), key);
                }
                record => {
                    self.forget_key(key);
                    self.leave_order(cx, entry.order, record);
                }
            }
        }
    }

    fn forget_key(&mut self, key: KeyHash) {
        let Some(entry) = self.ledger.keys.remove(key) else { return };
        self.ledger.buyers.update(entry.buyer, |buyer| buyer.keys = buyer.keys.saturating_sub(1));
    }

    /// Handles an order whose key was just forgotten: forgets the order too, unless it is confirmed and still within `cancel_window`.
    fn leave_order(&mut self, cx: &EntryContext, at: Packed, record: Option<OrderRecord>) {
        let Some(record) = record else { return };
        let until = record.since + self.params().cancel_window;
        if record.phase != Phase::Confirmed || until <= cx.clock {
            self.forget_order(at);
            return;
        }
        self.ledger.orders.update(at, |record| record.keyed = false);
        self.ledger.keyless += 1;
        self.ledger.order_deadlines.push(until, at);
    }
}
