//! An independent record of the members, built from commands and membership entries. Every entry that changes them is compared with it.

use std::collections::{BTreeMap, BTreeSet};

use holdfast_inventory::{
    Action, Admission, Applied, Command, CommandOutcome, DiskId, Inventory, MemberCommand, MemberRecord, MemberRecords, Membership, NodeId,
    RecordChange, SessionOpened, Stay,
};

use super::log::Slot;
use super::violation::{Checked, hold};

/// See the top of the file.
#[derive(Debug, Default)]
pub(super) struct Roster {
    /// The disk of every id that was ever given.
    disks: BTreeMap<NodeId, DiskId>,
    drained: BTreeSet<NodeId>,
    /// Members that were to be removed.
    removed: BTreeSet<NodeId>,
    /// Term in which old and new voters last began to decide together.
    pub(super) joint_in: u64,
}

impl Roster {
    /// Begins with the state that the world was founded with.
    pub(super) fn new(head: &Inventory) -> Self {
        Self { disks: head.member_records().iter().map(|record| (record.node, record.disk)).collect(), ..Self::default() }
    }

    /// Takes an entry that changed the member records from `before` to those of `head`.
    pub(super) fn note(
        &mut self,
        slot: &Slot,
        command: Option<&Command<'_>>,
        applied: &Applied,
        before: &MemberRecords,
        head: &Inventory,
    ) -> Checked {
        match (command, &applied.outcome) {
            (Some(Command::Member(command)), CommandOutcome::Member(Ok(done))) => {
                if done.changed {
                    self.note_record(command)?;
                    changes_one_vote(command, before, head)?;
                }
                self.compare_disks(head.member_records())?;
            }
            (_, CommandOutcome::SessionOpened(SessionOpened::Opened { node, fresh: true, session, .. })) => {
                hold!(DrainedGetsNothing, !self.drained.contains(node), "node {node} is drained and opens {session}");
                hold!(RemovedHasNothing, !self.removed.contains(node), "node {node} is removed and opens {session}");
            }
            _ => {}
        }
        if let Slot::Members(now) = slot {
            follows(before.membership(), now)?;
            returns_units(before.membership(), now, head)?;
        }
        Ok(())
    }

    fn note_record(&mut self, command: &MemberCommand) -> Checked {
        match command {
            MemberCommand::Admit(Admission { node, disk, .. }) => {
                let is_known = self.disks.get(node) == Some(disk) && !self.removed.contains(node);
                let is_new = !self.disks.contains_key(node) && !self.disks.values().any(|used| used == disk);
                hold!(IdsUsedOnce, is_known || is_new, "node {node} is admitted with the disk {disk}, after {:?}", self.disks);
                self.disks.insert(*node, *disk);
            }
            MemberCommand::Set { node, change: RecordChange::Drained(true) } => {
                self.drained.insert(*node);
            }
            MemberCommand::Set { node, change: RecordChange::Drained(false) } => {
                self.drained.remove(node);
            }
            MemberCommand::Remove { node } => {
                self.removed.insert(*node);
            }
            MemberCommand::Set { .. } | MemberCommand::Arrived { .. } => {}
        }
        Ok(())
    }

    fn compare_disks(&self, records: &MemberRecords) -> Checked {
        let same = records.iter().map(|record| (&record.node, &record.disk)).eq(&self.disks);
        hold!(IdsUsedOnce, same, "the records {records:?} are not those of {:?}", self.disks);
        Ok(())
    }
}

/// A command that changes whether a member shall vote is taken only while no other member's vote is changing, but for removals. It
/// is also taken if the member's vote is as wanted afterwards.
fn changes_one_vote(command: &MemberCommand, before: &MemberRecords, head: &Inventory) -> Checked {
    let after: &MemberRecords = head.member_records();
    let wants = |records: &MemberRecords, node| records.get(node).is_some_and(|record| record.vote && record.stay == Stay::Here);
    let is_changing = |node: NodeId| before.membership().voters.iter().any(|voters| voters.contains(&node) != wants(before, node));
    let counts = |record: &&MemberRecord| record.node != command.node() && is_changing(record.node) && record.stay != Stay::Leaving;
    let others: Vec<NodeId> = before.iter().filter(counts).map(|record| record.node).collect();
    let changes = after.iter().any(|record| wants(before, record.node) != wants(after, record.node));
    let is_as_wanted = |voters: &Vec<NodeId>| voters.contains(&command.node()) == wants(after, command.node());
    let takes_back = after.membership().voters.iter().all(is_as_wanted);
    hold!(OneVoteAtATime, !changes || takes_back || others.is_empty(), "{command:?} is taken while the votes of {others:?} change");
    Ok(())
}

/// Whether one membership may follow the other: one vote is added and one taken at most, and old and new voters decide together in between.
fn follows(was: &Membership, now: &Membership) -> Checked {
    if was.is_joint() {
        let is_end = now.voters == [was.voters()] && now.members == was.members;
        hold!(ChangesEnd, is_end, "{now:?} follows {was:?}, in which old and new voters decide together");
        return Ok(());
    }
    let lacking = |some: &[NodeId], other: &[NodeId]| some.iter().filter(|node| !other.contains(node)).count();
    let is_one = lacking(now.voters(), was.voters()) <= 1 && lacking(was.voters(), now.voters()) <= 1;
    let is_safe = now.voters[0] == was.voters() && now.voters.len() <= 2;
    hold!(OneVoteAtATime, is_one && is_safe, "{now:?} follows {was:?}");
    Ok(())
}

/// Members that this entry drops have no session after it, and nobody else has units in a session that is closed.
fn returns_units(was: &Membership, now: &Membership, head: &Inventory) -> Checked {
    for node in was.members.iter().filter(|node| !now.has(**node)) {
        let session = head.session_of(*node).filter(|session| session.open);
        hold!(RemovedHasNothing, session.is_none(), "node {node} is removed and keeps {session:?}");
        for slice in head.skus().flat_map(|sku| &sku.slices) {
            let is_open = head.session(slice.session).is_some_and(|session| session.open);
            hold!(RemovedHasNothing, is_open, "node {node} is removed, and {} units stay with {}", slice.units, slice.session);
        }
    }
    Ok(())
}

/// The leader's policy grants nothing to a node that shall not sell.
pub(super) fn grants_to_sellers(action: &Action, state: &Inventory) -> Checked {
    let Action::Propose(Command::Grant(grants)) = action else { return Ok(()) };
    for grant in grants {
        let node = state.session(grant.session).map(|session| session.node);
        let record = node.and_then(|node| state.member_records().get(node));
        let shall_sell = record.is_some_and(|record| !record.drained && record.stay == Stay::Here);
        hold!(DrainedGetsNothing, shall_sell, "{grant:?} goes to {record:?}");
    }
    Ok(())
}
