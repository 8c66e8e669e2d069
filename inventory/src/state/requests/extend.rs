//! `Extend`: extends a hold, at most once. The extension is the shortest non-zero `hold_ttl` that the order's SKUs have now, or the default
//! if all are zero. It is added to the old deadline, so a buyer loses no time by extending early.

use super::transition::{Found, transitioned};
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::tables::records::{HeldOrder, Hold, Phase};
use crate::{OrderOptions, Outcome, Refusal, Transition};

impl Inventory {
    pub(in crate::state) fn extend(&mut self, cx: &mut EntryContext, step: &Transition<'_>, options: &OrderOptions) -> Outcome {
        let found = match self.find_for_step(cx, step, options.seats()) {
            Ok(found) => found,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        match (found.record.phase, &found.held) {
            (Phase::Held, Some(held)) if held.extended => transitioned(step.order, self.status_of_hold(held), false),
            (Phase::Held, Some(held)) => self.extend_hold(cx, step, &found, held),
            (Phase::Expired, _) => Outcome::Refused(Refusal::HoldExpired { refund_required: false }),
            _ => Outcome::Refused(self.wrong_state(&found)),
        }
    }

    fn extend_hold(&mut self, cx: &mut EntryContext, step: &Transition<'_>, found: &Found, held: &HeldOrder) -> Outcome {
        let more = self.shortest_hold(&held.order.lines).unwrap_or(self.params().default_hold_ttl);
        let extended = HeldOrder { until: held.until + more, extended: true, ..held.clone() };
        let status = self.status_of_hold(&extended);
        // Change the state. The old deadline stays in `hold_deadlines`. When it is due, `expire_holds` skips it, because the order now has
        // a later one.
        self.hold_deadlines.push(extended.until, found.at);
        self.held.update(found.at, |held| *held = Hold::new(extended));
        self.record_change(cx, found.at, Some(held.order.clone()), found.seats.clone());
        transitioned(step.order, status, true)
    }
}
