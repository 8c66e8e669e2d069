//! The *books* of an order: its chain of replacements, with every payment and every refund record. All decisions about money are pure
//! functions of them.
//!
//! `apply` cannot read history. So a node reads the books, asks here, and proposes the result with an option that shows whether its read is
//! outdated. It writes its response last.
//!
//! | file | answers |
//! |---|---|
//! | `link` | what the books know of one order |
//! | `admission` | whether a payment may be proposed to an order |
//! | `finding` | why a payment has bought nothing |
//! | `verdict` | what follows from a payment: its finding, and its record |

mod admission;
mod finding;
mod link;
mod verdict;

use std::sync::Arc;

pub use admission::Admission;
pub use finding::Finding;
use link::Has;
pub use link::{Link, Remembered};
pub use verdict::{Due, Heard, Verdict};

use crate::history::Ending;
use crate::planted::planted;
use crate::{Hashes, RefundDue, RefundId};

/// Most refused payments that history keeps of one order. A further one has its refund only in the response.
pub const MAX_REFUSED_PAYMENTS: usize = 16;

/// The books of one order, as a node has read them.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Books {
    /// The orders of its chain that could be read, oldest first.
    pub orders: Vec<Link>,
    /// The order's own place in `orders`.
    pub own: usize,
    /// Whether `orders` begins with the chain's first order.
    pub has_first: bool,
    /// Whether `orders` ends with the chain's last order.
    pub has_last: bool,
    /// The records of those orders, oldest first.
    pub records: Vec<Arc<RefundDue>>,
    /// False if history has lost the order itself, so that no record of it could be found again.
    pub has_history: bool,
    /// Whether the chain's last order was cancelled during a call-off of its goods.
    pub ends_in_call_off: bool,
    /// Whether goods of the order are called off now.
    pub is_called_off: bool,
    /// Whether a payment for the order may have been refused before history had records.
    pub predates_records: bool,
    /// The cluster's hashes.
    pub hashes: Hashes,
}

/// What a confirm says about its payment.
#[derive(Clone, Copy, Debug, Default)]
pub struct Notice<'a> {
    /// The payment's id.
    pub payment: Option<&'a str>,
    /// The number of units that it was made for.
    pub units: Option<u32>,
}

impl Books {
    /// The order whose books these are.
    pub fn own(&self) -> &Link {
        &self.orders[self.own]
    }

    /// The id of the record that pays for the one with this id: a later one that names it, or else itself.
    pub fn paying(&self, id: RefundId) -> RefundId {
        self.records.iter().find(|record| record.earlier.contains(&id)).map_or(id, |record| record.id)
    }

    /// Whether a confirm of any order of the chain has refused this payment, or may have: it named none, or got no record.
    pub fn may_have_refused(&self, payment: &str) -> bool {
        let is_unnamed = self.waiting().any(|record| record.is_whole);
        is_unnamed || self.is_full() || self.orders.iter().any(|order| self.find(self.id_of(order, Some(payment))).is_some())
    }

    /// The place in `records` of the record with this id.
    fn find(&self, id: RefundId) -> Option<usize> {
        self.records.iter().position(|record| record.id == id)
    }

    /// The id that the refund of a whole payment for `order` has.
    fn id_of(&self, order: &Link, payment: Option<&str>) -> RefundId {
        self.hashes.refund_of_payment(order.at, payment.map(|id| self.hashes.payment(id)))
    }

    /// The place of the record that an earlier refusal of this payment has made. The record of a cancel has the same id if the payment
    /// had bought the order, but is not whole.
    fn refusal_of(&self, payment: Option<&str>) -> Option<usize> {
        self.find(self.id_of(self.own(), payment)).filter(|at| self.records[*at].is_whole)
    }

    /// The records that still wait for a payment.
    fn waiting(&self) -> impl Iterator<Item = &RefundDue> {
        self.records.iter().map(|record| &**record).filter(|record| record.awaits_payment() && self.paying(record.id) == record.id)
    }

    /// Whether the order can gather no further refused payment.
    fn is_full(&self) -> bool {
        self.records.iter().filter(|record| record.is_whole && record.order == self.own().at).count() >= MAX_REFUSED_PAYMENTS
    }

    fn newest(&self) -> Option<&Link> {
        self.orders.last().filter(|_| self.has_last)
    }

    /// Whether the chain's last order was cancelled, so that its buyer has no goods.
    fn has_ended(&self) -> bool {
        match self.newest().and_then(Link::ending) {
            Some(Ending::Cancelled | Ending::TakenBack) => true,
            Some(Ending::Replaced(_) | Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_)) | None => false,
        }
    }

    fn has(&self, payment: &str) -> bool {
        self.orders.iter().any(|order| order.has(&self.hashes, payment) == Has::Yes)
    }

    fn has_any_payment(&self) -> bool {
        self.orders.iter().any(Link::has_payment)
    }

    /// Whether any order of the chain but the own one has this payment.
    fn others_have(&self, payment: &str) -> Has {
        let unread = if self.has_first && self.has_last { Has::No } else { Has::Perhaps };
        planted!(NoticeIgnoresChain => return unread);
        let others = self.orders.iter().filter(|order| order.at != self.own().at);
        others.map(|order| order.has(&self.hashes, payment)).fold(unread, Has::max)
    }
}
