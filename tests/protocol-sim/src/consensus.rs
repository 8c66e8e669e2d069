//! Elections and commits: Raft as far as the layers above depend on it.
//!
//! Majorities are counted by the membership in the log, in each of its sets of voters. Members without a vote receive the log too.

use std::sync::Arc;

use holdfast_inventory::membership_reconciler::MembershipReconciler;
use holdfast_inventory::{Command, CommandOutcome, Level, LogIndex, Membership, Millis, MonotonicTime, NodeId, Who, codec};

use super::World;
use super::authors::unsigned;
use super::bus::Message;
use super::log::Slot;
use super::node;
use super::tally::{Fault, Seen};
use super::world::Event;

impl World {
    /// Whether a node runs and hears, and is heard by, a majority.
    pub(super) fn has_majority(&self, at: usize) -> bool {
        self.has_majority_of(at, self.log.membership())
    }

    fn has_majority_of(&self, at: usize, membership: &Membership) -> bool {
        let reaches = |voter: &&NodeId| {
            let other = place(**voter);
            self.nodes[other].is_running(self.now) && self.bus.carries(at, other) && self.bus.carries(other, at)
        };
        let is_majority = |voters: &Vec<NodeId>| voters.iter().filter(reaches).count() * 2 > voters.len();
        self.nodes[at].is_running(self.now) && membership.voters.iter().all(is_majority)
    }

    /// Whether a node can be elected with a log that has so many of the uncommitted entries.
    fn can_win(&self, at: usize, uncommitted: usize) -> bool {
        let membership = self.log.membership_with(uncommitted);
        membership.voters.iter().any(|voters| voters.contains(&self.nodes[at].id)) && self.has_majority_of(at, membership)
    }

    /// A proposal arrives. A node that was deposed and does not know takes it, and loses it.
    pub(super) fn proposed(&mut self, from: usize, from_life: u64, to: usize, bytes: &[u8]) {
        if self.leads(to) {
            self.append(to, bytes);
        } else if self.nodes[to].leads {
            self.tally.saw(Seen::StaleLeader);
        } else {
            self.answer(to, from, from_life, Message::NotTaken);
        }
    }

    /// Whether a node is the rightful leader and knows it.
    pub(super) fn leads(&self, at: usize) -> bool {
        self.log.leader == Some(at) && self.nodes[at].leads
    }

    /// The leader stamps a command and appends it.
    pub(super) fn append(&mut self, leader: usize, command: &[u8]) -> LogIndex {
        let stamp = self.nodes[leader].clock.at(self.now);
        self.append_slot(Slot::Command(codec::stamp_entry(stamp, command)))
    }

    pub(super) fn append_slot(&mut self, slot: Slot) -> LogIndex {
        let index = self.log.append(slot);
        self.will_commit();
        index
    }

    /// A majority will have the next entry in a moment.
    fn will_commit(&mut self) {
        let mut at = MonotonicTime(self.now.0 + self.random.between(200, 2_000));
        if self.random.chance(self.plan.slow_disk) {
            self.tally.fired(Fault::SlowDisk);
            at = at.after(Millis(self.random.between(5, 120)));
        }
        self.at(at, Event::Commit { term: self.log.term });
    }

    /// A majority has the next entry: it is committed, and the account of the log goes on. Without a majority it waits.
    pub(super) fn commit(&mut self, term: u64) {
        let Some(leader) = self.log.leader.filter(|_| term == self.log.term) else { return };
        if !self.has_majority(leader) {
            let later = self.now.after(Millis(self.plan.election_timeout.0 / 2));
            return self.at(later, Event::Commit { term });
        }
        let Some(index) = self.log.commit_next(self.now) else { return };
        self.account_for(index);
        for at in 0..self.nodes.len() {
            let hears = self.bus.carries(leader, at) && self.nodes[at].is_up && self.gets_log(at);
            if hears && !self.random.chance(self.plan.lost) {
                self.knows(at, index);
            }
        }
    }

    /// Applies a committed entry to the state that all others are compared with, and to the ledger.
    fn account_for(&mut self, index: LogIndex) {
        let slot = self.log.slot(index).clone();
        let records = Arc::clone(self.head.member_records());
        let applied = node::apply(&mut self.head, index, &slot);
        self.digests.push(self.head.digest());
        self.tally.entries += 1;
        let command = match &slot {
            Slot::Command(bytes) => codec::read_entry(bytes).ok(),
            Slot::Blank | Slot::Members(_) => None,
        };
        self.trace.note(self.now, || match &command {
            Some((stamp, command)) => format!("committed {index} at {stamp}: {command:?} → {:?}", applied.outcome),
            None => format!("committed {index}: {slot:?}"),
        });
        let checked = self.authors.note(command.as_ref().map(|(_, command)| command), &applied, &self.head, &mut self.tally);
        self.check(checked);
        let known = (&self.head, &self.payments.kept);
        let checked = self.ledger.refunds.note(command.as_ref().map(|(_, command)| command), &applied, known, &mut self.tally);
        self.check(checked);
        let checked = self.payments.note(command.as_ref().map(|(_, command)| command), &applied, &self.head, &mut self.tally);
        self.check(checked);
        let command = command.map(|(stamp, command)| (stamp, unsigned(command)));
        let command = command.as_ref().map(|(stamp, command)| (*stamp, command));
        self.record.feed.push((index, applied.stamp, applied.events.clone()));
        self.see(command.map(|(_, command)| command), &applied);
        if self.plan.changes_members() {
            self.note_members(&slot, command.map(|(_, command)| command), &applied, &records);
        }
        let checked = self.ledger.note(command, &applied, &self.head, &self.history, &mut self.tally);
        self.check(checked);
    }

    /// Notes what an entry came to.
    fn see(&mut self, command: Option<&Command<'_>>, applied: &holdfast_inventory::Applied) {
        match command {
            Some(Command::SetMode { mode, .. }) if !applied.touched.is_empty() => self.tally.saw(match mode {
                holdfast_inventory::Mode::Pooled => Seen::PooledMidway,
                holdfast_inventory::Mode::Sliced => Seen::SlicedAgain,
            }),
            Some(Command::Grant(_)) if applied.touched.is_empty() => self.tally.saw(Seen::GrantRefused),
            Some(Command::RaiseLevel { .. }) => self.tally.saw(Seen::LevelRaised),
            Some(Command::RemoveSku { .. }) if matches!(applied.outcome, CommandOutcome::Sku(Ok(_))) => self.tally.saw(Seen::SkuRemoved),
            _ => {}
        }
    }

    /// A node learns how much is committed.
    pub(super) fn knows(&mut self, at: usize, committed: LogIndex) {
        let node = &mut self.nodes[at];
        node.known = node.known.max(committed);
        if !node.will_apply && node.known > node.inventory.last_index() {
            node.will_apply = true;
            let life = node.life;
            let soon = MonotonicTime(self.now.0 + self.random.between(50, 1_000));
            self.at(soon, Event::Apply { at, life });
        }
    }

    /// The leader tells everyone that it leads; a leader that nobody hears is replaced.
    pub(super) fn heartbeat(&mut self) {
        let again = self.now.after(Millis(self.plan.election_timeout.0 / 2));
        self.at(again, Event::Heartbeat);
        let healthy = self.log.leader.filter(|&leader| self.leads(leader) && self.has_majority(leader));
        if let Some(leader) = healthy {
            self.led_at = self.now;
            self.announce(leader);
            self.run_policy(leader);
            self.upgrade(leader);
            if self.plan.changes_members() {
                self.look_after_members(leader);
            }
        } else if self.now > self.led_at.after(self.plan.election_timeout) {
            self.elect();
        }
        self.run_stale_policies();
    }

    /// The leader raises the level until it has applied the raise. So the entry may be lost with its leader, or be logged twice.
    fn upgrade(&mut self, leader: usize) {
        let is_due = self.plan.upgrade_after.is_some_and(|after| self.now >= MonotonicTime(0).after(after));
        if is_due && self.nodes[leader].inventory.level() < Level::NEWEST {
            let raise = Command::RaiseLevel { to: Level::NEWEST }.by(Some(Who::new("upgrade")));
            self.append(leader, &codec::encode(&raise));
        }
    }

    fn announce(&mut self, leader: usize) {
        let committed = self.log.committed();
        for to in 0..self.nodes.len() {
            if self.gets_log(to) {
                self.send(leader, to, Message::Leads { term: self.log.term, leader, committed });
            }
        }
    }

    /// Any node that a majority follows may be elected; what the one before had not committed may be in its log or not.
    pub(super) fn elect(&mut self) {
        let had = self.log.uncommitted();
        let is_able = |&at: &usize| Some(at) != self.log.leader && (self.can_win(at, had) || self.can_win(at, 0));
        let able: Vec<usize> = (0..self.nodes.len()).filter(is_able).collect();
        let Some(leader) = self.random.pick(&able) else {
            let may_go_on = self.log.leader.filter(|&leader| self.has_majority(leader));
            match may_go_on {
                Some(leader) => self.crown_with_some(leader),
                None => self.tally.saw(Seen::NoMajority),
            }
            return;
        };
        self.crown_with_some(leader);
    }

    /// The new leader has some of the uncommitted entries, and the votes that it needs by the membership in its log.
    fn crown_with_some(&mut self, leader: usize) {
        let had = self.log.uncommitted();
        let some = self.random.place(had + 1);
        let keep = [some, had, 0].into_iter().find(|keep| self.can_win(leader, *keep)).unwrap_or(some);
        self.crown(leader, keep);
    }

    /// A node leads from here on, with so many of the uncommitted entries.
    pub(super) fn crown(&mut self, leader: usize, keep: usize) {
        let dropped = self.log.elect(leader, keep);
        if dropped > 0 {
            self.tally.saw(Seen::DroppedSuffix);
        }
        if keep > 0 {
            self.tally.saw(Seen::KeptSuffix);
        }
        self.trace.note(self.now, || format!("node {} leads term {}; {keep} entries kept, {dropped} dropped", leader + 1, self.log.term));
        self.led_at = self.now;
        let node = &mut self.nodes[leader];
        node.leads = true;
        node.policy_waits_for = LogIndex(0);
        let now = node.moment(self.now);
        node.reconciler.elected(now, &node.inventory);
        node.membership_reconciler = MembershipReconciler::new(self.plan.membership_reconciler);
        node.heard.clear();
        for _ in 0..self.log.uncommitted() {
            self.will_commit();
        }
        self.announce(leader);
    }

    /// A node hears who leads, unless it knows better.
    pub(super) fn hears_of(&mut self, at: usize, term: u64, leader: usize, committed: LogIndex) {
        if term < self.nodes[at].term {
            return;
        }
        let node = &mut self.nodes[at];
        let is_news = term > node.term || node.leader != Some(leader);
        node.term = term;
        if node.leads && leader != at {
            node.leads = false;
            node.reconciler.deposed();
        }
        node.leader = Some(leader);
        if is_news {
            let id = self.nodes[leader].id;
            self.on_node(at, |desk, _, now| desk.leader_changed(now, Some(id)));
        }
        self.knows(at, committed);
    }

    /// A read index is told once a majority has confirmed that its leader still leads.
    pub(super) fn probed(&mut self, from: usize, from_life: u64, to: usize, sent: MonotonicTime) {
        if self.leads(to) && self.log.answers_reads() {
            let (term, index) = (self.log.term, self.log.committed());
            let confirmed = MonotonicTime(self.now.0 + self.random.between(50, 1_500));
            self.at(confirmed, Event::Confirmed { term, to: from, to_life: from_life, sent, index });
        }
    }

    pub(super) fn confirmed(&mut self, term: u64, to: (usize, u64), sent: MonotonicTime, index: LogIndex) {
        if let Some(leader) = self.log.leader.filter(|_| term == self.log.term)
            && self.has_majority(leader)
        {
            self.answer(leader, to.0, to.1, Message::ReadIndex(sent, index));
        }
    }
}

/// Where a node is in the list of all nodes: ids are given without gaps.
pub(super) fn place(node: NodeId) -> usize {
    usize::try_from(node.0).unwrap_or(usize::MAX).wrapping_sub(1)
}
