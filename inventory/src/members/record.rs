//! The record of one member. A [`MemberRecord`] is written as `MemberRecordV1`.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{FirstMember, MAX_ADDRESS_BYTES, MAX_MEMBER_WEIGHT};
use crate::codec::written_as;
use crate::{DiskId, NodeId};

/// Addresses of a member, each `host:port`. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// For the other nodes.
    pub peer: Box<str>,
    /// For buyers and shops.
    pub api: Box<str>,
    /// For operators.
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
    /// Its disk. A node with this id on another disk is refused for ever.
    pub disk: DiskId,
    /// Its addresses. None for a founder that never moved: there each node's own configuration counts.
    pub addresses: Option<Addresses>,
    /// Its share of the stock, relative to the other members.
    pub weight: u32,
    /// Whether it shall vote.
    pub vote: bool,
    /// Whether it shall sell nothing.
    pub drained: bool,
    /// Whether it shall stay.
    pub stay: Stay,
    /// The member whose place it takes. That one leaves when this one has arrived.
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
    /// It shall be a member.
    Here,
    /// It shall be removed.
    Leaving,
    /// It was removed. Neither its id nor its disk is used again.
    Gone,
}

/// How far a member's life in the cluster is. The serialized layout is frozen: append variants, but never add a field.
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

    /// Keeps only what proves later that id and disk were used.
    pub(super) fn end(&mut self) {
        let Self { node, disk, .. } = *self;
        *self = Self { node, disk, addresses: None, weight: 0, vote: false, drained: false, stay: Stay::Gone, replaces: None };
    }
}
