//! What a backup says about itself. Both types are written as they are: another field needs another version of the file.

use holdfast_inventory::{Level, LogIndex, NodeId, Stamp};
use holdfast_storage::{ClusterId, Missing};
use serde::{Deserialize, Serialize};

/// The first part of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The cluster that it was made of.
    pub cluster: ClusterId,
    /// The node that it was made of.
    pub node: NodeId,
    /// The last log entry in it.
    pub index: LogIndex,
    /// Cluster time at that entry.
    pub clock: Stamp,
    /// The level of the cluster.
    pub level: Level,
    /// Digest of the state.
    pub digest: u128,
    /// History that the node lacked.
    pub gaps: Vec<Missing>,
    /// Only if the node was stopped: then nobody confirmed that it had every entry.
    pub log_end: Option<LogEnd>,
}

/// The last entry of a stopped node. Of two nodes, the one with the greater value has every acknowledged order that the other has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogEnd {
    /// The term of the entry.
    pub term: u64,
    /// The leader that wrote it. Within a term, a higher id succeeds a lower one.
    pub leader: u64,
    /// Its index.
    pub index: u64,
}
