//! Temporary space for the copy that `verify` checks.
//!
//! A lack of space must not look like damage of the data, so it has an error of its own.

use std::io;
use std::path::{Path, PathBuf};

use holdfast_node_cli::failure::Failure;
use holdfast_node_server::disk_space::{directory_bytes, free_bytes};

use crate::limits::VERIFY_SPARE_BYTES;

/// A temporary directory for one copy. Dropping it removes the copy.
pub(super) struct Room {
    dir: tempfile::TempDir,
    /// The parent directory: `TMPDIR`.
    within: PathBuf,
    data: PathBuf,
    needed_bytes: u64,
}

impl Room {
    /// Creates the directory. Fails if there is too little space for a copy of `data`.
    pub(super) fn for_copy_of(data: &Path) -> Result<Self, Failure> {
        let within = std::env::temp_dir();
        let unusable = |error: io::Error| {
            Failure::Failed(format!(
                "cannot create a directory for the copy in {} ({error}): set TMPDIR to another directory",
                within.display()
            ))
        };
        let dir = tempfile::tempdir_in(&within).map_err(unusable)?;
        crate::guest::remove_at_stop(dir.path());
        let room = Self { dir, within, data: data.to_owned(), needed_bytes: directory_bytes(data) + VERIFY_SPARE_BYTES };
        if room.free_bytes() < room.needed_bytes {
            return Err(room.too_small("nothing was checked"));
        }
        Ok(room)
    }

    /// Path of the copy.
    pub(super) fn copy(&self) -> PathBuf {
        self.dir.path().join("copy")
    }

    /// Explains a failed check by a lack of space, if almost none is left: other programs may have used it, or opening the copy wrote
    /// more than usual.
    pub(super) fn explains(&self, failure: &dyn std::fmt::Display) -> Option<Failure> {
        (self.free_bytes() < VERIFY_SPARE_BYTES / 2).then(|| self.too_small(&format!("the check failed with: {failure}")))
    }

    fn free_bytes(&self) -> u64 {
        free_bytes(self.dir.path())
    }

    fn too_small(&self, what: &str) -> Failure {
        let (within, data) = (self.within.display(), self.data.display());
        let (free, needed) = (self.free_bytes() >> 20, self.needed_bytes.div_ceil(1 << 20));
        Failure::Failed(format!(
            "{within} has {free} MiB free, but a copy of {data} needs {needed} MiB: set TMPDIR to a directory with more space; {what}"
        ))
    }
}
