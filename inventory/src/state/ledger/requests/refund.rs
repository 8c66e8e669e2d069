//! Writes the [records of refunds](RefundDue), from level 15 on.
//!
//! A cancel writes its record in the same step. The state has no payment ids and no chains, so the request carries them, and is refused
//! as outdated if an order of the chain has got a payment since the node read it.
//!
//! Whether a refused payment is owed depends on history, which only a node can read. So after a refused confirm, the node proposes the
//! finished record, and responds when that is applied. The order's cancel slot shows whether another node was faster, or whether staff
//! have honoured the order meanwhile.

use std::sync::Arc;

use super::transition::{Found, shared, transitioned};
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{Marks, Phase};
use crate::state::{Hashes, Inventory};
use crate::{
    EntryAt, EventKind, KeyHash, Level, LogIndex, OrderLine, OrderOptions, OrderRef, Outcome, Paid, RefundDue, RefundReason, Refusal,
    Seated, Status, Transition,
};

/// The paid units that a cancel returns.
#[derive(Clone, Copy)]
pub(in crate::state) struct Cancelled<'a> {
    pub(in crate::state) lines: &'a [OrderLine],
    pub(in crate::state) seats: &'a [Seated],
    /// The lines that the order keeps.
    pub(in crate::state) left: &'a [OrderLine],
    /// The idempotency key of a partial return.
    pub(in crate::state) key: Option<KeyHash>,
}

impl Inventory {
    /// The last entry before history began to have records of refunds. None below level 15.
    pub fn refunds_begin(&self) -> Option<LogIndex> {
        self.refunds_begin
    }

    /// Whether history got a refund record of this remembered order while it had no payment.
    pub fn had_refund_unpaid(&self, order: OrderRef) -> bool {
        Packed::try_new(order).is_some_and(|at| self.has_mark(at, Marks::HAS_REFUND))
    }

    /// Refuses a cancel whose request lacks the current payments of its chain.
    pub(in crate::state) fn validate_payments(&mut self, cx: &EntryContext, options: &OrderOptions) -> Result<(), Refusal> {
        if self.level < Level::REFUND_RECORDS {
            return Ok(());
        }
        let payments = options.payments().ok_or(Refusal::OrderChanged)?;
        self.validate_not_erased(cx, &payments.paid)?;
        let is_outdated = payments.unpaid.iter().any(|order| self.has_payment(*order));
        planted!(RefundMissesPayment => let is_outdated = false);
        if is_outdated { Err(Refusal::OrderChanged) } else { Ok(()) }
    }

    /// Writes the record of a cancel whose payments were validated.
    pub(in crate::state) fn record_cancelled(
        &mut self,
        cx: &mut EntryContext,
        at: Packed,
        cancelled: Cancelled<'_>,
        options: &OrderOptions,
    ) {
        let Cancelled { lines, seats, left, key } = cancelled;
        planted!(ReturnWithoutRefund if !left.is_empty() => return);
        let Some(payments) = options.payments() else { return };
        let (order, hashes) = (at.order(), Hashes::new(*self.secret()));
        // A cancel has the id that its first payment would have if it were refused. After a restore, either may happen in place of the other.
        let first = payments.paid.last().map(|paid| (paid.order, hashes.payment(&paid.payment)));
        let first = first.or_else(|| Some((order, self.kept_payment(at, self.ledger.orders.get(at)?)?)));
        let id = match first {
            _ if !left.is_empty() => hashes.refund_of_part(order, lines, left),
            Some((paid_for, payment)) => hashes.refund_of_payment(paid_for, Some(payment)),
            None => hashes.refund_of_part(order, &[], &[]),
        };
        let reason = match left {
            _ if lines.iter().any(|line| self.is_under_call_off(line.sku)) => RefundReason::CallOff,
            [] => RefundReason::Cancel,
            _ => RefundReason::Return,
        };
        let refund = RefundDue {
            id: if first.is_some() { id } else { id.unpaid() },
            order,
            reason,
            payments: payments.paid.clone(),
            is_whole: false,
            lines: lines.into(),
            seats: shared(seats).unwrap_or_default(),
            earlier: Vec::new(),
            doubt: payments.doubt,
            key,
        };
        self.write_refund(cx, at, refund);
    }

    /// Writes the record that a node has made for the payment of a confirm. The order stays as it is.
    pub(super) fn record_refused(
        &mut self,
        cx: &mut EntryContext,
        step: &Transition<'_>,
        options: &OrderOptions,
        refund: &RefundDue,
    ) -> Result<Outcome, Refusal> {
        self.validate_not_erased(cx, &refund.payments)?;
        let found = self.find_as_read(cx, step, options)?;
        let status = found.record.status().or_else(|| Some(self.status_of_hold(found.held.as_ref()?)));
        let status: Status = status.filter(|_| refund.order == step.order).ok_or(Refusal::UnknownOrder)?;
        // Validation is done: change the state.
        self.write_refund(cx, found.at, refund.clone());
        Ok(transitioned(step.order, status, false))
    }

    /// Refuses to give an order its first payment unless the node has looked for that payment among the order's refunds.
    #[inline]
    pub(super) fn validate_refunds_were_read(&self, found: &Found, options: &OrderOptions) -> Result<(), Refusal> {
        let must_read = self.has_mark(found.at, Marks::HAS_REFUND) && self.kept_payment(found.at, &found.record).is_none();
        let has_read = || options.history_read().is_some_and(|(read_at, _)| self.last_cancel_in_slot(found.at.order()) <= read_at);
        if must_read && !has_read() { Err(Refusal::OrderChanged) } else { Ok(()) }
    }

    /// An order may have been erased since the node read its payment. This entry then has that payment, and must be scrubbed too.
    fn validate_not_erased(&mut self, cx: &EntryContext, payments: &[Paid]) -> Result<(), Refusal> {
        if payments.iter().any(|paid| self.erased.contains(paid.order)) {
            self.latest.erasure = Some(EntryAt { index: cx.index, stamp: cx.clock });
            return Err(Refusal::OrderChanged);
        }
        Ok(())
    }

    fn write_refund(&mut self, cx: &mut EntryContext, at: Packed, refund: RefundDue) {
        let takes_payment = self.ledger.orders.get(at).is_some_and(|record| {
            self.kept_payment(at, record).is_none() && (record.replaced || !matches!(record.phase, Phase::Released | Phase::Cancelled))
        });
        if takes_payment {
            self.set_mark(at, Marks::HAS_REFUND, true);
        }
        self.note_cancel(cx, at);
        cx.record(EventKind::RefundDue(Arc::new(refund)));
    }
}
