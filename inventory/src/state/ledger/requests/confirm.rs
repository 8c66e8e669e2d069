//! `Confirm`: makes a held order final. If its hold has expired, this is a [late confirm](super::late_confirm).
//!
//! An order keeps the first payment id that a confirm names, and refuses any other. An order that was confirmed without a payment id also
//! accepts the first one that arrives later. The shop may have started to send ids between two notifications of the same payment, and a
//! refusal would make it refund that payment. The state keeps only a fingerprint of the id, for as long as it remembers the order.
//!
//! A paid order may be replaced before the notification of its payment arrives. The replaced order still records that payment, provided
//! that the newest order in its chain of replacements is confirmed. The confirm is refused nevertheless, because the replaced order is
//! cancelled.
//!
//! The shop refunds a late payment that was refused, but the payment's notification may arrive again when units are available. So the
//! refusal is final: the expired order keeps the payment's fingerprint, and no later confirm can take its units again.

use super::late_confirm::EXPIRED;
use super::transition::{Found, transitioned};
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::batch::Proposer;
use crate::state::selling::{Caller, Selling};
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{HeldOrder, Phase};
use crate::state::{Hashes, Inventory};
use crate::{EventKind, Fingerprint, Level, OrderOption, OrderOptions, OrderRef, Outcome, Refusal, Status, Transition};

impl Inventory {
    pub(super) fn confirm(&mut self, cx: &mut EntryContext, proposer: Proposer, step: &Transition<'_>, options: &OrderOptions) -> Outcome {
        match self.try_confirm(cx, proposer, step, options) {
            Ok(changed) => transitioned(step.order, Status::Confirmed, changed),
            Err(refusal) => Outcome::Refused(refusal),
        }
    }

    /// Confirms the order. Returns whether its status has changed.
    fn try_confirm(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        step: &Transition<'_>,
        options: &OrderOptions,
    ) -> Result<bool, Refusal> {
        let found = self.find_for_step(cx, step, options.seats())?;
        let payment = Hashes::new(*self.secret()).payment_in(options).or_else(|| options.payment_hash());
        if payment.is_some() {
            self.validate_refunds_were_read(&found, options)?;
        }
        match found.record.phase {
            // The node has not seen that the hold replaces a paid order.
            Phase::Held if self.ledger.pending.get(found.at).is_some() => return Err(Refusal::OrderChanged),
            Phase::Held => self.confirm_hold(cx, &found, payment)?,
            Phase::Expired if self.kept_payment(found.at, &found.record).is_some() => return Err(EXPIRED),
            Phase::Expired => {
                let result = self.confirm_late(cx, proposer, step, &found, options);
                if let Some(payment) = payment.filter(|_| result.is_ok() || result == Err(EXPIRED)) {
                    self.keep_payment(found.at, payment);
                }
                result?;
            }
            // The node has found that the refund of the order's first payment is arranged. The order records it, to tell it from a second.
            Phase::Cancelled if options.has(&OrderOption::InCallOff) => {
                if let Some(first) = payment.filter(|_| self.kept_payment(found.at, &found.record).is_none()) {
                    self.amend(cx, found.at, first, Status::Cancelled, options);
                }
                return Err(self.wrong_state(&found));
            }
            Phase::Cancelled if found.record.replaced => return Err(self.pay_replaced(cx, &found, payment, options)),
            Phase::Released | Phase::Cancelled => return Err(self.wrong_state(&found)),
            Phase::Confirmed => {
                match (payment, self.kept_payment(found.at, &found.record)) {
                    (Some(new), Some(kept)) if new != kept => {
                        planted!(KeepBothPayments => return Ok(false));
                        return Err(Refusal::OtherPayment);
                    }
                    (Some(first), None) => self.amend(cx, found.at, first, Status::Confirmed, options),
                    _ => {}
                }
                return Ok(false);
            }
        }
        cx.annotate(step.order, options);
        Ok(true)
    }

    /// Confirms a live hold. One with goods that are called off is released instead, so that the shop refunds its payment at once.
    #[inline]
    fn confirm_hold(&mut self, cx: &mut EntryContext, found: &Found, payment: Option<Fingerprint>) -> Result<(), Refusal> {
        if found.held.as_ref().is_some_and(|held| self.level >= Level::HALTS && !self.may_confirm(cx, held)) {
            self.end_hold(cx, found.at, Phase::Released);
            return Err(Refusal::OrderState { status: Status::Released });
        }
        self.sell_held(cx, found, payment);
        Ok(())
    }

    #[inline]
    pub(in crate::state) fn may_confirm(&self, cx: &EntryContext, held: &HeldOrder) -> bool {
        held.order.lines.iter().all(|line| self.selling(line.sku, Caller::Confirm, cx.clock) == Selling::Yes)
    }

    #[inline]
    fn sell_held(&mut self, cx: &mut EntryContext, found: &Found, payment: Option<Fingerprint>) {
        // A feature has moved the deadline without an event. Record the new one, or history would show a late confirm without an expiry.
        if let Some(held) = found.held.as_ref().filter(|held| held.until <= cx.clock && self.level >= Level::HALTS) {
            self.record_change(cx, found.at, Some(held.order.clone()), found.seats.clone());
        }
        self.end_hold_with(cx, found.at, Phase::Confirmed, payment);
    }

    /// Confirms a validated pending exchange, whose paid order `old` has just ended.
    pub(in crate::state) fn confirm_pending(&mut self, cx: &mut EntryContext, found: &Found, old: OrderRef, options: &OrderOptions) {
        let payment = options.payment().map(|id| Hashes::new(*self.secret()).payment(id));
        self.sell_held(cx, found, payment);
        cx.annotate(found.at.order(), options);
        cx.annotate(found.at.order(), &OrderOption::Replaces(old).into());
    }

    /// Handles the confirm of an order that was replaced. Records its payment if it is the order's first, and returns the refusal that the
    /// confirm gets in any case.
    ///
    /// Cancelling the newest order of a chain of replacements refunds all payments that the chain has at that time. So the chain accepts no
    /// payment after that cancel.
    fn pay_replaced(&mut self, cx: &mut EntryContext, found: &Found, payment: Option<Fingerprint>, options: &OrderOptions) -> Refusal {
        let first = payment.filter(|_| self.kept_payment(found.at, &found.record).is_none());
        let newest = options.newest_order().and_then(|newest| self.ledger.orders.get(Packed::try_new(newest)?));
        match first.zip(newest) {
            Some((_, newest)) if newest.replaced => return Refusal::OrderChanged,
            Some((first, newest)) if newest.phase == Phase::Confirmed => self.amend(cx, found.at, first, Status::Cancelled, options),
            _ => {}
        }
        self.wrong_state(found)
    }

    /// Records the first payment of an order that was confirmed without one.
    fn amend(&mut self, cx: &mut EntryContext, at: Packed, payment: Fingerprint, status: Status, options: &OrderOptions) {
        self.keep_payment(at, payment);
        if !self.erased.contains(at.order()) {
            cx.record(EventKind::Amended { order: at.order(), status, options: options.kept_of_request().cloned().collect() });
        }
    }
}
