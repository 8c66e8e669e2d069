//! The leader's membership reconciler: makes the Raft membership follow the [`MemberRecords`](crate::MemberRecords), one step at a time.
//! Sans-IO.
//!
//! [`MembershipReconciler::look`] compares the desired membership with the actual one, and returns the next step and what the other changes
//! wait for. The membership reconciler keeps no state that a new leader would need, so the next leader completes a change whose leader
//! died.
//!
//! Safety: `apply` admits one change of votes at a time, plus removals. Raft uses a new set of voters from the moment it is logged, and
//! does not check whether that is safe. So the membership reconciler checks three things before it changes votes:
//!
//! * A majority of the old voters and a majority of the new voters have responded within the leader's lease, and have nearly caught up
//!   with its log. Otherwise nothing might ever commit again.
//! * A majority of the new voters has all history, and has nearly caught up with the log: a member that lags far does not know yet
//!   which history it lacks. Finished orders are only in the order log, which Raft does not replicate, so three quick replacements
//!   would lose them.
//! * The leader keeps its vote, or transfers the leadership first. A leader without a vote would go on leading, with no orderly way to
//!   replace it.
//!
//! Every refusal, and every wait that does not end by itself, names a [`WayOut`] for the operator. That advice works whichever members
//! are lost, as long as a majority of the voters is left.
//!
//! A joint membership, in which old and new voters decide together, is ended before anything else.
//!
//! | file | holds |
//! |---|---|
//! | `view` | what the leader knows of the members |
//! | `votes` | changes of votes, and their conditions |
//! | `pending` | what a change waits for, as the operator reads it |
//! | `objection` | which commands the leader refuses before it logs them |
//! | `way_out` | what the operator can do about a refusal or a wait |

mod objection;
mod pending;
mod view;
mod votes;
mod way_out;
#[cfg(test)]
mod way_out_tests;

pub use objection::*;
pub use pending::*;
pub use view::*;
pub use way_out::*;

use std::collections::BTreeMap;
use std::fmt;

use crate::planted::planted;
use crate::{MemberRecord, MonotonicTime, NodeId, SessionId, Standing, Stay};

/// The next step towards the wanted membership.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Send the log to this node. It does not vote.
    AddLearner(NodeId),
    /// Change the set of voters to these nodes. This starts joint consensus: until [`Step::EndJoint`], the old voters decide too.
    SetVoters(Vec<NodeId>),
    /// End joint consensus, so that only the newer set of voters decides.
    EndJoint,
    /// The learner `by` has caught up with the log and replaces the learner `old`, which leaves.
    Replace {
        /// The member that leaves.
        old: NodeId,
        /// The member that takes its place.
        by: NodeId,
    },
    /// Close the session of a member that should stop selling. The member does not close the session itself: it only finishes its
    /// orders and returns its units.
    CloseSession(SessionId),
    /// Stop sending the log to this node, which has no vote.
    Drop(NodeId),
    /// Hand the leadership to this voter, which completes the change.
    HandOver(NodeId),
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AddLearner(node) => write!(f, "node {node} is a member and gets the log"),
            Self::SetVoters(voters) => {
                let voters: Vec<String> = voters.iter().map(ToString::to_string).collect();
                write!(f, "the voters change to nodes {}", voters.join(", "))
            }
            Self::EndJoint => f.write_str("only the new voters decide from here on"),
            Self::Replace { old, by } => write!(f, "node {by} has the log and takes the place of node {old}, which leaves"),
            Self::CloseSession(session) => write!(f, "session {session} is closed: its node shall not sell"),
            Self::Drop(node) => write!(f, "node {node} is no member any more"),
            Self::HandOver(node) => write!(f, "node {node} takes the leadership over"),
        }
    }
}

/// The membership reconciler's decision: the next step, and the changes that have to wait.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MembershipPlan {
    /// The next step; none if there is nothing to do now.
    pub step: Option<Step>,
    /// The changes that are not complete, each with what it waits for.
    pub pending: Vec<Pending>,
}

impl MembershipPlan {
    /// Makes `step` the next step unless one is already chosen, and lists the change as pending.
    fn take(&mut self, node: NodeId, change: Change, step: Step) {
        self.step.get_or_insert(step);
        self.wait(node, change, Wait::Turn);
    }

    fn wait(&mut self, node: NodeId, change: Change, wait: Wait) {
        self.pending.push(Pending { node, change, wait });
    }
}

/// Drives membership changes. Every node has a membership reconciler, but only the leader's does anything.
#[derive(Debug)]
pub struct MembershipReconciler {
    config: MembershipReconcilerConfig,
    /// For each drained or leaving member, when this leader first saw that it should stop selling.
    unwanted: BTreeMap<NodeId, MonotonicTime>,
}

impl MembershipReconciler {
    /// A membership reconciler that has seen nothing yet.
    pub fn new(config: MembershipReconcilerConfig) -> Self {
        Self { config, unwanted: BTreeMap::new() }
    }

    /// Returns the next step and the pending changes. `view` must come from a state that has applied the current membership. Call this
    /// again when the step has completed or failed.
    pub fn look(&mut self, now: MonotonicTime, view: &View<'_>) -> MembershipPlan {
        let unwanted = |record: &&MemberRecord| record.stay == Stay::Leaving || (record.stay == Stay::Here && record.drained);
        let unwanted: BTreeMap<_, _> = view
            .records
            .iter()
            .filter(unwanted)
            .map(|record| (record.node, self.unwanted.get(&record.node).copied().unwrap_or(now)))
            .collect();
        self.unwanted = unwanted;
        self.plan(now, view)
    }

    /// Like [`MembershipReconciler::look`] for member records that are not applied yet, to find out whether a change could be completed.
    pub fn plan(&self, now: MonotonicTime, view: &View<'_>) -> MembershipPlan {
        let mut plan = MembershipPlan::default();
        let is_joint = view.records.membership().is_joint();
        planted!(StayJoint => let is_joint = false);
        if is_joint {
            self.end_joint(view, &mut plan);
            return plan;
        }
        for record in view.records.iter() {
            self.arrive(view, record, &mut plan);
        }
        self.change_votes(view, &mut plan);
        for record in view.records.iter() {
            self.leave(now, view, record, &mut plan);
        }
        plan
    }

    fn arrive(&self, view: &View<'_>, record: &MemberRecord, plan: &mut MembershipPlan) {
        match view.records.standing(record.node) {
            Some(Standing::Joining) => plan.take(record.node, Change::Join, Step::AddLearner(record.node)),
            // Report catching up only if the member's vote is not changing. Otherwise `change_votes` reports that change, which is more
            // informative.
            Some(Standing::Member) if view.records.wants_vote(record.node) == view.records.membership().votes(record.node) => {
                // Only learners are replaced here: a new voter replaces the old member when it gets the vote. An old member that is
                // being demoted completes that first.
                let is_learner = |old: &NodeId| !view.records.membership().votes(*old) && !view.records.wants_vote(*old);
                let stays = |old: &NodeId| view.records.get(*old).is_some_and(|old| old.stay == Stay::Here);
                let old = record.replaces.filter(|old| !record.vote && is_learner(old) && stays(old));
                match (self.is_near(view, record.node), old) {
                    (Ok(()), Some(old)) => plan.take(record.node, Change::Join, Step::Replace { old, by: record.node }),
                    (Err(wait @ Wait::Behind { .. }), _) | (Err(wait), Some(_)) => plan.wait(record.node, Change::Join, wait),
                    _ => {}
                }
            }
            _ => {}
        }
    }

    /// Ends the sessions of members that shall not sell, then drops those that shall leave.
    fn leave(&self, now: MonotonicTime, view: &View<'_>, record: &MemberRecord, plan: &mut MembershipPlan) {
        let membership = view.records.membership();
        let (node, is_leaving) = (record.node, record.stay != Stay::Here);
        let change = if is_leaving { Change::Leave } else { Change::Drain };
        if !membership.has(node) || !(is_leaving || record.drained) {
            return;
        }
        let (since, peer) = (self.unwanted.get(&node).copied().unwrap_or(now), view.peer(node));
        let has_time = if peer.has_units { self.config.drain } else { self.config.rest };
        match peer.session {
            Some(session) if now >= since.after(has_time) => plan.take(node, change, Step::CloseSession(session)),
            Some(_) => plan.wait(node, change, Wait::Orders),
            // While the member still votes, the change of its vote reports what it waits for.
            None if !is_leaving || membership.votes(node) => {}
            // The member to drop is the leader itself, which was elected while it was losing its vote. It transfers the leadership first:
            // if it dropped itself, nobody would lead until the voters noticed.
            None if node == view.leader => self.hand_over(view, (node, change), membership.voters(), plan),
            None => plan.take(node, change, Step::Drop(node)),
        }
    }
}
