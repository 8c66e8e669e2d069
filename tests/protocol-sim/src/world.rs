//! The state of a run and its event queue. Time jumps from one event to the next.

use std::collections::BTreeMap;

use holdfast_inventory::{
    Answer, Command, CommandOutcome, Desk, Effect, Hashes, Inventory, LogIndex, Membership, MonotonicTime, NodeId, NodeRecords,
};

use super::authors::Authors;
use super::bus::{Bus, Envelope, Message};
use super::buyers::Intent;
use super::clock::Clock;
use super::founding::{clock, found};
use super::history::History;
use super::invariants::Before;
use super::ledger::Ledger;
use super::log::Log;
use super::losses::MOST_REPLACED;
use super::members::MOST_JOINED;
use super::node::{Effects, Node};
use super::oracle::Record;
use super::payments::Payments;
use super::plan::RunPlan;
use super::random::Random;
use super::roster::Roster;
use super::tally::{Fault, Seen, Tally};
use super::trace::Trace;
use super::verdict::Court;
use super::violation::{Checked, Invariant, Violation};
use super::years::Cancel;

/// What happens at a moment.
#[derive(Clone, Debug)]
pub(super) enum Event {
    Deliver(Envelope),
    Apply {
        at: usize,
        life: u64,
    },
    Tell {
        at: usize,
        life: u64,
    },
    Report {
        at: usize,
        life: u64,
    },
    Commit {
        term: u64,
    },
    Confirmed {
        term: u64,
        to: usize,
        to_life: u64,
        sent: MonotonicTime,
        index: LogIndex,
    },
    Heartbeat,
    Start(usize),
    Mend,
    Fault,
    Operate,
    /// An operator changes the members.
    Change,
    /// The leader's membership reconciler looks after them.
    Tend,
    /// A node that fell behind gets a snapshot.
    Jump(usize),
    /// A buyer tries an order again.
    Again(usize),
    /// A node takes the next step of a cancel at any age.
    Cancel(Box<Cancel>),
    /// A fault hits such a cancel.
    Strike(usize),
}

/// See the top of the file.
pub(super) struct World {
    pub(super) plan: RunPlan,
    pub(super) random: Random,
    pub(super) now: MonotonicTime,
    queue: BTreeMap<(MonotonicTime, u64), Event>,
    queued: u64,
    pub(super) log: Log,
    /// When a leader was last heard by a majority.
    pub(super) led_at: MonotonicTime,
    /// The state after all that is committed, and its digest at every index.
    pub(super) head: Inventory,
    pub(super) digests: Vec<u128>,
    pub(super) nodes: Vec<Node>,
    pub(super) bus: Bus,
    pub(super) intents: Vec<Intent>,
    pub(super) history: History,
    pub(super) ledger: Ledger,
    pub(super) roster: Roster,
    pub(super) authors: Authors,
    pub(super) payments: Payments,
    pub(super) record: Record,
    pub(super) tally: Tally,
    pub(super) trace: Trace,
    pub(super) violation: Option<Violation>,
    /// No more faults and operations; what is left is settled.
    pub(super) is_healed: bool,
    /// The nodes that never come back.
    pub(super) lost: Vec<usize>,
}

impl World {
    pub(super) fn new(plan: RunPlan, mut random: Random, trace: Trace) -> Self {
        let founders: Vec<NodeId> = (1..=plan.nodes as u64).map(NodeId).collect();
        let mut log = Log::new(Membership::of_voters(&founders));
        let head = found(&plan, &founders, &mut log);
        let digests = vec![head.digest(); usize::try_from(head.last_index().0).unwrap_or_default()];
        let clocks: Vec<Clock> = (0..plan.nodes).map(|_| clock(&plan, &mut random)).collect();
        let nodes = clocks.into_iter().enumerate().map(|(at, clock)| Node::new(at, &plan, &head, clock)).collect();
        let mut world = Self {
            random,
            now: MonotonicTime(0),
            queue: BTreeMap::new(),
            queued: 0,
            led_at: MonotonicTime(0),
            // More may join when all is over, in the place of lost nodes.
            bus: Bus::new(plan.nodes + if plan.changes_members() { MOST_JOINED + MOST_REPLACED } else { 0 }),
            ledger: Ledger::new(&head),
            roster: Roster::new(&head),
            authors: Authors::default(),
            payments: Payments::default(),
            record: Record::default(),
            history: History::new(Hashes::new(*head.secret())),
            log,
            head,
            digests,
            nodes,
            intents: Vec::new(),
            tally: Tally::default(),
            trace,
            violation: None,
            is_healed: false,
            lost: Vec::new(),
            plan,
        };
        world.begin();
        world
    }

    fn begin(&mut self) {
        self.trace.note(self.now, || format!("{:?}", self.plan));
        if self.plan.drift {
            self.tally.fired(Fault::ClockDrift);
        }
        self.elect();
        self.at(MonotonicTime(1), Event::Heartbeat);
        for at in 0..self.nodes.len() {
            self.on_node(at, |desk, records, now| desk.wake(now, records));
            self.report_soon(at, 5_000);
        }
        if !self.plan.faults.is_empty() {
            self.at(MonotonicTime(self.plan.fault_every.0 * 1000), Event::Fault);
        }
        if !self.plan.operations.is_empty() {
            self.at(MonotonicTime(1), Event::Operate);
        }
        if self.plan.changes_members() {
            self.at(MonotonicTime(1), Event::Change);
        }
    }

    pub(super) fn at(&mut self, at: MonotonicTime, event: Event) {
        self.queued += 1;
        self.queue.insert((at.max(self.now), self.queued), event);
    }

    /// Notes a breach; the first one is told.
    pub(super) fn check(&mut self, checked: Checked) {
        if let Err(violation) = checked
            && self.violation.is_none()
            && (!self.record.judges_alone || violation.invariant == Invariant::NoPanic)
        {
            self.trace.note(self.now, || format!("VIOLATION {violation}"));
            self.violation = Some(violation);
        }
    }

    pub(super) fn fail(&mut self, invariant: Invariant, what: impl Into<String>) {
        self.check(Err(Violation::new(invariant, what)));
    }

    /// Goes on until `until`, or until something is wrong.
    pub(super) fn run_until(&mut self, until: MonotonicTime) {
        while self.violation.is_none() && self.step(until) {}
        self.now = self.now.max(until);
    }

    /// Works off the next event before `until`; false if there is none.
    fn step(&mut self, until: MonotonicTime) -> bool {
        let waking = self.nodes.iter().enumerate().filter_map(|(at, node)| node.wake_at().map(|wake| (wake, at))).min();
        let first = self.queue.first_key_value().map(|((at, _), _)| *at);
        let next = waking.map(|(wake, _)| wake).into_iter().chain(first).min().unwrap_or(until);
        if next >= until {
            return false;
        }
        self.tally.steps += 1;
        self.now = self.now.max(next);
        if let Some((_, at)) = waking.filter(|(wake, _)| first.is_none_or(|first| *wake < first)) {
            self.wake(at);
        } else if let Some((_, event)) = self.queue.pop_first() {
            self.happen(event);
        }
        true
    }

    fn wake(&mut self, at: usize) {
        self.on_node(at, |desk, records, now| desk.wake(now, records));
        let node = &self.nodes[at];
        let (now, next) = (node.moment(self.now), node.desk.wake_at());
        if next.is_some_and(|next| next <= now) {
            self.fail(Invariant::Live, format!("node {} was woken at {now:?} and wants to be at {next:?}", at + 1));
        }
    }

    fn happen(&mut self, event: Event) {
        match event {
            Event::Deliver(envelope) => self.deliver(envelope),
            Event::Apply { at, life } => self.apply(at, life),
            Event::Tell { at, life } => self.tell_later(at, life),
            Event::Report { at, life } => self.report(at, life),
            Event::Commit { term } => self.commit(term),
            Event::Confirmed { term, to, to_life, sent, index } => self.confirmed(term, (to, to_life), sent, index),
            Event::Heartbeat => self.heartbeat(),
            Event::Start(at) => self.start(at),
            Event::Mend => self.bus.mend(),
            Event::Fault => self.fault(),
            Event::Operate => self.operate(),
            Event::Change => self.change_members(),
            Event::Tend => self.tend(),
            Event::Again(intent) => self.again(intent),
            Event::Jump(at) => self.jump(at),
            Event::Cancel(cancel) => self.go_on_with(*cancel),
            Event::Strike(at) => self.strike(at),
        }
    }

    /// Does one thing with a node's Desk, carries out what it wants done, and looks whether all is within bounds.
    pub(super) fn on_node<R>(&mut self, at: usize, act: impl FnOnce(&mut Desk<usize>, &NodeRecords<'_>, MonotonicTime) -> R) -> R {
        let before = Before::of(&self.nodes[at]);
        let (result, effects) = self.nodes[at].with_desk(self.now, act);
        self.carry_out(at, effects);
        self.look_at(at, &before);
        result
    }

    pub(super) fn carry_out(&mut self, at: usize, effects: Effects) {
        for effect in effects {
            match effect {
                Effect::Answer(attempt, answer) => self.answered(attempt, answer),
                Effect::Propose(bytes) => self.tell_leader(at, Message::Propose(bytes)),
                Effect::OpenSession(open) => {
                    self.tell_leader(at, Message::Propose(holdfast_inventory::codec::encode(&Command::OpenSession(open)).into()));
                }
                Effect::AskRefill { sku, units, needed } => {
                    self.nodes[at].refills.insert(sku, (units, needed));
                    self.report_soon(at, 1_000);
                }
                Effect::Probe => {
                    let sent = self.nodes[at].moment(self.now);
                    self.tell_leader(at, Message::Probe(sent));
                }
            }
        }
    }

    /// Sends to the leader that a node knows of; without one it goes nowhere.
    pub(super) fn tell_leader(&mut self, at: usize, message: Message) {
        if let Some(leader) = self.nodes[at].leader {
            self.send(at, leader, message);
        }
    }

    fn answered(&mut self, attempt: usize, answer: Answer) {
        let at = self.history.attempts[attempt].node;
        self.trace.note(self.now, || format!("node {} answers attempt {attempt}: {answer:?}", at + 1));
        let court = Court {
            ledger: &self.ledger,
            history: &self.history,
            log: &self.log,
            now: self.now,
            fresh_for: self.plan.desk.fresh_for,
            stamp_now: self.stamp_now(),
            params: &self.plan.params,
        };
        let checked = court.judge(attempt, &answer, self.nodes[at].inventory.last_index(), &mut self.tally);
        self.check(checked);
        self.history.attempts[attempt].answer = Some((self.now, answer));
        self.is_in_time(attempt);
        self.hears(attempt, &answer);
    }

    /// Applies a few entries of what is known to be committed; the Desk is told at once or a little later.
    fn apply(&mut self, at: usize, life: u64) {
        let node = &mut self.nodes[at];
        if node.life != life || !node.is_up {
            return;
        }
        let later = node.paused_until.max(node.applies_late_until);
        if self.now < later {
            return self.at(later, Event::Apply { at, life });
        }
        self.tell(at);
        let most = self.random.one([1, 1, 2, 8, 64]);
        for _ in 0..most {
            let node = &mut self.nodes[at];
            if node.inventory.last_index() >= node.known {
                break;
            }
            node.apply_next(&self.log, self.now);
            self.agrees(at);
        }
        let node = &mut self.nodes[at];
        node.will_apply = node.inventory.last_index() < node.known;
        let goes_on = node.will_apply;
        if self.random.chance(700) {
            self.tell(at);
        } else {
            let soon = self.in_a_moment();
            self.at(soon, Event::Tell { at, life });
        }
        if goes_on {
            let soon = self.in_a_moment();
            self.at(soon, Event::Apply { at, life });
        }
    }

    fn in_a_moment(&mut self) -> MonotonicTime {
        MonotonicTime(self.now.0 + self.random.between(1, 1_000))
    }

    fn tell_later(&mut self, at: usize, life: u64) {
        let node = &self.nodes[at];
        if node.life == life && node.is_up {
            if self.now < node.paused_until {
                self.at(node.paused_until, Event::Tell { at, life });
            } else {
                self.tell(at);
            }
        }
    }

    /// Tells a node's Desk what was applied.
    pub(super) fn tell(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        if node.untold.is_empty() {
            return;
        }
        let told_one_by_one = node.untold.len() == 1;
        self.see_session(at);
        // Told of an earlier entry of several, the Desk rightly admits by a mirror that a later one changes.
        let before = if told_one_by_one { Before::of(&self.nodes[at]) } else { Before::default() };
        let effects = self.nodes[at].tell(self.now);
        self.carry_out(at, effects);
        self.look_at(at, &before);
    }

    fn see_session(&mut self, at: usize) {
        let node = &self.nodes[at];
        let Some(ours) = node.desk.session() else { return };
        let closes = |outcome: &CommandOutcome| matches!(outcome, CommandOutcome::SessionClosed { session, .. } if *session == ours);
        if node.untold.iter().any(|applied| closes(&applied.outcome)) {
            self.tally.saw(Seen::Fenced);
            let mut skus = self.head.skus().map(|sku| sku.id);
            if skus.any(|sku| node.desk.provisional(sku) > 0) {
                self.tally.saw(Seen::ClosedWithProvisional);
            }
            if node.desk.in_flight() > 0 {
                self.tally.saw(Seen::ReAdmitted);
            }
        }
    }
}
