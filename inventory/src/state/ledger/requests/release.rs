//! `Release`: returns a held order. Its units go to the pool. An expired order stays expired.

use super::transition::transitioned;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::tables::records::Phase;
use crate::{OrderOptions, Outcome, Status, Transition};

impl Inventory {
    pub(in crate::state) fn release(&mut self, cx: &mut EntryContext, step: &Transition<'_>, options: &OrderOptions) -> Outcome {
        let found = match self.find_for_step(cx, step, options.seats()) {
            Ok(found) => found,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        match found.record.phase {
            Phase::Held => {
                self.end_hold(cx, found.at, Phase::Released);
                cx.annotate_repeated(step.order, options);
                self.record_return(
                    cx,
                    options.author(),
                    Status::Released,
                    step.order,
                    found.held.as_ref().map_or(&[], |held| &held.order.lines),
                );
                transitioned(step.order, Status::Released, true)
            }
            Phase::Released => transitioned(step.order, Status::Released, false),
            Phase::Confirmed | Phase::Expired | Phase::Cancelled => Outcome::Refused(self.wrong_state(&found)),
        }
    }
}
