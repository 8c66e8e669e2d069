//! Writes a file whole or not at all.

use std::fs::File;
use std::io;
use std::path::Path;

use tempfile::NamedTempFile;

/// Name prefix of a file or directory that is being written. It is not hidden, so that users notice what a killed command leaves behind.
pub const UNFINISHED: &str = "holdfast-unfinished-";

/// A file that takes the place of `path` when it is finished, and disappears if it is dropped. Only its owner can read it.
pub struct WholeFile<'a> {
    path: &'a Path,
    draft: NamedTempFile,
}

impl<'a> WholeFile<'a> {
    /// Creates a temporary file beside `path`.
    pub fn create(path: &'a Path) -> io::Result<Self> {
        // Refuse a device or a symbolic link: the final rename would replace it instead of writing to it.
        if path.symlink_metadata().is_ok_and(|found| !found.is_file()) {
            return Err(io::Error::other("it is not a regular file"));
        }
        Ok(Self { path, draft: NamedTempFile::with_prefix_in(UNFINISHED, folder_of(path))? })
    }

    /// The temporary file to write to.
    pub fn file(&mut self) -> &mut File {
        self.draft.as_file_mut()
    }

    /// Syncs the file, renames it to `path`, and syncs the folder. A power cut thus leaves either the old file or the new file.
    pub fn finish(self) -> io::Result<()> {
        self.draft.as_file().sync_all()?;
        self.draft.persist(self.path)?;
        sync_folder(folder_of(self.path))
    }

    /// Like [`finish`](Self::finish), but fails if `path` exists.
    pub fn finish_new(self) -> io::Result<()> {
        self.draft.as_file().sync_all()?;
        self.draft.persist_noclobber(self.path)?;
        sync_folder(folder_of(self.path))
    }
}

/// The directory that `path` is in.
pub fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Syncs a directory, so that files that were created or renamed in it keep their names after a power cut.
pub fn sync_folder(folder: &Path) -> io::Result<()> {
    File::open(folder)?.sync_all()
}
