//! Finds all member records that a few commands can lead to, with the membership reconciler's steps interleaved in every way.
//!
//! Only the rules of `apply` validate the commands, because a leader may know too little or run an older build. A step may be logged
//! after commands that the membership reconciler had not seen when it chose the step.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::membership_reconciler::{MembershipReconciler, MembershipReconcilerConfig, Peer, Step, View};
use crate::{
    Addresses, Admission, DiskId, FirstMember, Level, MemberCommand, MemberRecord, MemberRecords, Membership, Millis, MonotonicTime,
    NodeId, RecordChange, Stay, codec,
};

pub(super) const WELL: Peer = Peer { behind: 0, silent: Some(Millis(0)), history: Some(100), session: None, has_units: false };
pub(super) const LOST: Peer = Peer { silent: Some(Millis(90_000)), history: None, ..WELL };

pub(super) fn membership_reconciler() -> MembershipReconciler {
    MembershipReconciler::new(MembershipReconcilerConfig { lease: Millis(500), near: 1_000, level: 100, drain: Millis(0), rest: Millis(0) })
}

pub(super) fn founded(founders: u64) -> MemberRecords {
    let members: Vec<NodeId> = (1..=founders).map(NodeId).collect();
    let first = |node: &NodeId| FirstMember { node: *node, disk: DiskId(node.0.into()), weight: 1, votes: true };
    MemberRecords::first(&members, &members.iter().map(first).collect::<Vec<_>>())
}

pub(super) fn join(records: &MemberRecords, vote: bool, replaces: Option<NodeId>) -> MemberCommand {
    admit(records.next_free(), vote, replaces)
}

fn admit(node: NodeId, vote: bool, replaces: Option<NodeId>) -> MemberCommand {
    let addresses = Addresses { peer: "a".into(), api: "a".into(), admin: "a".into() };
    MemberCommand::Admit(Admission { node, disk: DiskId(node.0.into()), addresses, weight: 1, vote, replaces })
}

/// Returns the member records as they are after a step of the membership reconciler is logged and applied.
pub(super) fn taken(records: &MemberRecords, step: &Step) -> MemberRecords {
    let Membership { mut members, mut voters } = records.membership().clone();
    match step {
        Step::AddLearner(node) => members.insert(members.partition_point(|member| member < node), *node),
        Step::SetVoters(next) => voters.push(next.clone()),
        Step::EndJoint => drop(voters.remove(0)),
        Step::Drop(node) => members.retain(|member| member != node),
        Step::Replace { by, .. } => return records.after(&MemberCommand::Arrived { node: *by }).unwrap_or_else(|_| records.clone()),
        Step::CloseSession(_) | Step::HandOver(_) => return records.clone(),
    }
    let mut next = records.clone();
    next.follow(Membership { members, voters });
    next
}

/// The bounds of the search for states: the number of founders, the most commands in a row, and whether drains are among them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reach {
    pub(super) founders: u64,
    pub(super) commands: usize,
    pub(super) drains: bool,
}

/// A state in the breadth-first search.
#[derive(Clone)]
struct Point {
    records: MemberRecords,
    /// A step that the membership reconciler has chosen, but that is not logged yet.
    decided: Option<Step>,
    commands: usize,
    way: Vec<String>,
}

impl Point {
    fn then(&self, what: String) -> Self {
        Self { way: [&self.way[..], &[what]].concat(), ..self.clone() }
    }
}

impl Reach {
    /// Returns each reachable state, with a sequence of commands and steps that leads to it.
    pub(super) fn states(self, level: Level) -> impl Iterator<Item = (MemberRecords, Vec<String>)> {
        let (mut found, mut seen) = (BTreeMap::new(), BTreeSet::new());
        let mut open = VecDeque::from([Point { records: founded(self.founders), decided: None, commands: 0, way: Vec::new() }]);
        while let Some(point) = open.pop_front() {
            let written = codec::encode(&point.records);
            if !seen.insert((written.clone(), point.decided.as_ref().map(ToString::to_string), point.commands)) {
                continue;
            }
            for command in self.commands_on(&point.records).into_iter().filter(|_| point.commands < self.commands) {
                if let Some(records) = point.records.after_at(level, &command).ok().filter(|records| *records != point.records) {
                    open.push_back(Point { records, commands: point.commands + 1, ..point.then(short(&command)) });
                }
            }
            match &point.decided {
                Some(step) => open.push_back(Point { records: taken(&point.records, step), decided: None, ..point.then(step.to_string()) }),
                None => open.extend(steps(&point.records).into_iter().map(|step| Point { decided: Some(step), ..point.clone() })),
            }
            found.entry(written).or_insert((point.records, point.way));
        }
        found.into_values()
    }

    fn commands_on(self, records: &MemberRecords) -> Vec<MemberCommand> {
        let here = || records.iter().filter(|record| record.stay == Stay::Here);
        let mut commands = vec![join(records, false, None), join(records, true, None)];
        // Unchanged founders differ only in their ids, so trying one of them is enough.
        let first = founded(self.founders);
        let is_untouched = |record: &MemberRecord| {
            first.get(record.node) == Some(record) && !records.shall_go(record.node) && records.membership().votes(record.node)
        };
        let middle = here().filter(|record| is_untouched(record)).nth(1).or(here().find(|record| is_untouched(record)));
        for record in here().filter(|record| !is_untouched(record)).chain(middle) {
            let node = record.node;
            commands.extend([join(records, false, Some(node)), MemberCommand::Remove { node }]);
            commands.push(MemberCommand::Set { node, change: RecordChange::Vote(!record.vote) });
            commands.extend((!record.vote).then(|| join(records, true, Some(node))));
            commands.extend(self.drains.then_some(MemberCommand::Set { node, change: RecordChange::Drained(!record.drained) }));
            // A joining node repeats its request with a different configuration.
            commands.extend(here().filter(|new| new.node.0 > self.founders).map(|new| admit(new.node, false, Some(node))));
        }
        commands
    }
}

/// The next steps that any possible leader would choose, with all members responding or with one silent.
fn steps(records: &MemberRecords) -> Vec<Step> {
    let (membership, mut steps) = (records.membership(), Vec::new());
    for silent in membership.members.iter().map(Some).chain([None]) {
        let peers = membership.members.iter().map(|node| (*node, if Some(node) == silent { LOST } else { WELL })).collect();
        for leader in membership.voters.concat().into_iter().filter(|leader| Some(leader) != silent) {
            let step = membership_reconciler().plan(MonotonicTime(0), &View { leader, records, peers: &peers }).step;
            steps.extend(step.filter(|step| !matches!(step, Step::HandOver(_)) && !steps.contains(step)));
        }
    }
    steps
}

pub(super) fn short(command: &MemberCommand) -> String {
    match command {
        MemberCommand::Admit(Admission { node, vote, replaces, .. }) => format!("join {node}, vote {vote}, for {replaces:?}"),
        other => format!("{other:?}"),
    }
}
