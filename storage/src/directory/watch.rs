//! Notices that files of a running node were deleted, and writes them again.
//!
//! Without this the node would go on acknowledging orders into files that no start can find. It still has all their content: the stores
//! keep their files open, and this watch keeps a copy of each small one.
//!
//! Nothing is written where the directory was moved, replaced or unmounted. The original may come back, or the new one may be another
//! node's.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use holdfast_inventory::Level;

use super::data_dir::PARTS;
use crate::disk::files::{create_dir_durably, is_gone};
use crate::disk::lock;
use crate::{DataDir, LogStore, OrderLog, Snapshots};

/// The files that are only ever replaced as a whole. A copy may be one look old, which each of their readers allows for. Only the level in
/// `identity` must be raised again.
const SMALL_FILES: [&str; 7] = ["log.made", "starts", "peers", "members", "succession", "cleaning", "identity"];

/// Watches the files of one open data directory.
pub struct FileWatch {
    data: DataDir,
    log: LogStore,
    orders: OrderLog,
    snapshots: Snapshots,
    directory: File,
    /// The file system of each of the [`PARTS`], which may be a disk of its own.
    devices: [Option<u64>; PARTS.len()],
    small: BTreeMap<&'static str, Vec<u8>>,
}

impl FileWatch {
    /// Begins to watch a directory with its open stores. Blocks on the disk.
    pub fn open(data: DataDir, log: LogStore, orders: OrderLog, snapshots: Snapshots) -> io::Result<Self> {
        let (directory, devices) = (File::open(data.path())?, devices(data.path()));
        let mut watch = Self { data, log, orders, snapshots, directory, devices, small: BTreeMap::new() };
        watch.read_small();
        Ok(watch)
    }

    /// The files that the next start needs and would not find, relative to the directory. Blocks on the disk.
    pub fn missing(&mut self) -> Vec<PathBuf> {
        if self.is_displaced() {
            return ["identity"].into_iter().chain(PARTS).map(PathBuf::from).collect();
        }
        self.read_small();
        let dir = self.data.path();
        let mut missing: Vec<PathBuf> = PARTS.iter().chain(self.small.keys()).map(|name| dir.join(name)).collect();
        missing.retain(|path| is_gone(path));
        missing.extend(self.data.lock.is_lost(dir).then(|| dir.join(lock::NAME)));
        missing.extend([self.log.deleted_files(), self.snapshots.deleted_files(), self.orders.deleted_files()].concat());
        missing.iter().map(|path| path.strip_prefix(dir).unwrap_or(path).to_owned()).collect()
    }

    /// Writes the missing files again. Those of the order log follow in the background. A failure stops no store. `level` is the
    /// cluster's. Blocks on the disk.
    pub fn rewrite(&mut self, level: Level) -> io::Result<()> {
        let dir = self.data.path().to_owned();
        if self.is_displaced() {
            return Err(io::Error::other("the directory or a part of it was moved, replaced or unmounted, so put that back"));
        }
        if is_gone(&dir) {
            create_dir_durably(&dir, 0o700)?;
            self.directory = File::open(&dir)?;
        }
        if self.data.lock.is_lost(&dir) {
            self.data.lock.take_again(&dir).map_err(io::Error::other)?;
        }
        // The parts come first. After a crash, a start refuses them without `identity`, and takes an empty `log/` for lost by `log.made`.
        PARTS.iter().map(|part| dir.join(part)).filter(|part| is_gone(part)).try_for_each(|part| create_dir_durably(&part, 0o700))?;
        let mut small =
            SMALL_FILES.iter().filter_map(|name| Some((dir.join(name), self.small.get(name)?))).filter(|(path, _)| is_gone(path));
        let small = small.try_for_each(|(path, content)| put_back(&path, content, &self.directory));
        let small = small.and_then(|()| self.data.raise_level(level).map_err(io::Error::other));
        // A store that has no room must not keep the others from trying.
        small.and(self.log.rewrite_files()).and(self.snapshots.rewrite_files()).and(self.orders.rewrite_files())
    }

    fn read_small(&mut self) {
        let dir = self.data.path();
        self.small.extend(SMALL_FILES.into_iter().filter_map(|name| Some((name, fs::read(dir.join(name)).ok()?))));
    }

    fn is_displaced(&self) -> bool {
        let Ok(own) = self.directory.metadata() else { return false };
        let is_other = match fs::metadata(self.data.path()) {
            Ok(named) => (named.dev(), named.ino()) != (own.dev(), own.ino()),
            // A deleted directory has no link left.
            Err(error) => error.kind() == io::ErrorKind::NotFound && own.nlink() > 0,
        };
        is_other || self.devices.iter().zip(devices(self.data.path())).any(|(first, now)| now.is_some() && now != *first)
    }
}

fn devices(dir: &Path) -> [Option<u64>; PARTS.len()] {
    PARTS.map(|part| fs::metadata(dir.join(part)).ok().map(|part| part.dev()))
}

/// Writes a small file, unless its owner has just written a newer one. Order: write and sync under another name, link, sync the directory.
fn put_back(path: &Path, content: &[u8], directory: &File) -> io::Result<()> {
    let next = path.with_file_name("rewritten.tmp");
    // One that a crash has left may be a second name of another file.
    drop(fs::remove_file(&next));
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&next)?;
    let linked = file.write_all(content).and_then(|()| file.sync_all()).and_then(|()| fs::hard_link(&next, path));
    fs::remove_file(&next)?;
    match linked {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error),
        _ => directory.sync_all(),
    }
}
