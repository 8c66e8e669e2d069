//! The folder of a continuous backup: files `base-INDEX` and `log-FROM-THROUGH`.
//!
//! A file gets its name only after it was checked, and never changes. So the names fully describe the folder, and any copy of the folder is
//! a valid backup too.

use std::fs::{self, File};
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};

use holdfast_inventory::LogIndex;
use holdfast_storage::ClusterId;

use super::log_file::LogReader;
use super::{BackupError, LogHead, Manifest, read};
use crate::planted::{self, Planted};

/// A listing of a backup folder at one moment. Files that are neither bases nor log files are ignored.
#[derive(Clone, Debug)]
pub struct Folder {
    path: PathBuf,
    /// The log index of each base (a full backup), oldest first.
    pub(super) bases: Vec<LogIndex>,
    /// The range of entries in each log file, sorted by first entry.
    pub(super) logs: Vec<Span>,
}

/// The range of log entries in one log file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Span {
    /// The index of the entry just before the file's first entry.
    pub after: LogIndex,
    /// The index of the file's last entry.
    pub through: LogIndex,
}

impl Folder {
    /// Lists the files. Blocks.
    pub fn read(path: &Path) -> io::Result<Self> {
        let mut folder = Self { path: path.to_owned(), bases: Vec::new(), logs: Vec::new() };
        for entry in fs::read_dir(path)? {
            if let Some(name) = entry?.file_name().to_str() {
                folder.bases.extend(base_named(name));
                folder.logs.extend(log_named(name));
            }
        }
        folder.bases.sort_unstable();
        folder.logs.sort_unstable();
        Ok(folder)
    }

    /// The path of the folder.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The path of the base at this index.
    pub fn base(&self, index: LogIndex) -> PathBuf {
        self.path.join(base_name(index))
    }

    /// The path of the log file with these entries.
    pub fn log(&self, span: Span) -> PathBuf {
        self.path.join(log_name(span))
    }

    /// The index of the newest base.
    pub fn newest_base(&self) -> Option<LogIndex> {
        self.bases.last().copied()
    }

    /// The last entry of any log file.
    pub fn last_logged(&self) -> Option<LogIndex> {
        self.logs.iter().map(|span| span.through).max()
    }

    /// The log files that follow the newest base without a gap.
    pub fn chain(&self) -> Vec<Span> {
        let Some(mut last) = self.newest_base() else { return Vec::new() };
        let mut chain = Vec::new();
        for span in &self.logs {
            if span.after <= last && last < span.through {
                chain.push(*span);
                last = span.through;
            }
        }
        chain
    }

    /// The index of the last entry that a restore of this folder would include. `None` if the folder has no base.
    pub fn reach(&self) -> Option<LogIndex> {
        self.chain().last().map(|span| span.through).or(self.newest_base())
    }

    /// The files that can be deleted while keeping the newest `bases` bases and all entries since the oldest of those.
    pub fn expired(&self, bases: usize) -> Vec<PathBuf> {
        let (older, kept) = self.bases.split_at(self.bases.len().saturating_sub(bases));
        let Some(oldest) = kept.first() else { return Vec::new() };
        let logs = self.logs.iter().filter(|span| span.through <= *oldest).map(|span| self.log(*span));
        older.iter().map(|index| self.base(*index)).chain(logs).collect()
    }

    /// The index of the oldest base.
    pub fn oldest_base(&self) -> Option<LogIndex> {
        self.bases.first().copied()
    }

    /// The paths of the bases that can be deleted if the oldest base and the `newest` most recent bases are kept.
    pub fn bases_between(&self, newest: usize) -> Vec<PathBuf> {
        self.bases[..self.bases.len().saturating_sub(newest)].iter().skip(1).map(|index| self.base(*index)).collect()
    }

    /// The cluster id in the headers of the folder's files. Skips unreadable files, and fails if two files name different clusters. Blocks.
    pub fn cluster(&self) -> Result<Option<ClusterId>, BackupError> {
        let of_base = |path: &Path| Some(read::open(open(path).ok()?).ok()?.1.cluster);
        let of_log = |path: &Path| Some(LogReader::open(open(path).ok()?).ok()?.head.cluster);
        let bases = self.bases.iter().map(|index| self.base(*index)).filter_map(|path| Some((of_base(&path)?, path)));
        let logs = self.logs.iter().map(|span| self.log(*span)).filter_map(|path| Some((of_log(&path)?, path)));
        let mut files = bases.chain(logs);
        let Some(first) = files.next() else { return Ok(None) };
        match files.find(|(cluster, _)| *cluster != first.0 && !planted::is(Planted::AcceptOtherCluster)) {
            Some(other) => Err(BackupError::TwoClusters(Box::new([first, other]))),
            None => Ok(Some(first.0)),
        }
    }

    /// Validates all checksums of a base, and that its name matches its index. Blocks.
    pub fn check_base(&self, index: LogIndex) -> Result<(), BackupError> {
        let manifest = Manifest::of_whole(open(&self.base(index))?)?;
        if manifest.index == index { Ok(()) } else { Err(BackupError::Renamed) }
    }

    /// Validates all checksums of a log file, and that its name matches its range of entries. Blocks.
    pub fn check_log(&self, span: Span) -> Result<(), BackupError> {
        let LogHead { after, through, .. } = LogHead::of_whole(open(&self.log(span))?)?;
        if (Span { after, through }) == span { Ok(()) } else { Err(BackupError::Renamed) }
    }
}

pub(super) fn open(path: &Path) -> io::Result<BufReader<File>> {
    // Refuse anything but a regular file, because opening a named pipe would wait for ever.
    if !path.metadata()?.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    File::open(path).map(BufReader::new)
}

/// The file name of the base at `index`. The index is padded to 15 digits, which no index exceeds, so the names sort by index.
fn base_name(index: LogIndex) -> String {
    format!("base-{:015}", index.0)
}

fn log_name(span: Span) -> String {
    format!("log-{:015}-{:015}", span.after.0 + 1, span.through.0)
}

fn base_named(name: &str) -> Option<LogIndex> {
    name.strip_prefix("base-")?.parse().ok().map(LogIndex).filter(|index| base_name(*index) == name)
}

fn log_named(name: &str) -> Option<Span> {
    let (from, through) = name.strip_prefix("log-")?.split_once('-')?;
    let span = Span { after: LogIndex(from.parse::<u64>().ok()?.checked_sub(1)?), through: LogIndex(through.parse().ok()?) };
    (span.after < span.through && log_name(span) == name).then_some(span)
}
