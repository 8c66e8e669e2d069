//! Removes large files in small steps. A file system frees a file's blocks in one transaction, for which the next sync of the Raft log has
//! to wait: a quarter of a second for 512 MB on ext4 with `discard`.
//!
//! 1. Open the file, remove its name, and sync the directory. So no crash leaves a shortened file under that name.
//! 2. On another thread, wait for an exclusive lock. Readers hold a shared one ([`kept_whole`]), and sled locks its own file.
//! 3. Truncate and sync the file step by step, unless it has another name.
//!
//! If a step fails or takes too long, the handle is closed, and the kernel frees the rest when the last reader has gone. Another program,
//! such as `cp`, takes no lock, and may see a removed file shrink.

#[cfg(not(feature = "simulation"))]
pub(crate) use gradual::{kept_whole, remove_in_steps};

use std::io;
use std::path::Path;

use super::files;

/// A simulated disk frees its blocks in no time.
#[cfg(feature = "simulation")]
pub(crate) fn remove_in_steps(path: &Path) -> io::Result<()> {
    remove(path)
}

#[cfg(feature = "simulation")]
#[allow(clippy::unnecessary_wraps, reason = "the signature of the other one")]
pub(crate) fn kept_whole(file: files::File) -> io::Result<files::File> {
    Ok(file)
}

fn remove(path: &Path) -> io::Result<()> {
    if files::is_file(path) { files::remove_file(path) } else { files::remove_dir_all(path) }
}

#[cfg(not(feature = "simulation"))]
mod gradual {
    use std::fs::{File, TryLockError};
    use std::os::unix::fs::MetadataExt;
    use std::path::{Path, PathBuf};
    use std::sync::LazyLock;
    use std::sync::mpsc::{SyncSender, sync_channel};
    use std::time::{Duration, Instant};
    use std::{io, thread};

    use super::{files, remove};
    use crate::limits::{REMOVAL_PAUSE_MS, REMOVAL_QUEUE_FILES, REMOVAL_READERS_MS, REMOVAL_SPARE_BYTES, REMOVAL_STEP_BYTES};
    use crate::platform::lower_priority;

    /// The removed files whose blocks are still to be freed. If the thread cannot start, every send fails, which closes the file.
    static REMOVED: LazyLock<SyncSender<File>> = LazyLock::new(|| {
        let (sender, removed) = sync_channel(REMOVAL_QUEUE_FILES);
        drop(thread::Builder::new().name("file-remover".into()).spawn(move || {
            lower_priority();
            for file in removed {
                if let Err(error) = shrink(&file, Duration::from_millis(REMOVAL_READERS_MS)) {
                    tracing::debug!(%error, "a removed file is freed in one step");
                }
            }
        }));
        sender
    });

    /// Removes a file, or a directory with its files. The space comes free a few seconds later, or at once if the disk is nearly full.
    pub(crate) fn remove_in_steps(path: &Path) -> io::Result<()> {
        let inside = std::fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
        let is_slow = |path: &PathBuf| {
            let bytes = path.symlink_metadata().ok().filter(std::fs::Metadata::is_file).map_or(0, |file| file.len());
            bytes > REMOVAL_STEP_BYTES && files::free_bytes(path) > bytes + REMOVAL_SPARE_BYTES
        };
        let large: Vec<File> =
            inside.chain([path.to_owned()]).filter(is_slow).flat_map(|path| File::options().write(true).open(path)).collect();
        remove(path)?;
        for file in large {
            files::sync_name(path)?;
            drop(REMOVED.try_send(file));
        }
        Ok(())
    }

    /// Keeps a file that was just opened readable after its removal. Fails with `NotFound` if it has been removed since the opening.
    pub(crate) fn kept_whole(file: File) -> io::Result<File> {
        // If the file system has no locks, `shrink` gets none either.
        drop(file.try_lock_shared());
        if file.metadata()?.nlink() == 0 { Err(io::ErrorKind::NotFound.into()) } else { Ok(file) }
    }

    fn shrink(file: &File, patience: Duration) -> io::Result<()> {
        let (began, pause) = (Instant::now(), Duration::from_millis(REMOVAL_PAUSE_MS));
        let metadata = file.metadata()?;
        if metadata.nlink() > 0 {
            return Ok(());
        }
        while let Err(error) = file.try_lock() {
            if !matches!(error, TryLockError::WouldBlock) || began.elapsed() >= patience {
                return Err(error.into());
            }
            thread::sleep(pause);
        }
        for steps in (0..metadata.len().div_ceil(REMOVAL_STEP_BYTES)).rev() {
            file.set_len(steps * REMOVAL_STEP_BYTES)?;
            file.sync_all()?;
            thread::sleep(pause);
        }
        Ok(())
    }

    #[cfg(test)]
    mod tests {
        use super::*;

        const BYTES: u64 = 2 * REMOVAL_STEP_BYTES + 1;

        fn large(path: &Path) -> File {
            let file = File::create(path).unwrap();
            file.set_len(BYTES).unwrap();
            file
        }

        #[test]
        fn a_removed_file_shrinks_only_after_its_last_reader() {
            let dir = tempfile::tempdir().unwrap();
            let path = dir.path().join("old");
            let (file, reader, late) = (large(&path), kept_whole(File::open(&path).unwrap()).unwrap(), File::open(&path).unwrap());
            remove(&path).unwrap();
            assert_eq!(shrink(&file, Duration::ZERO).unwrap_err().kind(), io::ErrorKind::WouldBlock);
            assert_eq!(reader.metadata().unwrap().len(), BYTES);
            drop(reader);
            shrink(&file, Duration::from_millis(REMOVAL_READERS_MS)).unwrap();
            assert_eq!(late.metadata().unwrap().len(), 0);
            assert_eq!(kept_whole(late).unwrap_err().kind(), io::ErrorKind::NotFound, "it would look damaged");
        }

        #[test]
        fn a_file_with_another_name_stays_whole() {
            let dir = tempfile::tempdir().unwrap();
            let (database, copy) = (dir.path().join("database"), dir.path().join("copy"));
            std::fs::create_dir(&database).unwrap();
            let file = large(&database.join("db"));
            std::fs::hard_link(database.join("db"), &copy).unwrap();
            remove_in_steps(&database).unwrap();
            shrink(&file, Duration::ZERO).unwrap();
            assert!(!database.exists());
            assert_eq!(copy.metadata().unwrap().len(), BYTES);
        }
    }
}
