//! `Extend`: makes a hold last longer.
//!
//! A plain extension works once. It is the shortest non-zero `hold_ttl` that the order's SKUs have now, or the default if all are zero. It
//! is added to the old deadline, so a buyer loses no time by extending early.
//!
//! An extension [until a time](crate::OrderOption::Until) works any number of times, and never shortens a hold. It must end within the
//! longest hold, counted from the first order of the chain, plus one plain extension. Time in which the hold's clock stood still does not
//! count. It uses the plain extension up only if it needs that time. A SKU that sets no longest hold allows an hour here, but not for an
//! order's own hold time: programs that ask for the most they can get would keep units longer than before.

use super::transition::{Found, transitioned};
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::holds::Deadline;
use crate::state::limits::CHECKOUT_HOLD;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{HeldOrder, Hold, Phase};
use crate::state::{Inventory, hooks};
use crate::{Level, Millis, OrderOptions, Outcome, Refusal, Seats, Stamp, Transition};

impl Inventory {
    pub(super) fn extend(&mut self, cx: &mut EntryContext, step: &Transition<'_>, options: &OrderOptions) -> Outcome {
        let found = match self.find_for_step(cx, step, options.seats()) {
            Ok(found) => found,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        match (found.record.phase, &found.held) {
            (Phase::Held, Some(held)) => match self.decide_extension(held, options) {
                Ok(Some(extended)) => self.extend_hold(cx, step, &found, extended),
                Ok(None) => transitioned(step.order, self.status_of_hold(held), false),
                Err(refusal) => Outcome::Refused(refusal),
            },
            (Phase::Expired, _) => Outcome::Refused(Refusal::HoldExpired { refund_required: false }),
            _ => Outcome::Refused(self.wrong_state(&found)),
        }
    }

    /// The hold after the extension. None if it stays as it is.
    fn decide_extension(&self, held: &HeldOrder, options: &OrderOptions) -> Result<Option<HeldOrder>, Refusal> {
        let more = self.shortest_hold(&held.order.lines).unwrap_or(self.params().default_hold_ttl);
        let Some((wanted, began)) = options.until() else {
            return Ok((!held.extended).then(|| HeldOrder { until: held.until + more, extended: true, ..held.clone() }));
        };
        let Deadline { earliest: end, until: shown, .. } = hooks::deadline(self, held);
        let unless_set = if self.level >= Level::HOLDS_FIT_A_CHECKOUT { CHECKOUT_HOLD.min(self.params().max_hold_ttl) } else { Millis(0) };
        let Some((longest, sku)) = self.longest_hold(&held.order.lines, unless_set).filter(|_| wanted > end) else { return Ok(None) };
        let until = held.until + (wanted - end);
        // An offer may last longer than the longest hold, and still has its plain extension.
        let unextended = if held.extended { began + longest } else { held.until.max(began + longest) };
        let is_too_long = until > unextended + more;
        planted!(UntilUnbounded => let is_too_long = false);
        if is_too_long {
            // In a postponement the hold lasts longer anyway, unless the opening is brought forward.
            let most = shown.max(end + ((unextended + more) - held.until)) - self.clock;
            return if wanted <= shown { Ok(None) } else { Err(Refusal::HoldTooLong { sku, most }) };
        }
        Ok(Some(HeldOrder { until, extended: held.extended || until > unextended, ..held.clone() }))
    }

    fn extend_hold(&mut self, cx: &mut EntryContext, step: &Transition<'_>, found: &Found, extended: HeldOrder) -> Outcome {
        let status = self.status_of_hold(&extended);
        self.put_off(cx, found.at, extended, found.seats.clone());
        transitioned(step.order, status, true)
    }

    /// Gives a hold this own deadline, unless it has a later one. Returns whether the order has changed.
    pub(in crate::state) fn hold_until(&mut self, cx: &mut EntryContext, at: Packed, until: Stamp) -> bool {
        let Some(held) = self.ledger.held.get(at).filter(|held| held.until < until) else { return false };
        let (extended, seats) = (HeldOrder { until, ..HeldOrder::clone(held) }, self.ledger.held_seats.get(at).cloned());
        self.put_off(cx, at, extended, seats);
        true
    }

    fn put_off(&mut self, cx: &mut EntryContext, at: Packed, extended: HeldOrder, seats: Option<Seats>) {
        let order = extended.order.clone();
        // Change the state. The old deadline stays in `hold_deadlines`. When it is due, `expire_holds` skips it, because the order now has
        // a later one.
        self.ledger.hold_deadlines.push(extended.until, at);
        self.ledger.held.update(at, |held| *held = Hold::new(extended));
        self.record_change(cx, at, Some(order), seats);
    }
}
