//! The process id file of a running node, next to its data directory.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The file `DIR/node-N.pid` for the data directory `DIR/node-N`. Dropping it removes the file.
///
/// Create it only after the data directory is locked and the addresses are bound: a second process that fails there must not replace the
/// file of the first. A killed process leaves its file behind; the next start replaces it.
#[derive(Debug)]
pub struct PidFile(PathBuf);

impl PidFile {
    /// Writes the id of this process next to `data`. The caller holds the lock of `data`.
    pub fn create(data: &Path) -> io::Result<Self> {
        let file = Self::path(data);
        fs::write(&file, format!("{}\n", std::process::id()))?;
        Ok(Self(file))
    }

    /// The process id of the node with this data directory, if the file exists.
    pub fn read(data: &Path) -> Option<u32> {
        fs::read_to_string(Self::path(data)).ok()?.trim().parse().ok()
    }

    /// Path of the file for this data directory.
    pub fn path(data: &Path) -> PathBuf {
        let mut name = data.file_name().map_or_else(|| OsString::from("node"), OsString::from);
        name.push(".pid");
        data.with_file_name(name)
    }
}

impl Drop for PidFile {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_file(&self.0) {
            tracing::warn!(file = %self.0.display(), %error, "cannot remove the process id file");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_is_next_to_the_directory_and_is_removed_on_drop() {
        let directory = tempfile::tempdir().unwrap();
        let data = directory.path().join("node-2");
        let file = PidFile::create(&data).unwrap();
        let path = directory.path().join("node-2.pid");
        assert_eq!(fs::read_to_string(&path).unwrap(), format!("{}\n", std::process::id()));
        assert_eq!(PidFile::read(&data), Some(std::process::id()));
        drop(file);
        assert!(!path.exists() && PidFile::read(&data).is_none());
    }
}
