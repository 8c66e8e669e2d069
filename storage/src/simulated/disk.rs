//! A disk in memory, with what a process sees of it and what survives a power cut.
//!
//! Bytes reach the disk in whole sectors, and only when their file is synced. Until then chance decides for each sector whether it survives
//! a power cut. Changes of names (creations, renames, removals) reach the disk in order, and only when their directory is synced. Until
//! then a power cut keeps a random number of the oldest ones. A killed process loses neither bytes nor names. After a failed sync the
//! sectors count as clean: the page cache has them, but a later sync does not write them.

mod content;
mod image;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use self::content::Content;
use super::planted::{self, Planted};

/// What a path names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Entry {
    Dir,
    /// A file, identified by a number as by an inode.
    File(u64),
}

/// How a simulated node fails in the middle of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Broken {
    /// The process is killed before its write is synced.
    Killed,
    /// The power fails before the write is synced.
    PowerCut,
    /// The process is killed before it writes a purge beyond the end of its Raft log, which follows a received snapshot.
    BeforePurge,
}

/// A creation, rename or removal in the directory `dir` that is not durable yet, because the directory has not been synced.
struct Renamed {
    dir: PathBuf,
    name: PathBuf,
    now: Now,
}

/// What a path refers to after a creation, rename or removal.
enum Now {
    Names(Option<Entry>),
    /// The name was a directory, which was moved to this path with all its content, or removed if there is no path.
    Moved(Option<PathBuf>),
}

impl Renamed {
    fn apply(&self, names: &mut BTreeMap<PathBuf, Entry>) {
        match &self.now {
            Now::Names(Some(entry)) => drop(names.insert(self.name.clone(), *entry)),
            Now::Names(None) => drop(names.remove(&self.name)),
            Now::Moved(to) => {
                let (moved, others): (BTreeMap<_, _>, _) =
                    std::mem::take(names).into_iter().partition(|(path, _)| path.starts_with(&self.name));
                let at_new_place = |(path, entry): (PathBuf, Entry)| {
                    Some((to.as_ref()?.iter().chain(path.strip_prefix(&self.name).ok()?).collect::<PathBuf>(), entry))
                };
                *names = others;
                names.extend(moved.into_iter().filter_map(at_new_place));
            }
        }
    }
}

/// A simulated disk in memory. It tracks both what a process sees and what would survive a power cut.
pub(crate) struct MemoryDisk {
    names: BTreeMap<PathBuf, Entry>,
    stored_names: BTreeMap<PathBuf, Entry>,
    renamed: Vec<Renamed>,
    files: BTreeMap<u64, Content>,
    next_file: u64,
    /// Number of the current process. Handles of earlier ones fail.
    process: u64,
    /// Whether a process uses the disk. A killed process may still run for a moment, and must change nothing.
    is_used: bool,
    random: SmallRng,
    /// If set, the node is killed or loses power at the next sync of a file.
    breaks: Option<Broken>,
    /// If set, the node is killed or loses power at the sync of its next Raft vote.
    breaks_at_vote: Option<Broken>,
    /// Whether the node is killed once as [`Broken::BeforePurge`] says. It outlasts other kills.
    kills_before_purge: bool,
    /// The planned kill or power cut that has happened at a sync, until `take_broke` reports it.
    broke: Option<Broken>,
    failing_syncs: u32,
    syncs: u64,
    /// Shortest and longest time of a sync, in microseconds.
    sync_us: (u64, u64),
}

impl MemoryDisk {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            names: BTreeMap::new(),
            stored_names: BTreeMap::new(),
            renamed: Vec::new(),
            files: BTreeMap::new(),
            next_file: 0,
            process: 0,
            is_used: true,
            random: SmallRng::seed_from_u64(seed),
            breaks: None,
            breaks_at_vote: None,
            kills_before_purge: false,
            broke: None,
            failing_syncs: 0,
            syncs: 0,
            sync_us: (0, 0),
        }
    }

    /// Ends the process that uses the disk. Everything written stays.
    pub(crate) fn kill(&mut self) {
        self.is_used = false;
        self.clear_faults();
    }

    /// Removes planned faults. Returns whether there were any.
    pub(crate) fn clear_faults(&mut self) -> bool {
        let breaks = self.breaks.take().or(self.breaks_at_vote.take()).is_some();
        std::mem::take(&mut self.failing_syncs) > 0 || breaks
    }

    /// Begins a new process.
    pub(crate) fn use_again(&mut self) {
        self.process += 1;
        self.is_used = true;
    }

    /// Cuts the power: unsynced bytes and names may be lost.
    pub(crate) fn cut_power(&mut self) {
        self.kill();
        let kept = self.random.random_range(0..=self.renamed.len());
        for change in self.renamed.drain(..).take(kept) {
            change.apply(&mut self.stored_names);
        }
        self.names.clone_from(&self.stored_names);
        for content in self.files.values_mut() {
            content.lose_power(&mut self.random);
        }
        let named: BTreeSet<u64> = self.names.values().filter_map(|entry| entry.file()).collect();
        self.files.retain(|file, _| named.contains(file));
    }

    pub(crate) fn break_at_next_sync(&mut self, how: Broken) {
        self.breaks = Some(how);
    }

    pub(crate) fn break_at_next_vote(&mut self, how: Broken) {
        self.breaks_at_vote = Some(how);
    }

    /// The paths of the files that have these bytes.
    pub(crate) fn files_with(&self, bytes: &[u8]) -> Vec<PathBuf> {
        // Compare the first byte first, for speed: it rules out nearly every offset, and a Raft log file has a million offsets.
        let is_in = |all: &[u8]| (0..all.len()).any(|at| all[at] == bytes[0] && all[at..].starts_with(bytes));
        let has_them = |file: u64| is_in(self.bytes(file));
        self.names.iter().filter(|(_, entry)| entry.file().is_some_and(has_them)).map(|(path, _)| path.clone()).collect()
    }

    /// Tells the disk that the next write holds a Raft vote, so that a fault planned by `break_at_next_vote` happens at the next sync.
    pub(crate) fn expect_vote(&mut self) {
        self.breaks = self.breaks_at_vote.take().or(self.breaks);
    }

    pub(crate) fn kill_before_purge(&mut self, kills: bool) {
        self.kills_before_purge = kills;
    }

    /// Tells the disk that the next write purges beyond the end of the Raft log.
    pub(crate) fn expect_purge(&mut self) {
        if self.is_used && std::mem::take(&mut self.kills_before_purge) {
            self.broke = Some(Broken::BeforePurge);
            self.kill();
        }
    }

    pub(crate) fn failing_syncs(&self) -> u32 {
        self.failing_syncs
    }

    pub(crate) fn fail_syncs(&mut self, count: u32) {
        self.failing_syncs = count;
    }

    /// Returns the planned kill or power cut that has happened at a sync since the last call, if any.
    pub(crate) fn take_broke(&mut self) -> Option<Broken> {
        self.broke.take()
    }

    pub(crate) fn set_sync_time(&mut self, least: Duration, most: Duration) {
        let us = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
        self.sync_us = (us(least), us(most));
    }

    /// Duration of the next sync.
    pub(crate) fn draw_sync_time(&mut self) -> Duration {
        Duration::from_micros(self.random.random_range(self.sync_us.0..=self.sync_us.1))
    }

    /// Number of successful syncs.
    pub(crate) fn syncs(&self) -> u64 {
        self.syncs
    }

    pub(crate) fn process(&self) -> u64 {
        self.process
    }

    /// Fails for a process that has ended.
    pub(crate) fn check(&self, process: u64) -> io::Result<()> {
        if self.is_used && process == self.process { Ok(()) } else { Err(io::Error::other("the process is gone")) }
    }

    pub(crate) fn entry(&self, path: &Path) -> io::Result<Entry> {
        self.names.get(path).copied().ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    pub(crate) fn file(&self, path: &Path) -> io::Result<u64> {
        self.entry(path)?.file().ok_or_else(|| io::ErrorKind::IsADirectory.into())
    }

    /// Creates a directory. It starts empty, even if a power cut lost the name of an earlier directory at this path but kept the names
    /// inside it. A data directory is the exception, and keeps those names: a starting node finds the parent to sync through the real file
    /// system, so the name of a simulated data directory is never stored.
    pub(crate) fn make_dir(&mut self, path: &Path) {
        let is_part = self.names.contains_key(&path.with_file_name("identity"));
        for (orphan, _) in self.names.extract_if(.., |name, _| is_part && name != path && name.starts_with(path)) {
            self.stored_names.remove(&orphan);
        }
        self.name(path, Some(Entry::Dir));
    }

    pub(crate) fn make_file(&mut self, path: &Path) -> u64 {
        self.next_file += 1;
        self.files.insert(self.next_file, Content::default());
        self.name(path, Some(Entry::File(self.next_file)));
        self.next_file
    }

    pub(crate) fn rename(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let entry = self.entry(from)?;
        if entry == Entry::Dir {
            return self.move_dir(from, Some(to));
        }
        self.name(to, Some(entry));
        self.name(from, None);
        Ok(())
    }

    pub(crate) fn link(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let file = self.file(from)?;
        self.name(to, Some(Entry::File(file)));
        Ok(())
    }

    /// Renames or removes a directory, in one change. The names in it are made durable first, because pending changes would still refer to
    /// the old path.
    pub(crate) fn move_dir(&mut self, from: &Path, to: Option<&Path>) -> io::Result<()> {
        self.entry(from)?;
        if to.is_some_and(|to| self.names.contains_key(to)) {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        self.store_names(from);
        self.change(from, Now::Moved(to.map(Path::to_owned)));
        Ok(())
    }

    pub(crate) fn remove_file(&mut self, path: &Path) -> io::Result<()> {
        self.file(path)?;
        self.name(path, None);
        Ok(())
    }

    fn name(&mut self, path: &Path, now: Option<Entry>) {
        self.change(path, Now::Names(now));
    }

    fn change(&mut self, path: &Path, now: Now) {
        let change = Renamed { dir: path.parent().map(Path::to_owned).unwrap_or_default(), name: path.to_owned(), now };
        change.apply(&mut self.names);
        self.renamed.push(change);
    }

    /// The paths in a directory, in order.
    pub(crate) fn list(&self, dir: &Path) -> Vec<PathBuf> {
        self.names.keys().filter(|path| path.parent() == Some(dir)).cloned().collect()
    }

    pub(crate) fn bytes(&self, file: u64) -> &[u8] {
        self.files.get(&file).map_or(&[], |content| &content.seen)
    }

    pub(crate) fn write(&mut self, file: u64, bytes: &[u8], at: usize) {
        self.files.entry(file).or_default().write(bytes, at);
    }

    pub(crate) fn set_fragile(&mut self, entry: Entry, is_fragile: bool) {
        if let Some(content) = entry.file().and_then(|file| self.files.get_mut(&file)) {
            content.is_fragile = is_fragile;
        }
    }

    pub(crate) fn truncate(&mut self, file: u64) {
        let content = self.files.entry(file).or_default();
        content.seen.clear();
        content.dirty.clear();
    }

    /// Kills the process or cuts the power, if that is planned for this sync of a file.
    fn begin_sync(&mut self) -> io::Result<()> {
        let Some(how) = self.breaks.take() else { return Ok(()) };
        self.broke = Some(how);
        match how {
            Broken::Killed | Broken::BeforePurge => self.kill(),
            Broken::PowerCut => self.cut_power(),
        }
        Err(io::Error::other("the disk is gone"))
    }

    pub(crate) fn sync_file(&mut self, file: u64) -> io::Result<()> {
        self.begin_sync()?;
        let content = self.files.entry(file).or_default();
        if self.failing_syncs > 0 {
            // A node survives the failed sync of an unfinished snapshot (`.part`). So that does not count as one of the planned failures.
            let is_part = |path: &Path| path.extension().is_some_and(|extension| extension == "part");
            let is_spare = self.names.iter().any(|(path, entry)| matches!(entry, Entry::File(id) if *id == file) && is_part(path));
            self.failing_syncs -= u32::from(!is_spare);
            content.dirty.clear();
            return Err(io::Error::other("input/output error of the simulated disk"));
        }
        self.syncs += 1;
        if !planted::is(Planted::SyncNothing) {
            content.sync();
        }
        Ok(())
    }

    pub(crate) fn store_names(&mut self, dir: &Path) {
        let (synced, rest) = std::mem::take(&mut self.renamed).into_iter().partition(|change| change.dir == dir);
        self.renamed = rest;
        let synced: Vec<Renamed> = synced;
        for change in synced {
            change.apply(&mut self.stored_names);
        }
    }
}

impl Entry {
    fn file(self) -> Option<u64> {
        match self {
            Entry::Dir => None,
            Entry::File(file) => Some(file),
        }
    }
}
