//! `Cancel`: returns a confirmed order up to `cancel_window` after it was confirmed. Its units go to the pool.
//!
//! The state does not keep the content of a confirmed order, so the command carries it, and the remembered fingerprint must match. Without
//! a matching content the order counts as unknown.

use super::transition::{Ended, Found, transitioned, wrong_state};
use crate::planted::{self, Planted};
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::Phase;
use crate::state::tables::sku::Taken;
use crate::{Author, Outcome, Refusal, Status, Transition};

impl Inventory {
    pub(in crate::state) fn cancel(&mut self, cx: &mut EntryContext, step: &Transition<'_>, by: &Author) -> Outcome {
        let found = match self.find_for_step(cx, step) {
            Ok(found) => found,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        match found.record.phase {
            Phase::Confirmed => self.cancel_confirmed(cx, step, &found, by),
            Phase::Cancelled if planted::is(Planted::CancelTwice) => self.cancel_confirmed(cx, step, &found, by),
            Phase::Cancelled => transitioned(step.order, Status::Cancelled, false),
            Phase::Held | Phase::Released | Phase::Expired => Outcome::Refused(wrong_state(&found)),
        }
    }

    fn cancel_confirmed(&mut self, cx: &mut EntryContext, step: &Transition<'_>, found: &Found, by: &Author) -> Outcome {
        let too_old = cx.clock >= found.record.since + self.params().cancel_window;
        let Some(order) = self.checked_content(&found.record, step).filter(|_| !too_old).map(Ended::from) else {
            return Outcome::Refused(Refusal::UnknownOrder);
        };
        // Carry out.
        self.return_confirmed(cx, found.at, order);
        self.record_return(cx, by, Phase::Confirmed, step.order, order.lines);
        transitioned(step.order, Status::Cancelled, true)
    }

    /// Returns all units of a confirmed order.
    pub(in crate::state) fn return_confirmed(&mut self, cx: &mut EntryContext, at: Packed, order: Ended<'_>) {
        self.put_back(cx, order.buyer, order.lines, Taken::Confirmed);
        self.set_phase(cx, at, Phase::Cancelled, order);
        self.record_change(cx, at, None);
    }
}
