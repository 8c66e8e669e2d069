//! Responds to the requests of an applied batch, in chunks.
//!
//! No request can be admitted during a call of the Desk, and 1,024 responses take a quarter of a millisecond. So one call produces at
//! most [`settle_at_once`](crate::desk::DeskConfig::settle_at_once) responses, and the caller may admit requests between the chunks.
//! The batch counts as in flight until its last chunk: no other batch is sent, and a drain does not end.
//!
//! The next entry, a snapshot or an expired deadline first completes all remaining chunks. So no other code has to handle a
//! half-answered batch.
//!
//! The drawback: if `apply` refused a request in a later chunk for lack of units, that request is queued again after those that were
//! admitted meanwhile.

use std::sync::Arc;
use std::vec;

use crate::desk::flight::Flight;
use crate::desk::limits::SETTLE_PAUSE;
use crate::desk::pending::Pending;
use crate::desk::{Answer, Desk, Effect, Records};
use crate::planted::planted;
use crate::{BatchOutcomes, LogIndex, MonotonicTime, OrderLine, Outcome, Refusal, SkuId, Stamp};

/// An applied batch with requests that still need their responses. Their units are no longer provisional.
pub(super) struct Settling<W> {
    pub(super) items: vec::IntoIter<Pending<W>>,
    /// When [`Desk::wake`] produces the next chunk of responses.
    pub(super) due: MonotonicTime,
    outcomes: Arc<BatchOutcomes>,
    is_cut: bool,
    answered: usize,
    /// Number of requests queued for the next batch. Those admitted between chunks are left out, because they may come from clients
    /// that `answered` already counts.
    forming: usize,
}

impl<W> Desk<W> {
    /// Whether an applied batch has requests that still need responses from [`settle_more`](Self::settle_more).
    pub fn is_settling(&self) -> bool {
        self.settling.is_some()
    }

    /// Produces the next chunk of responses to an applied batch.
    pub fn settle_more(&mut self, now: MonotonicTime, records: &impl Records) {
        self.settle_piece(now, records);
        self.advance_drain(records);
        self.launch(now);
    }

    /// Begins to answer the batch in flight from its outcomes.
    pub(super) fn settle(&mut self, now: MonotonicTime, flight: Flight<W>, outcomes: &Arc<BatchOutcomes>, records: &impl Records) {
        let Flight { items, is_cut, .. } = flight;
        assert_eq!(items.len(), outcomes.outcomes.len(), "a batch has an outcome for each request");
        self.session_state.batch_done();
        self.settled_at = Some(now);
        // Release the provisional units of all requests before re-evaluating any of them.
        for (pending, outcome) in items.iter().zip(&outcomes.outcomes) {
            planted!(KeepProvisional if matches!(outcome, Outcome::Refused(_)) => continue);
            self.release_claims(pending);
        }
        let (items, outcomes) = (items.into_iter(), Arc::clone(outcomes));
        self.settling = Some(Settling { items, due: now, outcomes, is_cut, answered: 0, forming: self.forming.len() });
        self.settle_piece(now, records);
    }

    pub(super) fn settle_rest(&mut self, now: MonotonicTime, records: &impl Records) {
        while self.is_settling() {
            self.settle_piece(now, records);
        }
    }

    pub(super) fn settle_piece(&mut self, now: MonotonicTime, records: &impl Records) {
        let Some(mut batch) = self.settling.take() else { return };
        let (effects, forming) = (self.effects.len(), self.forming.len());
        let outcomes = &batch.outcomes.outcomes;
        let piece = outcomes[outcomes.len() - batch.items.len()..].iter().take(self.config.settle_at_once.max(1));
        // One more for the proposal of the next batch.
        self.effects.reserve(piece.len() + 1);
        for (outcome, pending) in piece.zip(&mut batch.items) {
            self.settle_one(now, pending, *outcome, &batch.outcomes, records);
        }
        batch.answered += self.effects[effects..].iter().filter(|effect| matches!(effect, Effect::Answer(..))).count();
        batch.forming += self.forming.len() - forming;
        if batch.items.len() > 0 {
            self.settling = Some(Settling { due: now.after(SETTLE_PAUSE), ..batch });
        } else if batch.is_cut {
            // Some requests did not fit into the full batch, perhaps the rest of one HTTP request. Send them without waiting for
            // others.
            self.reset_launch_rule();
        } else {
            self.launch_rule.batch_completed(now, batch.answered + batch.forming, &self.config);
        }
    }

    fn settle_one(&mut self, now: MonotonicTime, mut pending: Pending<W>, outcome: Outcome, batch: &BatchOutcomes, records: &impl Records) {
        let (index, stamp) = (self.answered_index(batch), batch.stamp);
        let answer = match outcome {
            Outcome::Accepted { order, status } => Answer::Accepted { order, status, index, stamp },
            Outcome::Replayed { order } => Answer::Replayed { order },
            Outcome::Transitioned(step) => Answer::Transitioned { step, index, stamp },
            Outcome::Placed { place, changed } => Answer::Placed { place, changed, index, stamp },
            // A return is the Desk's own request and has no caller, so this response is never sent.
            Outcome::Returned { .. } => Answer::Overloaded,
            Outcome::Refused(Refusal::Refilling { sku }) if pending.waiter.is_some() && pending.may_draw() => {
                pending.draws = true;
                pending.waits_since.get_or_insert(now);
                self.refused_for_units(now, pending, sku, (index, stamp), records);
                return;
            }
            Outcome::Refused(refusal) => return self.refuse(pending, refusal, (index, stamp), records),
        };
        self.finish(pending, answer);
    }

    /// The log index for the responses: that of the entry that decided the batch.
    fn answered_index(&self, batch: &BatchOutcomes) -> LogIndex {
        planted!(AnswerIndexOfSession => return self.session().map_or(batch.index, |session| LogIndex(session.0)));
        batch.index
    }

    /// Handles a request whose units `apply` found in other nodes' slices. The request waits for a refill like a new one, unless an
    /// order with its idempotency key exists by now.
    fn refused_for_units(&mut self, now: MonotonicTime, pending: Pending<W>, sku: SkuId, at: (LogIndex, Stamp), records: &impl Records) {
        let is_over = pending.deadline <= now || pending.waits_since.is_some_and(|since| now >= since.after(self.config.refill_wait));
        let has_key_now = super::route::recorded(&pending, records).is_some();
        let asks_for_sku = pending.lines().any(|line: &OrderLine| line.sku == sku);
        if is_over || has_key_now || !asks_for_sku {
            return self.refuse(pending, Refusal::Refilling { sku }, at, records);
        }
        self.place_again(now, pending, records);
    }
}
