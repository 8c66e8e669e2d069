//! Outcomes of commands.
//!
//! The digest hashes them, sessions keep those of their last batch in snapshots, and nodes send them to each other. Copying each into a
//! serialized form would slow every request down, so these types are written as they are: append variants, never fields.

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
    /// Outcome of its command.
    pub outcome: CommandOutcome,
    /// Events for the order log and the change feed, in order of position.
    pub events: Vec<Event>,
    /// SKUs whose numbers or settings changed, ascending, each once.
    pub touched: Vec<SkuId>,
}

/// Outcome of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommandOutcome {
    /// Of entries without a result: a blank entry, a tick, a grant, a change of mode, a bootstrap.
    Done,
    /// The members were replaced.
    MembersSet,
    /// Outcome of opening a session.
    SessionOpened(SessionOpened),
    /// The session is closed.
    SessionClosed {
        /// The session.
        session: SessionId,
        /// Its node; none if the session is unknown.
        node: Option<NodeId>,
        /// Whether this entry closed it.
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
    /// Outcome of a change of the parameters, an erasure, the note of a backup, or a new plan.
    Upkeep(Result<UpkeepDone, UpkeepRefusal>),
}

/// Outcome of [`OpenSession`](crate::OpenSession).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SessionOpened {
    /// The node has this session; its earlier ones are closed.
    Opened {
        /// The node.
        node: NodeId,
        /// Incarnation of the process that asked for it.
        incarnation: Incarnation,
        /// Number of the session within that process.
        attempt: Attempt,
        /// The session.
        session: SessionId,
        /// Whether this entry opened it; false for a repeated command.
        fresh: bool,
        /// Whether it is open. A repeated command may find it closed.
        open: bool,
    },
    /// The node has asked with a higher (incarnation, attempt) before. No effect.
    Outdated,
    /// The node is not a member, or it is drained or being removed. No effect.
    NotMember,
}

/// Outcome of a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchApplied {
    /// Session that proposed it.
    pub session: SessionId,
    /// Node of that session, if the session is known.
    pub node: Option<NodeId>,
    /// Its number within the session.
    pub seq: Seq,
    /// Whether it was judged.
    pub result: BatchResult,
}

/// Whether a batch was judged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BatchResult {
    /// Judged by this entry: one outcome for each request, in order.
    Judged(Arc<BatchOutcomes>),
    /// The session's last batch, repeated: the same outcomes. No effect.
    Repeated(Arc<BatchOutcomes>),
    /// Older than the session's last batch. No effect.
    Outdated,
    /// Not the session's next number. No effect.
    Gap,
    /// The session is not open. No effect.
    Closed,
}

/// Outcomes of a batch, with the entry that judged it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchOutcomes {
    /// Entry that judged the batch.
    pub index: LogIndex,
    /// Its stamp.
    pub stamp: Stamp,
    /// One for each request.
    pub outcomes: Vec<Outcome>,
}

/// Outcome of one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// A new order.
    Accepted {
        /// Its identity; `order.index` is the entry that judged it.
        order: OrderRef,
        /// Held or confirmed.
        status: Status,
    },
    /// The key owns this order already. No effect.
    Replayed {
        /// The order that was accepted first.
        order: OrderRef,
    },
    /// The order has the requested status.
    Transitioned(Transitioned),
    /// Units went from the slice back to the pool.
    Returned {
        /// The SKU.
        sku: SkuId,
        /// Number of units: the requested ones, or all that the slice had.
        units: u64,
    },
    /// The request was refused.
    Refused(Refusal),
    /// The buyer has joined or left a line.
    Placed {
        /// The buyer's place.
        place: PlaceRef,
        /// False if it was so before.
        changed: bool,
    },
}

/// Outcome of a step in an order's life.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transitioned {
    /// The order.
    pub order: OrderRef,
    /// Its status.
    pub status: Status,
    /// False if it had that status before.
    pub changed: bool,
}

/// Outcome of a SKU command that was carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkuDone {
    /// The SKU.
    pub sku: SkuId,
    /// Version of its settings.
    pub version: Version,
    /// Whether the command repeats an earlier one and had no further effect.
    pub replayed: bool,
    /// The entry that carried it out; an earlier one if replayed.
    pub index: LogIndex,
}
