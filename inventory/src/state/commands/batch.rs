//! `Batch`: judges a node's requests, once. The session must be open and the batch must have its next number. A repeated batch has no
//! effect and gets the same outcomes, so a node may propose it as often as it likes.

use std::sync::Arc;

use crate::planted::{self, Planted};
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::limits::{MAX_JUDGED, MAX_JUDGED_WITH_SEATS, READ_AHEAD};
use crate::state::tables::records::Phase;
use crate::{Batch, BatchApplied, BatchOutcomes, BatchResult, BuyerHash, KeyHash, NodeId, Outcome, Refusal, Request, SessionId};

/// The session and node that propose a request.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct Proposer {
    pub(in crate::state) session: SessionId,
    pub(in crate::state) node: NodeId,
}

/// The hashes by which an order request is looked up.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct AskHashes {
    pub(in crate::state) key: KeyHash,
    pub(in crate::state) buyer: BuyerHash,
}

impl Inventory {
    pub(in crate::state) fn batch(&mut self, cx: &mut EntryContext, batch: &Batch<'_>) -> BatchApplied {
        let node = self.sessions.get(batch.session).map(|session| session.node);
        let result = match self.judge_batch(batch) {
            Ok(proposer) => BatchResult::Judged(self.take_batch(cx, proposer, batch)),
            Err(result) => result,
        };
        BatchApplied { session: batch.session, node, seq: batch.seq, result }
    }

    fn judge_batch(&self, batch: &Batch<'_>) -> Result<Proposer, BatchResult> {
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
        let most = if self.maps.is_empty() { MAX_JUDGED } else { MAX_JUDGED_WITH_SEATS };
        let most = most.min(self.params().max_batch_requests as usize).min(batch.requests.len());
        let mut outcomes: Vec<Outcome> = Vec::with_capacity(batch.requests.len());
        cx.events.reserve(most);
        let mut ahead = [None; READ_AHEAD];
        for requests in batch.requests[..most].chunks(READ_AHEAD) {
            for (hashes, request) in ahead.iter_mut().zip(requests) {
                *hashes = self.read_ahead(request);
            }
            outcomes.extend(requests.iter().zip(&ahead).map(|(request, hashes)| self.request(cx, proposer, request, *hashes)));
        }
        // Refuse requests above the bound, so that each has an outcome. No Desk sends so many.
        outcomes.resize(batch.requests.len(), Outcome::Refused(Refusal::Capacity { of_buyer: false }));
        let outcomes = Arc::new(BatchOutcomes { index: cx.index, stamp: cx.clock, outcomes });
        if let Some(session) = self.sessions.get_mut(proposer.session) {
            session.last_seq = batch.seq;
            session.last_batch = Some(Arc::clone(&outcomes));
        }
        outcomes
    }

    /// Hashes an order, and asks for the memory that judging it needs. That arrives while the next orders are hashed.
    #[inline]
    fn read_ahead(&self, request: &Request<'_>) -> Option<AskHashes> {
        let Request::Order(ask) = request.bare() else { return None };
        let (key, buyer) = (self.key_hash(&ask.caller, &ask.buyer, &ask.key), self.buyer_hash(&ask.buyer));
        self.keys.prefetch(key);
        self.buyers.prefetch(buyer);
        Some(AskHashes { key, buyer })
    }

    fn request(&mut self, cx: &mut EntryContext, proposer: Proposer, request: &Request<'_>, hashes: Option<AskHashes>) -> Outcome {
        let (bare, options) = (request.bare(), request.options());
        match (bare, hashes) {
            // No node proposes it. The level's records would be missing in snapshots.
            _ if request.since() > self.level => Outcome::Refused(Refusal::UnknownOrder),
            (Request::Order(ask), Some(hashes)) => self.place_order(cx, proposer, ask, (options, options.fit(bare)), hashes),
            (Request::Order(_), None) => unreachable!("every order is hashed"),
            (Request::OrderWith(_) | Request::With(_), _) => unreachable!("options do not nest"),
            _ if !options.fit(bare) => Outcome::Refused(Refusal::UnknownOrder),
            (Request::Confirm(step), _) => self.confirm(cx, proposer, step, options),
            (Request::Release(step), _) => self.release(cx, step, options),
            (Request::Cancel(step), _) => self.cancel(cx, step, options),
            (Request::Extend(step), _) => self.extend(cx, step, options),
            (Request::Return { sku, units }, _) => self.return_units(cx, proposer, *sku, *units),
            (Request::ReleasePart(part), _) => self.return_part(cx, part, Phase::Held, options),
            (Request::CancelPart(part), _) => self.return_part(cx, part, Phase::Confirmed, options),
            (Request::Join(join), _) => self.join(cx, join, options.choices()),
            (Request::Leave { place, apply_before }, _) => self.leave(cx, *place, *apply_before, options.author()),
            (Request::ChangePlace(ask), _) => self.change_place(cx, ask, options.author()),
        }
    }
}

fn has_order(batch: &BatchOutcomes) -> bool {
    batch.outcomes.iter().any(|outcome| matches!(outcome, Outcome::Accepted { .. }))
}
