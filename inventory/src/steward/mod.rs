//! The leader's steward: makes the membership of Raft follow the [`MemberRecords`](crate::MemberRecords), one step at a time. Sans-IO.
//!
//! [`Steward::look`] compares what is wanted with what is, and returns the next step and what the other changes wait for. It keeps nothing that
//! a new leader lacks, so the next leader completes a change whose leader died.
//!
//! Safety: `apply` admits one change of votes at a time, and removals besides. Before the steward changes votes, it checks three things, because Raft checks none of
//! them, and counts a new set of voters from the moment it is logged:
//!
//! * A majority of the old and one of the new voters answered within the leader's lease and are nearly level with its log. Otherwise nothing
//!   might ever commit again.
//! * A majority of the new voters has all history, and is nearly level with the log: a member that is far behind does not know yet what it
//!   lacks. Finished orders are in the order log only, which Raft does not replicate: three quick replacements would lose them.
//! * The leader keeps its vote, or hands the leadership over first. A leader without a vote would go on leading, and nobody could replace it
//!   in order.
//!
//! Every refusal and every wait that does not end by itself names a [`WayOut`]. It works whichever members are lost, as long as a majority of
//! the voters is left.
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

use crate::planted::{self, Planted};
use crate::{MemberRecord, Moment, NodeId, SessionId, Standing, Stay};

/// The next step towards the wanted membership.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Send the log to this node. It does not vote.
    AddLearner(NodeId),
    /// Change the voters to these. Until [`Step::EndJoint`] the old ones decide too.
    SetVoters(Vec<NodeId>),
    /// Let only the newer set of voters decide.
    EndJoint,
    /// `by` has the log, and takes the place of `old`, which leaves. Neither has a vote.
    Replace {
        /// The member that leaves.
        old: NodeId,
        /// The member that takes its place.
        by: NodeId,
    },
    /// Close the session of a member that shall not sell. The member does not close it itself: it finishes its orders and returns its units.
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

/// What to do, and what has to wait.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    /// The next step; none if there is nothing to do now.
    pub step: Option<Step>,
    /// The changes that are not complete, each with what it waits for.
    pub pending: Vec<Pending>,
}

impl Plan {
    /// Takes `step`, unless another one comes first.
    fn take(&mut self, node: NodeId, change: Change, step: Step) {
        self.step.get_or_insert(step);
        self.wait(node, change, Wait::Turn);
    }

    fn wait(&mut self, node: NodeId, change: Change, wait: Wait) {
        self.pending.push(Pending { node, change, wait });
    }
}

/// The steward. Every node has one; only the leader's acts.
#[derive(Debug)]
pub struct Steward {
    config: StewardConfig,
    /// Since when this leader has seen that a member shall not sell.
    unwanted: BTreeMap<NodeId, Moment>,
}

impl Steward {
    /// A steward that has seen nothing yet.
    pub fn new(config: StewardConfig) -> Self {
        Self { config, unwanted: BTreeMap::new() }
    }

    /// What to do now. The view must be of a state that has applied the current membership. Call it again when the step is done or has failed.
    pub fn look(&mut self, now: Moment, view: &View<'_>) -> Plan {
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

    /// Like [`Steward::look`] for member records that are not applied yet, to find out whether a change could be completed.
    pub fn plan(&self, now: Moment, view: &View<'_>) -> Plan {
        let mut plan = Plan::default();
        if view.records.membership().is_joint() && !planted::is(Planted::StayJoint) {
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

    fn arrive(&self, view: &View<'_>, record: &MemberRecord, plan: &mut Plan) {
        match view.records.standing(record.node) {
            Some(Standing::Joining) => plan.take(record.node, Change::Join, Step::AddLearner(record.node)),
            // A change of its vote says more.
            Some(Standing::Member) if view.records.wants_vote(record.node) == view.records.membership().votes(record.node) => {
                // A voter takes a place together with the vote. An old member that is giving up its vote does that first.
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
    fn leave(&self, now: Moment, view: &View<'_>, record: &MemberRecord, plan: &mut Plan) {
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
            // While it votes, the change of its vote says what it waits for.
            None if !is_leaving || membership.votes(node) => {}
            // It was elected while it lost its vote. If it dropped itself, nobody would lead until the voters noticed.
            None if node == view.leader => self.hand_over(view, (node, change), membership.voters(), plan),
            None => plan.take(node, change, Step::Drop(node)),
        }
    }
}
