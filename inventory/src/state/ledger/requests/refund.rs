//! Writes the [records of refunds](RefundDue), from level 15 on.
//!
//! A cancel writes its record in the same step. The state has no payment ids and no chains, so the request carries them, and is refused
//! as outdated if an order of the chain has got a payment since the node read it.
//!
//! Whether a refused payment is owed depends on history, which only a node can read. So after a refused confirm, the node proposes the
//! finished record, and responds when that is applied. The order's cancel slot shows whether another node was faster, or whether staff
//! have honoured the order meanwhile.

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

    /// Whether the cluster has the rules of [`Level::BOOKS`].
    pub fn keeps_books(&self) -> bool {
        self.level >= Level::BOOKS
    }

    /// Whether a node must read the books of this remembered order before it gives it a first payment.
    pub fn had_refund_unpaid(&self, order: OrderRef) -> bool {
        Packed::try_new(order).is_some_and(|at| self.has_mark(at, Marks::HAS_REFUND))
    }

    /// Refuses a cancel or an exchange of `order` whose request lacks the current payments and the last record of its chain.
    pub(in crate::state) fn validate_payments(
        &mut self,
        cx: &EntryContext,
        order: OrderRef,
        options: &OrderOptions,
    ) -> Result<(), Refusal> {
        if self.level < Level::REFUND_RECORDS {
            return Ok(());
        }
        let payments = options.payments().or_else(|| Some(&options.exchange()?.payments)).ok_or(Refusal::OrderChanged)?;
        self.validate_not_erased(cx, &payments.paid)?;
        let is_outdated = payments.unpaid.iter().any(|order| self.has_payment(*order));
        planted!(RefundMissesPayment => let is_outdated = false);
        let lacks_record = options.books_read().is_some_and(|read_at| self.last_cancel_in_slot(order) > read_at);
        if is_outdated || lacks_record { Err(Refusal::OrderChanged) } else { Ok(()) }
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
        let public = |order| {
            planted!(CatchUpRenamesRefund => return order);
            self.restores.public(order)
        };
        let id = match first {
            _ if !left.is_empty() => hashes.refund_of_part(public(order), lines, left),
            Some((paid_for, payment)) => hashes.refund_of_payment(public(paid_for), Some(payment)),
            None => hashes.refund_of_part(public(order), &[], &[]),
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
            sums: None,
        };
        self.write_refund(cx, at, refund, options);
    }

    /// Writes the record of an exchange whose payments were validated, if one is due. `at` is the order that it has ended.
    pub(in crate::state) fn record_exchange(&mut self, cx: &mut EntryContext, at: Packed, options: &OrderOptions) {
        if let Some(refund) = options.exchange().and_then(|books| books.refund.as_ref()) {
            self.write_refund(cx, at, RefundDue { order: at.order(), ..refund.clone() }, options);
        }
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
        self.write_refund(cx, found.at, refund.clone(), options);
        Ok(transitioned(step.order, status, false))
    }

    /// Refuses to give an order its first payment unless the node has looked for that payment among the order's refunds.
    #[inline]
    pub(in crate::state) fn validate_refunds_were_read(&self, found: &Found, options: &OrderOptions) -> Result<(), Refusal> {
        let must_read = self.has_mark(found.at, Marks::HAS_REFUND) && self.kept_payment(found.at, &found.record).is_none();
        let has_read = || options.history_read().is_some_and(|(read_at, _)| self.last_cancel_in_slot(found.at.order()) <= read_at);
        if must_read && !has_read() { Err(Refusal::OrderChanged) } else { Ok(()) }
    }

    /// Refuses a payment that staff name if `buyer` may have got an order, or one of her orders a record, since the node searched them.
    pub(in crate::state) fn validate_buyer_read(&self, buyer: &str, options: &OrderOptions) -> Result<(), Refusal> {
        let is_outdated = options.buyer_read().is_some_and(|read| {
            self.buyer_latest(buyer) != read.latest || read.orders.iter().any(|order| self.last_cancel_in_slot(*order) > read.read_at)
        });
        if is_outdated { Err(Refusal::OrderChanged) } else { Ok(()) }
    }

    /// Staff have used a payment whose notice may still come, for any of the buyer's orders. It must then neither buy nor be refunded.
    /// So a verdict that is under way is outdated, and the next notice for an unpaid order needs the books.
    pub(in crate::state) fn note_buyer_read(&mut self, cx: &EntryContext, options: &OrderOptions) {
        for at in options.buyer_read().into_iter().flat_map(|read| &read.orders).filter_map(|order| Packed::try_new(*order)) {
            if self.ledger.orders.get(at).is_some_and(|record| matches!(record.phase, Phase::Held | Phase::Expired)) {
                self.set_mark(at, Marks::HAS_REFUND, true);
            }
            self.note_cancel(cx, at);
        }
    }

    /// An order may have been erased since the node read its payment. This entry then has that payment, and must be scrubbed too.
    fn validate_not_erased(&mut self, cx: &EntryContext, payments: &[Paid]) -> Result<(), Refusal> {
        if payments.iter().any(|paid| self.erased.contains(paid.order)) {
            self.latest.erasure = Some(EntryAt { index: cx.index, stamp: cx.clock });
            return Err(Refusal::OrderChanged);
        }
        Ok(())
    }

    fn write_refund(&mut self, cx: &mut EntryContext, at: Packed, refund: RefundDue, options: &OrderOptions) {
        let takes_payment = self.ledger.orders.get(at).is_some_and(|record| {
            self.kept_payment(at, record).is_none() && (record.replaced || !matches!(record.phase, Phase::Released | Phase::Cancelled))
        });
        if takes_payment {
            self.set_mark(at, Marks::HAS_REFUND, true);
        }
        self.note_cancel(cx, at);
        cx.record(EventKind::of_refund(RefundDue { sums: options.sums().cloned(), ..refund }));
    }
}
