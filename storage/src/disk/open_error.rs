//! Why a data directory was not opened, and what the operator can do.

use std::io;
use std::path::{Path, PathBuf};

use holdfast_inventory::{Level, NodeId};
use thiserror::Error;

/// What an operator can do about a member whose disk may not vote again; part of several messages.
pub const MEMBER_LOST: &str = "leave this node stopped, and keep its directory. If other nodes sell, join a node with a new id and an empty \
                               directory. If not: docs/operating/failures.md#no-node-can-start";

/// Why a data directory, or a part of it, was not opened.
#[derive(Debug, Error)]
pub enum OpenError {
    /// Another process holds the lock.
    #[error("data directory {0} is in use by another process: stop that one first, or choose another directory")]
    InUse(PathBuf),
    /// The directory must exist, but does not.
    #[error("data directory {0} does not exist: check the path")]
    Absent(PathBuf),
    /// The directory holds files that are not a node's.
    #[error("directory {0} is not empty and is not a data directory: choose an empty one")]
    Foreign(PathBuf),
    /// The directory holds no data of a node.
    #[error("{0} holds no node's data: check the path")]
    NoData(PathBuf),
    /// A part is missing that the directory of every member has.
    #[error("{part} is missing, although this node is a member of a cluster: {how}", part = .0.display(), how = restored(.0))]
    PartGone(PathBuf),
    /// The directory was made for another node.
    #[error("data directory {path} belongs to node {owner}, not to node {asked}: give this node its own directory, or correct its id")]
    OtherNode {
        /// The path of the data directory.
        path: PathBuf,
        /// The node that the directory belongs to.
        owner: NodeId,
        /// The node that was to be started.
        asked: NodeId,
    },
    /// The file has a format version that this build does not read.
    #[error("{path} has format version {version}, which this build does not read: start the build that wrote it")]
    Version {
        /// The path of the file that cannot be read.
        path: PathBuf,
        /// The format version found in the file.
        version: u8,
    },
    /// The directory's cluster is at a level that this build does not know.
    #[error("data directory {path} is of level {level}, and this build knows levels up to {newest}: start a newer build", newest = Level::NEWEST)]
    Level {
        /// The path of the data directory.
        path: PathBuf,
        /// The level recorded in the directory.
        level: Level,
    },
    /// A small file (identity, starts, peers) is damaged.
    #[error("{path} is damaged ({reason}): {MEMBER_LOST}")]
    Damaged {
        /// The path of the damaged file.
        path: PathBuf,
        /// A description of the damage.
        reason: String,
    },
    /// The Raft log is damaged. A node that forgot what it acknowledged must not vote again.
    #[error("Raft log {path} is damaged ({reason}): {MEMBER_LOST}")]
    LogDamaged {
        /// The log's directory.
        path: PathBuf,
        /// A description of the damage.
        reason: String,
    },
    /// A snapshot is intact, but this build can't use it.
    #[error("snapshot {path} can't be used: {source}; start the build that wrote it, or move the file away to use the one before it")]
    Snapshot {
        /// The path of the snapshot file.
        path: PathBuf,
        /// The reason; [`io::ErrorKind::Unsupported`] if this build does not read the snapshot's version.
        source: io::Error,
    },
    /// The operating system reported an error.
    #[error("cannot use {path}: {source}; check the disk, permissions and space, then start again. If it stays unreadable, {MEMBER_LOST}")]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
}

/// Advice for the operator on how to restore a missing part of a member's directory.
fn restored(part: &Path) -> &'static str {
    if part.ends_with("snapshots") {
        "create it, and copy the newest *.snap from the snapshots/ directory of a running node into it, or else restore a backup"
    } else {
        "a start fetches its content from the other nodes, and `holdfast history fill` from a backup"
    }
}

impl OpenError {
    /// Whether the directory is intact but may not be used this way (exit code 4). Otherwise it is damaged or unusable (exit code 3).
    pub fn refused(&self) -> bool {
        match self {
            OpenError::InUse(_)
            | OpenError::Absent(_)
            | OpenError::Foreign(_)
            | OpenError::NoData(_)
            | OpenError::OtherNode { .. }
            | OpenError::Version { .. }
            | OpenError::Level { .. } => true,
            OpenError::Snapshot { source, .. } => source.kind() == io::ErrorKind::Unsupported,
            OpenError::PartGone(_) | OpenError::Damaged { .. } | OpenError::LogDamaged { .. } | OpenError::Io { .. } => false,
        }
    }

    pub(crate) fn io(path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> OpenError {
        let path = path.into();
        move |source| OpenError::Io { path, source }
    }
}
