//! The latest known start of each member. It distinguishes a member's disk from an older copy of it.
//!
//! **An unknown member is accepted**, and its disk is recorded. A node that was away may have to elect a leader that joined meanwhile, and
//! only then gets the entry that admitted it. This is safe: a disk gets the cluster's id only by a committed entry that admits it, and
//! neither ids nor disks of removed members are used again.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Mutex, PoisonError};

use holdfast_inventory::{Incarnation, MemberRecords, NodeId, Stay, codec};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::disk::durable_file::DurableFile;
use crate::{DiskId, OpenError, Roster};

/// Why a peer's handshake (its hello message) is refused.
#[derive(Debug, Error)]
pub enum AdmitError {
    /// The peer runs on an older copy of its disk: a later start of that disk is known, or another copy had the same incarnation.
    #[error("node {node} runs on an older copy of its data directory: it may not vote again")]
    OlderCopy {
        /// The refused node.
        node: NodeId,
    },
    /// The cluster knows that member with another disk, or that disk with another member.
    #[error("this cluster knows node {node} with another disk: a wiped disk may not vote again")]
    UnknownDisk {
        /// The refused node.
        node: NodeId,
    },
    /// The member was removed.
    #[error("node {node} was removed from this cluster")]
    Removed {
        /// The refused node.
        node: NodeId,
    },
    /// The start could not be made durable.
    #[error("cannot record a peer's start: {0}")]
    Io(#[from] io::Error),
}

/// One start of a peer's process. The serialized layout is frozen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerStart {
    /// The id of the peer's data directory.
    pub disk: DiskId,
    /// The number of this start among the starts of that disk.
    pub incarnation: Incarnation,
    /// A random number chosen at the start. It distinguishes two copies of a disk that have the same incarnation.
    pub nonce: u64,
}

/// The known starts of all members, shared by all connections.
#[derive(Debug)]
pub struct Peers {
    file: DurableFile,
    /// This lock is never held during a write, so that readers do not wait for the disk. That matters because two followers often connect
    /// for the first time during an election, when disks are slow.
    known: Mutex<Known>,
    /// Held while a peer's start is checked and made durable, so that two handshakes of one member are checked one after the other.
    recording: Mutex<()>,
}

#[derive(Debug, Default)]
struct Known {
    /// The disk of each member, including removed members.
    members: BTreeMap<NodeId, DiskId>,
    removed: BTreeSet<NodeId>,
    starts: BTreeMap<NodeId, PeerStart>,
}

impl Peers {
    pub(crate) fn open(file: DurableFile, roster: Option<&Roster>) -> Result<Self, OpenError> {
        let starts = match file.read()? {
            None => BTreeMap::new(),
            Some(body) => codec::decode(&body).map_err(|e| OpenError::Damaged { path: file.path().to_owned(), reason: e.to_string() })?,
        };
        let members = roster.map_or_default(|roster| roster.members.clone());
        Ok(Self { file, known: Mutex::new(Known { members, removed: BTreeSet::new(), starts }), recording: Mutex::default() })
    }

    /// Uses the members of `roster` from now on. Call it once the roster is durable.
    pub fn set_roster(&self, roster: &Roster) {
        self.lock().members.clone_from(&roster.members);
    }

    /// Checks peers against these member records from now on, instead of against the roster of founders.
    pub fn set_records(&self, records: &MemberRecords) {
        let mut known = self.lock();
        known.members = records.iter().map(|record| (record.node, record.disk)).collect();
        known.removed = records.iter().filter(|record| record.stay == Stay::Gone).map(|record| record.node).collect();
    }

    /// Whether `node` was removed from the cluster.
    pub fn is_removed(&self, node: NodeId) -> bool {
        self.lock().removed.contains(&node)
    }

    /// Whether the cluster knows `node` with a disk other than `disk`.
    pub fn knows_other_disk(&self, node: NodeId, disk: DiskId) -> bool {
        self.lock().members.get(&node).is_some_and(|known| *known != disk)
    }

    /// The latest known start of `node`. The node's real disk lists this start among its own, whereas an older copy does not.
    pub fn latest_start(&self, node: NodeId) -> Option<PeerStart> {
        self.lock().starts.get(&node).copied()
    }

    /// Checks a peer's start as [`admit`](Self::admit) does, but records nothing. Returns whether this start is recorded already.
    pub fn check(&self, node: NodeId, start: PeerStart) -> Result<bool, AdmitError> {
        self.lock().validate_start(node, start)
    }

    /// Checks the start of its process that a peer reports in its handshake. `Ok` means that the peer may connect, and that every earlier
    /// start of that member is refused from now on. This holds even after a power cut of this node, because a new start is synced before
    /// this returns.
    ///
    /// Blocks for that sync. Returns at once when a peer only reconnects.
    pub fn admit(&self, node: NodeId, disk: DiskId, incarnation: Incarnation, nonce: u64) -> Result<(), AdmitError> {
        let now = PeerStart { disk, incarnation, nonce };
        if self.lock().validate_start(node, now)? {
            return Ok(());
        }
        let _recording = self.recording.lock().unwrap_or_else(PoisonError::into_inner);
        let mut starts = {
            let known = self.lock();
            // Check again: another handshake of that member may have been admitted while this thread waited for the lock.
            if known.validate_start(node, now)? {
                return Ok(());
            }
            known.starts.clone()
        };
        starts.insert(node, now);
        let path = self.file.path().display();
        self.file.write(&codec::encode(&starts)).map_err(|error| io::Error::new(error.kind(), format!("{path}: {error}")))?;
        self.lock().starts = starts;
        Ok(())
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Known {
    /// Whether `disk` is, or may be, the disk of `node`. Always false until this node knows the founders of its cluster (the roster).
    fn is_disk_of(&self, node: NodeId, disk: DiskId) -> bool {
        match self.members.get(&node) {
            Some(known) => *known == disk,
            None if self.members.is_empty() || self.members.values().any(|known| *known == disk) => false,
            None => self.starts.get(&node).is_none_or(|seen| seen.disk == disk),
        }
    }

    /// Checks a peer's start. Returns true if exactly this start is recorded, false if it is a new and acceptable one, and an error
    /// otherwise.
    fn validate_start(&self, node: NodeId, now: PeerStart) -> Result<bool, AdmitError> {
        if self.removed.contains(&node) {
            return Err(AdmitError::Removed { node });
        }
        if !self.is_disk_of(node, now.disk) {
            return Err(AdmitError::UnknownDisk { node });
        }
        match self.starts.get(&node) {
            Some(seen) if *seen == now => Ok(true),
            Some(seen) if seen.disk == now.disk && seen.incarnation >= now.incarnation => Err(AdmitError::OlderCopy { node }),
            _ => Ok(false),
        }
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{FirstMember, MemberCommand};

    use super::*;
    use crate::ClusterId;

    const NODE: NodeId = NodeId(2);
    const DISK: DiskId = DiskId(20);

    fn roster() -> Roster {
        Roster { cluster: ClusterId(1), members: [(NODE, DISK)].into() }
    }

    fn open(dir: &std::path::Path) -> Peers {
        Peers::open(DurableFile::new(dir.join("peers"), 2), Some(&roster())).unwrap()
    }

    #[test]
    fn the_same_start_reconnects_and_a_later_one_is_admitted() {
        let dir = tempfile::tempdir().unwrap();
        let peers = open(dir.path());
        peers.admit(NODE, DISK, Incarnation(3), 7).unwrap();
        peers.admit(NODE, DISK, Incarnation(3), 7).unwrap();
        peers.admit(NODE, DISK, Incarnation(4), 1).unwrap();
    }

    #[test]
    fn an_older_copy_is_refused_also_after_a_restart() {
        let dir = tempfile::tempdir().unwrap();
        open(dir.path()).admit(NODE, DISK, Incarnation(3), 7).unwrap();
        let peers = open(dir.path());
        assert!(matches!(peers.admit(NODE, DISK, Incarnation(2), 7), Err(AdmitError::OlderCopy { .. })));
        assert!(matches!(peers.admit(NODE, DISK, Incarnation(3), 8), Err(AdmitError::OlderCopy { .. })));
        peers.admit(NODE, DISK, Incarnation(3), 7).unwrap();
    }

    #[test]
    fn a_wiped_disk_and_a_disk_under_another_id_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        let peers = open(dir.path());
        assert!(matches!(peers.admit(NODE, DiskId(21), Incarnation(9), 1), Err(AdmitError::UnknownDisk { .. })));
        assert!(matches!(peers.admit(NodeId(9), DISK, Incarnation(9), 1), Err(AdmitError::UnknownDisk { .. })));
    }

    #[test]
    fn an_unknown_member_is_believed_and_its_disk_is_written_down() {
        let dir = tempfile::tempdir().unwrap();
        open(dir.path()).admit(NodeId(4), DiskId(40), Incarnation(1), 1).unwrap();
        let peers = open(dir.path());
        assert!(matches!(peers.admit(NodeId(4), DiskId(41), Incarnation(1), 1), Err(AdmitError::UnknownDisk { .. })));
        peers.admit(NodeId(4), DiskId(40), Incarnation(2), 1).unwrap();
    }

    #[test]
    fn a_removed_member_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let peers = open(dir.path());
        peers.admit(NODE, DISK, Incarnation(1), 1).unwrap();
        let first = |node: u64| FirstMember { node: NodeId(node), disk: DiskId(u128::from(node) * 10), weight: 1, votes: true };
        let records = MemberRecords::first(&[NodeId(1)], &[first(1), first(2)]);
        peers.set_records(&records.after(&MemberCommand::Remove { node: NODE }).unwrap());
        assert!(peers.is_removed(NODE) && !peers.is_removed(NodeId(1)));
        assert!(matches!(peers.admit(NODE, DISK, Incarnation(1), 1), Err(AdmitError::Removed { .. })));
    }

    /// Readers of the peers' starts must not wait for the disk. To simulate a disk that hangs, the test replaces the temporary file with a
    /// named pipe, whose opening blocks until somebody reads it.
    #[cfg(target_os = "linux")]
    #[test]
    fn reading_a_latest_start_does_not_wait_for_another_to_be_recorded() {
        use std::sync::{Arc, mpsc};
        use std::time::Duration;

        use rustix::fs::{CWD, FileType, Mode, mknodat};

        let dir = tempfile::tempdir().unwrap();
        let peers = Arc::new(open(dir.path()));
        let pipe = dir.path().join("peers.tmp");
        mknodat(CWD, &pipe, FileType::Fifo, Mode::RWXU, 0).unwrap();
        let recording = {
            let peers = Arc::clone(&peers);
            std::thread::spawn(move || peers.admit(NODE, DISK, Incarnation(3), 7).is_ok())
        };
        while peers.recording.try_lock().is_ok() {
            std::thread::yield_now();
        }
        let (answer, answered) = mpsc::channel();
        let asked = Arc::clone(&peers);
        std::thread::spawn(move || answer.send(asked.latest_start(NODE)));
        let starts = answered.recv_timeout(Duration::from_secs(5)).expect("an answer while the disk is stalled");
        assert_eq!(starts, None, "a start that is not durable is not known");

        let read = std::fs::File::open(pipe).unwrap();
        // Recording the start fails, because a pipe can't be synced.
        assert!(!recording.join().unwrap());
        drop(read);
        assert_eq!(peers.latest_start(NODE), None);
    }

    #[test]
    fn before_a_roster_nobody_is_admitted() {
        let dir = tempfile::tempdir().unwrap();
        let peers = Peers::open(DurableFile::new(dir.path().join("peers"), 2), None).unwrap();
        assert!(peers.admit(NODE, DISK, Incarnation(1), 1).is_err());
        peers.set_roster(&roster());
        peers.admit(NODE, DISK, Incarnation(1), 1).unwrap();
    }
}
