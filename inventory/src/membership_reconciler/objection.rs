//! The member commands that the leader refuses before it logs them. The leader knows what `apply` cannot: which members respond, and
//! which have the history.
//!
//! A command that only helps the cluster recover is never refused because of the failure that it addresses. That covers reverting a
//! change, and taking the vote from an unresponsive member. Otherwise each of two lost members would block the removal of the other.

use std::fmt;

use super::pending::State;
use super::{Change, MembershipReconciler, Pending, View, Wait, WayOut};
use crate::{MemberCommand, MemberRecords, MemberRefusal, MonotonicTime, NodeId, RecordChange};

/// The smallest number of voters that tolerates the failure of one.
const SPARE_VOTERS: usize = 3;

/// Why the leader does not log a command on a member record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Objection {
    /// The command breaks a rule of the member records.
    Refused(MemberRefusal),
    /// Another change of votes, given here, is not complete yet. Only one may run at a time.
    Busy(Pending),
    /// The change would have to wait for the given reason, perhaps for ever.
    Blocked(Pending),
    /// Fewer than three voters would be left.
    NoSpare {
        /// The member that would lose its vote.
        node: NodeId,
    },
    /// The command would stop the last member that sells.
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

impl MembershipReconciler {
    /// Whether the view must include how much history each member has, for the membership reconciler's next step or to
    /// [validate](Self::vet) a command. Callers avoid fetching that needlessly, because it takes long if a member is down.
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

    /// Validates a member command. `no_spare` allows it to leave fewer than three voters.
    pub fn vet(&self, view: &View<'_>, command: &MemberCommand, no_spare: bool) -> Result<(), Objection> {
        let (records, node) = (view.records, command.node());
        let next = records.after(command).map_err(|refusal| self.explain(view, refusal))?;
        if records.sellers().next().is_some() && next.sellers().next().is_none() {
            return Err(Objection::LastSeller { node });
        }
        if takes_a_vote(records, &next, command) {
            if next.iter().filter(|record| next.wants_vote(record.node)).count() < SPARE_VOTERS && !no_spare {
                return Err(Objection::NoSpare { node });
            }
            if let Some(wait) = self.blocks_loss(&View { records: &next, ..*view }, node) {
                // During joint consensus, report `Busy` rather than `Blocked`: joint consensus ends by itself, and a different set of
                // voters counts afterwards.
                let joint = self.pending(view).next().filter(|_| records.membership().is_joint());
                // Report `Change::Leave` even for a demotion. For `Change::Demote` the operator would be advised to revert the demotion,
                // which has not begun.
                return Err(joint.map_or(Objection::Blocked(Pending { node, change: Change::Leave, wait }), Objection::Busy));
            }
        }
        Ok(())
    }

    /// If another change of votes caused the refusal, adds the progress of that change.
    pub fn explain(&self, view: &View<'_>, refusal: MemberRefusal) -> Objection {
        let MemberRefusal::VoteChange { node } = refusal else { return Objection::Refused(refusal) };
        self.pending(view).find(|pending| pending.node == node).map_or(Objection::Refused(refusal), Objection::Busy)
    }

    /// Checks whether taking the vote from `node` would be blocked. Returns the reason if it is one that only an operator can resolve.
    fn blocks_loss(&self, view: &View<'_>, node: NodeId) -> Option<Wait> {
        if !self.has_answered(view, node) {
            return self.has_majority(view, view.records.membership().voters()).err();
        }
        let alone = self.pending(view).find(|pending| pending.node == node && pending.wait.is_blocked());
        alone.map(|pending| pending.wait).or_else(|| self.lacks_after_losses(view, node))
    }

    /// Lists the pending changes. The time passed is arbitrary, because it only affects when a session is closed.
    fn pending(&self, view: &View<'_>) -> impl Iterator<Item = Pending> {
        self.plan(MonotonicTime(0), view).pending.into_iter()
    }
}

/// Whether the command leaves the cluster with one voter fewer. Cancelling a promotion that has not happened yet does not count.
fn takes_a_vote(records: &MemberRecords, next: &MemberRecords, command: &MemberCommand) -> bool {
    records.wants_vote(command.node()) && !next.wants_vote(command.node()) && !records.is_taken_back_by(command)
}
