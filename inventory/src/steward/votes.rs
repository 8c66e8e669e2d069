//! Changes of votes.

use super::{Change, Plan, Step, Steward, View, Wait};
use crate::{NodeId, Stay};

/// All history.
const WHOLE: u8 = 100;

impl Steward {
    /// Changes the vote of the first member that can have it changed. After a replacement was taken back halfway, two votes are not as wanted,
    /// and the member of one may be dead.
    pub(super) fn change_votes(&self, view: &View<'_>, plan: &mut Plan) {
        let records = view.records;
        for node in records.iter().map(|record| record.node) {
            let (wants, has) = (records.wants_vote(node), records.membership().votes(node));
            if wants == has {
                continue;
            }
            let change = if wants { Change::Promote } else { loss_of_vote(view, node) };
            let mut voters = records.voters_with(node);
            if wants && !voters.contains(&view.leader) && records.membership().votes(view.leader) {
                // The leader is replaced. It leaves once the new voter can lead, which may be the only one. A leader that has lost its
                // vote already hands over first.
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

    /// A majority may need a silent member only until that has lost its vote, or is replaced. What this waits for is the cause then.
    ///
    /// A member that is being replaced is no cause itself: to remove it, the operator would have to take the replacement back.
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

    /// A leader that is not among the newer voters hands over first: it may have been elected by both sets.
    pub(super) fn end_joint(&self, view: &View<'_>, plan: &mut Plan) {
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

    /// What the voters would lack, for a decision without an operator's help, once every member that shall lose its vote has lost it. Each of
    /// several losses may be possible by itself, and all together not.
    pub(super) fn lacks_after_losses(&self, view: &View<'_>, node: NodeId) -> Option<Wait> {
        let voters = view.records.membership().voters().iter().copied();
        let remaining: Vec<NodeId> = voters.filter(|voter| view.records.wants_vote(*voter)).collect();
        self.may_vote(view, node, &remaining).err().filter(Wait::is_blocked)
    }

    pub(super) fn hand_over(&self, view: &View<'_>, (node, change): (NodeId, Change), among: &[NodeId], plan: &mut Plan) {
        match self.next_leader(view, among) {
            Some(next) => plan.take(node, change, Step::HandOver(next)),
            None => plan.wait(node, change, Wait::NextLeader),
        }
    }

    /// The voter among these that can take the leadership over best: it has just answered and has the most of the log. Those that shall sell
    /// come first.
    pub fn next_leader(&self, view: &View<'_>, among: &[NodeId]) -> Option<NodeId> {
        let votes = |node: &NodeId| view.records.membership().voters.iter().all(|voters| voters.contains(node));
        let can_lead = |node: &NodeId| {
            let peer = view.peer(*node);
            *node != view.leader && votes(node) && peer.behind <= self.config.level && self.has_answered(view, *node)
        };
        among.iter().copied().filter(can_lead).min_by_key(|node| (!view.records.may_sell(*node), view.peer(*node).behind, *node))
    }

    /// Whether the votes may change to `voters`, for the sake of `node`.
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
        // A member that is far behind may get a snapshot, and records only then which history it lacks.
        let percent = |node: NodeId| view.peer(node).history.filter(|_| self.is_near(view, node).is_ok());
        let lacking: Vec<NodeId> = voters.iter().copied().filter(|voter| percent(*voter) != Some(WHOLE)).collect();
        if is_majority(voters.len() - lacking.len(), voters) {
            return Ok(());
        }
        // What no other member has counts as lost only when the silent ones shall go. So the wait is for one of those that stay.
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

    /// Whether a member answers and is nearly level with the log.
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

/// A member that is being replaced still has the wish for a vote.
fn loss_of_vote(view: &View<'_>, node: NodeId) -> Change {
    if view.records.get(node).is_some_and(|record| record.vote || record.stay != Stay::Here) { Change::Leave } else { Change::Demote }
}

fn is_majority(count: usize, of: &[NodeId]) -> bool {
    2 * count > of.len()
}
