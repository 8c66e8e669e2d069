//! The file `seen` holds the sequence number of the last group of Raft log records that was synced. Recovery uses it to distinguish an
//! incomplete last write, which is harmless, from damage.
//!
//! After each sync the writer notes the group's sequence here. The note itself is not synced, so it costs only a copy into the page cache.
//! After a power cut it may be too low, but never too high.
//!
//! Layout: sequence (u64 LE), CRC-32 of it (u32 LE). A note that does not read back is ignored.

use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use crate::disk::files::{self, File, OpenOptions};
use crate::disk::rewrite::despite_deletion;

const NOTE_BYTES: usize = 12;

/// A handle of the file `seen` in the log's directory.
pub(crate) struct LogSeen {
    path: PathBuf,
    file: Option<File>,
}

impl LogSeen {
    /// A handle for the file `seen` in `dir`. Reads and writes nothing yet.
    pub(crate) fn new(dir: &Path) -> Self {
        Self { path: dir.join("seen"), file: None }
    }

    /// The sequence number of the last group of records that is known to be synced; 0 if the file is missing or damaged.
    pub(crate) fn last(&self) -> u64 {
        let Ok(note) = files::read(&self.path) else { return 0 };
        let Some((sequence, checksum)) = note.split_first_chunk::<8>() else { return 0 };
        if *checksum == crc32fast::hash(sequence).to_le_bytes() { u64::from_le_bytes(*sequence) } else { 0 }
    }

    /// Writes the file again if it was deleted.
    pub(crate) fn rewrite(&mut self, sequence: u64) -> io::Result<()> {
        if self.file.as_ref().is_some_and(|file| !files::has_lost_name(file, &self.path)) {
            return Ok(());
        }
        // The old handle stays until there is a new one, because an append must not fail for this file.
        let mut new = Self { path: self.path.clone(), file: None };
        new.raise(sequence)?;
        *self = new;
        Ok(())
    }

    /// Records that the group of log records with this sequence number is durable. Call it only after the group's sync.
    pub(crate) fn raise(&mut self, sequence: u64) -> io::Result<()> {
        let sequence = sequence.to_le_bytes();
        let mut note = [0; NOTE_BYTES];
        note[..8].copy_from_slice(&sequence);
        note[8..].copy_from_slice(&crc32fast::hash(&sequence).to_le_bytes());
        let file = match self.file.take() {
            Some(file) => file,
            None => despite_deletion(|| OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).open(&self.path))?,
        };
        file.write_all_at(&note, 0)?;
        self.file = Some(file);
        Ok(())
    }
}
