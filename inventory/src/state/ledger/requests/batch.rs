//! `Batch`: applies a node's requests at most once. The session must be open, and the batch must have the session's next sequence number.
//! Repeating the last batch has no effect and gets the same outcomes, so a node can safely propose it again.

use std::sync::Arc;

use crate::planted::planted;
use crate::state::batch_hashes::hash_all;
use crate::state::entry::EntryContext;
use crate::state::limits::{MAX_JUDGED, MAX_JUDGED_WITH_SEATS};
use crate::state::{Inventory, hooks};
use crate::{Batch, BatchApplied, BatchOutcomes, BatchResult, NodeId, Outcome, Refusal, SessionId};

/// The session and node that propose a request.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct Proposer {
    pub(in crate::state) session: SessionId,
    pub(in crate::state) node: NodeId,
}

impl Inventory {
    pub(in crate::state) fn batch(&mut self, cx: &mut EntryContext, batch: &Batch<'_>) -> BatchApplied {
        let node = self.sessions.get(batch.session).map(|session| session.node);
        let result = match self.validate_batch(batch) {
            Ok(proposer) => BatchResult::Judged(self.take_batch(cx, proposer, batch)),
            Err(result) => result,
        };
        BatchApplied { session: batch.session, node, seq: batch.seq, result }
    }

    fn validate_batch(&self, batch: &Batch<'_>) -> Result<Proposer, BatchResult> {
        let session = self.sessions.get(batch.session).ok_or(BatchResult::Closed)?;
        let is_open = session.open;
        planted!(SkipSessionCheck => let is_open = true);
        if !is_open {
            return Err(BatchResult::Closed);
        }
        let proposer = Proposer { session: session.id, node: session.node };
        let (ahead, last) = (batch.seq.0.checked_sub(session.last_seq.0), &session.last_batch);
        planted!(JudgeRepeatedAgain if ahead == Some(0) && last.as_deref().is_some_and(has_no_order) => return Ok(proposer));
        planted!(AcceptGap if ahead > Some(1) => return Ok(proposer));
        match (ahead, last) {
            (Some(1), _) => Ok(proposer),
            (Some(0), Some(last)) => Err(BatchResult::Repeated(Arc::clone(last))),
            (Some(0) | None, _) => Err(BatchResult::Outdated),
            (Some(_), _) => Err(BatchResult::Gap),
        }
    }

    fn take_batch(&mut self, cx: &mut EntryContext, proposer: Proposer, batch: &Batch<'_>) -> Arc<BatchOutcomes> {
        let most = if hooks::has_seats(self) { MAX_JUDGED_WITH_SEATS } else { MAX_JUDGED };
        let most = most.min(self.params().max_batch_requests as usize).min(batch.requests.len());
        let judged = &batch.requests[..most];
        let mut outcomes: Vec<Outcome> = Vec::with_capacity(batch.requests.len());
        // A request with options usually has a second event, its annotation.
        cx.events.reserve(most + judged.iter().filter(|request| !request.options().is_empty()).count());
        let hashes = hash_all(*self.secret(), judged);
        outcomes.extend(judged.iter().zip(&hashes).enumerate().map(|(number, (request, own_hashes))| {
            self.prefetch_before(number, judged, &hashes);
            self.request(cx, proposer, request, *own_hashes)
        }));
        // Refuse the requests beyond the first `most`, so that each request has an outcome. No Desk sends such a large batch.
        outcomes.resize(batch.requests.len(), Outcome::Refused(Refusal::Capacity { of_buyer: false }));
        let outcomes = Arc::new(BatchOutcomes { index: cx.index, stamp: cx.clock, outcomes });
        if let Some(session) = self.sessions.get_mut(proposer.session) {
            session.last_seq = batch.seq;
            session.last_batch = Some(Arc::clone(&outcomes));
        }
        outcomes
    }
}

/// The condition of a planted bug.
fn has_no_order(batch: &BatchOutcomes) -> bool {
    !batch.outcomes.iter().any(|outcome| matches!(outcome, Outcome::Accepted { .. }))
}
