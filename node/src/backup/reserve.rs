//! Keeps a backup out of the reserve of the nodes that share its file system. A node refuses new orders when its reserve is not free.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use holdfast_api::BackupSource;
use holdfast_node_process::locks::locked;
use holdfast_node_server::disk_space::{file_system, free_bytes};

use crate::limits::{BACKUP_BASE_MARGIN_PART, BACKUP_MARGIN_BYTES};

/// Clones share what the nodes have reported, so a long base respects a reserve that grows meanwhile.
#[derive(Clone)]
pub(super) struct Reserve {
    folder: PathBuf,
    file_system: Option<String>,
    /// By the node's address. A node that is down keeps its reserve, which it needs to start.
    bytes: Arc<Mutex<BTreeMap<String, u64>>>,
    is_for_base: bool,
}

impl Reserve {
    pub(super) fn new(folder: &Path) -> Self {
        Self { folder: folder.to_owned(), file_system: file_system(folder), bytes: Arc::default(), is_for_base: false }
    }

    /// A base leaves more free than a log file, so that log files go on where no base fits.
    pub(super) fn for_base(self) -> Self {
        Self { is_for_base: true, ..self }
    }

    /// Takes note of a node's response. Returns whether the node shares the file system.
    pub(super) fn note(&self, url: &str, source: &BackupSource) -> bool {
        let shared = source.disk.as_ref().filter(|disk| Some(&disk.file_system) == self.file_system.as_ref());
        // One address may stand for several nodes, so the response of another machine ends no reserve.
        locked(&self.bytes).extend(shared.filter(|disk| disk.reserve_bytes > 0).map(|disk| (url.to_owned(), disk.reserve_bytes)));
        shared.is_some()
    }

    /// Fails like a full disk if `bytes` more would leave too little free.
    pub(super) fn admit(&self, bytes: usize) -> io::Result<()> {
        let Some(reserve) = locked(&self.bytes).values().copied().max() else { return Ok(()) };
        let margin = BACKUP_MARGIN_BYTES + if self.is_for_base { reserve / BACKUP_BASE_MARGIN_PART } else { 0 };
        if free_bytes(&self.folder).saturating_sub(margin + bytes as u64) >= reserve {
            return Ok(());
        }
        Err(io::Error::new(ErrorKind::StorageFull, "a node needs the rest of this disk to keep selling. Make room, or use another disk"))
    }
}
