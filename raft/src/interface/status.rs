//! The status of a node.

use std::collections::BTreeMap;
use std::time::Duration;

use holdfast_inventory::membership_reconciler::Pending;
use holdfast_inventory::{Addresses, LogIndex, MemberRecord, Millis, NodeId, Standing};
use serde::{Deserialize, Serialize};

use crate::PeerNode;

/// The leader as this node sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LeaderView {
    /// The leader; none during an election.
    pub leader: Option<NodeId>,
    /// The current term.
    pub term: u64,
    /// Whether this node leads.
    pub is_self: bool,
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RaftRole {
    /// Receives the log and has no vote.
    Learner,
    /// Receives the log from a leader, and may vote.
    Follower,
    /// Asks for votes in an election.
    Candidate,
    /// Replicates the log to the other members.
    Leader,
    /// Consensus has stopped on this node.
    Stopped,
}

/// A member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberStatus {
    /// The member's addresses, disk id and weight.
    pub node: PeerNode,
    /// Whether the member is a voter rather than a learner.
    pub voter: bool,
    /// Leader only: the last entry that this member is known to hold durably.
    pub matched: Option<LogIndex>,
    /// Leader only: how many entries this member is behind the leader's log.
    pub lag: Option<u64>,
    /// Leader only: the age of the oldest entry that this member lacks; 0 if it lacks none. For a member that has never answered this
    /// leader, it is the time since the leader's election.
    pub lag_ms: Option<u64>,
    /// Leader only: milliseconds since the last response of this member.
    pub last_heard_ms: Option<u64>,
}

/// Role, log positions and members of a node. Index 0 means none yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RaftStatus {
    /// The node's current role in Raft.
    pub state: RaftRole,
    /// The node's current term.
    pub term: u64,
    /// The leader, if the node knows one.
    pub leader: Option<NodeId>,
    /// The index of the last entry in the node's log, committed or not.
    pub last_log: LogIndex,
    /// The index of the last entry that the node knows to be committed.
    pub committed: LogIndex,
    /// The last applied entry.
    pub applied: LogIndex,
    /// The index of the last entry that the node's newest snapshot covers.
    pub snapshot_index: LogIndex,
    /// The last entry that was removed from the log.
    pub purged: LogIndex,
    /// The members, by id.
    pub members: BTreeMap<NodeId, MemberStatus>,
    /// Leader only: milliseconds since the last response of a quorum.
    pub last_quorum_ack_ms: Option<u64>,
}

/// The security of a node's peer connections, and the disk and network latencies that a commit waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkStatus {
    /// Whether peer connections are encrypted, as they are with a secret.
    pub is_encrypted: bool,
    /// Whether the node accepts a second secret, as during a rotation.
    pub accepts_other_secret: bool,
    /// The median duration of the latest syncs of the node's Raft log. `None` before the first sync.
    pub sync: Option<Duration>,
    /// Leader only: the shortest of the latest round trips to each member that answers.
    pub round_trips: BTreeMap<NodeId, Duration>,
}

/// The member records of the cluster. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordList {
    /// The leader that gave the list. `None` if the leader did not answer: the list then shows the records that this node has applied, and
    /// lacks what only the leader knows.
    pub leader: Option<NodeId>,
    /// All member records by node, with those of removed members.
    pub records: Vec<RecordStatus>,
    /// The changes that are not complete, each with what it waits for.
    pub pending: Vec<Pending>,
}

/// A member record, and the current status of its member. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordStatus {
    /// The member record: the state that operators want the member to have.
    pub record: MemberRecord,
    /// Whether the member is joining, present, leaving or gone.
    pub standing: Standing,
    /// Whether the member votes now. `record.vote` says whether it should.
    pub votes: bool,
    /// The member's addresses. Empty if it was removed.
    pub addresses: Addresses,
    /// Whether the member sells, that is, has an open session.
    pub sells: bool,
    /// Leader only: how many entries the member lags behind the leader's log.
    pub behind: Option<u64>,
    /// Leader only: the time since the member's last response.
    pub silent: Option<Millis>,
}
