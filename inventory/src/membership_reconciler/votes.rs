//! The membership reconciler's changes of the set of voters, and the conditions under which they are safe.

use super::{Change, MembershipPlan, MembershipReconciler, Step, View, Wait};
use crate::{NodeId, Stay};

/// The percentage that means that a member has all history.
const WHOLE: u8 = 100;

impl MembershipReconciler {
    /// Changes the vote of the first member for which that is possible. There may be several candidates: after a replacement was
    /// reverted halfway, two votes differ from their records, and one of those members may be dead.
    pub(super) fn change_votes(&self, view: &View<'_>, plan: &mut MembershipPlan) {
        let records = view.records;
        for node in records.iter().map(|record| record.node) {
            let (wants, has) = (records.wants_vote(node), records.membership().votes(node));
            if wants == has {
                continue;
            }
            let change = if wants { Change::Promote } else { loss_of_vote(view, node) };
            let mut voters = records.voters_with(node);
            if wants && !voters.contains(&view.leader) && records.membership().votes(view.leader) {
                // The leader itself is being replaced. It keeps its vote until the new voter, which may be the only other one, can
                // lead. A leader that has already lost its vote transfers the leadership first.
                voters.push(view.leader);
                voters.sort_unstable();
            }
            match self.may_vote(view, node, &voters) {
                Err(wait) => plan.wait(node, change, self.cause_of(view, wait)),
                Ok(()) if voters.contains(&view.leader) => plan.take(node, change, Step::SetVoters(voters)),
                Ok(()) => self.hand_over(view, (node, change), &voters, plan),
            }
        }
    }

    /// Finds the root cause if a change waits for a majority because of a silent member. That member may itself be about to lose its vote
    /// or be replaced, after which the majority no longer needs it. The root cause is then whatever that demotion or replacement waits for.
    ///
    /// A member that is being replaced is never reported as the cause: to remove it, the operator would have to revert the replacement.
    fn cause_of(&self, view: &View<'_>, wait: Wait) -> Wait {
        let Wait::Majority { node, .. } = wait else { return wait };
        let changing = if view.records.wants_vote(node) { view.records.successor(node) } else { Some(node) };
        let cause = changing.and_then(|node| self.may_vote(view, node, &view.records.voters_with(node)).err());
        match (cause, view.records.successor(node)) {
            (Some(cause), _) if cause.is_blocked() => cause,
            (Some(Wait::Silent { silent }), Some(successor)) => Wait::Majority { node: successor, silent },
            (_, Some(_)) => Wait::Turn,
            (_, None) => wait,
        }
    }

    /// Ends joint consensus. During it, an old voter may have been elected that is not among the new voters. Such a leader transfers the
    /// leadership first.
    pub(super) fn end_joint(&self, view: &View<'_>, plan: &mut MembershipPlan) {
        let membership = view.records.membership();
        let is_changing = |node: &NodeId| !membership.voters.iter().all(|voters| voters.contains(node));
        let mut changing: Vec<NodeId> = membership.voters.iter().flatten().copied().filter(is_changing).collect();
        if changing.is_empty() {
            changing.push(view.leader);
        }
        for node in changing {
            let change = if membership.votes(node) { Change::Promote } else { loss_of_vote(view, node) };
            if membership.votes(view.leader) {
                plan.take(node, change, Step::EndJoint);
            } else {
                self.hand_over(view, (node, change), membership.voters(), plan);
            }
        }
    }

    /// Checks the voters that remain after all pending demotions and removals, and returns any wait that only an operator could end.
    /// Each of several losses may be safe by itself while all together are not.
    pub(super) fn lacks_after_losses(&self, view: &View<'_>, node: NodeId) -> Option<Wait> {
        let voters = view.records.membership().voters().iter().copied();
        let remaining: Vec<NodeId> = voters.filter(|voter| view.records.wants_vote(*voter)).collect();
        self.may_vote(view, node, &remaining).err().filter(Wait::is_blocked)
    }

    pub(super) fn hand_over(&self, view: &View<'_>, (node, change): (NodeId, Change), among: &[NodeId], plan: &mut MembershipPlan) {
        match self.next_leader(view, among) {
            Some(next) => plan.take(node, change, Step::HandOver(next)),
            None => plan.wait(node, change, Wait::NextLeader),
        }
    }

    /// Picks the best successor for the leader from `among`: a voter that has responded recently and has the most of the log. Voters
    /// that may sell are preferred.
    pub fn next_leader(&self, view: &View<'_>, among: &[NodeId]) -> Option<NodeId> {
        let votes = |node: &NodeId| view.records.membership().voters.iter().all(|voters| voters.contains(node));
        let can_lead = |node: &NodeId| {
            let peer = view.peer(*node);
            *node != view.leader && votes(node) && peer.behind <= self.config.level && self.has_answered(view, *node)
        };
        among.iter().copied().filter(can_lead).min_by_key(|node| (!view.records.may_sell(*node), view.peer(*node).behind, *node))
    }

    /// Checks that the set of voters can safely change to `voters`, in order to promote or demote `node`.
    fn may_vote(&self, view: &View<'_>, node: NodeId, voters: &[NodeId]) -> Result<(), Wait> {
        if voters.contains(&node) {
            self.is_near(view, node)?;
        }
        for set in [view.records.membership().voters(), voters] {
            self.has_majority(view, set)?;
        }
        self.has_history(view, voters)
    }

    fn has_history(&self, view: &View<'_>, voters: &[NodeId]) -> Result<(), Wait> {
        // Ignore how much history a member reports if it lags far behind the log. It may be sent a snapshot, and learns only then which
        // history it lacks.
        let percent = |node: NodeId| view.peer(node).history.filter(|_| self.is_near(view, node).is_ok());
        let lacking: Vec<NodeId> = voters.iter().copied().filter(|voter| percent(*voter) != Some(WHOLE)).collect();
        if is_majority(voters.len() - lacking.len(), voters) {
            return Ok(());
        }
        // Choose the member to name to the operator. If no responding member has all history, name a silent member that is not being
        // removed: the cluster waits for the missing history until all silent members are being removed, and only then counts it as lost.
        let members = &view.records.membership().members;
        let has_source = members.iter().any(|member| percent(*member) == Some(WHOLE));
        let awaited = members.iter().find(|member| !has_source && !self.has_answered(view, **member) && !view.records.shall_go(**member));
        let named = awaited.or_else(|| lacking.iter().find(|voter| self.has_answered(view, **voter))).or(lacking.first());
        named.map_or(Ok(()), |&node| Err(Wait::History { node, percent: percent(node) }))
    }

    pub(super) fn has_majority(&self, view: &View<'_>, voters: &[NodeId]) -> Result<(), Wait> {
        let is_near = |node: &&NodeId| self.is_near(view, **node).is_ok();
        match voters.iter().find(|node| !is_near(node)) {
            Some(&node) if !is_majority(voters.iter().filter(is_near).count(), voters) => {
                Err(Wait::Majority { node, silent: view.peer(node).silent.filter(|_| !self.has_answered(view, node)) })
            }
            _ => Ok(()),
        }
    }

    /// Checks that a member responds and has nearly caught up with the log.
    pub(super) fn is_near(&self, view: &View<'_>, node: NodeId) -> Result<(), Wait> {
        let peer = view.peer(node);
        if !self.has_answered(view, node) {
            return Err(Wait::Silent { silent: peer.silent });
        }
        if peer.behind > self.config.near { Err(Wait::Behind { entries: peer.behind }) } else { Ok(()) }
    }

    pub(super) fn has_answered(&self, view: &View<'_>, node: NodeId) -> bool {
        node == view.leader || view.peer(node).silent.is_some_and(|silent| silent <= self.config.lease)
    }
}

/// Classifies the loss of a vote as a removal or a demotion. A member that is being replaced still has `vote` set, and counts as a
/// removal.
fn loss_of_vote(view: &View<'_>, node: NodeId) -> Change {
    if view.records.get(node).is_some_and(|record| record.vote || record.stay != Stay::Here) { Change::Leave } else { Change::Demote }
}

fn is_majority(count: usize, of: &[NodeId]) -> bool {
    2 * count > of.len()
}
