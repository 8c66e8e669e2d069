//! The folder of a continuous backup: files `base-INDEX` and `log-FROM-THROUGH`.
//!
//! A file gets its name only after it was checked, and never changes. So the names fully describe the folder, and any copy of the folder is
//! a valid backup too.
//!
//! From level 13 on, log files lie in `logs/DAY/HOUR`. A tool such as restic stores a directory's whole listing whenever one name in it
//! changes, so no directory may grow with the folder.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};
use std::time::Duration;

use holdfast_inventory::{Level, LogIndex, Stamp};
use holdfast_storage::ClusterId;

use super::log_file::LogReader;
use super::{BackupError, Link, LogHead, Manifest, read};
use crate::planted::{self, Planted};

/// The bases that a folder keeps whatever their age: one stands in if the other is damaged.
const SPARED_BASES: usize = 2;

/// A listing of a backup folder at one moment. Files that are neither bases nor log files are ignored.
#[derive(Clone, Debug)]
pub struct Folder {
    path: PathBuf,
    /// The log index of each base (a full backup), oldest first.
    pub(super) bases: Vec<LogIndex>,
    /// The range of entries in each log file, sorted by first entry.
    pub(super) logs: Vec<Span>,
    /// The directory of each log file that is not at the top.
    filed: BTreeMap<Span, PathBuf>,
    /// The other names at the top.
    others: Vec<String>,
}

/// The range of log entries in one log file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Span {
    /// The index of the entry just before the file's first entry.
    pub after: LogIndex,
    /// The index of the file's last entry.
    pub through: LogIndex,
}

/// What the head of a file says about the state after its last entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileEnd {
    /// Its digest.
    pub digest: u128,
    /// Its level.
    pub level: Level,
    /// Its cluster time.
    pub clock: Stamp,
}

impl Folder {
    /// The directory below which log files lie, two levels deep.
    pub const LOGS: &str = "logs";

    /// Lists the files. Blocks.
    pub fn read(path: &Path) -> io::Result<Self> {
        let mut folder = Self { path: path.to_owned(), bases: Vec::new(), logs: Vec::new(), filed: BTreeMap::new(), others: Vec::new() };
        for name in names(path)? {
            match (base_named(&name), log_named(&name)) {
                (None, None) => folder.others.push(name),
                (base, log) => {
                    folder.bases.extend(base);
                    folder.logs.extend(log);
                }
            }
        }
        folder.read_logs(&path.join(Self::LOGS), 2)?;
        folder.logs.extend(folder.filed.keys());
        folder.bases.sort_unstable();
        folder.logs.sort_unstable();
        folder.logs.dedup();
        folder.others.sort_unstable();
        Ok(folder)
    }

    fn read_logs(&mut self, directory: &Path, depth: u8) -> io::Result<()> {
        let names = match names(directory) {
            // A running backup may just have deleted it.
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => return Ok(()),
            names => names?,
        };
        for name in names {
            match log_named(&name) {
                Some(span) => drop(self.filed.insert(span, directory.to_owned())),
                None if depth > 0 => self.read_logs(&directory.join(name), depth - 1)?,
                None => {}
            }
        }
        Ok(())
    }

    /// The path of the folder.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The path of the base at this index.
    pub fn base(&self, index: LogIndex) -> PathBuf {
        self.path.join(base_name(index))
    }

    /// The path of the log file with these entries. That of a new one is at the top.
    pub fn log(&self, span: Span) -> PathBuf {
        self.filed.get(&span).unwrap_or(&self.path).join(log_name(span))
    }

    /// The path of a new log file in `logs/DAY/HOUR`.
    pub fn filed_log(&self, span: Span, day: &str, hour: &str) -> PathBuf {
        self.path.join(Self::LOGS).join(day).join(hour).join(log_name(span))
    }

    /// The log index of each base, oldest first.
    pub fn bases(&self) -> &[LogIndex] {
        &self.bases
    }

    /// The entries of each log file, oldest first.
    pub fn logs(&self) -> &[Span] {
        &self.logs
    }

    /// The names at the top that are neither bases nor log files.
    pub fn others(&self) -> &[String] {
        &self.others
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
        self.newest_base().map_or_else(Vec::new, |base| self.chain_after(base))
    }

    pub(super) fn chain_after(&self, mut last: LogIndex) -> Vec<Span> {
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
        self.newest_base().map(|base| self.reach_of(base))
    }

    fn reach_of(&self, base: LogIndex) -> LogIndex {
        self.chain_after(base).last().map_or(base, |span| span.through)
    }

    /// The files that no restore to a time within `keep` needs, bases first. `age` gives the age of a base.
    ///
    /// The *anchor* is the newest base that is older than `keep`, and everything before it expires. Of the later bases these stay: the
    /// newest two, each that log files continue after a gap, and the first one that is `keep` younger than the one before it, which becomes
    /// the next anchor.
    pub fn expired(&self, keep: Duration, age: impl Fn(LogIndex) -> Duration) -> Vec<PathBuf> {
        let spared = self.bases.len().saturating_sub(SPARED_BASES);
        let anchor = self.bases.iter().take(spared + 1).rposition(|base| age(*base) >= keep).unwrap_or(0);
        let (mut kept, mut between) = (anchor, Vec::new());
        for next in anchor + 1..spared {
            let (before, base) = (self.bases[kept], self.bases[next]);
            if age(before).saturating_sub(age(base)) >= keep || (self.reach_of(before) < base && self.reach_of(base) > base) {
                kept = next;
            } else {
                between.push(self.base(base));
            }
        }
        [between, self.before(anchor)].concat()
    }

    /// The oldest base, and the log files that only it needs. Nothing if it is the only one.
    pub fn oldest_files(&self) -> Vec<PathBuf> {
        self.before(1)
    }

    /// The files before the base at this position of the list, bases first.
    fn before(&self, position: usize) -> Vec<PathBuf> {
        let Some(kept) = self.bases.get(position) else { return Vec::new() };
        let logs = self.logs.iter().filter(|span| span.through <= *kept).map(|span| self.log(*span));
        self.bases[..position].iter().map(|index| self.base(*index)).chain(logs).collect()
    }

    /// The state after the entry `index`, if a file ends there. Reads only the head of that file. Blocks.
    pub fn state_at(&self, index: LogIndex) -> Result<Option<FileEnd>, BackupError> {
        if let Some(path) = self.logs.iter().rfind(|span| span.through == index).map(|span| self.log(*span)) {
            let head = open(&path).map_err(Into::into).and_then(LogReader::open).map_err(|error| error.of(&path))?.head;
            return Ok(Some(FileEnd { digest: head.digest, level: head.level, clock: head.clock }));
        } else if !self.bases.contains(&index) {
            return Ok(None);
        }
        let path = self.base(index);
        let (_, manifest) = open(&path).map_err(Into::into).and_then(read::open).map_err(|error| error.of(&path))?;
        Ok(Some(FileEnd { digest: manifest.digest, level: manifest.level, clock: manifest.clock }))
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

    /// Validates all checksums of a base, that its state can be loaded, and that its name matches its index. Blocks.
    pub fn check_base(&self, index: LogIndex) -> Result<Link, BackupError> {
        let Manifest { cluster, index: through, clock, digest, level, .. } = Manifest::of_whole(open(&self.base(index))?)?;
        if !level.is_known() {
            Err(BackupError::Level(level))
        } else if through == index {
            Ok(Link { cluster, after: None, continues: None, through, clock, digest })
        } else {
            Err(BackupError::Renamed)
        }
    }

    /// Validates all checksums of a log file, and that its name matches its range of entries. Blocks.
    pub fn check_log(&self, span: Span) -> Result<Link, BackupError> {
        let (LogHead { after, through, .. }, link) = LogHead::of_whole(open(&self.log(span))?)?;
        if (Span { after, through }) == span { Ok(link) } else { Err(BackupError::Renamed) }
    }
}

fn names(directory: &Path) -> io::Result<Vec<String>> {
    fs::read_dir(directory)?.filter_map(|entry| entry.map(|entry| entry.file_name().into_string().ok()).transpose()).collect()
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
