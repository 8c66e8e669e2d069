//! The cursor file, which stores the feed position at which the sender resumes.

use std::fs::{File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use holdfast_api::{ClusterStatus, EventId};
use holdfast_node_process::bounded_file;
use holdfast_node_process::limits::MAX_SMALL_FILE_BYTES;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::whole_file::WholeFile;

/// A cursor file that this process has locked.
#[derive(Debug)]
pub(super) struct Cursor {
    path: PathBuf,
    saved: watch::Sender<Saved>,
    _lock: Lock,
}

/// The content of the file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Saved {
    /// The id of the cluster that the position refers to. Resuming at that position in another cluster would silently skip events.
    pub cluster: String,
    /// The log index of the next event.
    pub index: u64,
    position: u16,
    /// Whether the last sender with this cursor sent `refund-due`.
    #[serde(default)]
    pub refunds: bool,
}

/// A locked file.
#[derive(Debug)]
struct Lock(File);

impl Drop for Lock {
    /// Unlocks explicitly. Closing is not enough if a forked child process still shares the file before its `exec`.
    fn drop(&mut self) {
        drop(self.0.unlock());
    }
}

impl Saved {
    /// A cursor before the first event of this log index.
    pub fn new(cluster: &str, index: u64) -> Self {
        Self { cluster: cluster.into(), index, position: 0, refunds: true }
    }

    /// Writes the file, whole or not at all.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        let mut whole = WholeFile::create(path)?;
        writeln!(whole.file(), "{}", serde_json::to_string(self)?)?;
        whole.finish()
    }

    /// Parses the file.
    pub fn read(bytes: &[u8]) -> io::Result<Self> {
        serde_json::from_slice(bytes).map_err(|_| not_a_cursor())
    }

    /// The first event that the receiver may not have accepted yet.
    pub(super) fn next(&self) -> EventId {
        EventId { index: self.index, position: self.position }
    }

    /// Whether the position is valid in this cluster. A restored cluster has the history of its predecessor up to the backup, and gives all
    /// its own events higher positions.
    pub fn fits(&self, cluster: &ClusterStatus) -> bool {
        self.cluster == cluster.cluster_id || cluster.restored_from.contains(&self.cluster)
    }

    fn check(&self, cluster: &str) -> io::Result<()> {
        if self.cluster == cluster {
            return Ok(());
        }
        let way_out = format!("Remove its file. If this cluster was restored from that one, start with --from {}", self.index);
        Err(io::Error::other(format!("the cursor is of the cluster {}, not of {cluster}. {way_out}", self.cluster)))
    }
}

impl Cursor {
    /// Opens and locks the cursor file. If it is missing, creates it with the log index `first` as its position, or fails without one.
    pub(super) fn open(path: &Path, cluster: &str, first: Option<u64>, refunds: bool) -> io::Result<Self> {
        // Lock a separate file, because each save replaces the cursor file.
        let lock = File::create(path.with_added_extension("lock"))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => io::Error::other("another process uses this cursor: give each its own"),
            TryLockError::Error(error) => error,
        })?;
        let lock = Lock(lock);
        let mut saved = match bounded_file::read(path, MAX_SMALL_FILE_BYTES) {
            Ok(bytes) => Saved::read(&bytes)?,
            Err(error) if error.kind() == io::ErrorKind::FileTooLarge => return Err(not_a_cursor()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Saved::new(cluster, first.ok_or(error)?),
            Err(error) => return Err(error),
        };
        saved.check(cluster)?;
        saved.refunds = refunds;
        // Write a new cursor at once. Otherwise, after a crash before the first save, the next start would not know where to begin.
        saved.write(path)?;
        Ok(Self { path: path.to_owned(), saved: watch::Sender::new(saved), _lock: lock })
    }

    /// The cursor in this file, if there is one.
    pub(super) fn peek(path: &Path) -> Option<Saved> {
        Saved::read(&bounded_file::read(path, MAX_SMALL_FILE_BYTES).ok()?).ok()
    }

    /// Fails if the cursor was saved for a cluster other than `cluster`.
    pub(super) fn check(&self, cluster: &str) -> io::Result<()> {
        self.saved.borrow().check(cluster)
    }

    /// Moves on to `cluster` if that was restored from the cursor's cluster. Returns whether it has.
    pub(super) fn follow_restore(&mut self, cluster: &ClusterStatus) -> io::Result<bool> {
        let saved = self.saved.borrow().clone();
        let is_restored = saved.cluster != cluster.cluster_id && saved.fits(cluster);
        if is_restored {
            tracing::info!(from = saved.cluster, to = cluster.cluster_id, "the cluster was restored: going on at the same position");
            self.write(Saved { cluster: cluster.cluster_id.clone(), ..saved })?;
        }
        Ok(is_restored)
    }

    /// The saved position.
    pub(super) fn next(&self) -> EventId {
        self.saved.borrow().next()
    }

    /// Watches what is saved.
    pub(super) fn watch(&self) -> watch::Receiver<Saved> {
        self.saved.subscribe()
    }

    pub(super) fn save(&mut self, next: EventId) -> io::Result<()> {
        if next == self.next() {
            return Ok(());
        }
        let saved = Saved { index: next.index, position: next.position, ..self.saved.borrow().clone() };
        self.write(saved)
    }

    fn write(&mut self, saved: Saved) -> io::Result<()> {
        saved.write(&self.path).map_err(|error| io::Error::other(format!("cannot write {}: {error}", self.path.display())))?;
        self.saved.send_replace(saved);
        Ok(())
    }
}

fn not_a_cursor() -> io::Error {
    io::Error::other("this is not a cursor: name a new file")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_cursor_continues_for_one_process_and_one_cluster() {
        let dir = tempfile::tempdir().unwrap();
        let [path, copy, foreign] = ["cursor", "copy", "foreign"].map(|name| dir.path().join(name));
        let mut cursor = Cursor::open(&path, "ours", Some(5), true).unwrap();
        fs::copy(&path, &foreign).unwrap();
        cursor.save(EventId { index: 7, position: 3 }).unwrap();
        fs::copy(&path, &copy).unwrap();
        assert_eq!(Cursor::open(&copy, "ours", Some(99), true).unwrap().next().to_string(), "7-3");
        assert!(Cursor::open(&path, "ours", Some(99), true).unwrap_err().to_string().contains("another process"));
        assert!(Cursor::open(&foreign, "theirs", Some(99), true).unwrap_err().to_string().ends_with("--from 5"));
    }

    #[test]
    fn a_cursor_remembers_whether_refunds_were_sent() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("cursor");
        assert_eq!(Cursor::open(&path, "ours", None, true).unwrap_err().kind(), io::ErrorKind::NotFound);
        fs::write(&path, r#"{"cluster":"ours","index":7,"position":3}"#).unwrap();
        assert!(!Cursor::peek(&path).unwrap().refunds);
        for (index, refunds) in [(8, true), (9, false)] {
            Cursor::open(&path, "ours", None, refunds).unwrap().save(EventId { index, position: 0 }).unwrap();
            assert_eq!(Cursor::peek(&path), Some(Saved { refunds, ..Saved::new("ours", index) }));
        }
    }

    #[test]
    fn another_file_is_not_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("notes");
        fs::write(&path, "notes").unwrap();
        assert!(Cursor::open(&path, "ours", Some(1), true).unwrap_err().to_string().contains("not a cursor"));
        assert_eq!(fs::read_to_string(&path).unwrap(), "notes");
    }
}
