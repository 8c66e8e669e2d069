//! Reads a backup file to its end, and checks it.

use std::io::Read;
use std::path::PathBuf;

use holdfast_inventory::{Inventory, LogIndex, SnapshotReader, codec};

use super::file::{Kind, PartReader};
use super::{BackupError, Manifest};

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
        loop {
            match parts.part()? {
                (Kind::State, chunk) => snapshot.push(&chunk).map_err(|error| parts.damaged(error))?,
                (Kind::End, _) => break,
                _ => {}
            }
        }
        let state = snapshot.finish().map_err(|error| parts.damaged(error))?;
        if (state.last_index(), state.digest(), state.level()) != (manifest.index, manifest.digest, manifest.level) {
            return Err(parts.damaged("its state is not the one that it names"));
        }
        Ok(Self { base: manifest.index, manifest, state, sum: parts.sum(), logs: Vec::new() })
    }
}

impl Manifest {
    /// Validates all checksums of a backup file, and returns its manifest. Needs little memory. Blocks.
    pub fn of_whole(file: impl Read) -> Result<Self, BackupError> {
        let (mut parts, manifest) = open(file)?;
        while parts.part()?.0 != Kind::End {}
        Ok(manifest)
    }
}

pub(super) fn open<R: Read>(file: R) -> Result<(PartReader<R>, Manifest), BackupError> {
    let mut parts = PartReader::open(file)?;
    let (_, body) = parts.part()?;
    let manifest = codec::decode(&body).map_err(|error| parts.damaged(error))?;
    Ok((parts, manifest))
}
