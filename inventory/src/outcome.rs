//! Outcomes of commands.
//!
//! The digest hashes outcomes, snapshots store the outcomes of each session's last batch, and nodes send outcomes to each other. Converting
//! every outcome to a separate serialized type would slow every request down, so these types are serialized directly. Their layout is
//! frozen: append variants, but never add a field.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Attempt, Event, Incarnation, LogIndex, MemberDone, MemberRefusal, NodeId, OrderRef, PlaceRef, PolicyRefusal, PolicySet, Refusal, Seq,
    SessionId, SkuId, SkuRefusal, Stamp, Status, UpkeepDone, UpkeepRefusal, Version,
};

/// The result of one applied entry.
#[derive(Clone, Debug)]
pub struct Applied {
    /// Index of the entry.
    pub index: LogIndex,
    /// The cluster clock after the entry. Never goes back.
    pub stamp: Stamp,
    /// Outcome of the entry's command.
    pub outcome: CommandOutcome,
    /// Events for the order log and the change feed, in order of position.
    pub events: Vec<Event>,
    /// SKUs whose numbers or settings changed, ascending, each once.
    pub touched: Vec<SkuId>,
}

/// Outcome of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommandOutcome {
    /// The entry has no result: it is a leader's empty entry, a tick, a grant, a switch between sliced and pooled, or the bootstrap.
    Done,
    /// A membership entry was applied.
    MembersSet,
    /// Outcome of opening a session.
    SessionOpened(SessionOpened),
    /// The session is closed.
    SessionClosed {
        /// The session that the command named.
        session: SessionId,
        /// The session's node; `None` if the session is unknown.
        node: Option<NodeId>,
        /// Whether the session was open before this entry.
        was_open: bool,
    },
    /// Outcome of a batch.
    Batch(BatchApplied),
    /// Outcome of a SKU command.
    Sku(Result<SkuDone, SkuRefusal>),
    /// Outcome of a command on a member record.
    Member(Result<MemberDone, MemberRefusal>),
    /// Outcome of a change of the policy.
    Policy(Result<PolicySet, PolicyRefusal>),
    /// Outcome of a maintenance command, such as a change of parameters, an erasure, the record of a backup, or a new seat plan.
    Upkeep(Result<UpkeepDone, UpkeepRefusal>),
}

/// Outcome of [`OpenSession`](crate::OpenSession).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SessionOpened {
    /// The node has this session; its earlier ones are closed.
    Opened {
        /// The node that asked for the session.
        node: NodeId,
        /// Incarnation of the process that asked for the session.
        incarnation: Incarnation,
        /// Counts the sessions that this process has requested, from 1.
        attempt: Attempt,
        /// The session's id.
        session: SessionId,
        /// Whether this entry opened the session; false for a repeated command.
        fresh: bool,
        /// Whether the session is open. A repeated command may find it already closed.
        open: bool,
    },
    /// The node has already requested a newer session: one with a higher incarnation, or with the same incarnation and a higher attempt.
    /// The command had no effect.
    Outdated,
    /// The node is not a member, or it is drained or being removed. No effect.
    NotMember,
}

/// Outcome of a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchApplied {
    /// The session that proposed the batch.
    pub session: SessionId,
    /// Node of that session, if the session is known.
    pub node: Option<NodeId>,
    /// The batch's sequence number within the session.
    pub seq: Seq,
    /// The outcomes of the batch's requests, or why the batch was ignored.
    pub result: BatchResult,
}

/// Whether `apply` processed a batch, recognised it as a repeat, or ignored it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BatchResult {
    /// This entry processed the batch. There is one outcome for each request, in order.
    Judged(Arc<BatchOutcomes>),
    /// The batch has the same sequence number as the session's last batch, so it is a repeat. It had no effect, and these are the original
    /// outcomes.
    Repeated(Arc<BatchOutcomes>),
    /// The batch has a lower sequence number than the session's last batch, and had no effect.
    Outdated,
    /// The batch skips a sequence number, and had no effect.
    Gap,
    /// The session is not open. No effect.
    Closed,
}

/// The outcomes of a batch's requests, with the entry that processed the batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchOutcomes {
    /// Index of the entry that processed the batch.
    pub index: LogIndex,
    /// Stamp of that entry.
    pub stamp: Stamp,
    /// One outcome for each request, in order.
    pub outcomes: Vec<Outcome>,
}

/// Outcome of one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// A new order was accepted.
    Accepted {
        /// The new order's identity. `order.index` is the entry that accepted it.
        order: OrderRef,
        /// The status with which the order starts: held or confirmed.
        status: Status,
    },
    /// The request is a retry: an order with this idempotency key exists already. It had no effect.
    Replayed {
        /// The order that was accepted first.
        order: OrderRef,
    },
    /// A status change, such as a confirm or a release, has succeeded, or the order already had the requested status.
    Transitioned(Transitioned),
    /// Units went from the slice back to the pool.
    Returned {
        /// The SKU whose units were returned.
        sku: SkuId,
        /// Number of units returned: as many as requested, or the whole slice if it had fewer.
        units: u64,
    },
    /// The request was refused.
    Refused(Refusal),
    /// The buyer has joined or left a waiting line.
    Placed {
        /// The buyer's place.
        place: PlaceRef,
        /// False if the request changed nothing, because the place was already as requested.
        changed: bool,
    },
}

/// Outcome of a request that changes an order's status, such as a confirm or a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transitioned {
    /// The order that the request named.
    pub order: OrderRef,
    /// The order's status after the request.
    pub status: Status,
    /// False if the order already had that status.
    pub changed: bool,
}

/// Outcome of a SKU command that was carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkuDone {
    /// The SKU that the command created or changed.
    pub sku: SkuId,
    /// Version of the SKU's settings after the command.
    pub version: Version,
    /// Whether the command repeats an earlier one and had no further effect.
    pub replayed: bool,
    /// Index of the entry that carried the command out. For a repeated command, this is the original entry.
    pub index: LogIndex,
}
