//! What a node must check before it proposes a payment, because `apply` cannot: a payment buys only what it was made for, and only once.

use std::sync::Arc;

use super::{Books, Finding, Has, Notice};
use crate::{Amounts, OrderLine, OrderRef, RefundReason};

/// How to propose a confirm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    /// As it is.
    Own,
    /// Without its payment, because another order of the chain has that.
    Repeated,
    /// The order was replaced. It records the payment only while this last order of its chain is confirmed.
    Late(OrderRef),
    /// Not at all: the payment must buy nothing.
    Barred(Finding),
    /// Not at all: its amounts are those of a surcharge, and the order is no exchange.
    NotInFull,
}

impl Notice<'_> {
    /// Whether the payment may buy an unpaid order that has these lines. If that hold `is_reduced`, a payment must say what it was made
    /// for. Apply refuses a confirm whose lines are outdated, so the result still holds when the confirm takes effect.
    #[inline]
    pub fn is_for(&self, lines: &[OrderLine], is_reduced: bool) -> bool {
        let is_blind = self.payment.is_some() && self.units.is_none() && self.paid.is_none_or(|paid| paid.lines.is_empty());
        self.units.is_none_or(|units| u64::from(units) == lines.iter().map(|line| u64::from(line.units)).sum::<u64>())
            && self.paid.is_none_or(|paid| paid.is_for(lines))
            && !(is_reduced && is_blind)
    }
}

impl Books {
    /// Decides how to propose the confirm of the own order.
    pub fn admit(&self, notice: Notice<'_>) -> Admission {
        let own = self.own();
        let is_in_chain = notice.payment.is_some_and(|payment| self.others_have(payment) == Has::Yes);
        if is_in_chain {
            return if own.is_open() { Admission::Barred(Finding::InChain) } else { Admission::Repeated };
        }
        if let Some(finding) = self.bar(notice) {
            return Admission::Barred(finding);
        }
        match self.newest() {
            _ if self.may_buy(notice) && !own.is_exchange && notice.paid.is_some_and(|paid| !paid.is_in_full()) => Admission::NotInFull,
            Some(newest) if newest.at != own.at && own.was_sold() && own.takes_late_payment() => Admission::Late(newest.at),
            _ => Admission::Own,
        }
    }

    /// The amounts of the notice, if the own order would keep them. It keeps the first ones, with its confirm or with its first payment.
    pub fn amounts_to_keep(&self, notice: Notice<'_>) -> Option<Arc<Amounts>> {
        let own = self.own();
        let is_first = !own.has_payment() && own.options.paid().is_none() && (own.is_open() || notice.payment.is_some());
        notice.paid.filter(|paid| is_first && self.is_for_own(paid)).cloned()
    }

    /// Why the payment must not buy the own order.
    fn bar(&self, notice: Notice<'_>) -> Option<Finding> {
        let own = self.own();
        if notice.payment.is_some() && !own.has_payment() {
            // A payment that was refused stays refused, whatever the order has now.
            match self.refusal_of(notice.payment).map(|at| &self.records[at]) {
                Some(refusal) if refusal.is_settled(own.at) => return Some(Finding::Settled),
                Some(refusal) if refusal.reason == RefundReason::Mismatch => return Some(Finding::Mismatch),
                // Otherwise the state refuses it, because it has the fingerprint of the first payment that it has refused.
                Some(_) if self.may_have_lost && own.is_open() => return Some(Finding::RefusedBefore),
                None if self.is_entered_elsewhere && own.is_open() => return Some(Finding::Entered),
                // It may be among those that were refused without a record.
                None if self.is_full() && self.may_buy(notice) => return Some(Finding::Mismatch),
                Some(_) | None => {}
            }
        }
        let is_for_order = if own.is_open() {
            // A whole price is no surcharge. The shop has taken the paid order for a cart, and the buyer would pay twice.
            let pays_twice = own.is_exchange && own.options.value().is_empty() && notice.paid.is_some_and(|paid| paid.is_in_full());
            notice.is_for(&own.lines, own.remembered.is_some_and(|known| known.is_reduced)) && !pays_twice
        } else {
            notice.paid.is_none_or(|paid| !self.may_buy(notice) || self.is_for_own(paid))
        };
        (!is_for_order).then_some(Finding::Mismatch)
    }

    /// Whether the confirm can still become the own order's payment.
    fn may_buy(&self, notice: Notice<'_>) -> bool {
        let own = self.own();
        own.is_open() || own.was_sold() && notice.payment.is_some() && !own.has_payment() && !self.has_ended()
    }

    /// A sold order may have returned units before the notice of its payment comes.
    fn is_for_own(&self, paid: &Amounts) -> bool {
        paid.is_for(&self.own().lines) || self.sold.as_ref().is_some_and(|sold| paid.is_for(sold))
    }
}
