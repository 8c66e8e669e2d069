//! The status of a node.

use std::collections::BTreeMap;
use std::time::Duration;

use holdfast_inventory::steward::Pending;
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
    /// Follows a leader.
    Follower,
    /// Asks for votes.
    Candidate,
    /// Leads.
    Leader,
    /// Has stopped.
    Stopped,
}

/// A member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberStatus {
    /// Its addresses, disk and weight.
    pub node: PeerNode,
    /// Whether it votes.
    pub voter: bool,
    /// Leader only: the last entry that this member is known to hold durably.
    pub matched: Option<LogIndex>,
    /// Leader only: how many entries this member is behind the leader's log.
    pub lag: Option<u64>,
    /// Leader only: the age of the oldest entry that this member lacks; 0 if it lacks none. For a member that has never answered this leader
    /// it counts from the election.
    pub lag_ms: Option<u64>,
    /// Leader only: milliseconds since the last response of this member.
    pub last_heard_ms: Option<u64>,
}

/// Role, log positions and members of a node. Index 0 means none yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RaftStatus {
    /// Its role.
    pub state: RaftRole,
    /// Its term.
    pub term: u64,
    /// The leader, if the node knows one.
    pub leader: Option<NodeId>,
    /// The last entry of its log.
    pub last_log: LogIndex,
    /// The last entry that it knows to be committed.
    pub committed: LogIndex,
    /// The last applied entry.
    pub applied: LogIndex,
    /// The last entry in its newest snapshot.
    pub snapshot_index: LogIndex,
    /// The last entry that was removed from the log.
    pub purged: LogIndex,
    /// The members, by id.
    pub members: BTreeMap<NodeId, MemberStatus>,
    /// Leader only: milliseconds since the last response of a quorum.
    pub last_quorum_ack_ms: Option<u64>,
}

/// Whether a node encrypts its traffic with the other nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerTraffic {
    /// Never, because the cluster has no secret.
    Plain,
    /// Unless the peer runs an older build, which the level of the cluster still admits.
    Preferred,
    /// Always.
    Encrypted,
}

/// A node's connections, and the times that a commit waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkStatus {
    /// Whether they are encrypted.
    pub traffic: PeerTraffic,
    /// The members whose builds know no TLS. Empty unless traffic is [`PeerTraffic::Preferred`].
    pub older_peers: Vec<NodeId>,
    /// Whether the node accepts a second secret, as during a rotation.
    pub accepts_other_secret: bool,
    /// The median of the latest syncs of its log; none before the first.
    pub sync: Option<Duration>,
    /// Leader only: the shortest of the latest round trips to each member that answers.
    pub round_trips: BTreeMap<NodeId, Duration>,
}

/// The member records of the cluster. Written as it is: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordList {
    /// The leader that gave the list. None if it did not answer: then the list is what this node has applied, without progress.
    pub leader: Option<NodeId>,
    /// All member records by node, with those of removed members.
    pub records: Vec<RecordStatus>,
    /// The changes that are not complete, each with what it waits for.
    pub pending: Vec<Pending>,
}

/// A member record, and how its member is doing. Written as it is: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordStatus {
    /// What is wanted of the member.
    pub record: MemberRecord,
    /// Whether it is joining, present, leaving or gone.
    pub standing: Standing,
    /// Whether it votes now. `record.vote` says whether it shall.
    pub votes: bool,
    /// Where it is reached; empty if it was removed.
    pub addresses: Addresses,
    /// Whether it sells: it has an open session.
    pub sells: bool,
    /// Leader only: entries that it is behind.
    pub behind: Option<u64>,
    /// Leader only: how long ago it last answered.
    pub silent: Option<Millis>,
}
