//! A file of a backup that is being written. Order: write, sync, read back and check, rename, sync the directory.

use std::io::{self, BufReader, Read, Write};
use std::path::{Path, PathBuf};

use holdfast_client::BackupStream;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::progress::Progress;
use holdfast_node_cli::whole_file::{UNFINISHED, folder_of, sync_folder};
use holdfast_raft::backup::BackupError;
use tempfile::NamedTempFile;

use super::reserve::Reserve;

/// Only its owner can read it, and dropping it removes it. Its calls block.
pub(super) struct Draft {
    file: NamedTempFile,
    /// What errors name.
    shown: PathBuf,
    progress: Option<Progress>,
    reserve: Option<Reserve>,
}

/// A draft that is durable, and whose checksums are right.
pub(super) struct Checked(Draft);

impl Draft {
    /// A draft that will be `out`. It shows its progress.
    pub(super) fn of(out: &Path) -> Result<Self, Failure> {
        if out.symlink_metadata().is_ok() {
            return Err(Failure::Failed(format!("{} exists already: name a new file", out.display())));
        }
        let file = NamedTempFile::with_prefix_in(UNFINISHED, folder_of(out)).map_err(|error| unwritable(out, &error))?;
        Ok(Self { file, shown: out.to_owned(), progress: Some(Progress::of_bytes("writing the backup", None)), reserve: None })
    }

    /// A draft whose name will follow from its content.
    pub(super) fn in_folder(folder: &Path) -> Result<Self, Failure> {
        let file = NamedTempFile::with_prefix_in(UNFINISHED, folder).map_err(|error| unwritable(folder, &error))?;
        Ok(Self { file, shown: folder.to_owned(), progress: None, reserve: None })
    }

    /// Makes writes fail before they take this reserve.
    pub(super) fn sparing(self, reserve: Reserve) -> Self {
        Self { reserve: Some(reserve), ..self }
    }

    pub(super) fn write(&self, bytes: &[u8]) -> Result<(), Failure> {
        if let Some(progress) = &self.progress {
            progress.add(bytes.len());
        }
        let admitted = self.reserve.as_ref().map_or(Ok(()), |reserve| reserve.admit(bytes.len()));
        admitted.and_then(|()| self.file.as_file().write_all(bytes)).map_err(|error| unwritable(&self.shown, &error))
    }

    pub(super) async fn fill(&self, mut stream: BackupStream) -> Result<(), Failure> {
        while let Some(bytes) = stream.next().await? {
            self.write(&bytes)?;
        }
        Ok(())
    }

    /// Syncs it, and returns what `read` finds in it.
    pub(super) fn check<T>(mut self, read: fn(Box<dyn Read>) -> Result<T, BackupError>) -> Result<(Checked, T), Failure> {
        let failed = |error: io::Error| unwritable(&self.shown, &error);
        self.file.as_file().sync_all().map_err(failed)?;
        let file = self.file.reopen().map_err(failed)?;
        let bytes = file.metadata().map_err(failed)?.len();
        let shows_progress = self.progress.take().is_some();
        let file: Box<dyn Read> = if shows_progress {
            Box::new(BufReader::new(Progress::of_bytes("checking the backup", Some(bytes)).into_reader(file)))
        } else {
            Box::new(BufReader::new(file))
        };
        let found = read(file).map_err(|error| Failure::Unsound(format!("the backup was discarded, because {error}")))?;
        Ok((Checked(self), found))
    }
}

impl Checked {
    /// Reads it once more.
    pub(super) fn open(&self) -> io::Result<impl Read + use<>> {
        self.0.file.reopen().map(BufReader::new)
    }

    /// Gives it its name, which must be new.
    pub(super) fn keep(self, path: &Path) -> Result<(), Failure> {
        self.0.file.persist_noclobber(path).map_err(|error| unwritable(path, &error.error))?;
        sync_folder(folder_of(path)).map_err(|error| unwritable(path, &error))
    }
}

/// Keeps the kind of the error, which tells a full disk.
pub(super) fn unwritable(path: &Path, error: &io::Error) -> Failure {
    Failure::Io(io::Error::new(error.kind(), format!("cannot write {}: {error}", path.display())))
}
