//! A simulated operator whose cluster has lost members permanently, and who does only what the cluster's messages advise.

use std::collections::{BTreeMap, BTreeSet};

use super::states::{LOST, WELL, join, membership_reconciler, short, taken};
use crate::membership_reconciler::{MembershipPlan, MembershipReconciler, Objection, Peer, Pending, Step, View, WayOut};
use crate::{MemberCommand, MemberRecords, MonotonicTime, NodeId, RecordChange, Stay};

/// After more refusals than this, the advice is assumed to go in circles.
const MOST_REFUSALS: usize = 24;
/// After more steps than this, the membership reconciler is assumed to loop. No combination of changes needs so many.
const MOST_STEPS: usize = 100;

/// The failure that the operator must recover from.
#[derive(Clone, Debug)]
pub(super) struct Trouble {
    pub(super) lost: Vec<NodeId>,
    pub(super) leader: NodeId,
    /// Whether a part of the history is on no member that answers.
    pub(super) has_gap: bool,
}

impl Trouble {
    /// All failures that leave a majority of each set of voters. The first or the last surviving voter is the leader.
    pub(super) fn all_of(records: &MemberRecords) -> Vec<Self> {
        let present: Vec<NodeId> = records.iter().filter(|record| record.stay != Stay::Gone).map(|record| record.node).collect();
        let mut all = Vec::new();
        for bits in 0..1_u32 << present.len() {
            let lost: Vec<NodeId> = present.iter().enumerate().filter(|(at, _)| bits >> at & 1 == 1).map(|(_, node)| *node).collect();
            if !has_majority(records, &lost) {
                continue;
            }
            let left = || records.membership().voters.iter().flatten().copied().filter(|voter| !lost.contains(voter));
            for (leader, has_gap) in [(left().min(), false), (left().max(), false), (left().min(), true)] {
                all.push(Self { lost: lost.clone(), leader: leader.unwrap(), has_gap });
            }
        }
        all
    }
}

fn has_majority(records: &MemberRecords, lost: &[NodeId]) -> bool {
    records.membership().voters.iter().all(|voters| 2 * voters.iter().filter(|voter| !lost.contains(voter)).count() > voters.len())
}

/// What the operator does first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Style {
    /// Reads the member list, and follows the advice for every wait.
    Reads,
    /// Removes the lost members, the oldest first. If fewer than three voters would be left, first adds a voter.
    Removes,
    /// Replaces the lost members, the newest first.
    Replaces,
}

impl Style {
    pub(super) const ALL: [Self; 3] = [Self::Reads, Self::Removes, Self::Replaces];
}

enum Entry {
    Did(MemberCommand),
    Read(Objection),
    Saw(Pending),
}

pub(super) struct Operator {
    records: MemberRecords,
    trouble: Trouble,
    wants_spare: bool,
    refusals: usize,
    diary: Vec<Entry>,
}

type GotOut = Result<(), &'static str>;

impl Operator {
    pub(super) fn new(records: MemberRecords, trouble: Trouble) -> Self {
        Self { records, trouble, wants_spare: false, refusals: 0, diary: Vec::new() }
    }

    /// A log of the commands, refusals and waits so far, without repeated lines, for the message of a failed test.
    pub(super) fn diary(&self) -> Vec<String> {
        let line = |entry: &Entry| match entry {
            Entry::Did(command) => short(command),
            Entry::Read(objection) => format!("refused: {objection}"),
            Entry::Saw(pending) => format!("listed: {pending}"),
        };
        let mut seen = BTreeSet::new();
        self.diary.iter().map(line).filter(|line| seen.insert(line.clone())).chain([format!("{:?}", self.records.membership())]).collect()
    }

    /// Recovers the cluster. Succeeds if all remaining members respond and the membership matches the records.
    pub(super) fn get_out(&mut self, style: Style) -> GotOut {
        self.wants_spare = style == Style::Removes;
        let mut lost = self.trouble.lost.clone();
        match style {
            Style::Reads => self.end_waits()?,
            Style::Removes => {}
            Style::Replaces => lost.reverse(),
        }
        for node in lost {
            self.follow(if style == Style::Replaces { WayOut::Replace(node) } else { WayOut::Remove(node) })?;
        }
        self.end_waits()?;
        // A reverted replacement leaves the lost member in the cluster, so remove that member now.
        for node in self.trouble.lost.clone() {
            self.follow(WayOut::Remove(node))?;
        }
        self.end_waits()?;
        let here: Vec<NodeId> = self.records.iter().filter(|record| record.stay == Stay::Here).map(|record| record.node).collect();
        let voters: Vec<NodeId> = here.iter().copied().filter(|node| self.records.wants_vote(*node)).collect();
        let is_as_wanted = self.records.membership().members == here && self.records.membership().voters == [voters];
        if is_as_wanted && !here.iter().any(|node| self.trouble.lost.contains(node)) {
            Ok(())
        } else {
            Err("the members are not as wanted")
        }
    }

    /// The members as the leader would see them. History that no member has counts as lost once all silent members are being removed.
    fn peers(&self, command: Option<&MemberCommand>) -> BTreeMap<NodeId, Peer> {
        let (members, lost) = (&self.records.membership().members, &self.trouble.lost);
        let is_awaited = self.trouble.has_gap && members.iter().any(|node| lost.contains(node) && !self.records.shall_go(*node));
        let history = MembershipReconciler::needs_history(&self.records, command).then_some(if is_awaited { 90 } else { 100 });
        members.iter().map(|node| (*node, if lost.contains(node) { LOST } else { Peer { history, ..WELL } })).collect()
    }

    pub(super) fn vet(&self, command: &MemberCommand, no_spare: bool) -> Result<(), Objection> {
        let view = View { leader: self.trouble.leader, records: &self.records, peers: &self.peers(Some(command)) };
        membership_reconciler().vet(&view, command, no_spare)
    }

    fn plan(&self) -> MembershipPlan {
        membership_reconciler()
            .plan(MonotonicTime(0), &View { leader: self.trouble.leader, records: &self.records, peers: &self.peers(None) })
    }

    /// Lets the membership reconciler work until it has no further step. Returns whether it took any.
    fn wait(&mut self) -> Result<bool, &'static str> {
        for count in 0..MOST_STEPS {
            match self.plan().step {
                None => return Ok(count > 0),
                Some(Step::HandOver(next)) => self.trouble.leader = next,
                Some(step) => self.records = taken(&self.records, &step),
            }
            if !has_majority(&self.records, &self.trouble.lost) {
                return Err("the reconciler gave the majority away");
            }
        }
        Err("the reconciler does not come to an end")
    }

    fn end_waits(&mut self) -> GotOut {
        loop {
            self.wait()?;
            let pending = self.plan().pending;
            let Some(first) = pending.first() else { return Ok(()) };
            self.diary.push(Entry::Saw(*first));
            self.read(&first.to_string(), first.way_out())?;
            self.follow(first.way_out())?;
        }
    }

    /// Checks that the message for the operator contains the advice `way`.
    fn read(&mut self, sentence: &str, way: WayOut) -> GotOut {
        self.refusals += 1;
        let is_named = match way {
            WayOut::Wait => true,
            WayOut::Remove(node) if sentence.contains(&format!("node {node} or remove it")) => true,
            way => sentence.contains(&way.to_string()),
        };
        match (is_named, self.refusals > MOST_REFUSALS) {
            (false, _) => Err("the sentence does not name the way out"),
            (_, true) => Err("the advice goes in circles"),
            _ => Ok(()),
        }
    }

    fn follow(&mut self, way: WayOut) -> GotOut {
        let mut no_spare = false;
        loop {
            let stays = |node| self.records.get(node).is_some_and(|record| record.stay == Stay::Here);
            let command = match way {
                WayOut::Wait => return if self.wait()? { Ok(()) } else { Err("waiting does not help") },
                WayOut::Insist | WayOut::AskOtherwise => return Err("the refusal names no way out"),
                // An earlier step has already removed the member.
                WayOut::Demote(node) | WayOut::Promote(node) | WayOut::Replace(node) if !stays(node) => return Ok(()),
                WayOut::Remove(node) => MemberCommand::Remove { node },
                WayOut::Demote(node) => MemberCommand::Set { node, change: RecordChange::Vote(false) },
                WayOut::Promote(node) => MemberCommand::Set { node, change: RecordChange::Vote(true) },
                WayOut::Replace(node) => join(&self.records, false, Some(node)),
                WayOut::AddVoter => join(&self.records, true, None),
                WayOut::AddSeller => join(&self.records, false, None),
            };
            let objection = match self.vet(&command, no_spare) {
                Ok(()) => return self.log(command),
                Err(objection) => objection,
            };
            self.diary.push(Entry::Read(objection));
            self.read(&objection.to_string(), objection.way_out())?;
            match objection.way_out() {
                WayOut::Insist if std::mem::take(&mut self.wants_spare) => self.follow(WayOut::AddVoter)?,
                WayOut::Insist => no_spare = true,
                // The replacement also takes the member's vote, so the original command is no longer needed.
                replace @ WayOut::Replace(_) => return self.follow(replace),
                first => self.follow(first)?,
            }
        }
    }

    fn log(&mut self, command: MemberCommand) -> GotOut {
        self.records = self.records.after(&command).map_err(|_| "apply refuses what the leader lets pass")?;
        self.diary.push(Entry::Did(command));
        self.wait().map(drop)
    }
}
