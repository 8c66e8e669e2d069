//! The cluster as one node sees it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{CatchUp, Standing};

/// Answer to `GET /v1/cluster`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct ClusterStatus {
    /// Identifies the cluster: 32 hexadecimal digits, a hash of its first members and their disks.
    pub cluster_id: String,
    /// The node that answers.
    pub node: u64,
    /// The leader; `null` if no leader answers, or if no majority of the members has confirmed this node's state lately.
    pub leader: Option<u64>,
    /// The Raft term.
    pub term: u64,
    /// Last log index that this node has applied.
    pub applied: u64,
    /// Last log index that this node knows to be committed.
    pub committed: u64,
    /// Every member, ordered by id, with joining and leaving ones. Removed members are in `GET /v1/cluster/members`.
    pub members: Vec<Member>,
    /// Digest of the replicated state.
    pub digest: Digest,
    /// The level of the cluster, which decides the formats and rules that the nodes use.
    #[serde(default)]
    pub level: u16,
    /// The file system of the data directory.
    pub disk: Disk,
    /// Whether the members have room for more orders.
    #[serde(default)]
    pub space: Space,
    /// Present while the cluster is catching up after a restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catch_up: Option<CatchUp>,
    /// The clusters from whose backups this one descends, oldest first. Their positions in the feed are valid here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restored_from: Vec<String>,
}

/// One member as the answering node sees it. Fields that only the leader knows are `null` if the leader does not answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Member {
    /// The member's id.
    pub id: u64,
    /// Whether the member votes.
    pub role: Role,
    /// Address for buyers and shops.
    pub api: String,
    /// Address for operators.
    pub admin: String,
    /// Address for the other members.
    pub peer: String,
    /// Id of the member's data directory, if known.
    #[serde(default)]
    pub disk_id: Option<String>,
    /// Whether the member reported to the leader lately; `null` if no leader answers. Always `true` for the answering node.
    #[serde(default)]
    pub alive: Option<bool>,
    /// Committed log entries that the member has not applied yet, if known.
    #[serde(default)]
    pub lag: Option<u64>,
    /// The member's open session. Without one it cannot sell.
    #[serde(default)]
    pub session: Option<u64>,
    /// The member's wall clock minus cluster time, in milliseconds, if measured.
    #[serde(default)]
    pub clock_offset_ms: Option<i64>,
    /// Version of the member's program, if known.
    #[serde(default)]
    pub version: Option<String>,
    /// Whether the member is joining or leaving.
    #[serde(default = "member")]
    pub standing: Standing,
    /// Whether an operator drained the member, so that it sells nothing.
    #[serde(default)]
    pub drained: bool,
}

/// Builds without changes of members do not name the standing.
fn member() -> Standing {
    Standing::Member
}

/// Role of a member in elections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Votes and can become leader.
    Voter,
    /// Receives the log and does not vote.
    Learner,
}

/// Digest of the replicated state: nodes with the same index have the same value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Digest {
    /// Log index of the state.
    pub index: u64,
    /// 32 hexadecimal digits.
    pub value: String,
}

/// Disk usage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Disk {
    /// Bytes that the data directory uses.
    pub used_bytes: u64,
    /// Free bytes on its file system.
    pub free_bytes: u64,
}

/// Whether the disks of the members have room for more orders.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Space {
    /// Members whose disks are nearly full.
    pub short: Vec<u64>,
    /// Whether new orders are answered `capacity`, because the running voters with room are no majority.
    pub orders_stopped: bool,
    /// The disk of the answering node counts as nearly full below this many free bytes.
    pub reserve_bytes: u64,
}
