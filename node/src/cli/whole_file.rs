//! Replaces a file whole or not at all.

use std::fs::File;
use std::io;
use std::path::Path;

use tempfile::NamedTempFile;

/// A file that takes the place of `path` when it is finished, and disappears if it is dropped. Only its owner can read it.
pub(super) struct WholeFile<'a> {
    path: &'a Path,
    folder: &'a Path,
    draft: NamedTempFile,
}

impl<'a> WholeFile<'a> {
    pub(super) fn create(path: &'a Path) -> io::Result<Self> {
        // A rename would replace the device or the link itself.
        if path.symlink_metadata().is_ok_and(|found| !found.is_file()) {
            return Err(io::Error::other("it is not a regular file"));
        }
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        Ok(Self { path, folder, draft: NamedTempFile::new_in(folder)? })
    }

    pub(super) fn file(&mut self) -> &mut File {
        self.draft.as_file_mut()
    }

    /// Syncs the content, renames, and syncs the name: a power cut leaves the old file or the new one.
    pub(super) fn finish(self) -> io::Result<()> {
        self.draft.as_file().sync_all()?;
        self.draft.persist(self.path)?;
        File::open(self.folder)?.sync_all()
    }
}
