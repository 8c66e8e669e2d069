//! Recovers one backup from a folder: takes the newest usable base, and applies the entries of the log files after it.
//!
//! A file's checksums are checked before any of its entries is applied, so a damaged file leaves the state intact. The digest is compared
//! at the end of every file, also if the wanted point lies within it. The entries after that point are applied too, for the caller to count.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

use holdfast_inventory::{Applied, AuditEntry, Entry, EntryAt, EventKind, Inventory, LogIndex, Stamp};
use holdfast_storage::OrderLog;

use super::folder::open;
use super::log_file::LogReader;
use super::{Backup, BackupError, Folder, LogHead, Manifest, Span, read};
use crate::adapter::types::{log_index, to_state_entry};
use crate::planted::{self, Planted};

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
    /// The last entry of the audit log that the log files have added to the base.
    pub last_act: Option<(EntryAt, AuditEntry)>,
    /// The state after the last entry that could be applied, if that is beyond the wanted point.
    pub later_state: Option<Inventory>,
    /// Whether the folder goes on after that entry, behind a gap or a damaged file.
    pub is_partial: bool,
}

/// The last of what a recovery includes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Until {
    /// All entries up to this cluster time.
    Time(Stamp),
    /// All entries up to this one.
    Index(LogIndex),
}

/// Why a folder's backup ends too early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shortfall {
    /// No valid file has the next entry, although the folder has later entries, up to this index.
    Gap(LogIndex),
    /// The folder has no entry after the requested point, so it may also lack entries before it.
    EndsBefore(Until),
}

impl Until {
    fn includes(self, index: LogIndex, stamp: Stamp) -> bool {
        match self {
            Self::Time(until) => stamp <= until,
            Self::Index(until) => index <= until,
        }
    }
}

/// A recovery in progress.
struct Recovery {
    until: Option<Until>,
    /// Its state is that of the last applied entry, also beyond the wanted point.
    found: Recovered,
    /// The state at the wanted point, once that is passed.
    wanted: Option<Inventory>,
    /// Whether a digest has confirmed that state. A later error then only ends the count of what is left out.
    is_confirmed: bool,
}

impl Folder {
    /// Recovers the state with all entries up to `until`, or with all entries if that is `None`. Needs as much memory as the state took on
    /// a node, and with `until` up to twice as much. `on_later` gets each entry after that point, with its result and the state that has
    /// just applied it. Blocks.
    pub fn recover(
        &self,
        until: Option<Until>,
        mut on_later: impl FnMut(&Entry<'_>, &Applied, &Inventory),
    ) -> Result<Recovered, BackupError> {
        self.cluster()?;
        let mut refused = Vec::new();
        let Some((base, backup)) = self.fitting_base(until, &mut refused) else {
            let none = if self.bases.is_empty() { BackupError::NoBase } else { BackupError::NoBaseBefore };
            return Err(refused.into_iter().next().unwrap_or(none));
        };
        let found = Recovered { backup, base, refused, shortfall: None, last_act: None, later_state: None, is_partial: false };
        let mut recovery = Recovery { until, found, wanted: None, is_confirmed: false };
        for span in &self.logs {
            let (path, last) = (self.log(*span), recovery.found.backup.state.last_index());
            if span.after > last && !planted::is(Planted::SkipMissingFile) {
                break;
            } else if span.through <= last {
                continue;
            }
            if let Err(error) = self.check_continues(*span, &recovery.found.backup.state) {
                recovery.found.refused.push(error.of(&path));
            } else if let Err(error) = recovery.advance(&path, &mut on_later) {
                if !recovery.is_confirmed {
                    return Err(error.of(&path));
                }
                recovery.found.is_partial = true;
                break;
            }
        }
        Ok(recovery.finish(self.last_logged().max(self.newest_base())))
    }

    fn check_continues(&self, span: Span, state: &Inventory) -> Result<(), BackupError> {
        let continues = self.check_log(span)?.continues.filter(|_| span.after == state.last_index());
        if continues.is_none_or(|digest| digest == state.digest()) { Ok(()) } else { Err(BackupError::OtherHistory) }
    }

    /// The newest valid base that is not later than `until`. Adds the errors of unusable bases to `refused`.
    fn fitting_base(&self, until: Option<Until>, refused: &mut Vec<BackupError>) -> Option<(PathBuf, Backup)> {
        let read = |path: &Path| -> Result<Option<Backup>, BackupError> {
            let (_, Manifest { index, clock, .. }) = read::open(open(path)?)?;
            if until.is_none_or(|until| until.includes(index, clock)) { Backup::read(open(path)?).map(Some) } else { Ok(None) }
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

impl Recovery {
    /// Applies the entries of the log file at `path` that the state lacks.
    fn advance(&mut self, path: &Path, on_later: &mut impl FnMut(&Entry<'_>, &Applied, &Inventory)) -> Result<(), BackupError> {
        let Recovered { backup, last_act, .. } = &mut self.found;
        let (mut reader, began) = (LogReader::open(open(path)?)?, backup.state.last_index());
        if !reader.head.level.is_known() {
            return Err(BackupError::Level(reader.head.level));
        }
        while let Some(entries) = reader.entries()? {
            for entry in entries.iter().filter(|entry| log_index(&entry.log_id) > began) {
                let (index, change) = (log_index(&entry.log_id), to_state_entry(entry).map_err(|error| reader.damaged(error))?);
                let stamp = if let Entry::Command(stamp, _) = &change { *stamp } else { backup.state.clock() };
                if self.wanted.is_none() && self.until.is_some_and(|until| !until.includes(index, stamp)) {
                    (self.wanted, self.is_confirmed) = (Some(backup.state.clone()), backup.state.last_index() == began);
                }
                let applied = apply(&mut backup.state, index, &change)?;
                if self.wanted.is_some() {
                    on_later(&change, &applied, &backup.state);
                } else if let Some(act) = act_of(&applied) {
                    *last_act = Some(act);
                }
            }
        }
        if backup.state.digest() != reader.head.digest {
            return Err(BackupError::Diverged);
        }
        if !self.is_confirmed {
            backup.manifest = backup.manifest.advanced(&reader.head, self.wanted.as_ref().unwrap_or(&backup.state));
            backup.logs.push(path.to_owned());
            self.is_confirmed = self.wanted.is_some();
        }
        Ok(())
    }

    /// `end` is the last entry of any file.
    fn finish(self, end: Option<LogIndex>) -> Recovered {
        let Self { until, mut found, wanted, .. } = self;
        let last = found.backup.state.last_index();
        let unreached = end.filter(|end| *end > last);
        found.is_partial |= unreached.is_some();
        match wanted {
            Some(wanted) => found.later_state = Some(std::mem::replace(&mut found.backup.state, wanted)),
            None if until == Some(Until::Index(last)) => {}
            None => found.shortfall = unreached.map(Shortfall::Gap).or(until.map(Shortfall::EndsBefore)),
        }
        found
    }
}

impl Manifest {
    /// The manifest of `state`, which the log file with this `head` has brought.
    fn advanced(&self, head: &LogHead, state: &Inventory) -> Self {
        let (index, clock, level, digest) = (state.last_index(), state.clock(), state.level(), state.digest());
        let mut manifest = Self { node: head.node, index, clock, level, digest, log_end: None, ..self.clone() };
        let kept = (state.erased().dropped_before(), 0);
        manifest.gaps.retain(|gap| gap.through >= kept.0);
        manifest.gaps.iter_mut().for_each(|gap| gap.from = gap.from.max(kept));
        manifest
    }
}

impl Backup {
    /// The log files whose entries were applied on top of the base.
    pub fn logs(&self) -> &[PathBuf] {
        &self.logs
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

pub(super) fn apply(state: &mut Inventory, index: LogIndex, change: &Entry<'_>) -> Result<Applied, BackupError> {
    catch_unwind(AssertUnwindSafe(|| state.apply(index, change))).map_err(|_| BackupError::Diverged)
}

/// The entry of the audit log that a log entry has written, if any.
pub fn act_of(applied: &Applied) -> Option<(EntryAt, AuditEntry)> {
    applied.events.iter().rev().find_map(|event| match &event.kind {
        EventKind::Acted(act) => Some((EntryAt { index: applied.index, stamp: applied.stamp }, (**act).clone())),
        _ => None,
    })
}
