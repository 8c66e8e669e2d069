//! The leader's membership reconciler, and what Raft does with its steps.
//!
//! As in the product, a step is decided on the applied state, and only if the log has no later membership. A leader that dies after a step
//! leaves the rest to the next one.

use std::collections::BTreeMap;
use std::sync::Arc;

use holdfast_inventory::membership_reconciler::{MembershipPlan, MembershipReconciler, Objection, Peer, Step, View};
use holdfast_inventory::{Command, MemberCommand, MemberRecords, Membership, Millis, NodeId, Stay, codec};

use super::World;
use super::consensus::place;
use super::log::Slot;
use super::plan::Policy;
use super::tally::{Fault, Seen};

impl World {
    /// The leader's membership reconciler takes its next step, if there is one. Now and then the leader dies right after it.
    pub(super) fn tend(&mut self) {
        let Some(leader) = self.acting_leader().filter(|&leader| self.may_tend(leader)) else { return };
        let (records, peers) = (Arc::clone(self.nodes[leader].inventory.member_records()), self.peers(leader, None));
        let node = &mut self.nodes[leader];
        let now = node.moment(self.now);
        let wise = node.membership_reconciler.look(now, &View { leader: node.id, records: &records, peers: &peers }).step;
        let Some(step) = self.hasty_step(&records).or(wise) else { return };
        self.trace.note(self.now, || format!("the steward of node {}: {step}", leader + 1));
        self.take(leader, step);
        if !self.is_healed && self.plan.faults.contains(&Fault::Crash) && self.random.chance(150) {
            self.tally.fired(Fault::CrashInChange);
            self.crash(leader);
        }
    }

    /// Whether a leader has applied what the leaders before it have committed, and the membership that it counts by.
    pub(super) fn may_tend(&self, leader: usize) -> bool {
        let state = &self.nodes[leader].inventory;
        self.log.is_caught_up(state.last_index()) && self.log.membership() == state.member_records().membership()
    }

    /// What a leader's membership reconciler would do if these were the member records.
    pub(super) fn plan_of(&self, leader: usize, records: &MemberRecords) -> MembershipPlan {
        let node = &self.nodes[leader];
        node.membership_reconciler.plan(node.moment(self.now), &View { leader: node.id, records, peers: &self.peers(leader, None) })
    }

    /// What a leader says to a command before it logs it.
    pub(super) fn vet(&self, leader: usize, command: &MemberCommand, no_spare: bool) -> Result<(), Objection> {
        let node = &self.nodes[leader];
        let view = View { leader: node.id, records: node.inventory.member_records(), peers: &self.peers(leader, Some(command)) };
        node.membership_reconciler.vet(&view, command, no_spare)
    }

    /// The members as a leader knows them from their reports. The history of orders is left out: each member that is asked has it.
    fn peers(&self, leader: usize, command: Option<&MemberCommand>) -> BTreeMap<NodeId, Peer> {
        let own = &self.nodes[leader];
        let history = MembershipReconciler::needs_history(own.inventory.member_records(), command).then_some(100);
        let peer = |node: &NodeId| {
            let heard = own.heard.get(node).map(|(at, applied)| (self.log.appended().0 - applied.0, self.now.since(*at)));
            let heard = if *node == own.id { Some((0, Millis(0))) } else { heard };
            let session = own.inventory.session_of(*node).filter(|session| session.open);
            let peer = Peer {
                behind: heard.map_or(u64::MAX, |(behind, _)| behind),
                silent: heard.map(|(_, silent)| silent),
                history: heard.and(history),
                session: session.map(|session| session.id),
                has_units: session.is_some_and(holdfast_inventory::Session::has_units),
            };
            (*node, peer)
        };
        self.log.membership().members.iter().map(peer).collect()
    }

    /// The state must make even a hasty leader safe, which drops a member that still has its session.
    fn hasty_step(&mut self, records: &MemberRecords) -> Option<Step> {
        if self.is_healed || self.plan.policy == Policy::Product || records.membership().is_joint() {
            return None;
        }
        let membership = records.membership();
        let mut leaving = records.iter().filter(|record| record.stay == Stay::Leaving).map(|record| record.node);
        let node = leaving.find(|node| membership.has(*node) && !membership.votes(*node)).filter(|_| self.random.chance(500))?;
        if self.head.session_of(node).is_some_and(|session| session.open) {
            self.tally.saw(Seen::DroppedInSession);
        }
        Some(Step::Drop(node))
    }

    fn take(&mut self, leader: usize, step: Step) {
        let Membership { mut members, mut voters } = self.log.membership().clone();
        match step {
            Step::AddLearner(node) => {
                members.push(node);
                members.sort_unstable();
            }
            Step::SetVoters(next) => {
                self.roster.joint_in = self.log.term;
                voters.push(next);
            }
            Step::EndJoint => {
                if self.roster.joint_in != self.log.term {
                    self.tally.saw(Seen::JointInherited);
                }
                voters.drain(..voters.len() - 1);
            }
            Step::Drop(node) => members.retain(|member| *member != node),
            Step::CloseSession(session) => {
                self.append(leader, &codec::encode(&Command::CloseSession { session }));
                return;
            }
            Step::Replace { by, .. } => {
                self.append(leader, &codec::encode(&Command::Member(MemberCommand::Arrived { node: by })));
                return;
            }
            Step::HandOver(to) => return self.hand_over(leader, to),
        }
        self.append_slot(Slot::Members(Membership { members, voters }));
    }

    /// The operator lets another voter lead.
    pub(super) fn transfer(&mut self, leader: usize) {
        let (node, peers) = (&self.nodes[leader], self.peers(leader, None));
        let records = node.inventory.member_records();
        let next = node.membership_reconciler.next_leader(&View { leader: node.id, records, peers: &peers }, records.membership().voters());
        if let Some(next) = next {
            self.hand_over(leader, next);
        }
    }

    /// The leader stops, and the other one takes over with its whole log. If it can't, the voters elect a leader when their time is up.
    fn hand_over(&mut self, leader: usize, to: NodeId) {
        let to = place(to);
        if self.are_linked(leader, to) && self.has_majority(to) {
            self.tally.saw(Seen::HandedOver);
            self.crown(to, self.log.uncommitted());
        } else {
            self.tally.saw(Seen::HandOverLost);
            self.log.leader = None;
        }
    }
}
