//! The commands on member records. They are only ever the serialized form of themselves: append variants, never add a field.

use serde::{Deserialize, Serialize};

use super::Addresses;
use crate::{DiskId, LogIndex, NodeId};

/// A member when the level rises.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirstMember {
    /// Its id.
    pub node: NodeId,
    /// Its disk.
    pub disk: DiskId,
    /// Its share of the stock, relative to the other members.
    pub weight: u32,
    /// Whether it votes.
    pub votes: bool,
}

/// A command on one record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemberCommand {
    /// Give a new member its record.
    Admit(Admission),
    /// Change what is wanted of a member.
    Set {
        /// The member.
        node: NodeId,
        /// The change.
        change: RecordChange,
    },
    /// Remove a member for ever.
    Remove {
        /// The member.
        node: NodeId,
    },
    /// The steward's: a new member without a vote has the log. The one whose place it takes leaves.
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

/// A new member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Admission {
    /// Its id, which no member ever had.
    pub node: NodeId,
    /// Its disk.
    pub disk: DiskId,
    /// Its addresses.
    pub addresses: Addresses,
    /// Its share of the stock, relative to the other members.
    pub weight: u32,
    /// Whether it shall vote once it has caught up.
    pub vote: bool,
    /// The member whose place it takes, with its vote. That one is removed when this one has arrived.
    pub replaces: Option<NodeId>,
}

/// A change of what is wanted of a member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecordChange {
    /// `true`: sell nothing more, and return all units. `false`: sell again.
    Drained(bool),
    /// `true`: vote. `false`: only receive the log.
    Vote(bool),
    /// Have this share of the stock, relative to the other members.
    Weight(u32),
    /// Be reached there.
    Addresses(Addresses),
}

/// Outcome of a command on a record that was not refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberDone {
    /// The member.
    pub node: NodeId,
    /// False if the record was already as wanted.
    pub changed: bool,
    /// The entry.
    pub index: LogIndex,
}
