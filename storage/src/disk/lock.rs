//! The lock that lets only one process use a data directory.

use std::fs::TryLockError;
use std::io::ErrorKind;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::files::{self, File, OpenOptions};
use crate::OpenError;

pub(crate) const NAME: &str = "lock";

/// Locks the directory until it is dropped. The operating system releases the lock if the process dies.
#[derive(Debug)]
pub(crate) struct DirLock {
    file: Mutex<File>,
}

impl DirLock {
    /// Takes the lock of `dir`, or fails at once.
    pub(crate) fn take(dir: &Path) -> Result<Self, OpenError> {
        let path = dir.join(NAME);
        let file = OpenOptions::new().create(true).write(true).truncate(false).mode(0o600).open(&path).map_err(OpenError::io(&path))?;
        Self::hold(dir, file)
    }

    /// As [`take`](Self::take), but writes nothing. Every start creates the lock file: if it is missing, no process uses the directory.
    pub(crate) fn take_if_there(dir: &Path) -> Result<Option<Self>, OpenError> {
        let path = dir.join(NAME);
        match File::open(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            opened => Self::hold(dir, opened.map_err(OpenError::io(&path))?).map(Some),
        }
    }

    /// Whether the lock's file was deleted, so that a second process could use `dir`.
    pub(crate) fn is_lost(&self, dir: &Path) -> bool {
        files::has_lost_name(&self.file(), &dir.join(NAME))
    }

    /// Locks a new file in place of the deleted one.
    pub(crate) fn take_again(&self, dir: &Path) -> Result<(), OpenError> {
        let new = Self::take(dir)?;
        std::mem::swap(&mut *self.file(), &mut *new.file());
        Ok(())
    }

    fn file(&self) -> MutexGuard<'_, File> {
        self.file.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn hold(dir: &Path, file: File) -> Result<Self, OpenError> {
        match file.try_lock() {
            Ok(()) => Ok(Self { file: Mutex::new(file) }),
            Err(TryLockError::WouldBlock) => Err(OpenError::InUse(dir.to_owned())),
            Err(TryLockError::Error(source)) => Err(OpenError::Io { path: dir.join(NAME), source }),
        }
    }
}

impl Drop for DirLock {
    /// Unlocks explicitly. Closing the file is not enough, because a child process that another thread is spawning shares the open file,
    /// and its lock, until `exec`.
    fn drop(&mut self) {
        drop(self.file().unlock());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lock_ends_although_a_child_still_has_the_file() {
        let dir = tempfile::tempdir().unwrap();
        let lock = DirLock::take(dir.path()).unwrap();
        let _inherited = lock.file().try_clone().unwrap();
        assert!(matches!(DirLock::take_if_there(dir.path()), Err(OpenError::InUse(_))));
        drop(lock);
        DirLock::take(dir.path()).unwrap();
    }
}
