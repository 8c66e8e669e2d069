//! `Confirm`: makes a held order final.
//!
//! A confirm after the hold has expired is a *late confirm*. It is refused unless the SKU of every line allows it. It is then validated
//! like a new order against the limits, its presale and the available units, but it ignores a stop, the closing time and `max_orders`. It
//! takes the units again, unless they are called off or a warehouse has reported them missing. It must get the same seats as before, or it is refused. That also
//! applies if its SKUs have moved to or from a seat map since.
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

use std::borrow::Cow;

use super::basket::{Basket, Hours};
use super::transition::{Ended, Found, shared, transitioned};
use crate::planted::{self, Planted};
use crate::state::commands::batch::Proposer;
use crate::state::entry::EntryContext;
use crate::state::maps::Use;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::Phase;
use crate::state::tables::sku::Taken;
use crate::state::{Hashes, Inventory};
use crate::{
    EventKind, Fingerprint, LateConfirm, Level, OrderLine, OrderOption, OrderOptions, Outcome, Refusal, Seated, Status, Transition,
};

const EXPIRED: Refusal = Refusal::HoldExpired { refund_required: true };

impl Inventory {
    pub(in crate::state) fn confirm(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        step: &Transition<'_>,
        options: &OrderOptions,
    ) -> Outcome {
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
        let payment = options.payment().map(|id| Hashes::new(*self.secret()).payment(id)).or_else(|| options.payment_hash());
        match found.record.phase {
            Phase::Held => self.confirm_hold(cx, &found)?,
            Phase::Expired if self.kept_payment(found.at, &found.record).is_some() => return Err(EXPIRED),
            Phase::Expired => self.confirm_late(cx, proposer, step, &found, options.seats()).inspect_err(|refusal| {
                if let Some(refunded) = payment.filter(|_| *refusal == EXPIRED) {
                    self.keep_payment(found.at, refunded);
                }
            })?,
            Phase::Cancelled if options.iter().any(|option| *option == OrderOption::InCallOff) => {
                if let Some(first) = payment.filter(|_| self.kept_payment(found.at, &found.record).is_none()) {
                    self.amend(cx, found.at, first, Status::Cancelled, options);
                }
                return Err(self.wrong_state(&found));
            }
            Phase::Cancelled if found.record.replaced => return Err(self.pay_replaced(cx, &found, payment, options)),
            Phase::Released | Phase::Cancelled => return Err(self.wrong_state(&found)),
            Phase::Confirmed => {
                match (payment, self.kept_payment(found.at, &found.record)) {
                    (Some(new), Some(kept)) if new != kept && !planted::is(Planted::KeepBothPayments) => {
                        return Err(Refusal::OtherPayment);
                    }
                    (Some(first), None) => self.amend(cx, found.at, first, Status::Confirmed, options),
                    _ => {}
                }
                return Ok(false);
            }
        }
        if let Some(payment) = payment {
            self.keep_payment(found.at, payment);
        }
        cx.annotate(step.order, options);
        Ok(true)
    }

    /// Confirms a live hold. One with goods that are called off is released instead, so that the shop refunds its payment at once.
    #[inline]
    fn confirm_hold(&mut self, cx: &mut EntryContext, found: &Found) -> Result<(), Refusal> {
        if let Some(held) = found.held.as_ref().filter(|_| self.level >= Level::HALTS) {
            if held.order.lines.iter().any(|line| self.is_called_off(line.sku)) {
                self.end_hold(cx, found.at, Phase::Released);
                return Err(Refusal::OrderState { status: Status::Released });
            }
            // History has only the deadline from before a pause, and would take this for a late confirm whose expiry is missing.
            if held.until <= cx.clock {
                self.record_change(cx, found.at, Some(held.order.clone()), found.seats.clone());
            }
        }
        self.end_hold(cx, found.at, Phase::Confirmed);
        Ok(())
    }

    /// Handles the confirm of an order that was replaced. Records its payment if it is the order's first, and returns the refusal that the
    /// confirm gets in any case.
    ///
    /// Cancelling the newest order of a chain of replacements refunds all payments that the chain has at that time. So the chain accepts no
    /// payment after that cancel.
    fn pay_replaced(&mut self, cx: &mut EntryContext, found: &Found, payment: Option<Fingerprint>, options: &OrderOptions) -> Refusal {
        let first = payment.filter(|_| self.kept_payment(found.at, &found.record).is_none());
        let newest = options.newest_order().and_then(|newest| self.orders.get(Packed::try_new(newest)?));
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

    fn confirm_late(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        step: &Transition<'_>,
        found: &Found,
        seats: &[Seated],
    ) -> Result<(), Refusal> {
        // If this entry has just expired the order, `found` still has its buyer and lines. Otherwise the command must carry them.
        let own = found.held.as_ref().map(|held| (Ended::from(&*held.order), found.seats.as_deref().unwrap_or_default()));
        let order = own.or_else(|| self.checked_content(&found.record, step, seats).map(|content| (Ended::from(content), seats)));
        let (order, seats) = order.ok_or(EXPIRED)?;
        if !self.could_have(order.lines, seats)
            || self.validate_use(seats, Use::Free).is_err() && !planted::is(Planted::LateConfirmTakesSold)
        {
            return Err(EXPIRED);
        }
        let all = self.validate_late(proposer, found, order)?;
        // Validation is done: change the state.
        self.take_units(cx, proposer, if planted::is(Planted::LateConfirmSkipsSale) { order.lines } else { &all }, Taken::Confirmed, None);
        if !planted::is(Planted::LateConfirmWithoutSeats) {
            self.flip_seats(seats, Use::Free, Use::Confirmed);
        }
        if !planted::is(Planted::LateConfirmUncounted) {
            self.count(order.buyer, found.at, &all);
        }
        self.set_phase(cx, found.at, Phase::Confirmed, order.lines, order.created);
        self.record_change(cx, found.at, found.held.as_ref().map(|held| held.order.clone()), shared(seats));
        Ok(())
    }

    /// Validates a late confirm. Returns the order's own lines and the implied lines of the sales above them. If the units are in other
    /// nodes' slices, the caller may retry. Every other refusal requires a refund.
    fn validate_late<'a>(&self, proposer: Proposer, found: &Found, order: Ended<'a>) -> Result<Cow<'a, [OrderLine]>, Refusal> {
        let allowed = |sku: &crate::state::Sku| sku.settings.late_confirm == LateConfirm::Reacquire;
        if !order.lines.iter().all(|line| self.skus.get(line.sku).is_some_and(allowed)) {
            return Err(EXPIRED);
        }
        let buyer = self.buyers.get(self.buyer_hash(order.buyer));
        let hours = Hours::Late(self.presales.get(found.at).copied());
        self.validate_lines(Basket { hours, session: Some(proposer.session), buyer, credit: None }, order.lines).map_err(|refusal| {
            match refusal {
                Refusal::Refilling { .. } => refusal,
                _ => EXPIRED,
            }
        })
    }
}
