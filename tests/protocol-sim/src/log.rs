//! The simulated Raft log, with terms. Committed entries stay; others may be lost with their leader.

use std::collections::VecDeque;

use bytes::Bytes;
use holdfast_inventory::{LogIndex, Membership, MonotonicTime};

/// What stands at one index.
#[derive(Clone, Debug)]
pub(super) enum Slot {
    /// A leader's empty entry; also what the world was founded with, which no node applies again.
    Blank,
    /// A new membership.
    Members(Membership),
    /// A stamped command.
    Command(Bytes),
}

/// A log with one rightful leader at a time. A node that was deposed and does not know is no business of the log: what is
/// sent to it is lost.
#[derive(Debug, Default)]
pub(super) struct Log {
    committed: Vec<(Slot, MonotonicTime)>,
    /// Appended by the leader, on no majority yet.
    suffix: VecDeque<Slot>,
    pub(super) term: u64,
    pub(super) leader: Option<usize>,
    /// Entries of the leader's own term begin here; reads are answered once one of them is committed.
    own_term_from: LogIndex,
    /// By the last committed entry that changed it.
    membership: Membership,
    /// Whether an uncommitted entry changes it.
    is_changing: bool,
}

impl Log {
    pub(super) fn new(membership: Membership) -> Self {
        Self { membership, ..Self::default() }
    }

    /// The membership by which a leader counts its majorities: a new one counts as soon as it is appended.
    pub(super) fn membership(&self) -> &Membership {
        self.membership_with(self.suffix.len())
    }

    /// The same for a log that has so many of the uncommitted entries.
    pub(super) fn membership_with(&self, uncommitted: usize) -> &Membership {
        if !self.is_changing {
            return &self.membership;
        }
        let change = self.suffix.iter().take(uncommitted).rev().find_map(|slot| match slot {
            Slot::Members(membership) => Some(membership),
            Slot::Blank | Slot::Command(_) => None,
        });
        change.unwrap_or(&self.membership)
    }

    /// Index of the last committed entry.
    pub(super) fn committed(&self) -> LogIndex {
        LogIndex(self.committed.len() as u64)
    }

    /// Index of the last appended entry.
    pub(super) fn appended(&self) -> LogIndex {
        LogIndex((self.committed.len() + self.suffix.len()) as u64)
    }

    pub(super) fn slot(&self, index: LogIndex) -> &Slot {
        &self.committed[place(index)].0
    }

    /// When an entry was committed; none if it is not.
    pub(super) fn committed_at(&self, index: LogIndex) -> Option<MonotonicTime> {
        self.committed.get(place(index)).map(|(_, at)| *at)
    }

    pub(super) fn append(&mut self, slot: Slot) -> LogIndex {
        self.is_changing |= matches!(slot, Slot::Members(_));
        self.suffix.push_back(slot);
        self.appended()
    }

    /// The next entry is on a majority.
    pub(super) fn commit_next(&mut self, now: MonotonicTime) -> Option<LogIndex> {
        let slot = self.suffix.pop_front()?;
        if let Slot::Members(membership) = &slot {
            self.membership.clone_from(membership);
            self.is_changing = self.has_change();
        }
        self.committed.push((slot, now));
        Some(self.committed())
    }

    /// A new leader, whose log has `keep` of the uncommitted entries. Returns how many were dropped.
    pub(super) fn elect(&mut self, leader: usize, keep: usize) -> usize {
        let dropped = self.suffix.len() - keep;
        self.suffix.truncate(keep);
        self.is_changing = self.is_changing && self.has_change();
        self.term += 1;
        self.leader = Some(leader);
        self.own_term_from = self.append(Slot::Blank);
        dropped
    }

    fn has_change(&self) -> bool {
        self.suffix.iter().any(|slot| matches!(slot, Slot::Members(_)))
    }

    /// Entries on no majority yet.
    pub(super) fn uncommitted(&self) -> usize {
        self.suffix.len()
    }

    /// Whether the leader may tell a read index.
    pub(super) fn answers_reads(&self) -> bool {
        self.committed() >= self.own_term_from
    }

    /// Whether a leader that has applied so much knows all that the leaders before it have committed.
    pub(super) fn is_caught_up(&self, applied: LogIndex) -> bool {
        applied >= self.own_term_from
    }
}

fn place(index: LogIndex) -> usize {
    usize::try_from(index.0).unwrap_or(usize::MAX).wrapping_sub(1)
}
