//! The file `cleaning`: up to which entry the Raft log and the snapshots are free of erased texts, and since when a scrub has been due.
//!
//! The file exists only after an erasure. The order log records its own progress, which a scrub writes together with the pages.

use holdfast_inventory::{LogIndex, Stamp, codec};
use serde::{Deserialize, Serialize};

use super::data_dir::DataDir;
use crate::OpenError;
use crate::disk::durable_file::{DurableFile, VERSION_WITH_LEVEL};

const CLEANING_KIND: u8 = 6;

/// A node's progress in removing erased texts from its files. The serialized layout is frozen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CleaningNote {
    /// Raft log and snapshots have no text that was erased up to this entry.
    pub log: LogIndex,
    /// The index and timestamp of the first erasure after the entry `log`. Its texts may still be in the Raft log and the snapshots.
    pub log_due: Option<(LogIndex, Stamp)>,
    /// The index and timestamp of the first erasure for which the order log had not been scrubbed when this note was written.
    pub orders_due: Option<(LogIndex, Stamp)>,
}

impl DataDir {
    /// Reads the file `cleaning`, which records how far erased texts have been removed from this node's files. An unreadable file is
    /// treated as empty, which only makes the node repeat the removal once.
    pub fn cleaning(&self) -> CleaningNote {
        let body = self.cleaning_file().read_versioned().ok().flatten();
        body.and_then(|(_, body)| codec::decode(&body).ok()).unwrap_or_default()
    }

    /// Replaces the file `cleaning`, which records the progress in removing erased texts. The file is synced before this returns.
    pub fn set_cleaning(&self, note: &CleaningNote) -> Result<(), OpenError> {
        let file = self.cleaning_file();
        file.write_versioned(VERSION_WITH_LEVEL, &codec::encode(note)).map_err(OpenError::io(file.path()))
    }

    fn cleaning_file(&self) -> DurableFile {
        DurableFile::new(self.path().join("cleaning"), CLEANING_KIND)
    }
}
