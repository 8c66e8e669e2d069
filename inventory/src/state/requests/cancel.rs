//! `Cancel`: returns a confirmed order up to `cancel_window` after it was confirmed, or [at any age](super::forgotten). Its units go to the
//! pool.
//!
//! The state does not keep the *content* of a confirmed order (its buyer, lines, creation time and node), only a hash of it. So the command
//! carries the content, which must match that hash. Otherwise the order counts as unknown.
//!
//! The cancel of a replaced order is refused. The response "cancelled already" would let the shop refund a buyer who still has the goods
//! through the replacement.

use super::transition::{Ended, Found, shared, transitioned};
use crate::planted::{self, Planted};
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::maps::Use;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::Phase;
use crate::state::tables::sku::Taken;
use crate::{EventKind, OrderLine, OrderOptions, Outcome, Refusal, Seated, Status, Transition};

impl Inventory {
    pub(in crate::state) fn cancel(&mut self, cx: &mut EntryContext, step: &Transition<'_>, options: &OrderOptions) -> Outcome {
        if let Some(back) = options.take_back() {
            return self.take_back(cx, step, options, back).unwrap_or_else(Outcome::Refused);
        }
        let found = match self.find_for_return(cx, step, options) {
            Ok(found) => found,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        match found.record.phase {
            Phase::Confirmed => self.cancel_confirmed(cx, step, &found, options),
            Phase::Cancelled if found.record.replaced => Outcome::Refused(Refusal::Replaced),
            Phase::Cancelled if planted::is(Planted::WriteOffTwice) && options.writes_off() => self.write_off_again(cx, step, options),
            Phase::Cancelled if planted::is(Planted::CancelTwice) => self.cancel_confirmed(cx, step, &found, options),
            Phase::Cancelled => transitioned(step.order, Status::Cancelled, false),
            Phase::Held | Phase::Released | Phase::Expired => Outcome::Refused(self.wrong_state(&found)),
        }
    }

    fn cancel_confirmed(&mut self, cx: &mut EntryContext, step: &Transition<'_>, found: &Found, options: &OrderOptions) -> Outcome {
        let (too_old, seats) = (self.is_too_old(cx, found, options), options.seats());
        let Some(order) = self.checked_content(&found.record, step, seats).filter(|_| !too_old).map(Ended::from) else {
            return Outcome::Refused(Refusal::UnknownOrder);
        };
        let off = if options.writes_off() { order.lines } else { &[] };
        let off = match self.validate_cancel(order.lines, seats).and_then(|()| self.validate_write_off(off, seats)) {
            Ok(off) => off,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        // Validation is done: change the state.
        self.return_confirmed(cx, found.at, order, seats);
        self.record_return(cx, options.author(), Phase::Confirmed, step.order, order.lines);
        self.write_off(cx, step.order, off, options);
        transitioned(step.order, Status::Cancelled, true)
    }

    /// A planted bug, which the tests must detect: a repeated cancel writes off the units again.
    fn write_off_again(&mut self, cx: &mut EntryContext, step: &Transition<'_>, options: &OrderOptions) -> Outcome {
        let is_free =
            |line: &&OrderLine| options.seats().is_empty() && self.skus.get(line.sku).is_some_and(|sku| sku.pool >= line.units.into());
        let free: Vec<OrderLine> = step.content.iter().flat_map(|content| &content.lines).filter(is_free).copied().collect();
        self.write_off(cx, step.order, self.validate_write_off(&free, &[]).unwrap_or_default(), options);
        transitioned(step.order, Status::Cancelled, false)
    }

    pub(super) fn validate_cancel(&self, lines: &[OrderLine], seats: &[Seated]) -> Result<(), Refusal> {
        self.validate_confirmed(lines)?;
        if self.could_have(lines, seats) { self.validate_use(seats, Use::Confirmed) } else { Err(Refusal::OrderChanged) }
    }

    /// Returns all units and seats of a confirmed order.
    pub(in crate::state) fn return_confirmed(&mut self, cx: &mut EntryContext, at: Packed, order: Ended<'_>, seats: &[Seated]) {
        self.flip_seats(seats, Use::Confirmed, Use::Free);
        self.put_back(cx, at, order.buyer, order.lines, Taken::Confirmed);
        self.set_phase(cx, at, Phase::Cancelled, order.lines, order.created);
        // Record the event even if the state has forgotten the order: only this event tells readers of the order log about the cancel.
        if !(planted::is(Planted::CancelWithoutEvent) && self.orders.get(at).is_none()) {
            cx.record(EventKind::Changed { order: at.order(), status: Status::Cancelled, content: None });
            cx.annotate_seats(at.order(), shared(seats));
        }
    }
}
