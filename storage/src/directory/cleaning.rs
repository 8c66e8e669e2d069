//! How far the Raft log and the snapshots are free of erased texts, and since when a part of the directory has some.
//!
//! The file exists only after an erasure. The order log has its own mark, which a scrub writes with the pages.

use holdfast_inventory::{LogIndex, Stamp, codec};
use serde::{Deserialize, Serialize};

use super::data_dir::DataDir;
use crate::OpenError;
use crate::disk::durable_file::{DurableFile, VERSION_WITH_LEVEL};

const CLEANING_KIND: u8 = 6;

/// What a node has noted of erasures. Its layout is a disk format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CleaningNote {
    /// Raft log and snapshots have no text that was erased up to this entry.
    pub log: LogIndex,
    /// The first erasure behind `log`.
    pub log_due: Option<(LogIndex, Stamp)>,
    /// The first erasure for which the order log was not scrubbed when this was written.
    pub orders_due: Option<(LogIndex, Stamp)>,
}

impl DataDir {
    /// The note. One that cannot be read counts as none, which only costs one more cleaning.
    pub fn cleaning(&self) -> CleaningNote {
        let body = self.cleaning_file().read_versioned().ok().flatten();
        body.and_then(|(_, body)| codec::decode(&body).ok()).unwrap_or_default()
    }

    /// Replaces the note, synced before this returns.
    pub fn set_cleaning(&self, note: &CleaningNote) -> Result<(), OpenError> {
        let file = self.cleaning_file();
        file.write_versioned(VERSION_WITH_LEVEL, &codec::encode(note)).map_err(OpenError::io(file.path()))
    }

    fn cleaning_file(&self) -> DurableFile {
        DurableFile::new(self.path().join("cleaning"), CLEANING_KIND)
    }
}
