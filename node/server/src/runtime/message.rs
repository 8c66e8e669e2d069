//! Messages between nodes besides Raft: proposals to the leader, read indices, reports.
//!
//! The codec of the inventory core encodes them. The order of fields and variants is the format: only append variants.

use bytes::Bytes;
use holdfast_inventory::codec::{self, CodecError};
use holdfast_inventory::reconcile::Report;
use holdfast_inventory::{
    BatchApplied, CommandOutcome, Level, LogIndex, NodeId, PolicyRefusal, PolicySet, SessionOpened, SkuDone, SkuId, SkuRefusal, Stamp,
    UpkeepDone, UpkeepRefusal, Who,
};
use holdfast_node_http::metrics::Counted;
use holdfast_node_http::port::{Condition, SentFacts};
use holdfast_node_http::throttle::Charge;
use holdfast_raft::Opinion;
use serde::{Deserialize, Serialize};

/// A message to another node, which answers with a [`Reply`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Message {
    /// An encoded command to stamp and log. The sender does not wait for the outcome.
    Propose(Bytes),
    /// An encoded command to stamp and log. The reply has the outcome.
    Command(Bytes),
    /// Requests the commit index, confirmed by a quorum after the message arrived.
    ReadIndex,
    /// The sender's status.
    Report(NodeReport),
    /// Requests the status of all members, for `GET /v1/cluster`.
    Status,
    /// Asks a leader of 0.8.0 for a higher level of the cluster.
    RaiseLevel(Level),
    /// Like `RaiseLevel`, with the operator for the audit log. Only a node of 0.8.0 sends it.
    RaiseLevelBy(Level, Who),
    /// Requests the receiver's counters, for `GET /v1/overview`.
    Counters,
    /// How much of the rate limits the sender's callers have used. Sent to every member.
    Charges(Vec<Charge>),
    /// Whether the sender's disk is nearly full.
    Space { is_short: bool },
    /// Requests the receiver's readiness, gaps and alarms.
    Health,
    /// Requests facts about the receiver's configuration and machine.
    Facts,
    /// The sender's digest at an index, with the request for the receiver's.
    Digest { index: LogIndex, digest: u128 },
    /// Whether the sender is short of memory.
    Memory { is_short: bool },
}

/// A node's report to the leader.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct NodeReport {
    /// The node's sales, session and applied index.
    pub report: Report,
    /// Units that the node needs.
    pub refills: Vec<Refill>,
    /// The node's wall clock.
    pub wall: Stamp,
    /// Whether the node had requests of buyers since its last report.
    pub asked: bool,
    /// Version of the node's program.
    pub version: String,
}

/// A node's need for units of one SKU.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Refill {
    /// The SKU that needs units.
    pub sku: SkuId,
    /// How many units the node would like, to keep selling for a while.
    pub units: u64,
    /// Units for which buyers are waiting.
    pub needed: u64,
}

/// The leader's answer to a report.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ReportReply {
    /// Cluster time at the answer.
    pub now: Stamp,
    /// Units that the node must return from its slices.
    pub returns: Vec<(SkuId, u64)>,
}

/// The status of a member, as the leader knows it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ReportedStatus {
    /// The member's id.
    pub node: NodeId,
    /// Whether the member reported lately.
    pub is_alive: bool,
    /// Committed entries that the member has not applied yet.
    pub lag: Option<u64>,
    /// The member's wall clock minus cluster time.
    pub clock_offset_ms: Option<i64>,
    /// Version of the member's program.
    pub version: Option<String>,
}

/// The reply to a [`Message`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Reply {
    /// The command is queued for the leader's log. The sender learns the outcome when it applies the entry itself.
    Queued,
    /// The leader has applied the command.
    Applied {
        /// Log index of the entry.
        index: LogIndex,
        /// Stamp of the entry.
        stamp: Stamp,
        /// Outcome of the command.
        outcome: WireOutcome,
    },
    /// The commit index, confirmed by a quorum.
    ReadIndex(LogIndex),
    /// The reply to [`Message::Report`].
    Report(ReportReply),
    /// The reply to [`Message::Status`].
    Status(Vec<ReportedStatus>),
    /// The receiver is not the leader. The message had no effect.
    NotLeader(Option<NodeId>),
    /// The receiver was the leader, and the outcome is unknown.
    Unknown,
    /// The message is too long for the log, or this build cannot decode it. It had no effect.
    Refused(String),
    /// A leader of 0.8.0 has not raised the level, because these members are down or run a build that does not know the new level.
    OlderMembers(Vec<NodeId>),
    /// The reply to [`Message::Counters`].
    Counters {
        /// Incarnation of the node's data directory.
        started: u64,
        /// Time since the node started.
        uptime_ms: u64,
        /// The node's counters since its start.
        counted: Counted,
    },
    /// The reply to [`Message::Charges`].
    Charged,
    /// The reply to [`Message::Space`] and to [`Message::Memory`].
    Space(super::space::Rooms),
    /// The reply to [`Message::Health`].
    Health(Condition),
    /// The reply to [`Message::Facts`].
    Facts(SentFacts),
    /// The reply to [`Message::Digest`]. None if the receiver has not applied that entry, or has forgotten its digest.
    Digest(Option<Opinion>),
}

/// The outcome of a command, as the leader sends it to the node that proposed the command.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum WireOutcome {
    Done,
    Sku(Result<SkuDone, SkuRefusal>),
    Policy(Result<PolicySet, PolicyRefusal>),
    Upkeep(Result<UpkeepDone, UpkeepRefusal>),
}

impl From<CommandOutcome> for WireOutcome {
    fn from(outcome: CommandOutcome) -> Self {
        match outcome {
            CommandOutcome::Sku(done) => WireOutcome::Sku(done),
            CommandOutcome::Policy(set) => WireOutcome::Policy(set),
            CommandOutcome::Upkeep(done) => WireOutcome::Upkeep(done),
            // These outcomes need not be sent: a node learns those of its session and its batches when it applies the entries itself.
            CommandOutcome::Done
            | CommandOutcome::MembersSet
            | CommandOutcome::SessionOpened(SessionOpened::Opened { .. } | SessionOpened::Outdated | SessionOpened::NotMember)
            | CommandOutcome::SessionClosed { .. }
            | CommandOutcome::Member(_)
            | CommandOutcome::Batch(BatchApplied { .. }) => WireOutcome::Done,
        }
    }
}

impl From<WireOutcome> for CommandOutcome {
    fn from(outcome: WireOutcome) -> Self {
        match outcome {
            WireOutcome::Done => CommandOutcome::Done,
            WireOutcome::Sku(done) => CommandOutcome::Sku(done),
            WireOutcome::Policy(set) => CommandOutcome::Policy(set),
            WireOutcome::Upkeep(done) => CommandOutcome::Upkeep(done),
        }
    }
}

/// Encodes a message or a reply.
pub(crate) fn encode<T: Serialize>(value: &T) -> Bytes {
    codec::encode(value).into()
}

/// Decodes a message or a reply.
pub(crate) fn decode<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    codec::decode(bytes)
}
