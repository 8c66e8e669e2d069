//! Configuration of a Desk.

use crate::desk::limits;
use crate::{Incarnation, Millis, NodeId};

/// The identity, limits and timeouts of one node's Desk. These settings are local and never affect `apply`.
#[derive(Clone, Copy, Debug)]
pub struct DeskConfig {
    /// The id of the node that runs the Desk.
    pub node: NodeId,
    /// The start count of the node's disk, which tells this process from earlier ones.
    pub incarnation: Incarnation,
    /// Maximum number of requests that wait for units, a session, a read index or the next batch. Further requests are shed.
    pub max_waiting: usize,
    /// Maximum number of requests in one batch. [`bound_batches`](crate::desk::Desk::bound_batches) lowers it to the cluster's replicated
    /// limit.
    pub max_batch_requests: usize,
    /// Maximum size of an encoded entry, in bytes. [`bound_batches`](crate::desk::Desk::bound_batches) lowers it to the cluster's
    /// replicated limit.
    pub max_entry_bytes: usize,
    /// Maximum number of responses to an applied batch that one call of the Desk produces. Later calls produce the rest, so that new
    /// requests can be admitted in between.
    pub settle_at_once: usize,
    /// Sets how many requests the next batch waits for before it is sent. It is a percentage of this sum: the requests that the last batch
    /// answered, plus the requests that were already queued then.
    pub gather_per_cent: usize,
    /// Longest time that a batch waits for more requests while none is in flight. A batch may wait longer for a *closed loop*: a fixed
    /// set of clients that each send a new request as soon as they get a response.
    pub gather: Millis,
    /// Maximum number of clients for which a batch waits until every one of them has sent its next request. This applies only to a closed
    /// loop, in which each client sends again as soon as it gets a response.
    pub gather_all_up_to: usize,
    /// Initial backoff before an unanswered batch is proposed again. It doubles each time, and is at least the longest election
    /// timeout.
    pub resend_after: Millis,
    /// Maximum backoff before an unanswered batch is proposed again.
    pub resend_at_most: Millis,
    /// Pause before a refused proposal, or one whose connection was lost, is repeated.
    pub resend_after_refusal: Millis,
    /// How long a read index counts as evidence that the local state is fresh.
    pub fresh_for: Millis,
    /// Delay before an unanswered read index request is repeated.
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
    /// Returns the configuration with timeouts long enough for a cluster whose commits take `commit`. A refill takes one commit, and
    /// may have to wait for another one first. A request that is proposed just before its deadline needs one more commit for its
    /// outcome.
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

    /// Returns the configuration with the default values, which are also the defaults in `cluster.toml`.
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
