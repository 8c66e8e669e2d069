//! Configuration of a Desk.

use crate::desk::limits;
use crate::{Incarnation, Millis, NodeId};

/// Identity, bounds and times of one node's Desk. These settings are local to a node and never affect `apply`.
#[derive(Clone, Copy, Debug)]
pub struct DeskConfig {
    /// This node.
    pub node: NodeId,
    /// This start of its process.
    pub incarnation: Incarnation,
    /// Most waiting requests: for units, a session, a proof or the next batch. More are shed.
    pub max_waiting: usize,
    /// Most requests in one batch. [`bound_batches`](crate::desk::Desk::bound_batches) applies the replicated bound.
    pub max_batch_requests: usize,
    /// Longest encoded entry, in bytes. [`bound_batches`](crate::desk::Desk::bound_batches) applies the replicated bound.
    pub max_entry_bytes: usize,
    /// Most requests of a judged batch that one call answers.
    pub settle_at_once: usize,
    /// A batch waits for this percentage of the buyers just answered and those already waiting.
    pub gather_per_cent: usize,
    /// Longest time that a batch gathers requests while none is in flight, unless it waits for all buyers of a closed loop.
    pub gather: Millis,
    /// Most buyers of a closed loop that a batch waits for.
    pub gather_all_up_to: usize,
    /// First pause before an unanswered batch is proposed again; doubles each time. Not below the longest election timeout.
    pub resend_after: Millis,
    /// Longest pause before an unanswered batch is proposed again.
    pub resend_at_most: Millis,
    /// Pause before a refused proposal, or one whose connection was lost, is repeated.
    pub resend_after_refusal: Millis,
    /// How long a proof of freshness counts.
    pub fresh_for: Millis,
    /// Pause before an unanswered probe is repeated.
    pub probe_again: Millis,
    /// How long a buyer waits for units that other nodes have.
    pub refill_wait: Millis,
    /// Pause before a refill request that brought nothing is repeated.
    pub refill_again: Millis,
    /// Longest time that a request is kept, whatever its own deadline.
    pub request_ttl: Millis,
    /// How long past its deadline a proposed request waits for its outcome.
    pub outcome_grace: Millis,
}

impl DeskConfig {
    /// The configuration for a cluster whose commits take this long. A refill is one commit, and may wait for another one. A request that
    /// is proposed just before its deadline needs one more commit for its outcome.
    #[must_use]
    pub fn paced(self, commit: Millis) -> Self {
        let two_commits = Millis(2 * commit.0);
        Self {
            resend_after: self.resend_after.max(two_commits),
            refill_wait: self.refill_wait.max(two_commits),
            outcome_grace: self.outcome_grace.max(commit),
            ..self
        }
    }

    /// The defaults of `cluster.toml`.
    pub fn new(node: NodeId, incarnation: Incarnation) -> Self {
        Self {
            node,
            incarnation,
            max_waiting: limits::MAX_WAITING,
            max_batch_requests: limits::MAX_BATCH_REQUESTS,
            max_entry_bytes: limits::MAX_ENTRY_BYTES,
            settle_at_once: limits::SETTLE_AT_ONCE,
            gather_per_cent: limits::GATHER_PER_CENT,
            gather: Millis(2),
            gather_all_up_to: limits::GATHER_ALL_UP_TO,
            resend_after: Millis(400),
            resend_at_most: Millis(5_000),
            resend_after_refusal: Millis(20),
            fresh_for: Millis(1_000),
            probe_again: Millis(100),
            refill_wait: Millis(200),
            refill_again: Millis(50),
            request_ttl: Millis(2_000),
            outcome_grace: Millis(200),
        }
    }
}
