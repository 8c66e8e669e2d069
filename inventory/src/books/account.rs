//! What is due when a buyer gives paid goods up: by a cancel, a return or an exchange. `apply` writes the record in the same step, from the
//! options that are made here.
//!
//! From [`Level::BOOKS`] on, a record that a shop cannot pay by itself has a [`Doubt`], and so reaches a person. No record waits for a
//! payment then.

use std::sync::Arc;

use super::balance::{Balance, Lack};
use super::{Has, Link};
use crate::order::units_of;
use crate::planted::planted;
use crate::{
    ChainPayments, Doubt, ExchangeBooks, Hashes, Level, OrderLine, OrderLines, OrderOption, OrderOptions, Paid, RefundDue, RefundId,
    RefundReason, Settled, Status, Sums,
};

/// The part of the books that a cancel or an exchange needs. Its size does not grow with the order's returns.
#[derive(Clone, Debug)]
pub struct Account {
    /// Oldest first. It is never empty.
    orders: Vec<Link>,
    has_first: bool,
    level: Level,
    hashes: Hashes,
    /// The last record of these orders that was not for a refused payment. Set it if the account [needs it](Self::needs_last_record).
    pub last: Option<Arc<RefundDue>>,
}

impl Account {
    /// The account of a sold order. `earlier` are the orders that it has replaced, oldest first, and `has_first` says that none is missing.
    pub fn new(mut earlier: Vec<Link>, order: Link, has_first: bool, level: Level, hashes: Hashes) -> Self {
        // A released order was replaced while it was only held, so neither it nor its predecessors were paid.
        let unpaid = earlier.iter().rposition(|order| order.status == Status::Released).map_or(0, |at| at + 1);
        earlier.drain(..unpaid);
        earlier.push(order);
        Self { orders: earlier, has_first: has_first || unpaid > 0, level, hashes, last: None }
    }

    /// The paid orders of the chain, oldest first.
    pub fn orders(&self) -> &[Link] {
        &self.orders
    }

    /// Whether the chain has amounts, and may have a record that they depend on.
    pub fn needs_last_record(&self) -> bool {
        self.first().options.paid().is_some() && (self.orders.len() > 1 || self.own().lines != self.own().accepted)
    }

    /// What it means that the money of `payment` has left, or that of all payments. None if that payment has not bought the chain.
    pub fn settled(&self, payment: Option<&str>) -> Option<Settled> {
        let Some(payment) = payment else { return Some(Settled::All) };
        let named = self.orders.iter().find(|order| order.has(&self.hashes, payment) == Has::Yes);
        // The notice of the first payment may still be on its way.
        let order = named.or(Some(self.first()).filter(|first| !first.has_payment()))?;
        let has_money = |other: &Link| other.at == self.first().at || other.has_payment() || other.options.paid().is_some();
        Some(if self.orders.iter().any(|other| other.at != order.at && has_money(other)) {
            Settled::Payment(order.at)
        } else {
            Settled::All
        })
    }

    /// The options for a cancel of the `returned` units, or of all.
    pub fn for_cancel(&self, returned: Option<&[OrderLine]>, settled: Option<Settled>) -> OrderOptions {
        let mut payments = self.payments();
        if self.level < Level::BOOKS {
            // A later notice of the first payment settles a whole cancel, and a return that has no payment yet. It settles nothing else.
            let is_payable_part = returned.is_some() && !payments.paid.is_empty();
            let is_first_unpaid = self.first().options.payment().is_none() && (is_payable_part || self.first().remembered.is_none());
            payments.doubt = payments.doubt.or(is_first_unpaid.then_some(Doubt::FirstUnpaid));
            return OrderOption::Payments(payments.into()).into();
        }
        let left = returned.map_or_default(|returned| without(&self.own().lines, returned));
        let sums = self.balance().and_then(|balance| balance.refund_down_to(&left, settled));
        payments.doubt = if settled == Some(Settled::All) { None } else { self.doubt(&payments, sums.as_ref().map_err(|lack| *lack)) };
        let sums = sums.ok().or(settled.map(Sums::settled));
        [OrderOption::Payments(payments.into())].into_iter().chain(sums.map(|sums| OrderOption::Sums(sums.into()))).collect()
    }

    /// The options for an exchange of the order for one with these `lines` and `options`.
    pub fn for_exchange(&self, lines: &[OrderLine], options: &OrderOptions) -> OrderOptions {
        let (payments, own) = (self.payments(), self.own());
        let sums = self.balance().and_then(|mut balance| {
            balance.take_prices(options);
            balance.refund_down_to(lines, None)
        });
        let units = |lines: &[OrderLine]| lines.iter().map(|line| u64::from(line.units)).sum::<u64>();
        // A shop that states a value relies on a record for the difference, which nobody here can know.
        let may_be_cheaper = !options.value().is_empty() && options.paid().is_none_or(|surcharge| surcharge.amount == 0);
        let record = self.record(self.hashes.refund_of_exchange(own.public), without(&own.lines, lines));
        let refund = match sums {
            Ok(sums) => self.with_sums(record, sums),
            Err(_) if units(lines) < units(&own.lines) => Some(RefundDue { doubt: Some(Doubt::Exchanged), ..record }),
            Err(_) => may_be_cheaper.then_some(RefundDue { doubt: Some(Doubt::Unvalued), ..record }),
        };
        planted!(ExchangeKeepsDifference => let refund = None);
        let sums = refund.as_ref().and_then(|refund| refund.sums.clone()).map(OrderOption::Sums);
        let books = ExchangeBooks { payments, refund: refund.map(|refund| RefundDue { sums: None, ..refund }) };
        [OrderOption::Exchange(books.into())].into_iter().chain(sums).collect()
    }

    /// The record for what the payments have beyond the goods. That happens if a surcharge arrives after its goods were given up.
    pub(super) fn surplus(&self, id: RefundId) -> Option<RefundDue> {
        let sums = self.balance().and_then(|balance| balance.refund_down_to(&self.own().lines, None)).ok()?;
        self.with_sums(self.record(id, OrderLines::new()), sums)
    }

    pub(super) fn first(&self) -> &Link {
        &self.orders[0]
    }

    fn own(&self) -> &Link {
        &self.orders[self.orders.len() - 1]
    }

    fn balance(&self) -> Result<Balance<'_>, Lack> {
        if self.has_first { Balance::of(&self.orders, self.last.as_deref()) } else { Err(Lack::Unstated) }
    }

    fn record(&self, id: RefundId, lines: OrderLines) -> RefundDue {
        RefundDue { payments: self.payments().paid, lines, ..RefundDue::new(id, self.own().at, RefundReason::Exchange) }
    }

    /// None if nothing is due.
    fn with_sums(&self, record: RefundDue, sums: Sums) -> Option<RefundDue> {
        let doubt = self.doubt(&self.payments(), Ok(&sums));
        (!sums.parts().is_empty()).then(|| RefundDue { doubt, sums: Some(sums.into()), ..record })
    }

    /// Why a shop cannot pay a record by itself.
    fn doubt(&self, payments: &ChainPayments, sums: Result<&Sums, Lack>) -> Option<Doubt> {
        let is_named = |order| payments.paid.iter().any(|paid| paid.order == order);
        payments.doubt.or(match sums {
            Ok(sums) if sums.parts().iter().any(|part| !sums.is_settled(part.order) && !is_named(part.order)) => Some(Doubt::Unpaid),
            // The last record may be among what is lost.
            Ok(_) => (self.needs_last_record() && self.first().is_lost).then_some(Doubt::Lost),
            Err(_) if payments.paid.is_empty() => Some(Doubt::Unpaid),
            Err(_) if !is_named(self.first().at) => Some(Doubt::FirstUnpaid),
            Err(Lack::Incomplete) => Some(Doubt::Unvalued),
            Err(Lack::Unstated) => (payments.paid.len() > 1).then_some(Doubt::Split),
        })
    }

    /// The chain's payments, and what keeps a node from knowing them all.
    fn payments(&self) -> ChainPayments {
        let mut payments = ChainPayments { doubt: (!self.has_first).then_some(Doubt::Lost), ..ChainPayments::default() };
        for order in self.orders.iter().rev() {
            let is_known_unpaid = order.remembered.is_some_and(|known| known.payment.is_none());
            match order.options.payment() {
                Some(payment) if payments.paid.iter().any(|known| *known.payment == *payment) => {}
                Some(payment) => payments.paid.push(Paid { order: order.at, payment: payment.into() }),
                None if !is_known_unpaid && order.is_erased => payments.doubt = Some(Doubt::Erased),
                None if !is_known_unpaid && order.is_lost => payments.doubt = payments.doubt.or(Some(Doubt::Lost)),
                None => payments.unpaid.push(order.at),
            }
        }
        payments
    }
}

/// The units of `lines` that `other` lacks.
fn without(lines: &[OrderLine], other: &[OrderLine]) -> OrderLines {
    let rest = lines.iter().map(|line| OrderLine { units: line.units.saturating_sub(units_of(other, line.sku)), ..*line });
    rest.filter(|line| line.units > 0).collect()
}
