//! What the operator can do about a refusal or a wait. The error messages give the same advice.
//!
//! The advice is derived from the refusal alone, because refusals are sent between builds and cannot gain fields. So the advised
//! command may itself be refused, and that refusal then names the step to take first.

use std::fmt;

use super::{Change, Objection, Pending, Wait};
use crate::{MemberRefusal, NodeId};

/// The operator's next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WayOut {
    /// Do nothing: the cluster makes progress by itself.
    Wait,
    /// Remove this member.
    Remove(NodeId),
    /// Take this member's vote, or cancel its pending promotion.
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
    /// Correct the command as the error message says. No unfinished change is in the way.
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
    /// What the operator can do to end this change's wait, assuming that the members it waits for are lost for good.
    pub fn way_out(&self) -> WayOut {
        match (self.wait, self.change) {
            (Wait::Turn | Wait::Behind { .. } | Wait::Orders | Wait::History { percent: Some(_), .. }, _) => WayOut::Wait,
            (Wait::Silent { .. }, _) => WayOut::Remove(self.node),
            (Wait::History { node, percent: None }, _) | (Wait::Majority { node, .. }, Change::Leave | Change::Drain) => {
                WayOut::Remove(node)
            }
            // Advise the operator to revert this change first, because it would block the removal of the lost member.
            (Wait::Majority { .. }, Change::Join | Change::Promote | Change::Demote) => self.taken_back().unwrap_or(WayOut::Wait),
            (Wait::NextLeader, _) => WayOut::AddVoter,
        }
    }

    /// The step that reverts this change. `None` for a removal or a drain.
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
