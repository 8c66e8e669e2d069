//! The task that carries out the membership reconciler's steps while this node leads.
//!
//! Each step writes one membership entry, and names the membership on which the step was decided. openraft refuses the entry if that
//! membership is no longer the latest, or if the old and the new membership have no majority in common.
//!
//! openraft's own method for changing voters is not used. It writes two entries, and the future that asked for the change writes the second
//! one. A leader that dies between the two would leave a joint membership (old and new voters together), and the rest of the change would
//! be forgotten.

use std::collections::BTreeMap;
use std::time::Duration;

use holdfast_inventory::membership_reconciler::{MembershipReconciler, Step};
use holdfast_inventory::{Command, MemberCommand, NodeId, codec};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{EntryPayload, Precondition};
use tokio::sync::watch;

use crate::adapter::types::{Membership, StoredMembership, to_state_membership};
use crate::members::Known;
use crate::node::weak_node::WeakNode;
use crate::{LeaderView, MemberError, PeerNode, RaftNode, limits};

/// Runs until the node stops.
pub(crate) async fn run(node: WeakNode, mut leader: watch::Receiver<LeaderView>, mut records: watch::Receiver<Known>) {
    loop {
        let led = *leader.borrow_and_update();
        if led.is_self {
            let Some(mut membership_reconciler) = node.upgrade().map(|node| node.membership_reconciler()) else { return };
            let (mut has_caught_up, mut last) = (false, None);
            while *leader.borrow() == led {
                let Some(node) = node.upgrade() else { return };
                has_caught_up = has_caught_up || node.has_caught_up().await;
                if has_caught_up {
                    node.tend(&mut membership_reconciler, &mut last).await;
                }
                // Release the handle before waiting. Otherwise this task would keep a dropped node alive.
                drop(node);
                tokio::select! {
                    Ok(()) = records.changed() => {}
                    () = tokio::time::sleep(Duration::from_millis(limits::RECONCILE_MEMBERSHIP_EVERY_MS)) => {}
                }
            }
        } else if leader.changed().await.is_err() {
            return;
        }
    }
}

impl RaftNode {
    /// Whether this leader has applied what the leaders before it have committed.
    pub(super) async fn has_caught_up(&self) -> bool {
        match self.read_index().await {
            Ok(index) => self.await_applied(index, Duration::from_millis(limits::STEP_MS)).await,
            Err(_) => false,
        }
    }

    /// Carries out the membership reconciler's next step, if there is one. `last` is the previous step, so that a retry is not logged
    /// again.
    async fn tend(&self, membership_reconciler: &mut MembershipReconciler, last: &mut Option<Step>) {
        if !self.may_serve() {
            return;
        }
        let records = self.current_records();
        let membership = self.0.consensus.metrics().borrow_watched().membership_config.clone();
        if to_state_membership(membership.membership()) != *records.membership() {
            // A newer membership is in the log but not applied yet.
            return;
        }
        let look = self.look(records).await;
        let plan = membership_reconciler.look(self.moment(), &look.view());
        if let Some(step) = plan.step.as_ref().filter(|step| Some(*step) != last.as_ref()) {
            tracing::info!("changing the members: {step}");
        }
        last.clone_from(&plan.step);
        if let Some(step) = plan.step {
            // After a timeout, the next round of the membership reconciler finds out whether the step took effect.
            let taken = tokio::time::timeout(Duration::from_millis(limits::STEP_MS), self.take(&step, &membership)).await;
            tracing::debug!(%step, done = matches!(taken, Ok(true)), "changing the members");
        }
    }

    async fn take(&self, step: &Step, now: &StoredMembership) -> bool {
        let (mut voters, members) = (now.membership().get_joint_config().clone(), now.membership().nodes());
        let mut members: BTreeMap<u64, PeerNode> = members.map(|(id, member)| (*id, member.clone())).collect();
        match step {
            Step::AddLearner(node) => members.extend(self.peer_node(*node).map(|member| (node.0, member))),
            Step::SetVoters(next) => voters.push(next.iter().map(|voter| voter.0).collect()),
            Step::EndJoint => drop(voters.drain(..voters.len().saturating_sub(1))),
            Step::Drop(node) => drop(members.remove(&node.0)),
            Step::CloseSession(session) => {
                return self.propose(codec::encode(&Command::CloseSession { session: *session }).into()).await.is_ok();
            }
            Step::Replace { by, .. } => {
                let arrived = Command::Member(MemberCommand::Arrived { node: *by });
                return self.propose(codec::encode(&arrived).into()).await.is_ok();
            }
            Step::HandOver(node) => {
                // The membership reconciler knows nothing about links and disks, so fall back to the best voter if its choice is unfit.
                return match self.hand_over(Some(*node)).await {
                    Err(MemberError::NoNextLeader { .. }) => self.hand_over(None).await.is_ok(),
                    handed => handed.is_ok(),
                };
            }
        }
        // Fails only if a voter is not a member, which the membership reconciler never proposes.
        let Ok(next) = Membership::new(voters, members) else { return false };
        let decided_on = Precondition::LastMembershipLogId { last_membership_log_id: *now.log_id() };
        let written = self.0.consensus.append_membership(next, EntryPayload::Blank, [decided_on]).await;
        written.inspect_err(|error| tracing::debug!(%error, "the membership was not changed")).is_ok()
    }

    /// A new member as Raft knows it.
    fn peer_node(&self, node: NodeId) -> Option<PeerNode> {
        let records = self.current_records();
        let record = records.get(node)?;
        let addresses = record.addresses.clone().unwrap_or_default();
        let [peer, api, admin] = [addresses.peer, addresses.api, addresses.admin].map(String::from);
        Some(PeerNode { peer, api, admin, disk: record.disk.0, weight: record.weight })
    }
}
