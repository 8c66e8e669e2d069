//! What an applied entry does to this node's requests. Only an applied entry or a snapshot settles a request in flight.

use crate::desk::flight::Flight;
use crate::desk::pending::Pending;
use crate::desk::{Answer, Desk, Effect, Records};
use crate::planted::{self, Planted};
use crate::{Applied, BatchApplied, BatchOutcomes, BatchResult, CommandOutcome, Line, LogIndex, Moment, Outcome, Refusal, SkuId, Stamp};

impl<W> Desk<W> {
    /// An entry was applied on this node. Call it for every entry, in order.
    pub fn applied(&mut self, now: Moment, applied: &Applied, records: &impl Records) {
        if applied.index > self.applied.0 {
            self.applied = (applied.index, applied.stamp);
        }
        // Refresh the numbers first: requests that apply refused for units are judged by them again.
        self.refresh(&applied.touched, records);
        match &applied.outcome {
            CommandOutcome::Batch(batch) => self.batch_applied(now, batch, records),
            CommandOutcome::SessionOpened(opened) => self.session_opened(now, opened, records),
            CommandOutcome::SessionClosed { session, .. } => self.session_closed(now, *session),
            CommandOutcome::MembersSet | CommandOutcome::Seat(_) => self.follow_seat(records),
            CommandOutcome::Done | CommandOutcome::Sku(_) | CommandOutcome::Policy(_) => {}
        }
        if self.proofs.reached(applied.index) {
            self.proven(now, records);
        } else if !self.hungry.is_empty() {
            for &sku in &applied.touched {
                if self.hungry.contains(&sku) {
                    self.pump(now, sku, true, records);
                }
            }
        }
        self.advance_drain(records);
        self.launch(now);
    }

    /// Reads the numbers of changed SKUs that this Desk has a shelf for; others are read on demand.
    fn refresh(&mut self, touched: &[SkuId], records: &impl Records) {
        let read_at = records.applied();
        for &sku in touched {
            let Some(shelf) = self.shelves.get_mut(sku) else { continue };
            match records.view(sku) {
                Some(view) => shelf.refresh(view, read_at, self.generation),
                None => shelf.sku_is_gone(),
            }
        }
    }

    fn batch_applied(&mut self, now: Moment, batch: &BatchApplied, records: &impl Records) {
        if self.session() != Some(batch.session) {
            return;
        }
        match &batch.result {
            BatchResult::Judged(outcomes) | BatchResult::Repeated(outcomes) => {
                if let Some(flight) = self.flight.take_if(|flight| flight.seq == batch.seq) {
                    self.settle(now, flight, outcomes, records);
                }
            }
            BatchResult::Closed => self.lose_session(now),
            // A late duplicate of an earlier batch, which was answered when it was judged.
            BatchResult::Outdated | BatchResult::Gap => {}
        }
    }

    /// Answers the batch in flight from its outcomes.
    pub(super) fn settle(&mut self, now: Moment, flight: Flight<W>, outcomes: &BatchOutcomes, records: &impl Records) {
        let Flight { items, is_cut, .. } = flight;
        assert_eq!(items.len(), outcomes.outcomes.len(), "a batch has an outcome for each request");
        self.standing.batch_done();
        // Free the provisional units of all requests before judging any of them again.
        for (pending, outcome) in items.iter().zip(&outcomes.outcomes) {
            if !(planted::is(Planted::KeepProvisional) && matches!(outcome, Outcome::Refused(_))) {
                self.release_claims(pending);
            }
        }
        let before = self.effects.len();
        for (pending, outcome) in items.into_iter().zip(&outcomes.outcomes) {
            self.settle_one(now, pending, *outcome, outcomes, records);
        }
        let answered = self.effects[before..].iter().filter(|effect| matches!(effect, Effect::Answer(..))).count();
        if is_cut {
            // Requests were left behind, perhaps the rest of one call: send them without waiting for others.
            self.reset_launch_rule();
        } else {
            self.batch_completed(now, answered);
        }
    }

    fn settle_one(&mut self, now: Moment, mut pending: Pending<W>, outcome: Outcome, batch: &BatchOutcomes, records: &impl Records) {
        let (index, stamp) = (self.answered_index(batch), batch.stamp);
        let answer = match outcome {
            Outcome::Accepted { order, status } => Answer::Accepted { order, status, index, stamp },
            Outcome::Replayed { order } => Answer::Replayed { order },
            Outcome::Transitioned(step) => Answer::Transitioned { step, index, stamp },
            Outcome::Placed { place, changed } => Answer::Placed { place, changed, index, stamp },
            // The Desk's own request has no waiter.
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

    /// The index to answer with: that of the entry that judged the batch.
    fn answered_index(&self, batch: &BatchOutcomes) -> LogIndex {
        let session = self.session().filter(|_| planted::is(Planted::AnswerIndexOfSession));
        session.map_or(batch.index, |session| LogIndex(session.0))
    }

    /// Apply found the units in other slices: the request waits for a refill like a new one, unless its key owns an order by now.
    fn refused_for_units(&mut self, now: Moment, pending: Pending<W>, sku: SkuId, at: (LogIndex, Stamp), records: &impl Records) {
        let is_over = pending.deadline <= now || pending.waits_since.is_some_and(|since| now >= since.after(self.config.refill_wait));
        let has_key_now = super::place::recorded(&pending, records).is_some();
        let asks_for_sku = pending.lines().iter().any(|line: &Line| line.sku == sku);
        if is_over || has_key_now || !asks_for_sku {
            return self.refuse(pending, Refusal::Refilling { sku }, at, records);
        }
        self.place_again(now, pending, records);
    }
}
