//! `Batch`: applies a node's requests at most once. The session must be open, and the batch must have the session's next sequence number.
//! Repeating the last batch has no effect and gets the same outcomes, so a node can safely propose it again.

use std::sync::Arc;

use smallvec::SmallVec;

use crate::planted::{self, Planted};
use crate::state::batch_hashes::{RequestHashes, hash_all};
use crate::state::entry::EntryContext;
use crate::state::limits::{MAX_JUDGED, MAX_JUDGED_WITH_SEATS, READ_AHEAD, STEPS_AHEAD};
use crate::state::prefetch::prefetch_all;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{HeldOrder, Hold};
use crate::state::{Inventory, hooks};
use crate::{Batch, BatchApplied, BatchOutcomes, BatchResult, Level, NodeId, Outcome, Refusal, Request, SessionId};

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
        let session = self
            .sessions
            .get(batch.session)
            .filter(|session| session.open || planted::is(Planted::SkipSessionCheck))
            .ok_or(BatchResult::Closed)?;
        let proposer = Proposer { session: session.id, node: session.node };
        match (batch.seq.0.checked_sub(session.last_seq.0), &session.last_batch) {
            (Some(1), _) => Ok(proposer),
            (Some(0), Some(last)) if planted::is(Planted::JudgeRepeatedAgain) && !has_order(last) => Ok(proposer),
            (Some(0), Some(last)) => Err(BatchResult::Repeated(Arc::clone(last))),
            (Some(0) | None, _) => Err(BatchResult::Outdated),
            (Some(_), _) if planted::is(Planted::AcceptGap) => Ok(proposer),
            (Some(_), _) => Err(BatchResult::Gap),
        }
    }

    fn take_batch(&mut self, cx: &mut EntryContext, proposer: Proposer, batch: &Batch<'_>) -> Arc<BatchOutcomes> {
        let most = if hooks::has_seats(self) { MAX_JUDGED_WITH_SEATS } else { MAX_JUDGED };
        let most = most.min(self.params().max_batch_requests as usize).min(batch.requests.len());
        let mut outcomes: Vec<Outcome> = Vec::with_capacity(batch.requests.len());
        // A request with options usually has a second event, its annotation.
        cx.events.reserve(most + batch.requests[..most].iter().filter(|request| !request.options().is_empty()).count());
        let hashes = hash_all(*self.secret(), &batch.requests[..most]);
        let hashed_requests = batch.requests[..most].iter().zip(&hashes);
        let mut ahead = hashed_requests.clone();
        for (request, hashes) in ahead.by_ref().take(READ_AHEAD) {
            self.read_ahead(request, hashes);
        }
        outcomes.extend(hashed_requests.enumerate().map(|(number, (request, hashes))| {
            if number.is_multiple_of(STEPS_AHEAD) {
                self.fetch_for_confirms(&batch.requests[number..most.min(number + STEPS_AHEAD)]);
            }
            if let Some((request, hashes)) = ahead.next() {
                self.read_ahead(request, hashes);
            }
            self.request(cx, proposer, request, *hashes)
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

    /// Prefetches the records of an order's idempotency key and of its buyer into the processor's cache. They load while the preceding
    /// requests are evaluated.
    #[inline]
    fn read_ahead(&self, request: &Request<'_>, hashes: &RequestHashes) {
        if matches!(request.bare(), Request::Order(_)) {
            self.keys.prefetch(hashes.key);
            self.buyers.prefetch(hashes.buyer);
        }
    }

    /// Prefetches the records that the confirms in `requests` need. A buyer pays minutes after ordering, so those records are no longer in
    /// the processor's cache.
    fn fetch_for_confirms(&self, requests: &[Request<'_>]) {
        let of_confirm =
            |request: &Request<'_>| if let Request::Confirm(step) = request.bare() { Packed::try_new(step.order) } else { None };
        let orders: SmallVec<Packed, STEPS_AHEAD> = requests.iter().filter_map(of_confirm).collect();
        if orders.len() < 2 {
            return;
        }
        // A confirm removes a hold and below level 13 inserts a payment. Both shift the records that follow in the same page of their
        // table, so prefetch those records too.
        let holds: SmallVec<&Hold, STEPS_AHEAD> =
            self.held.fetch(&orders).inspect(|rest| prefetch_all(rest)).map(|rest| &rest[0].1).collect();
        if self.level < Level::PAYMENT_IN_RECORD {
            self.payments.fetch(&orders).for_each(prefetch_all);
        }
        self.orders.fetch(&orders).for_each(|rest| prefetch_all(&rest[..1]));
        HeldOrder::prefetch(&holds);
    }
}

fn has_order(batch: &BatchOutcomes) -> bool {
    batch.outcomes.iter().any(|outcome| matches!(outcome, Outcome::Accepted { .. }))
}
