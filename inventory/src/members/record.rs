//! The record of one member. A [`MemberRecord`] is serialized as `MemberRecordV1`.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{FirstMember, MAX_ADDRESS_BYTES, MAX_MEMBER_WEIGHT};
use crate::codec::written_as;
use crate::{DiskId, NodeId};

/// Addresses of a member, each `host:port`. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// The address at which the other nodes reach the member.
    pub peer: Box<str>,
    /// The address at which buyers and shops reach the member.
    pub api: Box<str>,
    /// The address at which operators reach the member.
    pub admin: Box<str>,
}

impl Addresses {
    pub(super) fn are_in_bounds(&self) -> bool {
        let is_in_bounds =
            |address: &str| (1..=MAX_ADDRESS_BYTES).contains(&address.len()) && address.bytes().all(|b| b.is_ascii_graphic());
        is_in_bounds(&self.peer) && is_in_bounds(&self.api) && is_in_bounds(&self.admin)
    }
}

/// What the cluster knows of a member id, and what its operators want of that member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberRecord {
    /// The member's id.
    pub node: NodeId,
    /// The id of the member's data directory. A node with this id but another disk is always refused.
    pub disk: DiskId,
    /// The member's addresses. `None` for a founder that never moved: each node then uses the addresses in its own configuration.
    pub addresses: Option<Addresses>,
    /// The member's share of the stock, relative to the other members.
    pub weight: u32,
    /// Whether the member should be a voter.
    pub vote: bool,
    /// Whether an operator has told the member to stop selling.
    pub drained: bool,
    /// Whether the member should stay, is being removed, or was removed.
    pub stay: Stay,
    /// The member that this one replaces. The old member leaves once this one has caught up.
    pub replaces: Option<NodeId>,
}

/// The serialized form of [`MemberRecord`].
#[derive(Serialize, Deserialize)]
#[serde(remote = "MemberRecord")]
struct MemberRecordV1 {
    node: NodeId,
    disk: DiskId,
    addresses: Option<Addresses>,
    weight: u32,
    vote: bool,
    drained: bool,
    stay: Stay,
    replaces: Option<NodeId>,
}

written_as!(MemberRecord, MemberRecordV1);

/// Whether a member shall stay. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stay {
    /// The node should be a member.
    Here,
    /// The member is to be removed.
    Leaving,
    /// The member was removed. Neither its id nor its disk is used again.
    Gone,
}

/// The stage of a member's life cycle in the cluster. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Standing {
    /// Admitted, and not yet a member.
    Joining,
    /// A member: it receives the log.
    Member,
    /// A member that is being removed.
    Leaving,
    /// Removed.
    Gone,
}

impl fmt::Display for Standing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Joining => "joining",
            Self::Member => "member",
            Self::Leaving => "leaving",
            Self::Gone => "gone",
        })
    }
}

impl MemberRecord {
    pub(super) fn founded(first: &FirstMember) -> Self {
        let FirstMember { node, disk, weight, votes } = *first;
        let weight = weight.clamp(1, MAX_MEMBER_WEIGHT);
        Self { node, disk, addresses: None, weight, vote: votes, drained: false, stay: Stay::Here, replaces: None }
    }

    /// Marks the member as removed. Only its id and disk are kept, so that neither can be used again.
    pub(super) fn end(&mut self) {
        let Self { node, disk, .. } = *self;
        *self = Self { node, disk, addresses: None, weight: 0, vote: false, drained: false, stay: Stay::Gone, replaces: None };
    }
}
