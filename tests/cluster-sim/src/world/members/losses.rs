//! Machines that are lost for good at a step of a change of members.

use std::collections::BTreeSet;

use holdfast_inventory::{MemberRecords, NodeId, Stay};

use crate::acts::{Doom, Step, Victim};
use crate::trace;
use crate::world::undo::Undo;
use crate::world::{End, World};

impl World {
    /// Takes the machine that the operator's act dooms, once the change is at that step.
    pub(super) fn lose_a_machine(&mut self) {
        let Some(doom) = self.progress.wishes.borrow().doom else { return };
        if !self.is_at(doom) {
            return;
        }
        self.progress.wishes.borrow_mut().doom = None;
        let members = &self.member_records().membership().members;
        let victim = match doom.loss.victim {
            Victim::Subject => Some(doom.subject),
            Victim::Leader => self.cluster.leader(),
            Victim::Any(number) => members.get(number % members.len().max(1)).map(|node| node.0),
        };
        let Some(node) = victim.filter(|node| self.may_lose(*node, doom)) else { return };
        trace::log(format_args!("node {node} is lost for good at {:?}", doom.loss.step));
        self.kill(node, if doom.loss.is_silent { End::PowerCut } else { End::Killed });
        self.undo.retain(|(_, undo)| !matches!(undo, Undo::Start(other) if *other == node));
        self.out.insert(node);
        self.progress.wishes.borrow_mut().lost.insert(node);
        self.progress.count(doom.loss.step.name());
        match self.member_records().get(NodeId(node)).filter(|_| doom.is_new && node == doom.subject) {
            Some(record) if record.replaces.is_some() => self.progress.count("lost-replacement"),
            Some(_) => self.progress.count("lost-newcomer"),
            None => self.progress.count("lost-member"),
        }
    }

    fn is_at(&self, doom: Doom) -> bool {
        let (records, node) = (self.member_records(), NodeId(doom.subject));
        let Some(record) = records.get(node) else { return false };
        let membership = records.membership();
        match doom.loss.step {
            Step::Logged => doom.is_new || record.drained || record.stay != Stay::Here || records.vote_change().is_some(),
            Step::Serving => membership.has(node) && self.cluster.members[&doom.subject].running.borrow().is_some(),
            Step::Joint => membership.is_joint(),
            Step::Voted => !membership.is_joint() && membership.votes(node) != doom.goes,
        }
    }

    /// Whether a majority, a seller and all history are left without a node, whatever the leader decides before it notices the loss.
    fn may_lose(&self, node: u64, doom: Doom) -> bool {
        let mut lost: BTreeSet<NodeId> = self.progress.wishes.borrow().lost.iter().copied().map(NodeId).collect();
        lost.insert(NodeId(node));
        let records = self.member_records();
        let is_safe = |other: NodeId| !(lost.contains(&other) || doom.goes && other.0 == doom.subject);
        let has_history = |other: &NodeId| lost.contains(other) || !self.cluster.members[&other.0].has_gap.get();
        self.is_well(node)
            && self.progress.healed.get().is_none()
            && keeps_majority(records, &lost, NodeId(doom.subject), is_safe)
            && records.sellers().any(is_safe)
            && records.membership().members.iter().all(has_history)
    }
}

fn keeps_majority(records: &MemberRecords, lost: &BTreeSet<NodeId>, subject: NodeId, is_safe: impl Fn(NodeId) -> bool) -> bool {
    let sets = &records.membership().voters;
    let has_lost_successor = |node: NodeId| records.successor(node).is_some_and(|by| lost.contains(&by));
    let keeps_vote = |node: &NodeId| records.wants_vote(*node) && sets.iter().all(|voters| voters.contains(node));
    let sure = records.iter().map(|record| record.node).filter(|node| keeps_vote(node) && is_safe(*node) && !has_lost_successor(*node));
    let may_vote = |node: &NodeId| *node == subject || records.wants_vote(*node) || sets.iter().any(|voters| voters.contains(node));
    // A lost member and its lost successor have one vote between them.
    let dead = lost.iter().filter(|node| may_vote(node) && !has_lost_successor(**node));
    let is_majority = |voters: &Vec<NodeId>| 2 * voters.iter().filter(|voter| !lost.contains(voter)).count() > voters.len();
    sure.count() > dead.count() && sets.iter().all(is_majority)
}
