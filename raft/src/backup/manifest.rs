//! The metadata of a backup. The serialized layout of both types is frozen: a new field needs a new file version.

use holdfast_inventory::{Level, LogIndex, NodeId, Stamp};
use holdfast_storage::{ClusterId, Missing};
use serde::{Deserialize, Serialize};

/// The first part of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The cluster that was backed up.
    pub cluster: ClusterId,
    /// The node that made the backup.
    pub node: NodeId,
    /// The index of the last log entry that the backup includes.
    pub index: LogIndex,
    /// Cluster time at the entry `index`.
    pub clock: Stamp,
    /// The level of the cluster.
    pub level: Level,
    /// Digest of the state.
    pub digest: u128,
    /// The ranges of the order log that the node lacked, and that the backup therefore lacks too.
    pub gaps: Vec<Missing>,
    /// The end of the node's Raft log. Set only in the backup of a stopped node. No leader confirmed that such a node had every entry, so
    /// this value shows which of several nodes has the most.
    pub log_end: Option<LogEnd>,
}

/// The last entry in the Raft log of a stopped node. Of two nodes, the one with the greater value has every acknowledged order that the
/// other has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogEnd {
    /// The term of the entry.
    pub term: u64,
    /// The id of the leader that wrote the entry. If a term has several leaders, the one with the higher id is the later one.
    pub leader: u64,
    /// The log index of the entry.
    pub index: u64,
}
