//! Survives the deletion of files under a running node. An open handle still reads a deleted file, so the file can be written again.

use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::time::Duration;

use super::files::{self, File, OpenOptions};
use crate::limits::{DELETED_DIRECTORY_WAIT_MS, REWRITE_PIECE_BYTES};

const PAUSE_MS: u64 = 100;

/// Copies the open file `deleted` to `path`, and returns the copy. Nobody may write the file meanwhile. A crash leaves at most a file with
/// the extension `unfinished`, which the caller's store must remove.
///
/// Order: write and sync under that other name, rename, sync the directory.
pub(crate) fn copy_back(deleted: &File, path: &Path, unfinished: &str) -> io::Result<File> {
    let next = path.with_extension(unfinished);
    let write = || {
        let copy = OpenOptions::new().read(true).write(true).create(true).truncate(true).mode(0o600).open(&next)?;
        let (bytes, mut piece) = (deleted.metadata()?.len(), vec![0; REWRITE_PIECE_BYTES]);
        for at in (0..bytes).step_by(REWRITE_PIECE_BYTES) {
            let piece = &mut piece[..usize::try_from(bytes - at).unwrap_or(usize::MAX).min(REWRITE_PIECE_BYTES)];
            deleted.read_exact_at(piece, at)?;
            copy.write_all_at(piece, at)?;
        }
        copy.sync_all()?;
        files::rename(&next, path)?;
        Ok(copy)
    };
    let copy = write().inspect_err(|_: &io::Error| drop(files::remove_file(&next)))?;
    // A name that may not be durable must not count as written, or nobody would write it again.
    let synced = path.parent().map_or(Ok(()), |dir| File::open(dir)?.sync_all());
    synced.inspect_err(|_| drop(files::remove_file(path))).map(|()| copy)
}

/// Repeats `write` while it fails for a deleted file or directory, until the node should have made the directory again.
pub(crate) fn despite_deletion<T>(mut write: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    for _ in 0..DELETED_DIRECTORY_WAIT_MS / PAUSE_MS {
        match write() {
            Err(error) if error.kind() == io::ErrorKind::NotFound && !cfg!(feature = "simulation") => {
                std::thread::sleep(Duration::from_millis(PAUSE_MS));
            }
            written => return written,
        }
    }
    write()
}

/// The result of removing a file, which succeeds if somebody else has deleted it.
pub(crate) fn unless_deleted(removed: io::Result<()>) -> io::Result<()> {
    removed.or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}
