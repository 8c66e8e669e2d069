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
//! | `account` | what is due when a buyer gives paid goods up |
//! | `balance` | how much that is, and from which payments |

mod account;
mod admission;
mod balance;
mod finding;
mod limits;
mod link;
mod verdict;

use std::sync::Arc;

pub use account::Account;
pub use admission::Admission;
pub use finding::Finding;
pub use limits::MAX_REFUSED_PAYMENTS;
use link::Has;
pub use link::{Link, Remembered};
pub use verdict::{Due, Heard, Verdict};

use crate::history::Ending;
use crate::planted::planted;
use crate::{Amounts, Hashes, Level, OrderLines, RefundDue, RefundId};

/// The books of one order, as a node has read them.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Books {
    /// The orders of its chain that could be read, oldest first. A pending exchange follows the order that it is to replace.
    pub orders: Vec<Link>,
    /// The order's own place in `orders`.
    pub own: usize,
    /// Whether `orders` begins with the chain's first order.
    pub has_first: bool,
    /// Whether `orders` ends with the chain's last order.
    pub has_last: bool,
    /// The records of those orders, oldest first.
    pub records: Vec<Arc<RefundDue>>,
    /// The lines with which the order was confirmed.
    pub sold: Option<OrderLines>,
    /// False if history has lost the order itself, so that no record of it could be found again.
    pub has_history: bool,
    /// Whether the chain's last order was cancelled during a call-off of its goods.
    pub ends_in_call_off: bool,
    /// Whether goods of the order are called off now.
    pub is_called_off: bool,
    /// Whether a payment for the order may have been refused before history had records.
    pub predates_records: bool,
    /// Whether a time that a restore has lost may have decided about a payment for the order.
    pub may_have_lost: bool,
    /// Whether staff have used the payment in question for another order of the buyer. Set it if the payment [is new](Self::is_new).
    pub is_entered_elsewhere: bool,
    /// The cluster's level.
    pub level: Level,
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
    /// Its amounts.
    pub paid: Option<&'a Arc<Amounts>>,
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
        let is_named = self.orders.iter().any(|order| self.find(self.id_of(order, Some(payment))).is_some());
        // Staff type the id.
        let is_mistyped = self.records.iter().flat_map(|record| &record.payments).any(|paid| paid.payment.eq_ignore_ascii_case(payment));
        is_named || is_mistyped || self.is_full() || self.unnamed().next().is_some()
    }

    /// Whether the books do not know this payment, so that it may belong to another order of the buyer.
    pub fn is_new(&self, payment: &str) -> bool {
        self.level >= Level::BOOKS && !self.has(payment) && self.refusal_of(Some(payment)).is_none()
    }

    /// The account of the chain, if its last order was sold.
    fn account(&self) -> Option<Account> {
        let (newest, earlier) = self.orders.split_last().filter(|(newest, _)| self.has_last && newest.was_sold())?;
        let mut account = Account::new(earlier.to_vec(), newest.clone(), self.has_first, self.level, self.hashes);
        account.last = self.records.iter().rfind(|record| !record.is_whole).cloned();
        Some(account)
    }

    /// The records of refused confirms that named no payment, unless a later one has named it.
    fn unnamed(&self) -> impl Iterator<Item = &RefundDue> {
        let records = self.records.iter().map(|record| &**record);
        records.filter(|record| record.is_whole && record.id == record.id.unpaid() && self.paying(record.id) == record.id)
    }

    /// The place in `records` of the record with this id.
    fn find(&self, id: RefundId) -> Option<usize> {
        self.records.iter().position(|record| record.id == id)
    }

    /// The id that the refund of a whole payment for `order` has.
    fn id_of(&self, order: &Link, payment: Option<&str>) -> RefundId {
        self.hashes.refund_of_payment(order.public, payment.map(|id| self.hashes.payment(id)))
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
