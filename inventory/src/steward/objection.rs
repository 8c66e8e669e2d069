//! Which commands the leader refuses before it logs them. It knows what `apply` cannot: who answers, and who has the history.
//!
//! A command that only gets the cluster out of trouble is never refused for that trouble: taking a change back, and taking the vote of a silent
//! member. Otherwise each of two lost members would block the removal of the other.

use std::fmt;

use super::pending::State;
use super::{Change, Pending, Steward, View, Wait, WayOut};
use crate::{Level, MemberCommand, MemberRecords, MemberRefusal, Moment, NodeId, RecordChange};

/// With fewer voters none may fail.
const SPARE_VOTERS: usize = 3;

/// Why the leader does not log a command on a member record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Objection {
    /// The member records do not allow it.
    Refused(MemberRefusal),
    /// This other change of votes is not complete.
    Busy(Pending),
    /// It would wait like this, perhaps for ever.
    Blocked(Pending),
    /// Fewer than three voters would be left.
    NoSpare {
        /// The member that would lose its vote.
        node: NodeId,
    },
    /// No other member sells.
    LastSeller {
        /// The member that would stop selling.
        node: NodeId,
    },
}

impl fmt::Display for Objection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let way = self.way_out();
        match self {
            Self::Refused(refusal) => refusal.fmt(f),
            Self::Busy(other) => {
                write!(f, "{}: one change of votes at a time. ", State(other))?;
                if way == WayOut::Wait { f.write_str("Wait for that one") } else { write!(f, "To take that one back, {way}") }
            }
            Self::Blocked(pending) if way == WayOut::Wait => write!(f, "{pending}. Wait, and repeat the command"),
            Self::Blocked(pending) => pending.fmt(f),
            Self::NoSpare { node } => write!(
                f,
                "without node {node} fewer than three voters are left, and the cluster stops when one of them is down: {} first, or {way}",
                WayOut::AddVoter
            ),
            Self::LastSeller { node } => write!(f, "node {node} is the last that sells: {way} first. To stop a sale, close its SKU"),
        }
    }
}

impl Steward {
    /// Whether the view must say how much history the members have: for the steward's plan, or to [vet](Self::vet) a command. Finding that out
    /// takes long if a member is down.
    pub fn needs_history(records: &MemberRecords, command: Option<&MemberCommand>) -> bool {
        match command {
            None
            | Some(MemberCommand::Admit(_) | MemberCommand::Remove { .. } | MemberCommand::Set { change: RecordChange::Vote(_), .. }) => {
                let takes_vote = |command| records.after(command).is_ok_and(|next| takes_a_vote(records, &next, command));
                records.vote_change().is_some() || command.is_some_and(takes_vote)
            }
            Some(MemberCommand::Set { .. } | MemberCommand::Arrived { .. }) => false,
        }
    }

    /// The level that a cluster of `level` needs for a command, unless the leader refuses it. That is [`Level::REPAIRS`] only if the older
    /// rules refuse to take a change back, and waiting does not help.
    pub fn vet(&self, view: &View<'_>, level: Level, command: &MemberCommand, no_spare: bool) -> Result<Level, Objection> {
        let (records, node) = (view.records, command.node());
        let (next, needed) = match records.after_at(level, command) {
            Ok(next) => (next, Level::MEMBERS),
            Err(refusal) => match self.explain(view, refusal) {
                objection if objection.way_out() == WayOut::Wait => return Err(objection),
                _ => (records.after_at(Level::REPAIRS, command).map_err(|refusal| self.explain(view, refusal))?, Level::REPAIRS),
            },
        };
        if records.sellers().next().is_some() && next.sellers().next().is_none() {
            return Err(Objection::LastSeller { node });
        }
        if takes_a_vote(records, &next, command) {
            if next.iter().filter(|record| next.wants_vote(record.node)).count() < SPARE_VOTERS && !no_spare {
                return Err(Objection::NoSpare { node });
            }
            if let Some(wait) = self.blocks_loss(&View { records: &next, ..*view }, node) {
                // A joint membership ends by itself, and other voters count then.
                let joint = self.pending(view).next().filter(|_| records.membership().is_joint());
                // Also for a demotion: that has not begun, so there is nothing to take back.
                return Err(joint.map_or(Objection::Blocked(Pending { node, change: Change::Leave, wait }), Objection::Busy));
            }
        }
        Ok(needed)
    }

    /// Adds to a refusal how far the change in its way is.
    pub fn explain(&self, view: &View<'_>, refusal: MemberRefusal) -> Objection {
        let MemberRefusal::VoteChange { node } = refusal else { return Objection::Refused(refusal) };
        self.pending(view).find(|pending| pending.node == node).map_or(Objection::Refused(refusal), Objection::Busy)
    }

    /// What the loss of a vote would wait for, if only an operator could end the wait.
    fn blocks_loss(&self, view: &View<'_>, node: NodeId) -> Option<Wait> {
        if !self.has_answered(view, node) {
            return self.has_majority(view, view.records.membership().voters()).err();
        }
        let alone = self.pending(view).find(|pending| pending.node == node && pending.wait.is_blocked());
        alone.map(|pending| pending.wait).or_else(|| self.lacks_after_losses(view, node))
    }

    /// The time decides only when a session is closed.
    fn pending(&self, view: &View<'_>) -> impl Iterator<Item = Pending> {
        self.plan(Moment(0), view).pending.into_iter()
    }
}

/// Whether the cluster has one voter less after a command. A vote that was only wanted is no loss.
fn takes_a_vote(records: &MemberRecords, next: &MemberRecords, command: &MemberCommand) -> bool {
    records.wants_vote(command.node()) && !next.wants_vote(command.node()) && !records.is_taken_back_by(command)
}
