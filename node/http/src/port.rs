//! The interface between the HTTP handlers and the node.
//!
//! The runtime implements [`Port`]; tests use a fake. Handlers only translate between HTTP and this trait.
//!
//! *Contract for every async call:* it ends within a bounded time, also without a leader. Dropping its future, because the client
//! disconnected, does not cancel what was submitted.

use std::future::Future;
use std::sync::RwLockReadGuard;
use std::time::Duration;

use holdfast_api::{BackupDisk, NodeCounters, NodeFacts};
use holdfast_inventory::desk::{Answer, BuyerRequest, ClusterTime};
use holdfast_inventory::{
    Applied, Command, CommandOutcome, Inventory, LogIndex, MemberDone, Millis, NodeId, RecordChange, Seats, SessionId, Stamp, Standing, Who,
};
use holdfast_raft::backup::LogSource;
use holdfast_raft::{Cleanliness, Comparison, MemberError, RecordList, SharedRestores};
use holdfast_storage::{Missing, OrderLog};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::overload::Admission;
use crate::throttle::Meter;

/// The node as the handlers see it.
pub trait Port: Send + Sync + 'static {
    /// Submits one request to the Desk and waits for its answer.
    fn submit(&self, request: BuyerRequest) -> impl Future<Output = Answered> + Send;

    /// Submits many requests under one lock. Returns one answer for each, in the order of `requests`.
    fn submit_many(&self, requests: Vec<BuyerRequest>) -> impl Future<Output = Vec<Answered>> + Send;

    /// Sends an operator's command to the leader. When this returns, this node has applied it.
    fn operate(&self, command: Command<'static>) -> impl Future<Output = Result<(LogIndex, Stamp, CommandOutcome), Unavailable>> + Send;

    /// Waits until this node has applied everything that any node acknowledged before the call.
    fn linearize(&self) -> impl Future<Output = Result<LogIndex, Unavailable>> + Send;

    /// Waits for a bounded time until this node has applied `index`. Returns whether it has.
    fn await_applied(&self, index: LogIndex) -> impl Future<Output = bool> + Send;

    /// Waits briefly for the leader to announce its latest commits, which it may do with a delay. Call it before reading this node's state,
    /// which would otherwise often lack a write just made at another node. It does not guarantee that the state is current.
    fn await_notice(&self) -> impl Future<Output = ()> + Send;

    /// Waits for a bounded time for a read index that shows that this node's state is fresh. Returns whether one came.
    fn request_read_index(&self) -> impl Future<Output = bool> + Send;

    /// Locks the replicated state for reading. Hold the lock for a few look-ups only, and never across an await.
    fn inventory(&self) -> RwLockReadGuard<'_, Inventory>;

    /// What the state knows of its restores. Reading it takes no lock of the state.
    fn restores(&self) -> &SharedRestores;

    /// The order log. Reads may access the disk, so handlers call them on a blocking thread.
    fn orders(&self) -> &OrderLog;

    /// Describes this node's disk to a backup. A backup on the same file system says how much it will grow.
    fn share_disk(&self, growth_bytes: Option<u64>) -> Option<BackupDisk>;

    /// The Raft log, for continuous backups.
    fn log_source(&self) -> &LogSource;

    /// This node's estimate of cluster time.
    fn time(&self) -> ClusterTime;

    /// The time by which keys, tokens and signatures expire. It is cluster time, unless that is far ahead of a majority of the wall clocks.
    fn credential_time(&self) -> Stamp {
        self.time().now
    }

    /// A credential that has begun by this time is not from the future. It is later only while cluster time is far from those clocks.
    fn latest_credential_time(&self) -> Stamp {
        self.credential_time()
    }

    /// This node's id.
    fn node(&self) -> NodeId;

    /// The leader, as far as this node knows.
    fn leader(&self) -> Option<NodeId>;

    /// The id of this node's cluster.
    fn cluster_id(&self) -> u128;

    /// Whether the node may answer "sold out": it has a read index that is not older than `stock.fresh_for_ms`.
    fn is_fresh(&self) -> bool;

    /// The node's state includes everything acknowledged up to this cluster time. `None` before the first read index.
    fn fresh_as_of(&self) -> Option<Stamp>;

    /// Whether a majority has confirmed this node's state within [`READY_READ_INDEX_AGE`](crate::limits::READY_READ_INDEX_AGE).
    fn has_recent_read_index(&self) -> bool;

    /// How many SKUs were ever created, as of the entries that this node has applied. It takes no lock.
    fn sku_numbers(&self) -> u32;

    /// The version of the access policy that this node has applied. It includes every change of the policy up to any read index that this
    /// node has reached.
    fn policy_version(&self) -> u64;

    /// Watches the version of the access policy.
    fn policy_changes(&self) -> watch::Receiver<u64>;

    /// The counters that track how much of each rate limit is used.
    fn meter(&self) -> &Meter;

    /// The admission control for new orders.
    fn admission(&self) -> &Admission;

    /// Whether the node is overloaded, and must shed this kind of work.
    fn sheds(&self, work: Work) -> bool;

    /// The resource for whose lack new orders are refused, if they are.
    fn shortage(&self) -> Option<Resource>;

    /// How long that has lasted.
    fn shortage_age(&self) -> Millis {
        Millis(0)
    }

    /// Whether this node can accept orders now; otherwise the reason.
    fn readiness(&self) -> Result<(), String>;

    /// Registers the check behind `/readyz`, which covers more than [`readiness`](Self::readiness). The node uses it when other members ask
    /// for its health.
    fn report_readiness(&self, readiness: Readiness);

    /// What each member says about itself, ordered by id. Waits at most `within` for each. Needs no leader.
    fn health(&self, within: Duration) -> impl Future<Output = Vec<(NodeId, HealthReply)>> + Send;

    /// Asks each member for facts about its configuration and machine. Omits members that take longer than `within`. Needs no leader.
    fn facts(&self, within: Duration) -> impl Future<Output = Vec<(NodeId, NodeFacts)>> + Send;

    /// The cluster as this node sees it.
    fn cluster(&self) -> impl Future<Output = ClusterView> + Send;

    /// The path of the `holdfast` executable, which is run as a child process to parse uploads.
    fn program(&self) -> std::io::Result<std::path::PathBuf>;

    /// The counters of the members that answer in time.
    fn counters(&self) -> impl Future<Output = Vec<NodeCounters>> + Send;

    /// The members and their pending changes. Without a leader, they come from this node's own state.
    fn member_records(&self) -> impl Future<Output = RecordList> + Send;

    /// Changes the desired state of a member. A change that leaves fewer than three voters is refused unless `no_spare` is set.
    fn set_member(
        &self,
        node: NodeId,
        change: RecordChange,
        no_spare: bool,
        by: Option<Who>,
    ) -> impl Future<Output = Result<MemberDone, MemberError>> + Send;

    /// Removes a member for ever. A removal that leaves fewer than three voters is refused unless `no_spare` is set.
    fn remove_member(&self, node: NodeId, no_spare: bool, by: Option<Who>) -> impl Future<Output = Result<MemberDone, MemberError>> + Send;

    /// Transfers the leadership to the voter `to`, or with `None` to the most suitable voter. Returns the new leader.
    fn transfer_leader(&self, to: Option<NodeId>) -> impl Future<Output = Result<NodeId, MemberError>> + Send;

    /// Time from the admission of a request to its deadline.
    fn request_ttl(&self) -> Millis;

    /// Returns a channel with this node's applied log index. Event streams wait on it for new entries.
    fn applied(&self) -> watch::Receiver<LogIndex>;

    /// Cancelled when the node drains: event streams end, and new ones are refused.
    fn stopping(&self) -> CancellationToken;
}

/// The Desk's answer, with the seats of an accepted order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answered {
    /// The answer.
    pub answer: Answer,
    /// The seats of the accepted order.
    pub assigned: AssignedSeats,
}

/// The seats that an entry gave to a new order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AssignedSeats {
    /// The order has no seats, or the request did not create an order.
    NoSeats,
    /// The order got these seats.
    Seats(Seats),
    /// The seats must be read from the order log, because this node installed a snapshot instead of applying the order's entry.
    Unread,
}

impl Answered {
    /// Looks up an accepted order's seats in `entries`: the entries just applied, sorted by index.
    pub fn new(answer: Answer, entries: &[Applied]) -> Self {
        let Answer::Accepted { order, .. } = answer else { return Self { answer, assigned: AssignedSeats::NoSeats } };
        let assigned = match entries.binary_search_by_key(&order.index, |applied| applied.index) {
            Ok(entry) => entries[entry].seats_of(order).cloned().map_or(AssignedSeats::NoSeats, AssignedSeats::Seats),
            Err(_) => AssignedSeats::Unread,
        };
        Self { answer, assigned }
    }
}

impl From<Answer> for Answered {
    /// Wraps an answer that was decided without a log entry.
    fn from(answer: Answer) -> Self {
        Self::new(answer, &[])
    }
}

/// Tells whether a node can serve now; otherwise the reason.
pub type Readiness = Box<dyn Fn() -> Result<(), String> + Send + Sync>;

/// A member's reply to a health request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HealthReply {
    /// It did not answer in time.
    Missing,
    /// It has answered.
    Received(Condition),
}

/// A member's report of its own health. This struct is also a wire format between nodes, so never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    /// Why the member is not ready. `None` if it is ready.
    pub unready: Option<String>,
    /// The ranges of history that the member lacks, oldest first.
    pub missing: Vec<Missing>,
    /// The member's alarms.
    pub alarms: Vec<String>,
}

/// [`NodeFacts`] as they are sent between nodes: in JSON, so that a later build can add fields.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SentFacts(String);

impl SentFacts {
    /// Encodes `facts` for sending to another node.
    pub fn new(facts: &NodeFacts) -> Self {
        // Serializing the API's structs into memory does not fail.
        Self(serde_json::to_string(facts).unwrap_or_default())
    }

    /// Decodes the facts. `None` if this build cannot parse them.
    pub fn read(&self) -> Option<NodeFacts> {
        serde_json::from_str(&self.0).ok()
    }
}

/// What a node needs room in for new orders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resource {
    /// The file system of its data directory.
    Disk,
    /// The memory of its machine or control group.
    Memory,
}

/// The reads that an overloaded node may shed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// A costly read.
    Read,
    /// A list of orders.
    List,
}

/// Why a call to the cluster got no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unavailable {
    /// There is no leader, or no quorum answers. The call had no effect.
    NoLeader,
    /// The call was sent, but no answer came in time. It may still take effect.
    Unknown,
    /// A queue is full. The call had no effect.
    Overloaded,
    /// The node is shutting down. The call had no effect.
    Draining,
    /// This node's state is not known to be fresh.
    Stale,
}

/// The cluster as one node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterView {
    /// The cluster's id, which is a hash of its founding members.
    pub cluster_id: u128,
    /// The leader, if it answered just now and a majority has confirmed this node's state lately.
    pub leader: Option<NodeId>,
    /// The Raft term.
    pub term: u64,
    /// Highest index known to be committed.
    pub committed: LogIndex,
    /// Highest index that this node has applied.
    pub applied: LogIndex,
    /// Every member, ordered by id.
    pub members: Vec<MemberView>,
    /// Bytes that the data directory uses.
    pub used_bytes: u64,
    /// Free bytes on the file system of the data directory.
    pub free_bytes: u64,
    /// Number of damaged order logs and snapshots that are quarantined in the data directory.
    pub set_aside: usize,
    /// Number of files that this node's next start needs and would not find.
    pub missing_files: usize,
    /// Number of this node's alarms that have no metric of their own.
    pub alarms: usize,
    /// How this node's digest compares with those of the other members.
    pub comparisons: Vec<(NodeId, Comparison)>,
    /// Whether the members have enough disk space for more orders.
    pub space: holdfast_api::Space,
    /// Whether this node's files may have texts of erased buyers.
    pub cleanliness: Cleanliness,
    /// Memory that this node may still take, if known.
    pub memory_free_bytes: Option<u64>,
    /// The memory that this node takes and reserves, in percent of what it can have.
    pub memory_percent: Option<u64>,
    /// Typical duration of recent syncs of this node's Raft log, if measured.
    pub sync: Option<Duration>,
    /// The round-trip times to the members that answer. Only the leader measures them.
    pub round_trips: Vec<(NodeId, Duration)>,
}

/// One member as one node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberView {
    /// The member's id.
    pub node: NodeId,
    /// Whether the member votes.
    pub is_voter: bool,
    /// Address of its api listener.
    pub api: String,
    /// Address of its admin listener.
    pub admin: String,
    /// Address of its peer listener.
    pub peer: String,
    /// Id of its data directory; `None` until it has connected once.
    pub disk: Option<u128>,
    /// Whether the member reported to the leader lately; `None` if unknown.
    pub is_alive: Option<bool>,
    /// The number of committed entries that the member has not applied yet; `None` if unknown.
    pub lag: Option<u64>,
    /// Age of the oldest entry that the member lacks. Only the leader knows this age.
    pub lag_ms: Option<u64>,
    /// The member's open session, if it has one.
    pub session: Option<SessionId>,
    /// The member's wall clock minus cluster time; `None` until measured.
    pub clock_offset_ms: Option<i64>,
    /// The version of the member's program; `None` if unknown.
    pub version: Option<String>,
    /// Whether the member is joining, belongs to the cluster, or is leaving.
    pub standing: Standing,
    /// Whether an operator has drained the member.
    pub is_drained: bool,
}
