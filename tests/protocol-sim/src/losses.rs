//! Nodes that are lost for good at any step of a change, and an operator who gets the cluster out by its own advice alone.

use std::sync::Arc;

use holdfast_inventory::membership_reconciler::{Pending, WayOut};
use holdfast_inventory::{MemberCommand, MemberRecords, NodeId, RecordChange, Stay};

use super::World;
use super::consensus::place;
use super::node::Stage;
use super::tally::{Fault, Seen};

/// Most nodes that are lost while members change. One more may be lost at the end.
const MOST_LOST: usize = 3;
/// Most nodes that join to get the cluster out.
pub(super) const MOST_REPLACED: usize = 12;
/// No advice has more steps before it.
const MOST_DETOURS: usize = 8;

impl World {
    /// Now and then an entry about the members is the last that a node sees. Mostly that is the newest one.
    pub(super) fn lose_a_node(&mut self) {
        if self.is_healed || !self.plan.loses_nodes || self.lost.len() >= MOST_LOST || !self.random.chance(120) {
            return;
        }
        let at = if self.random.chance(500) { self.nodes.len() - 1 } else { self.random.place(self.nodes.len()) };
        if self.can_miss(at) {
            self.tally.fired(Fault::LostInChange);
            let (records, node) = (self.head.member_records(), self.nodes[at].id);
            if records.get(node).is_some_and(|record| record.replaces.is_some()) {
                self.tally.saw(Seen::ReplacementLost);
            }
            self.lose(at);
        }
    }

    pub(super) fn lose(&mut self, at: usize) {
        self.trace.note(self.now, || format!("node {} never comes back", at + 1));
        self.lost.push(at);
        self.crash(at);
    }

    /// Whether the voters have a majority without a node that is still there.
    pub(super) fn can_miss(&self, at: usize) -> bool {
        self.nodes[at].stage != Stage::Removed && !self.lost.contains(&at) && self.has_majority_without(Some(at))
    }

    fn has_majority_without(&self, at: Option<usize>) -> bool {
        let is_left = |voter: &&NodeId| Some(place(**voter)) != at && !self.lost.contains(&place(**voter));
        let memberships = (0..=self.log.uncommitted()).map(|uncommitted| self.log.membership_with(uncommitted));
        memberships.flat_map(|membership| &membership.voters).all(|voters| voters.iter().filter(is_left).count() * 2 > voters.len())
    }

    /// Takes the next step towards a cluster that sells and has no lost member.
    ///
    /// A lost node is started after all if the voters changed in the moment when it died, and have no majority without it: no command helps then.
    pub(super) fn follow_advice(&mut self) {
        if !self.has_majority_without(None) {
            let voters = [self.log.membership(), self.log.membership_with(0)].map(|membership| membership.voters.concat()).concat();
            let Some(needed) = self.lost.iter().position(|at| voters.contains(&self.nodes[*at].id)) else { return };
            let at = self.lost.remove(needed);
            self.trace.note(self.now, || format!("node {} is needed and comes back", at + 1));
            return self.start(at);
        }
        let Some(leader) = self.acting_leader().filter(|leader| self.may_tend(*leader)) else { return };
        let records = Arc::clone(self.nodes[leader].inventory.member_records());
        let Some(mut way) = self.next_goal(leader, &records) else { return };
        let mut no_spare = false;
        for _ in 0..MOST_DETOURS {
            let Some(command) = self.command_for(way, &records) else { return };
            match self.vet(leader, &command, no_spare) {
                Ok(()) => return self.carry_on(leader, command),
                Err(objection) => {
                    self.trace.note(self.now, || format!("the operator wants to {way}, and reads: {objection}"));
                    match objection.way_out() {
                        WayOut::Insist => no_spare = true,
                        first => {
                            self.tally.saw(Seen::AdviceFollowed);
                            way = first;
                        }
                    }
                }
            }
        }
    }

    fn next_goal(&mut self, leader: usize, records: &MemberRecords) -> Option<WayOut> {
        let is_lost = |node: NodeId| self.lost.contains(&place(node));
        let is_left_to_do = |node: &NodeId| is_lost(*node) && records.successor(*node).is_none_or(is_lost);
        let lost: Vec<NodeId> =
            records.iter().filter(|record| record.stay == Stay::Here).map(|record| record.node).filter(is_left_to_do).collect();
        // A replacement of a lost member may wait for another lost one.
        let is_for_lost = |way: &WayOut| match way {
            WayOut::Remove(node) => is_lost(*node),
            WayOut::AddVoter => !records.iter().any(|record| records.wants_vote(record.node)),
            _ => false,
        };
        let listed = self.plan_of(leader, records).pending.iter().map(Pending::way_out).find(is_for_lost);
        match self.random.pick(&lost) {
            Some(node) => Some(if self.random.chance(300) { WayOut::Replace(node) } else { WayOut::Remove(node) }),
            None => listed.or(self.present().is_empty().then_some(WayOut::AddSeller)),
        }
    }

    fn command_for(&mut self, way: WayOut, records: &MemberRecords) -> Option<MemberCommand> {
        let ask = |node, change| Some(MemberCommand::Set { node, change });
        match way {
            WayOut::Wait | WayOut::Insist | WayOut::AskOtherwise => None,
            WayOut::Remove(node) => Some(MemberCommand::Remove { node }),
            WayOut::Demote(node) => ask(node, RecordChange::Vote(false)),
            WayOut::Promote(node) => ask(node, RecordChange::Vote(true)),
            WayOut::Replace(node) => self.newcomer(false, Some(node)),
            WayOut::AddVoter => self.newcomer(true, None),
            WayOut::AddSeller => {
                let is_there = |node| !self.lost.contains(&place(node)) && !records.shall_go(node);
                match records.iter().find(|record| record.drained && is_there(record.node)) {
                    Some(record) => ask(record.node, RecordChange::Drained(false)),
                    None => self.newcomer(false, None),
                }
            }
        }
    }

    fn carry_on(&mut self, leader: usize, command: MemberCommand) {
        if matches!(command, MemberCommand::Remove { node } if self.lost.contains(&place(node))) {
            self.tally.saw(Seen::DeadRemoved);
        }
        self.change_member(leader, command);
    }
}
