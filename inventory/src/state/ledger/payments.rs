//! The fingerprint (a hash) of an order's payment id. For an expired order it is that of the late payment that was refused.
//!
//! From level 13 on it is in the order's record, which a confirm writes anyway. Earlier payments stay in a table of their own until their
//! orders are forgotten, so the raise of the level moves nothing.

use crate::state::Inventory;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::OrderRecord;
use crate::{Fingerprint, Level};

impl Inventory {
    /// The payment of the order that has this `record`.
    pub(in crate::state) fn kept_payment(&self, at: Packed, record: &OrderRecord) -> Option<Fingerprint> {
        record.payment.map(|bytes| Fingerprint(u64::from_le_bytes(bytes))).or_else(|| self.ledger.payments.get(at).copied())
    }

    /// Records the first payment of a remembered order.
    pub(in crate::state) fn keep_payment(&mut self, at: Packed, payment: Fingerprint) {
        if let Some(bytes) = self.route_payment(at, payment) {
            self.ledger.orders.update(at, |record| record.payment = Some(bytes));
        }
    }

    /// Returns what the caller must write into the order's record. Below level 13, puts the payment into its own table instead.
    pub(in crate::state) fn route_payment(&mut self, at: Packed, payment: Fingerprint) -> Option<[u8; 8]> {
        if self.level < Level::PAYMENT_IN_RECORD {
            self.ledger.payments.insert(at, payment);
            return None;
        }
        Some(payment.0.to_le_bytes())
    }
}
