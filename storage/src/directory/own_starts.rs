//! The list of the times that a node was started on this disk. The list distinguishes the disk from older copies of it.
//!
//! A peer remembers the latest start that it has seen. If that start is not listed here, this directory is a copy from before that start:
//! the disk was used elsewhere since, and made promises there that this copy does not know. Counting starts would not be enough, because a
//! copy may have been started more often than the disk.
//!
//! An operator can *readmit* a disk that the peers refuse. The disk's list of starts is emptied, so that every earlier start counts as its
//! own, and its incarnation jumps past that of any copy. Peers of every release accept such a start.

use holdfast_inventory::{Incarnation, codec};
use serde::{Deserialize, Serialize};

use crate::disk::durable_file::DurableFile;
use crate::limits::{READMISSION_LEAP, STARTS_KEPT};
use crate::{DataDir, Identity, OpenError};

const STARTS_KIND: u8 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct StartV1 {
    incarnation: Incarnation,
    nonce: u64,
}

/// The starts of a disk, at most [`STARTS_KEPT`], oldest first. The serialized layout is frozen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnStarts(Vec<StartV1>);

/// Whether `start` is the first start after a readmission, by which an operator makes the peers accept a disk that they had refused.
pub fn is_readmission(start: Incarnation) -> bool {
    start.0 > 0 && start.0.is_multiple_of(READMISSION_LEAP)
}

/// The incarnation to store so that the next start gets a multiple of `READMISSION_LEAP`, which marks the disk as readmitted by an
/// operator.
fn before_readmission(last: Incarnation) -> Incarnation {
    Incarnation((last.0 + 1).next_multiple_of(READMISSION_LEAP) - 1)
}

impl OwnStarts {
    /// Adds a start that is later than all others.
    pub(crate) fn add(&mut self, incarnation: Incarnation, nonce: u64) {
        self.0.push(StartV1 { incarnation, nonce });
        let forgotten = self.0.len().saturating_sub(STARTS_KEPT);
        self.0.drain(..forgotten);
    }

    /// The list without its latest start. A list of only one start stays as it is, because `has` accepts every start if the list is empty.
    fn without_latest(&self) -> Self {
        Self(self.0.iter().copied().take(self.0.len().saturating_sub(1).max(1)).collect())
    }

    /// Whether the start with this incarnation and nonce happened on this disk, and not on a copy. A start that is older than the whole
    /// list is assumed to be this disk's, so that a peer that was away for that long does not lock this node out.
    pub fn has(&self, incarnation: Incarnation, nonce: u64) -> bool {
        self.0.first().is_none_or(|oldest| incarnation < oldest.incarnation) || self.0.contains(&StartV1 { incarnation, nonce })
    }
}

impl DataDir {
    /// Adds a start to those of this disk. It is synced before this returns, so that no peer learns of a start that the disk does not know.
    pub(super) fn note_start(&self, incarnation: Incarnation, nonce: u64) -> Result<OwnStarts, OpenError> {
        let file = self.starts_file();
        let mut starts: OwnStarts = match file.read()? {
            None => OwnStarts::default(),
            Some(body) => codec::decode(&body).map_err(|e| OpenError::Damaged { path: file.path().to_owned(), reason: e.to_string() })?,
        };
        starts.add(incarnation, nonce);
        self.write_starts(&starts)?;
        Ok(starts)
    }

    /// Removes the current start from the disk's list of starts. Call it only if no peer has recorded this start. The list has a limited
    /// length. Without this call, an older copy of a disk that is restarted and refused again and again would fill the list with new
    /// starts, and lose the old ones that reveal it as a copy.
    pub fn forget_start(&self, identity: &Identity) -> Result<(), OpenError> {
        self.write_starts(&identity.starts.without_latest())
    }

    /// Makes the peers accept the next start, whichever starts of this disk they have seen.
    pub fn readmit(&self) -> Result<(), OpenError> {
        let mut stored = self.read_identity()?.ok_or_else(|| OpenError::NoData(self.path().to_owned()))?;
        stored.identity.incarnation = before_readmission(stored.identity.incarnation);
        // Write the incarnation first. After a power cut between the two writes, the old list of starts still makes the peers refuse the
        // disk.
        self.write_identity(&stored).map_err(OpenError::io(self.identity_file().path()))?;
        self.write_starts(&OwnStarts::default())
    }

    fn write_starts(&self, starts: &OwnStarts) -> Result<(), OpenError> {
        let file = self.starts_file();
        file.write(&codec::encode(starts)).map_err(OpenError::io(file.path()))
    }

    fn starts_file(&self) -> DurableFile {
        DurableFile::new(self.path().join("starts"), STARTS_KIND)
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
