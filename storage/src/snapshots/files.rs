//! The snapshot files of a directory: `<index>-<term>.snap`, the newest two.
//!
//! A file gets its name only when it is complete and synced, and the directory is synced after each rename. So a crash leaves at most a
//! `.part` file, which the next opening removes.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::info::{Loaded, SnapshotInfo};
use super::reader::{SnapshotReader, read_info, read_whole};
use crate::OpenError;
use crate::disk::abort;
use crate::disk::durable_file::sync_dir;
use crate::disk::files::{self, File};
use crate::disk::frame::is_damage;
use crate::disk::removal::remove_in_steps;
use crate::disk::rewrite::{copy_back, despite_deletion, unless_deleted};
use crate::limits::{SNAPSHOT_SPARE_BYTES, SNAPSHOTS_KEPT};
use crate::planted::{self, Planted};

const SUFFIX: &str = "snap";
const DAMAGED_SUFFIX: &str = "damaged";
const PART_SUFFIX: &str = "part";

/// The snapshots of a data directory. A cheap handle.
#[derive(Clone, Debug)]
pub struct Snapshots {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    dir: PathBuf,
    /// Names of the damaged snapshot files that `Snapshots::open` found and renamed to `*.damaged`.
    damaged: Vec<String>,
    /// The list of snapshots. This lock is never held while the directory is changed, so that a thread that only lists the snapshots does
    /// not wait for the disk.
    state: Mutex<State>,
    /// Held while a file is renamed and old ones are removed.
    naming: Mutex<()>,
}

#[derive(Debug, Default)]
struct State {
    /// Good snapshots, oldest first.
    good: Vec<SnapshotInfo>,
    /// Their open files, from which a deleted one is written again.
    held: BTreeMap<PathBuf, Arc<File>>,
    parts: u64,
}

impl State {
    /// Adds a snapshot, and returns the snapshots that are no longer kept, with their files: closing a deleted one takes time.
    fn add(&mut self, new: SnapshotInfo, file: Arc<File>) -> Vec<(Option<Arc<File>>, SnapshotInfo)> {
        self.held.insert(new.path.clone(), file);
        self.good.retain(|other| other.path != new.path);
        self.good.push(new);
        self.good.sort_by_key(|info| (info.index, info.term));
        let too_many = self.good.len().saturating_sub(SNAPSHOTS_KEPT);
        self.good.drain(..too_many).map(|old| (self.held.remove(&old.path), old)).collect()
    }
}

impl Snapshots {
    /// Passes the newest snapshot to `read`, and verifies the whole file. If that snapshot is damaged, which `read` may also report, the
    /// previous one is tried. Of all other snapshots only the header is checked. Damaged files are set aside, and unfinished ones are
    /// removed. A file that was set aside earlier is tried again unless a newer one loads, because its read error may have passed.
    pub(crate) fn open<T>(
        dir: &Path,
        mut read: impl FnMut(&mut SnapshotReader) -> io::Result<T>,
    ) -> Result<(Self, Option<Loaded<T>>), OpenError> {
        let (mut found, mut loaded, mut damaged) = (Vec::new(), None::<Loaded<T>>, Vec::new());
        let mut set_aside = |path: &Path| damaged.extend(path.file_name().map(|name| name.to_string_lossy().into_owned()));
        for entry in files::read_dir(dir).map_err(OpenError::io(dir))? {
            let path = entry.map_err(OpenError::io(dir))?.path();
            if !files::is_file(&path) {
                continue;
            }
            match path.extension().and_then(|suffix| suffix.to_str()) {
                Some(SUFFIX) => match check(&path, read_info)? {
                    Some(info) => found.push(info),
                    None => set_aside(&path),
                },
                Some(DAMAGED_SUFFIX) => found.extend(read_info(&path).ok()),
                Some(PART_SUFFIX) => files::remove_file(&path).map_err(OpenError::io(&path))?,
                _ => {}
            }
        }
        let is_named = |info: &SnapshotInfo| info.path.extension().is_some_and(|suffix| suffix == SUFFIX);
        found.sort_by_key(|info| (info.index, info.term, is_named(info)));
        while loaded.is_none()
            && let Some(newest) = found.pop()
        {
            if is_named(&newest) {
                loaded = check(&newest.path, |path| read_whole(path, &mut read))?;
                if loaded.is_none() {
                    set_aside(&newest.path);
                }
            } else if let Ok(mut sound) = read_whole(&newest.path, &mut read) {
                sound.info.path = newest.path.with_extension(SUFFIX);
                files::rename(&newest.path, &sound.info.path).map_err(OpenError::io(&newest.path))?;
                tracing::warn!(path = %sound.info.path.display(), "a snapshot that was set aside can be read again");
                loaded = Some(sound);
            }
        }
        found.retain(is_named);
        found.extend(loaded.as_ref().map(|loaded| loaded.info.clone()));
        // A killed process may have renamed the newest one without syncing its name, and the Raft log will be purged up to it.
        sync_dir(dir).map_err(OpenError::io(dir))?;
        let held = found.iter().filter_map(|info| Some((info.path.clone(), Arc::new(File::open(&info.path).ok()?)))).collect();
        let state = Mutex::new(State { good: found, held, parts: 0 });
        Ok((Self { inner: Arc::new(Inner { dir: dir.to_owned(), damaged, state, naming: Mutex::default() }) }, loaded))
    }

    /// Verifies every snapshot file but the newest, which was verified when the snapshots were opened. Returns the name of the first
    /// damaged one.
    pub fn find_damaged_older(&self) -> io::Result<Option<String>> {
        let older = self.state().good.iter().rev().skip(1).cloned().collect::<Vec<_>>();
        for info in older {
            match read_whole(&info.path, |_| Ok(())) {
                Ok(_) => {}
                Err(error) if is_damage(&error) => {
                    return Ok(info.path.file_name().map(|name| name.to_string_lossy().into_owned()));
                }
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    /// Names of the snapshot files that were found damaged, and renamed to `*.damaged`, when the snapshots were opened.
    pub fn damaged(&self) -> &[String] {
        &self.inner.damaged
    }

    /// The newest good snapshot.
    pub fn newest(&self) -> Option<SnapshotInfo> {
        self.state().good.last().cloned()
    }

    /// The good snapshot before the newest. A start uses it if the newest is damaged.
    pub fn fallback(&self) -> Option<SnapshotInfo> {
        self.state().good.iter().rev().nth(1).cloned()
    }

    /// Fails if a snapshot from a peer would take the room that the logs of this node need.
    pub(crate) fn leave_room(&self) -> io::Result<()> {
        leave_room(files::free_bytes(&self.inner.dir))
    }

    /// Whether a snapshot is still kept; newer ones replace the oldest.
    pub fn keeps(&self, info: &SnapshotInfo) -> bool {
        self.state().good.contains(info)
    }

    /// Reads a snapshot's chunks.
    pub fn reader(&self, info: &SnapshotInfo) -> io::Result<SnapshotReader> {
        SnapshotReader::open(&info.path)
    }

    /// The snapshots that are kept and whose files were deleted, oldest first. Blocks on the disk.
    pub(crate) fn deleted_files(&self) -> Vec<PathBuf> {
        let mut paths: Vec<PathBuf> = self.state().good.iter().map(|info| info.path.clone()).collect();
        paths.retain(|path| files::is_gone(path) && self.state().held.contains_key(path));
        paths
    }

    /// Writes those files again, the newest first. Blocks on the disk.
    pub(crate) fn rewrite_files(&self) -> io::Result<()> {
        let _naming = self.inner.naming.lock().unwrap_or_else(PoisonError::into_inner);
        for path in self.deleted_files().into_iter().rev() {
            let Some(deleted) = self.state().held.get(&path).cloned() else { continue };
            let copy = Arc::new(copy_back(&deleted, &path, PART_SUFFIX)?);
            self.state().held.insert(path, copy);
        }
        Ok(())
    }

    /// Renames the complete, synced `file` at `part` to its final name, and removes the snapshots that are no longer kept.
    pub(crate) fn publish(&self, part: &Path, mut file: Arc<File>, mut info: SnapshotInfo) -> io::Result<SnapshotInfo> {
        info.path = self.inner.dir.join(format!("{}-{}.{SUFFIX}", info.index, info.term));
        let _naming = self.inner.naming.lock().unwrap_or_else(PoisonError::into_inner);
        abort::point(abort::Point::SnapshotRename);
        match files::rename(part, &info.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                file = Arc::new(despite_deletion(|| copy_back(&file, &info.path, PART_SUFFIX))?);
            }
            renamed => renamed?,
        }
        abort::point(abort::Point::SnapshotNamed);
        if !planted::is(Planted::SnapshotNameNotSynced) {
            despite_deletion(|| sync_dir(&self.inner.dir))?;
        }
        let replaced = self.state().add(info.clone(), file);
        for (held, old) in replaced {
            drop(held);
            unless_deleted(remove_in_steps(&old.path))?;
        }
        Ok(info)
    }

    /// Syncs the directory, so that removed snapshots cannot come back after a power cut. Blocks on the disk.
    pub fn sync_removals(&self) -> io::Result<()> {
        let _naming = self.inner.naming.lock().unwrap_or_else(PoisonError::into_inner);
        sync_dir(&self.inner.dir)
    }

    /// A new path for an unfinished file.
    pub(crate) fn part_path(&self) -> PathBuf {
        let mut state = self.state();
        state.parts += 1;
        self.inner.dir.join(format!("{}.{PART_SUFFIX}", state.parts))
    }

    pub(super) fn dir(&self) -> &Path {
        &self.inner.dir
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.inner.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn leave_room(free_bytes: u64) -> io::Result<()> {
    if free_bytes >= SNAPSHOT_SPARE_BYTES {
        return Ok(());
    }
    Err(io::Error::new(io::ErrorKind::StorageFull, format!("only {free_bytes} bytes are free, and the logs need {SNAPSHOT_SPARE_BYTES}")))
}

/// Calls `read` on the snapshot at `path`. Sets the file aside and returns none if it is damaged.
fn check<T>(path: &Path, read: impl FnOnce(&Path) -> io::Result<T>) -> Result<Option<T>, OpenError> {
    match read(path) {
        Ok(value) => Ok(Some(value)),
        Err(error) if is_damage(&error) => {
            tracing::error!(path = %path.display(), %error, "a snapshot is damaged; it was set aside, and the one before it is used");
            files::rename(path, path.with_extension(DAMAGED_SUFFIX)).map_err(OpenError::io(path))?;
            Ok(None)
        }
        // An error without an OS error code comes from decoding the snapshot, not from the disk.
        Err(source) if source.raw_os_error().is_some() => Err(OpenError::Io { path: path.to_owned(), source }),
        Err(source) => Err(OpenError::Snapshot { path: path.to_owned(), source }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_received_snapshot_leaves_room_for_the_logs() {
        assert!(leave_room(SNAPSHOT_SPARE_BYTES).is_ok());
        assert_eq!(leave_room(SNAPSHOT_SPARE_BYTES - 1).unwrap_err().kind(), io::ErrorKind::StorageFull);
    }
}
