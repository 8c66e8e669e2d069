//! What the operator can do about a refusal or a wait. The sentences name the same ways.
//!
//! A way out follows from the refusal alone, because refusals travel between builds and cannot grow. So it may be refused in turn, and that
//! refusal names the step before it.

use std::fmt;

use super::{Change, Objection, Pending, Wait};
use crate::{MemberRefusal, NodeId};

/// The operator's next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WayOut {
    /// Nothing: the cluster gets on by itself.
    Wait,
    /// Remove this member.
    Remove(NodeId),
    /// Take this member's vote, or its wish for one.
    Demote(NodeId),
    /// Give this member a vote.
    Promote(NodeId),
    /// Join a new node in this member's place.
    Replace(NodeId),
    /// Join a new node with a vote.
    AddVoter,
    /// Let another node sell.
    AddSeller,
    /// Repeat the command, and allow fewer than three voters.
    Insist,
    /// Ask for something else, as the sentence says. No unfinished change is in the way.
    AskOtherwise,
}

impl fmt::Display for WayOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Wait => f.write_str("wait"),
            Self::Remove(node) => write!(f, "remove node {node}"),
            Self::Demote(node) => write!(f, "demote node {node}"),
            Self::Promote(node) => write!(f, "promote node {node}"),
            Self::Replace(node) => write!(f, "join one with --replace {node}"),
            Self::AddVoter => f.write_str("join another node with --vote"),
            Self::AddSeller => f.write_str("resume or join another node"),
            Self::Insist => f.write_str("repeat with --no-spare"),
            Self::AskOtherwise => f.write_str("correct the command"),
        }
    }
}

impl Pending {
    /// What ends the wait if the members that it names are lost.
    pub fn way_out(&self) -> WayOut {
        match (self.wait, self.change) {
            (Wait::Turn | Wait::Behind { .. } | Wait::Orders | Wait::History { percent: Some(_), .. }, _) => WayOut::Wait,
            (Wait::Silent { .. }, _) => WayOut::Remove(self.node),
            (Wait::History { node, percent: None }, _) | (Wait::Majority { node, .. }, Change::Leave | Change::Drain) => {
                WayOut::Remove(node)
            }
            // The change would stand in the way of the other member's removal.
            (Wait::Majority { .. }, Change::Join | Change::Promote | Change::Demote) => self.taken_back().unwrap_or(WayOut::Wait),
            (Wait::NextLeader, _) => WayOut::AddVoter,
        }
    }

    /// What takes the change back. Nothing does for a removal.
    pub(super) fn taken_back(&self) -> Option<WayOut> {
        match (self.change, self.wait) {
            (Change::Join | Change::Promote, Wait::Silent { .. }) => Some(WayOut::Remove(self.node)),
            (Change::Join | Change::Promote, _) => Some(WayOut::Demote(self.node)),
            (Change::Demote, _) => Some(WayOut::Promote(self.node)),
            (Change::Drain | Change::Leave, _) => None,
        }
    }
}

impl Objection {
    /// What to do before the command is repeated.
    pub fn way_out(&self) -> WayOut {
        match *self {
            Self::Busy(other) => other.taken_back().filter(|_| other.way_out() != WayOut::Wait).unwrap_or(WayOut::Wait),
            Self::Blocked(pending) => pending.way_out(),
            Self::NoSpare { .. } => WayOut::Insist,
            Self::LastSeller { .. } => WayOut::AddSeller,
            Self::Refused(MemberRefusal::VoteChange { .. }) => WayOut::Wait,
            Self::Refused(MemberRefusal::Replaced { by, .. }) => WayOut::Remove(by),
            Self::Refused(MemberRefusal::LastVoter { node }) => WayOut::Replace(node),
            Self::Refused(
                MemberRefusal::Level
                | MemberRefusal::Unknown { .. }
                | MemberRefusal::Taken { .. }
                | MemberRefusal::OtherNode { .. }
                | MemberRefusal::Gone { .. }
                | MemberRefusal::Leaving { .. }
                | MemberRefusal::Full { .. }
                | MemberRefusal::OutOfBounds
                | MemberRefusal::TooManyVoters { .. }
                | MemberRefusal::WantsVote { .. }
                | MemberRefusal::Votes { .. }
                | MemberRefusal::Itself { .. }
                | MemberRefusal::PlaceGone { .. },
            ) => WayOut::AskOtherwise,
        }
    }
}
