//! The starts of this disk. They distinguish the disk from older copies of it.
//!
//! A peer remembers the latest start that it has seen. If that one is not listed here, this directory is a copy from before that start: the
//! disk was used elsewhere since, and made promises there that this copy does not know. Counting starts would not be enough, because a copy
//! may have been started more often than the disk.
//!
//! An operator can *readmit* a disk that the peers refuse. Its list is emptied, so that every earlier start counts as its own, and its count
//! leaps past that of any copy. Peers of every release accept such a start.

use holdfast_inventory::Incarnation;
use serde::{Deserialize, Serialize};

use crate::limits::{READMISSION_LEAP, STARTS_KEPT};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct StartV1 {
    incarnation: Incarnation,
    nonce: u64,
}

/// The starts of a disk, at most [`STARTS_KEPT`], oldest first. Its layout is a disk format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnStarts(Vec<StartV1>);

/// Whether this is the first start after a readmission.
pub fn is_readmission(start: Incarnation) -> bool {
    start.0 > 0 && start.0.is_multiple_of(READMISSION_LEAP)
}

/// The count that makes the next start a readmission.
pub(super) fn before_readmission(last: Incarnation) -> Incarnation {
    Incarnation((last.0 + 1).next_multiple_of(READMISSION_LEAP) - 1)
}

impl OwnStarts {
    /// Adds a start that is later than all others.
    pub(crate) fn add(&mut self, incarnation: Incarnation, nonce: u64) {
        self.0.push(StartV1 { incarnation, nonce });
        let forgotten = self.0.len().saturating_sub(STARTS_KEPT);
        self.0.drain(..forgotten);
    }

    /// The starts before the latest one. The only one stays, because an empty list has every start.
    pub(super) fn without_latest(&self) -> Self {
        Self(self.0.iter().copied().take(self.0.len().saturating_sub(1).max(1)).collect())
    }

    /// Whether this disk had that start. Any start before the oldest kept one counts as its own: a peer that was away for that long must
    /// not lock this node out.
    pub fn has(&self, incarnation: Incarnation, nonce: u64) -> bool {
        self.0.first().is_none_or(|oldest| incarnation < oldest.incarnation) || self.0.contains(&StartV1 { incarnation, nonce })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn started(starts: &[(u64, u64)]) -> OwnStarts {
        let mut own = OwnStarts::default();
        for &(incarnation, nonce) in starts {
            own.add(Incarnation(incarnation), nonce);
        }
        own
    }

    #[test]
    fn a_copy_that_was_started_as_often_as_the_disk_does_not_have_its_starts() {
        let (disk, copy) = (started(&[(1, 10), (2, 20), (3, 30)]), started(&[(1, 10), (2, 99), (3, 98), (4, 97)]));
        assert!(disk.has(Incarnation(2), 20) && disk.has(Incarnation(3), 30));
        assert!(!copy.has(Incarnation(2), 20) && !copy.has(Incarnation(3), 30));
        assert!(copy.has(Incarnation(1), 10), "a peer that knows only their common starts can't tell them apart");
        assert!(!disk.has(Incarnation(4), 97), "the later start was the copy's");
    }

    #[test]
    fn a_forgotten_start_never_empties_the_list() {
        assert_eq!(started(&[(1, 10), (2, 20)]).without_latest().without_latest(), started(&[(1, 10)]));
    }

    #[test]
    fn each_readmission_leaps_once_however_often_it_is_asked_for() {
        let next = |last| before_readmission(Incarnation(last)).0 + 1;
        assert_eq!([7, READMISSION_LEAP - 1, READMISSION_LEAP].map(next), [1, 1, 2].map(|leaps| leaps * READMISSION_LEAP));
        assert_eq!([0, 8, next(7), next(7) + 1].map(|start| is_readmission(Incarnation(start))), [false, false, true, false]);
    }

    #[test]
    fn only_so_many_are_kept_and_older_ones_are_believed() {
        let mut own = OwnStarts::default();
        for start in 1..=STARTS_KEPT as u64 + 5 {
            own.add(Incarnation(start), start);
        }
        assert_eq!(own.0.len(), STARTS_KEPT);
        assert!(own.has(Incarnation(5), 0) && !own.has(Incarnation(6), 0) && own.has(Incarnation(6), 6));
    }
}
