//! What a node and a backup on the same file system tell each other: the node's reserve, and the room that the backup will take.

use std::sync::{Mutex, OnceLock};

use holdfast_api::BackupDisk;
use holdfast_node_process::locks::locked;
use tokio::time::Instant;

use super::{Runtime, limits};
use crate::disk_space::file_system;

#[derive(Default)]
pub(super) struct SharedDisk {
    file_system: OnceLock<Option<String>>,
    /// The last report of a backup, and its time.
    growth_bytes: Mutex<Option<(u64, Instant)>>,
}

impl SharedDisk {
    /// The room that a backup's further bases will take. None if no backup shares the file system.
    pub(super) fn growth_bytes(&self) -> Option<u64> {
        locked(&self.growth_bytes).filter(|(_, at)| at.elapsed() < limits::SHARED_DISK_KNOWN).map(|(bytes, _)| bytes)
    }
}

impl Runtime {
    pub(super) fn share_disk(&self, growth_bytes: Option<u64>) -> Option<BackupDisk> {
        if let Some(bytes) = growth_bytes {
            *locked(&self.shared_disk.growth_bytes) = Some((bytes, Instant::now()));
        }
        // The result of a simulation must not depend on the real machine.
        let name = self.shared_disk.file_system.get_or_init(|| file_system(&self.config.data).filter(|_| !cfg!(feature = "simulation")));
        Some(BackupDisk::new(name.clone()?, self.space_view().reserve_bytes))
    }
}
