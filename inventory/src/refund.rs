//! The record of a refund, from [`Level::REFUND_RECORDS`](crate::Level::REFUND_RECORDS) on. `requests/refund.rs` writes it.
//!
//! The serialized layouts are frozen: append variants, but never add a field.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{KeyHash, MAX_PAYMENT_BYTES, OrderLines, OrderRef, Seats};

/// Most orders of a chain that a refund names, and most earlier records that it settles.
pub const MAX_REFUND_ITEMS: usize = 256;

/// The shop's idempotency key at its payment provider. It depends on no log index, so a cause that is repeated after a restore keeps it.
///
/// The lowest bit is set if the record was made without a payment. The payable record that follows so has an id of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RefundId(pub u128);

/// Money that a shop owes a buyer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundDue {
    /// See [`RefundId`].
    pub id: RefundId,
    /// The order that was cancelled, or that the payment was made for.
    pub order: OrderRef,
    /// Why the refund is due.
    pub reason: RefundReason,
    /// The payments to refund from, newest first.
    pub payments: Vec<Paid>,
    /// Whether the whole payment is due. `lines` then only say which goods it was for.
    pub is_whole: bool,
    /// The units to refund.
    pub lines: OrderLines,
    /// The seats of those units.
    pub seats: Seats,
    /// The records without a payment that this one makes payable.
    pub earlier: Vec<RefundId>,
    /// Why a person must look at it.
    pub doubt: Option<Doubt>,
    /// The idempotency key of the partial return that caused it, so that a retry finds the record.
    pub key: Option<KeyHash>,
    /// From level 16 on. It is serialized beside the record: in an event of its own kind, and in an option of its own.
    #[serde(skip)]
    pub sums: Option<Arc<Sums>>,
}

/// The money of a record. It names payments by their orders, so it has nothing that an erasure must remove.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sums {
    /// What the record takes from each payment, newest first. None if the amounts are unknown.
    pub parts: Option<Vec<Share>>,
    /// What the chain's records up to this one have taken from each payment. Refused payments do not count.
    pub refunded: Vec<Share>,
    /// The money that had left before the record was made, so that the shop must not pay it.
    pub settled: Option<Settled>,
}

/// An amount of one payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Share {
    /// The order that the payment was made for.
    pub order: OrderRef,
    /// The amount.
    pub amount: u64,
}

/// Which money of a record has left already, by a chargeback or by a refund at the provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Settled {
    /// All of it.
    All,
    /// That of the payment for this order.
    Payment(OrderRef),
}

/// A payment, with the order that it was made for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Paid {
    /// If this order is erased, so is the payment.
    pub order: OrderRef,
    /// The payment's id.
    pub payment: Arc<str>,
}

/// Why a refund is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RefundReason {
    /// The payment came after its order had ended.
    Late,
    /// Another payment had bought the order.
    Second,
    /// The payment was made for other units than the order has.
    Mismatch,
    /// The order was cancelled.
    Cancel,
    /// A part of the order was cancelled.
    Return,
    /// The goods were called off.
    CallOff,
    /// The order was exchanged for less.
    Exchange,
}

/// What Holdfast cannot know about a refund.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Doubt {
    /// An order of the chain was erased, and its payment with it.
    Erased,
    /// History that may have a payment of the chain is lost or dropped.
    Lost,
    /// The payment may have been refused before history had records of refunds.
    Unrecorded,
    /// The chain's first order has no payment, and no later notice of that payment would settle this refund.
    FirstUnpaid,
    /// Money is due from a payment that has no id, such as cash.
    Unpaid,
    /// The units belong to several payments, whose amounts are unknown.
    Split,
    /// An exchange has left the value of the goods, or the amount of a payment, unknown.
    Unvalued,
    /// An exchange has fewer units, and no amounts. Its shop may have refunded the difference by itself.
    Exchanged,
    /// The [earlier](RefundDue::earlier) records had no payment, and a person may have refunded them.
    Earlier,
    /// The payment may have bought its goods in a time that a restore has lost.
    Restored,
}

/// The payments of an order and of those that it has replaced, as a node has read them for a cancel.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChainPayments {
    /// Newest first.
    pub paid: Vec<Paid>,
    /// The orders that had no payment. The cancel is refused as outdated if one has got a payment since.
    pub unpaid: Vec<OrderRef>,
    /// Set if further payments may exist.
    pub doubt: Option<Doubt>,
}

impl RefundId {
    /// The id of the record that has a payment.
    #[must_use]
    pub fn payable(self) -> Self {
        Self(self.0 & !1)
    }

    /// The id of the record that has none.
    #[must_use]
    pub fn unpaid(self) -> Self {
        Self(self.0 | 1)
    }
}

impl Sums {
    /// The sums of a record without amounts.
    pub fn settled(settled: Settled) -> Self {
        Self { parts: None, refunded: Vec::new(), settled: Some(settled) }
    }

    /// The parts. Empty if the amounts are unknown.
    pub fn parts(&self) -> &[Share] {
        self.parts.as_deref().unwrap_or_default()
    }

    /// Whether the money of the payment for `order` has left already.
    pub fn is_settled(&self, order: OrderRef) -> bool {
        self.settled.is_some_and(|settled| settled == Settled::All || settled == Settled::Payment(order))
    }

    pub(crate) fn is_in_bounds(&self) -> bool {
        self.parts().len().max(self.refunded.len()) <= MAX_REFUND_ITEMS
    }
}

impl RefundDue {
    /// A record without payments and units.
    pub fn new(id: RefundId, order: OrderRef, reason: RefundReason) -> Self {
        let (payments, lines, seats, earlier) = (Vec::new(), OrderLines::new(), Seats::default(), Vec::new());
        Self { id, order, reason, payments, is_whole: false, lines, seats, earlier, doubt: None, key: None, sums: None }
    }

    /// Whether the money of the payment for `order` has left already.
    pub fn is_settled(&self, order: OrderRef) -> bool {
        self.sums.as_ref().is_some_and(|sums| sums.is_settled(order))
    }

    /// Whether the record waits for a payment to make it payable. Only one from below level 16 does.
    pub fn awaits_payment(&self) -> bool {
        self.id == self.id.unpaid() && self.doubt.is_none() && self.sums.is_none()
    }

    /// Whether it refunds from this payment.
    pub fn names(&self, payment: &str) -> bool {
        self.payments.iter().any(|paid| *paid.payment == *payment)
    }

    pub(crate) fn is_in_bounds(&self) -> bool {
        are_in_bounds(&self.payments) && self.earlier.len().max(self.lines.len()).max(self.seats.len()) <= MAX_REFUND_ITEMS
    }
}

impl ChainPayments {
    pub(crate) fn is_in_bounds(&self) -> bool {
        are_in_bounds(&self.paid) && self.unpaid.len() <= MAX_REFUND_ITEMS
    }
}

fn are_in_bounds(all: &[Paid]) -> bool {
    all.len() <= MAX_REFUND_ITEMS && all.iter().all(|paid| (1..=MAX_PAYMENT_BYTES).contains(&paid.payment.len()))
}

impl fmt::Display for RefundId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "rf-{:032x}", self.0)
    }
}

/// Serializes a record, followed by its sums.
pub(crate) mod with_sums {
    use std::sync::Arc;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{RefundDue, Sums};

    pub(crate) fn serialize<S: Serializer>(refund: &Arc<RefundDue>, serializer: S) -> Result<S::Ok, S::Error> {
        (refund, &refund.sums).serialize(serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<RefundDue>, D::Error> {
        <(RefundDue, Option<Arc<Sums>>)>::deserialize(deserializer).map(|(refund, sums)| Arc::new(RefundDue { sums, ..refund }))
    }
}
