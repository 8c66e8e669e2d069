//! `Cancel`: returns a confirmed order up to `cancel_window` after it was confirmed, or [at any age](super::forgotten). Its units go to the
//! pool.
//!
//! The state does not keep the *content* of a confirmed order (its buyer, lines, creation time and node), only a hash of it. So the command
//! carries the content, which must match that hash. Otherwise the order counts as unknown.
//!
//! The cancel of a replaced order is refused. The response "cancelled already" would let the shop refund a buyer who still has the goods
//! through the replacement.

use super::refund::Cancelled;
use super::transition::{Ended, shared, transitioned};
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::ledger::sku::{Taken, Use};
use crate::state::tables::pages::Packed;
use crate::state::tables::records::Phase;
use crate::state::{Inventory, hooks};
use crate::{EventKind, OrderLine, OrderOptions, Outcome, Refusal, Seated, Status, Transition};

impl Inventory {
    pub(in crate::state) fn cancel(&mut self, cx: &mut EntryContext, step: &Transition<'_>, options: &OrderOptions) -> Outcome {
        match self.decide_cancel(cx, step, options) {
            Ok((at, order)) => self.carry_out_cancel(cx, at, order, options),
            Err(outcome) => outcome,
        }
    }

    /// Finds the confirmed order to cancel. The error is the outcome of a cancel that is refused, or has nothing left to do.
    pub(in crate::state) fn decide_cancel<'a>(
        &mut self,
        cx: &mut EntryContext,
        step: &'a Transition<'_>,
        options: &OrderOptions,
    ) -> Result<(Packed, Ended<'a>), Outcome> {
        let found = self.find_for_return(cx, step, options).map_err(Outcome::Refused)?;
        let phase = found.record.phase;
        planted!(CancelTwice if phase == Phase::Cancelled && !found.record.replaced => let phase = Phase::Confirmed);
        match phase {
            Phase::Confirmed => {}
            Phase::Cancelled if found.record.replaced => return Err(Outcome::Refused(Refusal::Replaced)),
            Phase::Cancelled => return Err(transitioned(step.order, Status::Cancelled, false)),
            Phase::Held | Phase::Released | Phase::Expired => return Err(Outcome::Refused(self.wrong_state(&found))),
        }
        let content = self.checked_content(&found.record, step, options.seats()).filter(|_| !self.is_too_old(cx, &found, options));
        let order = content.map(Ended::from).ok_or(Outcome::Refused(Refusal::UnknownOrder))?;
        self.validate_cancel(order.lines, options.seats()).map_err(Outcome::Refused)?;
        self.validate_payments(cx, step.order, options).map_err(Outcome::Refused)?;
        Ok((found.at, order))
    }

    pub(in crate::state) fn carry_out_cancel(
        &mut self,
        cx: &mut EntryContext,
        at: Packed,
        order: Ended<'_>,
        options: &OrderOptions,
    ) -> Outcome {
        self.return_confirmed(cx, at, order, options.seats());
        cx.annotate_repeated(at.order(), options);
        self.record_return(cx, options.author(), Status::Cancelled, at.order(), order.lines);
        self.record_cancelled(cx, at, Cancelled { lines: order.lines, seats: options.seats(), left: &[], key: None }, options);
        transitioned(at.order(), Status::Cancelled, true)
    }

    pub(in crate::state) fn validate_cancel(&self, lines: &[OrderLine], seats: &[Seated]) -> Result<(), Refusal> {
        self.validate_confirmed(lines)?;
        hooks::validate_seats(self, lines, seats, Use::Confirmed)
    }

    /// Returns all units and seats of a confirmed order.
    pub(in crate::state) fn return_confirmed(&mut self, cx: &mut EntryContext, at: Packed, order: Ended<'_>, seats: &[Seated]) {
        hooks::move_seats(self, seats, Use::Confirmed, Use::Free);
        self.put_back(cx, at, order.buyer, order.lines, Taken::Confirmed);
        self.set_phase(cx, at, Phase::Cancelled, order.lines, order.created, None);
        planted!(CancelWithoutEvent if self.ledger.orders.get(at).is_none() => return);
        // Record the event even if the state has forgotten the order: only this event tells readers of the order log about the cancel.
        cx.record(EventKind::Changed { order: at.order(), status: Status::Cancelled, content: None });
        cx.annotate_seats(at.order(), shared(seats));
    }
}
