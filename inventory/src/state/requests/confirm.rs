//! `Confirm`: makes a held order final.
//!
//! After the hold has expired this is a late confirm. It is refused unless the SKU of every line allows it. Then it is judged like a new
//! order, by the limits, its presale and the units, but not by a stop, the closing time or `max_orders`; and it takes
//! the units again, unless a warehouse has reported them missing. It gets the same seats or none, also if its goods have moved to or from a map since.
//!
//! An order keeps the first payment that a confirm names, and refuses any other. So does an order that was confirmed without one: the shop
//! may have begun to name payments between two notices of the same payment, and a refusal would refund it. The state has only a fingerprint
//! of the id, for as long as it remembers the order.
//!
//! A paid order may be replaced before the notice of its payment comes. It keeps that payment too, as long as the last order of its chain is
//! confirmed. The confirm is refused all the same, because the order is cancelled.
//!
//! A late payment that is refused gets refunded, and its notice may come again when units are back. So that refusal is final: the expired
//! order has the fingerprint, and no confirm takes its units again.

use std::borrow::Cow;

use super::basket::{Basket, Hours};
use super::transition::{Ended, Found, shared, transitioned, wrong_state};
use crate::planted::{self, Planted};
use crate::state::commands::batch::Proposer;
use crate::state::entry::EntryContext;
use crate::state::maps::Use;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::Phase;
use crate::state::tables::sku::Taken;
use crate::state::{Hashes, Inventory};
use crate::{EventKind, Fingerprint, LateConfirm, Line, OrderOptions, Outcome, Refusal, Seated, Status, Transition};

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

    /// Whether the order's status has changed.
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
            Phase::Held => self.end_hold(cx, found.at, Phase::Confirmed),
            Phase::Expired if self.payments.get(found.at).is_some() => return Err(EXPIRED),
            Phase::Expired => self.confirm_late(cx, proposer, step, &found, options.seats()).inspect_err(|refusal| {
                if let Some(refunded) = payment.filter(|_| *refusal == EXPIRED) {
                    self.payments.insert(found.at, refunded);
                }
            })?,
            Phase::Cancelled if found.record.replaced => return Err(self.pay_replaced(cx, &found, payment, options)),
            Phase::Released | Phase::Cancelled => return Err(wrong_state(&found)),
            Phase::Confirmed => {
                match (payment, self.payments.get(found.at)) {
                    (Some(new), Some(kept)) if new != *kept && !planted::is(Planted::KeepBothPayments) => {
                        return Err(Refusal::OtherPayment);
                    }
                    (Some(first), None) => self.amend(cx, found.at, first, Status::Confirmed, options),
                    _ => {}
                }
                return Ok(false);
            }
        }
        if let Some(payment) = payment {
            self.payments.insert(found.at, payment);
        }
        cx.annotate(step.order, options);
        Ok(true)
    }

    /// Keeps the first payment of a replaced order, and returns the refusal of its confirm.
    ///
    /// The cancel of the chain's last order refunds the payments that the chain has by then. So the chain takes none after that cancel.
    fn pay_replaced(&mut self, cx: &mut EntryContext, found: &Found, payment: Option<Fingerprint>, options: &OrderOptions) -> Refusal {
        let first = payment.filter(|_| self.payments.get(found.at).is_none());
        let newest = options.newest_order().and_then(|newest| self.orders.get(Packed::try_new(newest)?));
        match first.zip(newest) {
            Some((_, newest)) if newest.replaced => return Refusal::OrderChanged,
            Some((first, newest)) if newest.phase == Phase::Confirmed => self.amend(cx, found.at, first, Status::Cancelled, options),
            _ => {}
        }
        wrong_state(found)
    }

    /// Gives an order that was confirmed without a payment its first one.
    fn amend(&mut self, cx: &mut EntryContext, at: Packed, payment: Fingerprint, status: Status, options: &OrderOptions) {
        self.payments.insert(at, payment);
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
        // If this very entry expired the order, its content is at hand. Otherwise the command must carry it.
        let own = found.held.as_ref().map(|held| (Ended::from(&*held.order), found.seats.as_deref().unwrap_or_default()));
        let order = own.or_else(|| self.checked_content(&found.record, step, seats).map(|content| (Ended::from(content), seats)));
        let (order, seats) = order.ok_or(EXPIRED)?;
        if !self.could_have(order.lines, seats) || self.judge_use(seats, Use::Free).is_err() && !planted::is(Planted::LateConfirmTakesSold)
        {
            return Err(EXPIRED);
        }
        let all = self.judge_late(proposer, found, order)?;
        // Carry out.
        self.take_units(
            cx,
            proposer.session,
            if planted::is(Planted::LateConfirmSkipsSale) { order.lines } else { &all },
            Taken::Confirmed,
        );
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

    /// Returns the written lines and the implied ones. If other nodes have the units, the caller may try again. Every other refusal requires a refund.
    fn judge_late<'a>(&self, proposer: Proposer, found: &Found, order: Ended<'a>) -> Result<Cow<'a, [Line]>, Refusal> {
        let allowed = |sku: &crate::state::Sku| sku.settings.late_confirm == LateConfirm::Reacquire;
        if !order.lines.iter().all(|line| self.skus.get(line.sku).is_some_and(allowed)) {
            return Err(EXPIRED);
        }
        let buyer = self.buyers.get(self.buyer_hash(order.buyer));
        let hours = Hours::Late(self.presales.get(found.at).copied());
        self.judge_lines(Basket { hours, session: Some(proposer.session), buyer, credit: None }, order.lines).map_err(|refusal| {
            match refusal {
                Refusal::Refilling { .. } => refusal,
                _ => EXPIRED,
            }
        })
    }
}
