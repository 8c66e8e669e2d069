//! The errors of this crate, an enum for each operation.

use std::fmt;

use holdfast_inventory::membership_reconciler::{Objection, Pending};
use holdfast_inventory::{LogIndex, MemberRefusal, NodeId};
use holdfast_storage::OpenError;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::limits;

/// Why a node did not start.
#[derive(Debug, Error)]
pub enum StartError {
    /// The data directory is empty, and the node was started with neither `bootstrap` nor `join`.
    #[error(
        "the data directory is empty: check the path and that its disk is mounted. To found a new cluster, start all its members with \
         --bootstrap. To add a new member to a running cluster, start it with --join, and with --replace if it takes the place of a member \
         whose disk is lost. To begin from a backup, make the directory with `holdfast restore`"
    )]
    EmptyDirectory,
    /// The data directory belongs to a cluster of another name.
    #[error("the data directory belongs to another cluster than '{0}': give this node its own directory, or correct cluster.name")]
    OtherCluster(String),
    /// A member did not let this node found or join a cluster.
    #[error("refused by node {by}: {reason}")]
    Refused {
        /// The member that refused.
        by: NodeId,
        /// Why, and what to do.
        reason: String,
    },
    /// A member refused this node's disk during the handshake. The text names that member.
    #[error("{0}")]
    RefusedDisk(String),
    /// The configuration contradicts itself or the data directory.
    #[error("{0}")]
    Config(String),
    /// The data directory is damaged or not readable.
    #[error(transparent)]
    Storage(#[from] OpenError),
    /// The newest snapshot is damaged or gone, and the log does not reach back to an older one.
    #[error(
        "the log starts at entry {}, but no local snapshot reaches it: copy the newest *.snap from the snapshots/ directory of a running \
         node into {dir}, and start again. Without another node, check the disk and start again, and if that fails: \
         docs/operating/failures.md#no-node-can-start",
        .purged.0 + 1
    )]
    SnapshotLost {
        /// The last entry that was removed from the log.
        purged: LogIndex,
        /// The directory of snapshots.
        dir: String,
    },
    /// The newest snapshot, at this path, belongs to another cluster. Installing it would remove this node's own log.
    #[error("snapshot {0} belongs to another cluster: move it out of the directory, and start again")]
    ForeignSnapshot(String),
    /// Consensus did not start.
    #[error("consensus did not start: {0}")]
    Raft(String),
}

impl StartError {
    /// Whether the node was refused (exit code 4) rather than broken (exit code 3).
    pub fn refused(&self) -> bool {
        match self {
            StartError::EmptyDirectory
            | StartError::OtherCluster(_)
            | StartError::Refused { .. }
            | StartError::RefusedDisk(_)
            | StartError::Config(_)
            | StartError::ForeignSnapshot(_) => true,
            StartError::Storage(error) => error.refused(),
            StartError::SnapshotLost { .. } | StartError::Raft(_) => false,
        }
    }
}

/// Why a proposal or a read index failed.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ProposeError {
    /// This node does not lead. The proposal certainly had no effect.
    #[error("this node is not the leader")]
    NotLeader {
        /// The leader as far as this node knows; none during an election and in a minority.
        leader: Option<NodeId>,
    },
    /// The entry is too long. The proposal certainly had no effect.
    #[error("an entry of {0} bytes is too long")]
    TooLong(usize),
    /// The command was proposed, and its outcome is unknown.
    #[error("the outcome is unknown")]
    Unknown,
    /// The node has stopped, and the outcome is unknown.
    #[error("the node has stopped")]
    Stopped,
}

/// Why a call to another node has no response. Only after `Unreachable`, `Overloaded` and `TooLong` is it certain that the call was not
/// handled.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CallError {
    /// There is no connection. The call was not sent.
    #[error("no connection to the node")]
    Unreachable,
    /// Too many calls to the node wait for a response. The call was not sent.
    #[error("too many calls to the node are pending")]
    Overloaded,
    /// The body is too long. The call was not sent.
    #[error("a body of {0} bytes is too long")]
    TooLong(usize),
    /// There was no response in time. The call may have been sent.
    #[error("no response in time")]
    Timeout,
    /// The connection broke after the call was sent.
    #[error("the connection broke before the response")]
    Broken,
}

/// Why the process must exit, with the code [`Fatal::exit_code`].
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Fatal {
    /// A fault of disk, log or state. The node serves nothing after it.
    #[error("{0}")]
    Fault(String),
    /// A member refused this node's disk.
    #[error("{0}")]
    Refused(String),
    /// The process is stuck although its disk works. A restart fixes that.
    #[error("{0}")]
    Stuck(String),
}

impl Fatal {
    /// The exit code of the process: 1 if a restart helps, 3 for a fault, 4 for a refusal.
    pub fn exit_code(&self) -> u8 {
        match self {
            Fatal::Stuck(_) => 1,
            Fatal::Fault(_) => 3,
            Fatal::Refused(_) => 4,
        }
    }
}

/// Why a membership change failed. Only after `Unknown` may the change have been made; repeating it is harmless. The serialized layout is
/// frozen: append variants, never add fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum MemberError {
    /// The member records do not allow the change.
    #[error(transparent)]
    Refused(MemberRefusal),
    /// Another change of the set of voters is still in progress.
    #[error("{}", Objection::Busy(*.0))]
    Busy(Pending),
    /// The change would have to wait, perhaps for ever. Making it now might leave the cluster unable to commit or without its history.
    #[error("{0}")]
    Blocked(Pending),
    /// Fewer than three voters would be left, so the cluster would survive no failure.
    #[error("{}", Objection::NoSpare { node: *.node })]
    NoSpare {
        /// The member that would lose its vote.
        node: NodeId,
    },
    /// These members run a build that does not know the new level. Only a leader of 0.8.0 sends it.
    #[error("{} an older build: upgrade every node first", Nodes(.0, "runs", "run"))]
    OlderMembers(Vec<NodeId>),
    /// The requested leader is not a voter, and only a voter can lead.
    #[error("node {node} has no vote: promote it first")]
    NotVoter {
        /// The requested leader.
        node: NodeId,
    },
    /// No suitable successor exists: the requested voter (or every voter) is unresponsive or lacks log entries, or the requested voter has
    /// bad links or a slow disk.
    #[error("{}", NoNextLeader(.node))]
    NoNextLeader {
        /// The requested leader, if one was requested.
        node: Option<NodeId>,
    },
    /// There is no leader now, or it cannot be reached. No effect.
    #[error("the cluster has no leader at the moment: repeat the command")]
    NoLeader,
    /// The leader did not answer in time.
    #[error("the leader did not answer in time: the change may have been made, and can be repeated")]
    Unknown,
    /// These members do not answer, and may run a build that does not know the new level. Only a leader of 0.8.0 sends it.
    #[error(
        "{} not answer, and may run an older build: start what can be started, or repeat the command after {} s",
        Nodes(.0, "does", "do"),
        limits::PASSED_OVER_MS / 1_000
    )]
    SilentMembers(Vec<NodeId>),
    /// The change would stop the last member that sells.
    #[error("{}", Objection::LastSeller { node: *.node })]
    LastSeller {
        /// The member that would stop selling.
        node: NodeId,
    },
    /// Without this member the level would rise, which cannot be taken back.
    #[error(
        "node {node} is the last that holds the upgrade back, so the upgrade would finish for good. First set cluster.hold_upgrade on \
         another member, or take that key out of this one's file, and restart the member that you changed"
    )]
    LastHolder {
        /// The member that would leave.
        node: NodeId,
    },
    /// Callers depend on the member that would be replaced. The text says which, and what to do.
    #[error("{0}")]
    Needed(String),
}

impl From<Objection> for MemberError {
    fn from(objection: Objection) -> Self {
        match objection {
            Objection::Refused(refusal) => Self::Refused(refusal),
            Objection::Busy(pending) => Self::Busy(pending),
            Objection::Blocked(pending) => Self::Blocked(pending),
            Objection::NoSpare { node } => Self::NoSpare { node },
            Objection::LastSeller { node } => Self::LastSeller { node },
        }
    }
}

impl MemberError {
    /// Whether the same request may succeed later, without another command in between.
    pub fn may_pass(&self) -> bool {
        match self {
            Self::Busy(_)
            | Self::Blocked(_)
            | Self::OlderMembers(_)
            | Self::SilentMembers(_)
            | Self::NoNextLeader { .. }
            | Self::NoLeader
            | Self::Unknown => true,
            Self::Refused(refusal) => matches!(refusal, MemberRefusal::VoteChange { .. }),
            Self::NoSpare { .. } | Self::NotVoter { .. } | Self::LastSeller { .. } | Self::LastHolder { .. } | Self::Needed(_) => false,
        }
    }
}

/// Formats a list of nodes followed by a verb, such as "nodes 1 and 2 run". The texts are the verb's singular and plural.
struct Nodes<'a>(&'a [NodeId], &'a str, &'a str);

impl fmt::Display for Nodes<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(nodes, one, several) = self;
        match nodes {
            [] => write!(f, "a node {one}"),
            [node] => write!(f, "node {node} {one}"),
            [others @ .., last] => {
                let others: Vec<String> = others.iter().map(ToString::to_string).collect();
                write!(f, "nodes {} and {last} {several}", others.join(", "))
            }
        }
    }
}

struct NoNextLeader<'a>(&'a Option<NodeId>);

impl fmt::Display for NoNextLeader<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(node) => {
                write!(
                    f,
                    "node {node} cannot lead now: it does not answer, lacks a part of the log, or has a slow disk or bad links. Name \
                     another voter, or none"
                )
            }
            None => f.write_str("no other voter can lead now: none answers and has the whole log. Start or promote one"),
        }
    }
}
