//! What a node must check before it proposes a payment, because `apply` cannot.

use super::{Books, Finding, Has, Notice};
use crate::{OrderLine, OrderRef, RefundReason};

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
}

impl Notice<'_> {
    /// Whether the payment may buy an unpaid order that has these lines. Apply refuses a confirm whose lines are outdated, so the result
    /// still holds when the confirm takes effect.
    #[inline]
    pub fn is_for(&self, lines: &[OrderLine]) -> bool {
        self.units.is_none_or(|units| u64::from(units) == lines.iter().map(|line| u64::from(line.units)).sum::<u64>())
    }
}

impl Books {
    /// Decides how to propose the confirm of the own order.
    pub fn admit(&self, notice: Notice<'_>) -> Admission {
        let own = self.own();
        if own.is_open() && !notice.is_for(&own.lines) {
            return Admission::Barred(Finding::Mismatch);
        }
        let Some(payment) = notice.payment else { return Admission::Own };
        // A payment that was refused for its units stays refused, whatever the order has now.
        let refusal = self.refusal_of(notice.payment).filter(|_| !own.has_payment());
        if refusal.is_some_and(|at| self.records[at].reason == RefundReason::Mismatch) {
            return Admission::Barred(Finding::Mismatch);
        }
        match self.newest() {
            _ if self.others_have(payment) == Has::Yes => Admission::Repeated,
            Some(newest) if newest.at != own.at && own.was_sold() && own.takes_late_payment() => Admission::Late(newest.at),
            _ => Admission::Own,
        }
    }
}
