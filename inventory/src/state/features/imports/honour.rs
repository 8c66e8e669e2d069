//! A `Confirm` by which staff honour an expired order, from level 15 on. It is a late confirm that needs no `reacquire`, works at any age,
//! and may override the rules that an entered order may. The order keeps its id and gets the payment, so the shop's next notice of that
//! payment is an ordinary repeat.
//!
//! A refusal is not final, because no shop refunds for it. But a payment that a confirm has refused stays refused. The state knows the
//! first such payment of a remembered order, and the node has looked for the others in history.

use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::batch::Proposer;
use crate::state::ledger::requests::transition::transitioned;
use crate::state::tables::records::Phase;
use crate::state::{Hashes, Inventory};
use crate::{OrderOptions, Outcome, Passes, Refusal, Status, Transition};

impl Inventory {
    pub(in crate::state) fn honour(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        step: &Transition<'_>,
        options: &OrderOptions,
        passes: Passes,
    ) -> Result<Outcome, Refusal> {
        let found = self.find_as_read(cx, step, options)?;
        let is_forgotten = self.ledger.orders().get(found.at).is_none();
        // A catch-up also repeats late confirms that named no payment.
        let payment = Hashes::new(*self.secret()).payment_in(options);
        if payment.is_none() && options.repeats().is_none() {
            return Err(Refusal::Erased);
        }
        let was_refused = payment.is_some() && self.kept_payment(found.at, &found.record) == payment;
        planted!(HonourRefused => let was_refused = false);
        match found.record.phase {
            Phase::Expired if self.erased.contains(step.order) && !options.repeats_event() => return Err(Refusal::Erased),
            Phase::Expired if was_refused => {
                return Err(Refusal::HoldExpired { refund_required: true });
            }
            Phase::Expired if is_forgotten => self.validate_capacity(None)?,
            Phase::Expired => {}
            _ => return Err(self.wrong_state(&found)),
        }
        self.validate_buyer_read(step.content.as_ref().map_or("", |content| &*content.buyer), options)?;
        let decision = self.decide_late(cx, proposer, step, &found, options)?;

        // Validation is done: change the state.
        if is_forgotten {
            self.remember_again(cx, &found);
        }
        self.carry_out_late(cx, proposer, &found, decision);
        if let Some(payment) = payment {
            self.keep_payment(found.at, payment);
        }
        self.note_cancel(cx, found.at);
        self.note_buyer_read(cx, options);
        cx.annotate(step.order, options);
        let lines = step.content.as_ref().map_or(&[][..], |content| &content.lines);
        self.note_override(cx, step.order, (lines, &[]), (passes, options), "order honour");
        Ok(transitioned(step.order, Status::Confirmed, true))
    }
}
