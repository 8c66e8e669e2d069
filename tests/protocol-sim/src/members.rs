//! Nodes that join, change and leave: what operators ask of the leader, and what becomes of the processes.

use std::sync::Arc;

use holdfast_inventory::membership_reconciler::Objection;
use holdfast_inventory::{
    Addresses, Admission, Applied, Command, CommandOutcome, DiskId, MemberCommand, MemberRecord, MemberRecords, MonotonicTime, NodeId,
    RecordChange, Standing, Stay, codec,
};

use super::World;
use super::bus::Message;
use super::clock::Clock;
use super::consensus::place;
use super::founding::clock_speed;
use super::log::Slot;
use super::losses::MOST_REPLACED;
use super::node::{Node, Stage};
use super::tally::{MemberAction, Seen};
use super::world::Event;

/// Most nodes that join in one run.
pub(super) const MOST_JOINED: usize = 5;

impl World {
    /// An operator asks the leader for a change of members.
    pub(super) fn change_members(&mut self) {
        if self.is_healed {
            return;
        }
        let pause = self.random.between(1, self.plan.act_every.0 * 2_000);
        self.at(MonotonicTime(self.now.0 + pause), Event::Change);
        let Some(act) = self.random.pick(&self.plan.acts) else { return };
        let Some(leader) = self.acting_leader() else { return };
        if act == MemberAction::Transfer {
            self.tally.asked(act);
            return self.transfer(leader);
        }
        let Some(command) = self.member_command(act, leader) else { return };
        self.tally.asked(act);
        let insists = self.random.chance(500);
        match self.vet(leader, &command, insists) {
            Err(Objection::NoSpare { .. } | Objection::Blocked(_)) => return self.tally.saw(Seen::Hopeless),
            // A leader that has not applied all entries lets these objections pass.
            Ok(()) | Err(Objection::Refused(_) | Objection::Busy(_) | Objection::LastSeller { .. }) => {}
        }
        self.change_member(leader, command);
    }

    /// The rightful leader, if it knows that it leads and does not stand still.
    pub(super) fn acting_leader(&self) -> Option<usize> {
        self.log.leader.filter(|&leader| self.leads(leader) && self.nodes[leader].is_running(self.now))
    }

    /// Sends a command about a member to the leader. Like any proposal it may be lost with its leader, or be replayed much later.
    pub(super) fn change_member(&mut self, leader: usize, command: MemberCommand) {
        self.trace.note(self.now, || format!("an operator asks node {}: {command:?}", leader + 1));
        let command = self.signed(Command::Member(command));
        self.send(leader, leader, Message::Propose(codec::encode(&command).into()));
    }

    fn member_command(&mut self, act: MemberAction, leader: usize) -> Option<MemberCommand> {
        let records = Arc::clone(self.nodes[leader].inventory.member_records());
        let those = |is: &dyn Fn(&MemberRecord) -> bool| -> Vec<NodeId> {
            records.iter().filter(|record| record.stay == Stay::Here && is(record)).map(|record| record.node).collect()
        };
        let (among, change) = match act {
            MemberAction::Join | MemberAction::Replace if self.nodes.len() >= self.plan.nodes + MOST_JOINED => return None,
            MemberAction::Join => return Some(self.admission(None)),
            MemberAction::Replace => {
                let (dead, all) = (those(&|record| !self.nodes[place(record.node)].is_up), those(&|_| true));
                let old = self.random.pick(if dead.is_empty() { &all } else { &dead })?;
                return Some(self.admission(Some(old)));
            }
            MemberAction::Remove => {
                let node = self.random.pick(&those(&|_| true))?;
                return Some(MemberCommand::Remove { node });
            }
            MemberAction::Promote => (those(&|record| !record.vote), RecordChange::Vote(true)),
            MemberAction::Demote => (those(&|record| record.vote), RecordChange::Vote(false)),
            MemberAction::DrainNode => (those(&|record| !record.drained), RecordChange::Drained(true)),
            MemberAction::Resume => (those(&|record| record.drained), RecordChange::Drained(false)),
            MemberAction::Weight => (those(&|_| true), RecordChange::Weight(self.random.one([1, 2, 5]))),
            MemberAction::Transfer => return None,
        };
        self.random.pick(&among).map(|node| MemberCommand::Set { node, change })
    }

    /// A node asks to join. Now and then its operator gave it a used id, or a used disk.
    fn admission(&mut self, replaces: Option<NodeId>) -> MemberCommand {
        let (free, new) = (NodeId(self.nodes.len() as u64 + 1), self.new_disk());
        let used = &self.nodes[self.random.place(self.nodes.len())];
        let (node, disk) = match self.random.below(10) {
            0 => (used.id, new),
            1 => (free, used.disk),
            _ => (free, new),
        };
        let (weight, vote) = (self.random.one([1, 1, 2]), self.random.chance(500));
        MemberCommand::Admit(Admission { node, disk, addresses: addresses(), weight, vote, replaces })
    }

    /// A node with a new id and an empty disk asks to join; none if the network has no room for it.
    pub(super) fn newcomer(&mut self, vote: bool, replaces: Option<NodeId>) -> Option<MemberCommand> {
        let (node, disk) = (NodeId(self.nodes.len() as u64 + 1), self.new_disk());
        let has_room = self.nodes.len() < self.plan.nodes + MOST_JOINED + MOST_REPLACED;
        has_room.then(|| MemberCommand::Admit(Admission { node, disk, addresses: addresses(), weight: 1, vote, replaces }))
    }

    fn new_disk(&mut self) -> DiskId {
        DiskId(1_000 + u128::from(self.random.below(u64::MAX)))
    }

    /// Notes what an entry does to the members. The membership reconciler looks at it soon.
    pub(super) fn note_members(&mut self, slot: &Slot, command: Option<&Command<'_>>, applied: &Applied, before: &MemberRecords) {
        let checked = self.roster.note(slot, command, applied, before, &self.head);
        self.check(checked);
        match (slot, command, &applied.outcome) {
            (_, Some(Command::Member(MemberCommand::Admit(admission))), CommandOutcome::Member(Ok(done)))
                if place(done.node) == self.nodes.len() =>
            {
                self.join(admission.disk);
            }
            (_, _, CommandOutcome::Member(Err(_))) => self.tally.saw(Seen::ChangeRefused),
            (Slot::Members(now), ..) if before.membership().members.iter().any(|node| !now.has(*node)) => self.tally.saw(Seen::Dropped),
            _ => {}
        }
        if matches!(applied.outcome, CommandOutcome::Member(_) | CommandOutcome::MembersSet) {
            let soon = MonotonicTime(self.now.0 + self.random.between(100, 3_000));
            self.at(soon, Event::Tend);
            self.lose_a_node();
        }
    }

    /// A node is admitted, and waits for the log.
    fn join(&mut self, disk: DiskId) {
        let time = self.log.leader.map_or(self.head.clock(), |leader| self.nodes[leader].clock.at(self.now));
        let clock = Clock::new(time, self.now, clock_speed(&self.plan, &mut self.random));
        self.nodes.push(Node::joining(self.nodes.len(), &self.plan, disk, clock));
    }

    /// Whether a node is a member by the log, which then sends it what is new.
    pub(super) fn gets_log(&self, at: usize) -> bool {
        self.log.membership().has(self.nodes[at].id)
    }

    /// What a leader does for the members now and then.
    pub(super) fn look_after_members(&mut self, leader: usize) {
        for at in 0..self.nodes.len() {
            if self.lost.contains(&at) || at == leader {
                continue;
            }
            if self.nodes[at].stage == Stage::Joining && self.gets_log(at) && self.are_linked(leader, at) && self.random.chance(500) {
                let snapshot = self.nodes[leader].snapshot.clone();
                self.skip_pages(at, snapshot.last_index());
                self.nodes[at].receive(snapshot);
                let soon = MonotonicTime(self.now.0 + self.random.between(500, 20_000));
                self.at(soon, Event::Start(at));
            } else if self.nodes[at].is_up && self.is_told_to_go(at) && self.random.chance(300) {
                self.trace.note(self.now, || format!("node {} is removed and ends", at + 1));
                self.crash(at);
                self.nodes[at].stage = Stage::Removed;
            }
        }
        self.tend();
    }

    pub(super) fn are_linked(&self, one: usize, other: usize) -> bool {
        self.bus.carries(one, other) && self.bus.carries(other, one)
    }

    /// Whether a removed node reaches another one that knows of it.
    fn is_told_to_go(&self, at: usize) -> bool {
        let is_gone = |records: &MemberRecords| records.standing(self.nodes[at].id) == Some(Standing::Gone);
        let tells = |other: usize| {
            self.nodes[other].is_running(self.now) && self.are_linked(at, other) && is_gone(self.nodes[other].inventory.member_records())
        };
        is_gone(self.head.member_records()) && (0..self.nodes.len()).any(tells)
    }
}

fn addresses() -> Addresses {
    Addresses { peer: "host:1".into(), api: "host:1".into(), admin: "host:1".into() }
}
