//! The reasons for refusing a command on a member record, with their messages for the operator.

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
    /// The cluster's level is too low to have member records.
    #[error("the cluster has no member records yet: repeat this when its nodes are ready")]
    Level,
    /// No member ever had this id.
    #[error("node {node} is not a member: 'holdfast member list' shows the ids")]
    Unknown {
        /// The unknown id.
        node: NodeId,
    },
    /// The id belongs to another disk, or its member was removed.
    #[error("node id {node} belonged to another disk and is never used again: take {free}")]
    Taken {
        /// The id that cannot be used.
        node: NodeId,
        /// An unused id to suggest instead.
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
        /// The removed member.
        node: NodeId,
        /// An unused id to suggest instead.
        free: NodeId,
    },
    /// The member is being removed.
    #[error("node {node} is being removed, which cannot be taken back: join a node with a new id instead, without --replace")]
    Leaving {
        /// The leaving member.
        node: NodeId,
    },
    /// Another member's vote is changing.
    #[error("the vote of node {node} is changing: one change of votes at a time. 'holdfast member list' shows what it waits for")]
    VoteChange {
        /// The member whose vote is changing.
        node: NodeId,
    },
    /// The command would leave the cluster without a voter.
    #[error("node {node} is the last voter: promote another node first, or join one with --replace {node}")]
    LastVoter {
        /// The last voter.
        node: NodeId,
    },
    /// The command conflicts with a replacement that is in progress.
    #[error("node {by} is taking the place of node {node}: remove node {by} to take that back")]
    Replaced {
        /// The member that is being replaced.
        node: NodeId,
        /// The member that replaces it.
        by: NodeId,
    },
    /// The cluster has reached its limit of current members, or of members that it has ever had.
    #[error("the cluster has {most} member records, which is the most: {}", if *.most == MAX_PRESENT { MAKE_ROOM } else { BEGIN_ANEW })]
    Full {
        /// The limit that was reached.
        most: u32,
    },
    /// An id, a weight or an address is invalid.
    #[error(
        "a node id must be 1 or more, a weight 1 to {MAX_MEMBER_WEIGHT}, and an address host:port with at most {MAX_ADDRESS_BYTES} bytes"
    )]
    OutOfBounds,
    /// The cluster has the maximum number of voters. With more, a commit would wait for too many disks.
    #[error("the cluster has {most} voters, which is the most: demote one first, or leave this node without a vote. It sells all the same")]
    TooManyVoters {
        /// The maximum number of voters.
        most: u32,
    },
    /// A repeated join request omits the vote that an earlier request asked for.
    #[error("node {node} is admitted already, and is to vote: repeat --vote, or take that back with 'holdfast member demote {node}'")]
    WantsVote {
        /// The joining member.
        node: NodeId,
    },
    /// A repeated join request asks to replace another member, but the joining member is already a voter.
    #[error("node {node} votes already and takes no other vote: use 'holdfast member remove {old}'")]
    Votes {
        /// The joining member.
        node: NodeId,
        /// The member that it asks to replace.
        old: NodeId,
    },
    /// A node asks to replace its own id, for example after its disk was lost.
    #[error("a lost disk does not come back under its id: join the machine as node {free} with --replace {node}")]
    Itself {
        /// The node's old id.
        node: NodeId,
        /// An unused id to suggest instead.
        free: NodeId,
    },
    /// The member that the joining node asks to replace was already removed.
    #[error("node {node} was removed already: join without --replace, and with --vote if the new node shall vote")]
    PlaceGone {
        /// The removed member.
        node: NodeId,
    },
}
