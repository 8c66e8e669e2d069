//! The commands on member records. Their serialized layout is frozen: append variants, but never add a field.

use serde::{Deserialize, Serialize};

use super::Addresses;
use crate::{DiskId, LogIndex, NodeId};

/// The initial record of an existing member, supplied when the cluster is raised to the level that has member records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirstMember {
    /// The member's node id.
    pub node: NodeId,
    /// The id of the member's data directory.
    pub disk: DiskId,
    /// The member's share of the stock, relative to the other members.
    pub weight: u32,
    /// Whether the member is a voter.
    pub votes: bool,
}

/// A command that creates or changes one member record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemberCommand {
    /// Give a new member its record.
    Admit(Admission),
    /// Change the desired state of a member.
    Set {
        /// The member to change.
        node: NodeId,
        /// The field to set, with its new value.
        change: RecordChange,
    },
    /// Remove a member permanently.
    Remove {
        /// The member to remove.
        node: NodeId,
    },
    /// Proposed by the membership reconciler when a new learner has caught up with the log. The member that it replaces then leaves.
    Arrived {
        /// The new member.
        node: NodeId,
    },
}

impl MemberCommand {
    /// The member that the command is about.
    pub fn node(&self) -> NodeId {
        match self {
            Self::Admit(admission) => admission.node,
            Self::Set { node, .. } | Self::Remove { node } | Self::Arrived { node } => *node,
        }
    }
}

/// The request to admit a new member, with the contents of its member record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Admission {
    /// The new member's id, which must never have been used.
    pub node: NodeId,
    /// The id of the new member's data directory.
    pub disk: DiskId,
    /// Where peers, shops and operators reach the new member.
    pub addresses: Addresses,
    /// The new member's share of the stock, relative to the other members.
    pub weight: u32,
    /// Whether the new member should become a voter once it has caught up.
    pub vote: bool,
    /// The member that the new one replaces, including its vote. The old member is removed once the new one has caught up.
    pub replaces: Option<NodeId>,
}

/// A change of a member's desired state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecordChange {
    /// `true`: sell nothing more, and return all units. `false`: sell again.
    Drained(bool),
    /// `true`: vote. `false`: only receive the log.
    Vote(bool),
    /// Have this share of the stock, relative to the other members.
    Weight(u32),
    /// Use these new addresses.
    Addresses(Addresses),
}

/// The outcome of a `MemberCommand` that was not refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberDone {
    /// The member that the command was about.
    pub node: NodeId,
    /// False if the record was already as wanted.
    pub changed: bool,
    /// Index of the entry that carried the command.
    pub index: LogIndex,
}
