//! Recovers one backup from a folder: takes the newest usable base, and applies the entries of the log files after it.
//!
//! A file's checksums are checked before any of its entries is applied, so a damaged file leaves the state intact. The digest is compared
//! at the end of every file, also if the wanted time lies within it.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

use holdfast_inventory::{Applied, Entry, Inventory, LogIndex, Stamp};
use holdfast_storage::OrderLog;

use super::folder::open;
use super::log_file::LogReader;
use super::{Backup, BackupError, Folder, Manifest, read};
use crate::planted::{self, Planted};
use crate::types::{log_index, to_state_entry};

/// The result of [`Folder::recover`].
pub struct Recovered {
    /// The state after the last entry that was applied.
    pub backup: Backup,
    /// The path of the base from which the recovery started. [`Backup::restore`] reads that file again.
    pub base: PathBuf,
    /// The files that could not be used, each with the reason.
    pub refused: Vec<BackupError>,
    /// Set if the folder ends too early, so that the backup may lack orders from before the requested time. Holds the reason.
    pub shortfall: Option<Shortfall>,
}

/// Why a folder's backup ends too early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shortfall {
    /// No valid file has the next entry, although the folder has later entries, up to this index.
    Gap(LogIndex),
    /// The folder has no entry after the requested time (this stamp), so it may also lack entries before that time.
    EndsBefore(Stamp),
}

impl Folder {
    /// Recovers the state with all entries up to the cluster time `until`, or with all entries if that is `None`. Needs as much memory as
    /// the state took on a node. Blocks.
    pub fn recover(&self, until: Option<Stamp>) -> Result<Recovered, BackupError> {
        self.cluster()?;
        let mut refused = Vec::new();
        let Some((base, mut backup)) = self.fitting_base(until, &mut refused) else {
            let none = if self.bases.is_empty() { BackupError::NoBase } else { BackupError::NoBaseBefore };
            return Err(refused.into_iter().next().unwrap_or(none));
        };
        for span in &self.logs {
            let (path, last) = (self.log(*span), backup.manifest.index);
            if span.after > last && !planted::is(Planted::SkipMissingFile) {
                break;
            } else if span.through <= last {
                continue;
            }
            if let Err(error) = self.check_log(*span) {
                refused.push(error.of(&path));
            } else if backup.advance(&path, until).map_err(|error| error.of(&path))? {
                return Ok(Recovered { backup, base, refused, shortfall: None });
            }
        }
        let end = self.last_logged().max(self.newest_base()).filter(|end| *end > backup.manifest.index);
        Ok(Recovered { backup, base, refused, shortfall: end.map(Shortfall::Gap).or(until.map(Shortfall::EndsBefore)) })
    }

    /// The newest valid base that is not later than `until`. Adds the errors of unusable bases to `refused`.
    fn fitting_base(&self, until: Option<Stamp>, refused: &mut Vec<BackupError>) -> Option<(PathBuf, Backup)> {
        let read = |path: &Path| -> Result<Option<Backup>, BackupError> {
            let (_, manifest) = read::open(open(path)?)?;
            if until.is_some_and(|until| manifest.clock > until) { Ok(None) } else { Backup::read(open(path)?).map(Some) }
        };
        self.bases.iter().rev().map(|index| self.base(*index)).find_map(|path| match read(&path) {
            Ok(backup) => backup.map(|backup| (path, backup)),
            Err(error) => {
                refused.push(error.of(&path));
                None
            }
        })
    }
}

impl Backup {
    /// The log files whose entries were applied on top of the base.
    pub fn logs(&self) -> &[PathBuf] {
        &self.logs
    }

    /// Applies the entries of the log file at `path`, up to the cluster time `until`. Returns true if the file has an entry after that
    /// time, so that the recovery is complete.
    fn advance(&mut self, path: &Path, until: Option<Stamp>) -> Result<bool, BackupError> {
        let (mut reader, began) = (LogReader::open(open(path)?)?, self.state.last_index());
        if !reader.head.level.is_known() {
            return Err(BackupError::Level(reader.head.level));
        }
        let mut wanted = None;
        while let Some(entries) = reader.entries()? {
            for entry in entries.iter().filter(|entry| log_index(&entry.log_id) > began) {
                let change = to_state_entry(entry).map_err(|error| reader.damaged(error))?;
                if wanted.is_none() && matches!(&change, Entry::Command(stamp, _) if until.is_some_and(|until| *stamp > until)) {
                    if self.state.last_index() == began {
                        return Ok(true);
                    }
                    wanted = Some(self.state.clone());
                }
                apply(&mut self.state, log_index(&entry.log_id), &change)?;
            }
        }
        if self.state.digest() != reader.head.digest {
            return Err(BackupError::Diverged);
        }
        let is_reached = wanted.is_some();
        if let Some(wanted) = wanted {
            self.state = wanted;
        }
        let (state, head) = (&self.state, reader.head);
        let (index, clock, level, digest) = (state.last_index(), state.clock(), state.level(), state.digest());
        self.manifest = Manifest { node: head.node, index, clock, level, digest, log_end: None, ..self.manifest.clone() };
        let kept = (state.erased().dropped_before(), 0);
        self.manifest.gaps.retain(|gap| gap.through >= kept.0);
        self.manifest.gaps.iter_mut().for_each(|gap| gap.from = gap.from.max(kept));
        self.logs.push(path.to_owned());
        Ok(is_reached)
    }

    /// Applies the log files to the base's `state` a second time, and appends the events to each order log. The first pass does not keep
    /// the events, because they would not fit into memory.
    pub(super) fn replay(&self, mut state: Inventory, histories: &[OrderLog]) -> Result<Inventory, BackupError> {
        for path in &self.logs {
            replay_file(&mut state, path, self.manifest.index, histories).map_err(|error| error.of(path))?;
        }
        if (state.last_index(), state.digest()) == (self.manifest.index, self.manifest.digest) {
            Ok(state)
        } else {
            Err(BackupError::Diverged)
        }
    }
}

fn replay_file(state: &mut Inventory, path: &Path, through: LogIndex, histories: &[OrderLog]) -> Result<(), BackupError> {
    let (mut reader, wanted) = (LogReader::open(open(path)?)?, LogIndex(state.last_index().0 + 1)..=through);
    while let Some(entries) = reader.entries()? {
        for entry in entries.iter().filter(|entry| wanted.contains(&log_index(&entry.log_id))) {
            let change = to_state_entry(entry).map_err(|error| reader.damaged(error))?;
            let applied = apply(state, log_index(&entry.log_id), &change)?;
            for orders in histories {
                orders.wait_for_room()?;
                orders.append(applied.index, applied.stamp, &applied.events)?;
            }
        }
    }
    Ok(())
}

fn apply(state: &mut Inventory, index: LogIndex, change: &Entry<'_>) -> Result<Applied, BackupError> {
    catch_unwind(AssertUnwindSafe(|| state.apply(index, change))).map_err(|_| BackupError::Diverged)
}
