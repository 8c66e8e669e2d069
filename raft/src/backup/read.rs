//! Reads a backup file to its end, and checks it.

use std::io::Read;
use std::path::PathBuf;

use holdfast_inventory::{Inventory, LogIndex, SnapshotCheck, SnapshotError, SnapshotReader, codec};

use super::file::{Kind, PartReader};
use super::{BackupError, Manifest};

const OTHER_STATE: &str = "its state is not the one that it names";

/// A backup that has been read and validated. The state is in memory; the order history stays in the file.
pub struct Backup {
    /// The metadata of the backup.
    pub manifest: Manifest,
    /// The replicated state at the manifest's index.
    pub state: Inventory,
    /// The checksum of the backup file. A restore reads the file again, and uses this to detect a change.
    pub(super) sum: u32,
    /// The index of the last entry in the backup file.
    pub(super) base: LogIndex,
    /// The log files that supplied the entries after `base`.
    pub(super) logs: Vec<PathBuf>,
}

impl Backup {
    /// Checks all checksums and the state. Needs as much memory as the state took on a node. Blocks.
    pub fn read(file: impl Read) -> Result<Self, BackupError> {
        let (mut parts, manifest) = open(file)?;
        if !manifest.level.is_known() {
            return Err(BackupError::Level(manifest.level));
        }
        let mut snapshot = SnapshotReader::new();
        push_state(&mut parts, |chunk| snapshot.push(chunk))?;
        let state = snapshot.finish().map_err(|error| parts.damaged(error))?;
        if (state.last_index(), state.digest(), state.level()) != (manifest.index, manifest.digest, manifest.level) {
            return Err(parts.damaged(OTHER_STATE));
        }
        Ok(Self { base: manifest.index, manifest, state, sum: parts.sum(), logs: Vec::new() })
    }
}

impl Manifest {
    /// Validates all checksums of a backup file and, if this build knows its level, that its state can be loaded. Returns its manifest.
    /// Needs little memory. Blocks.
    pub fn of_whole(file: impl Read) -> Result<Self, BackupError> {
        let (mut parts, manifest) = open(file)?;
        if !manifest.level.is_known() {
            return push_state(&mut parts, |_| Ok(())).map(|()| manifest);
        }
        let mut check = SnapshotCheck::default();
        push_state(&mut parts, |chunk| check.push(chunk))?;
        let found = check.finish().map_err(|error| parts.damaged(error))?;
        if found == (manifest.index, manifest.digest, manifest.level) { Ok(manifest) } else { Err(parts.damaged(OTHER_STATE)) }
    }
}

/// Reads the remaining parts, and passes on the chunks of the state.
fn push_state(parts: &mut PartReader<impl Read>, mut push: impl FnMut(&[u8]) -> Result<(), SnapshotError>) -> Result<(), BackupError> {
    loop {
        match parts.part()? {
            (Kind::State, chunk) => push(&chunk).map_err(|error| parts.damaged(error))?,
            (Kind::End, _) => return Ok(()),
            _ => {}
        }
    }
}

pub(super) fn open<R: Read>(file: R) -> Result<(PartReader<R>, Manifest), BackupError> {
    let mut parts = PartReader::open(file)?;
    let (_, body) = parts.part()?;
    let manifest = codec::decode(&body).map_err(|error| parts.damaged(error))?;
    Ok((parts, manifest))
}
