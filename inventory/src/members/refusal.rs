//! Why a command on a member record is refused, as the operator reads it.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::limits::MAX_PRESENT;
use super::{MAX_ADDRESS_BYTES, MAX_MEMBER_WEIGHT};
use crate::NodeId;

const MAKE_ROOM: &str = "remove a member first";
const BEGIN_ANEW: &str = "removed members count too, so restore a backup as a new cluster";

/// Why a command on a record was refused. It had no effect. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum MemberRefusal {
    /// The cluster's level has no member records.
    #[error("the members of this cluster are fixed until its level is raised: run 'holdfast level raise'")]
    Level,
    /// The id was never given.
    #[error("node {node} is not a member: 'holdfast member list' shows the ids")]
    Unknown {
        /// The id.
        node: NodeId,
    },
    /// The id belongs to another disk, or its member was removed.
    #[error("node id {node} belonged to another disk and is never used again: take {free}")]
    Taken {
        /// The id.
        node: NodeId,
        /// An id that was never given.
        free: NodeId,
    },
    /// The disk belongs to another id.
    #[error("this data directory is that of node {node}: give the new node an empty one")]
    OtherNode {
        /// The id that the disk belongs to.
        node: NodeId,
    },
    /// The member was removed.
    #[error("node {node} was removed, and its id is never used again: join the machine with an empty directory as node {free}")]
    Gone {
        /// The member.
        node: NodeId,
        /// An id that was never given.
        free: NodeId,
    },
    /// The member is being removed.
    #[error("node {node} is being removed, which cannot be taken back: join a node with a new id instead, without --replace")]
    Leaving {
        /// The member.
        node: NodeId,
    },
    /// Another member's vote is changing.
    #[error("the vote of node {node} is changing: one change of votes at a time. 'holdfast member list' shows what it waits for")]
    VoteChange {
        /// That member.
        node: NodeId,
    },
    /// No other member shall vote.
    #[error("node {node} is the last voter: promote another node first, or join one with --replace {node}")]
    LastVoter {
        /// The member.
        node: NodeId,
    },
    /// Another member is taking its place.
    #[error("node {by} is taking the place of node {node}: remove node {by} to take that back")]
    Replaced {
        /// The member.
        node: NodeId,
        /// The member that takes its place.
        by: NodeId,
    },
    /// There are as many members, or there were as many, as a cluster can have.
    #[error("the cluster has {most} member records, which is the most: {}", if *.most == MAX_PRESENT { MAKE_ROOM } else { BEGIN_ANEW })]
    Full {
        /// The bound.
        most: u32,
    },
    /// An id, a weight or an address is impossible.
    #[error(
        "a node id must be 1 or more, a weight 1 to {MAX_MEMBER_WEIGHT}, and an address host:port with at most {MAX_ADDRESS_BYTES} bytes"
    )]
    OutOfBounds,
    /// With more voters a commit waits for too many disks.
    #[error("the cluster has {most} voters, which is the most: demote one first, or leave this node without a vote. It sells all the same")]
    TooManyVoters {
        /// The bound.
        most: u32,
    },
    /// A repeated request to join no longer wants the vote.
    #[error("node {node} is admitted already, and is to vote: repeat --vote, or take that back with 'holdfast member demote {node}'")]
    WantsVote {
        /// The member.
        node: NodeId,
    },
    /// A repeated request to join wants to take a place, but the member has its vote.
    #[error("node {node} votes already and takes no other vote: use 'holdfast member remove {old}'")]
    Votes {
        /// The member.
        node: NodeId,
        /// The member whose place it wants.
        old: NodeId,
    },
    /// A node is to take its own place, for example after its disk was lost.
    #[error("a lost disk does not come back under its id: join the machine as node {free} with --replace {node}")]
    Itself {
        /// The id.
        node: NodeId,
        /// An id that was never given.
        free: NodeId,
    },
    /// The member whose place it wants was removed already.
    #[error("node {node} was removed already: join without --replace, and with --vote if the new node shall vote")]
    PlaceGone {
        /// That member.
        node: NodeId,
    },
}
