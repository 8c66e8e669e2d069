//! The sync that makes writes durable, replaceable so that a test can make it fail; and how long it may take.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use super::files::File;
use crate::limits::STALL_LIMIT_MS;

/// Makes the written bytes of a file survive a power cut.
pub trait Syncer: Send + Sync + 'static {
    /// Syncs `file`. After an error the caller never tries again.
    fn sync(&self, file: &File) -> io::Result<()>;
}

/// The `Syncer` of a real node: it calls `fdatasync`.
#[derive(Clone, Copy, Debug, Default)]
pub struct DataSync;

impl Syncer for DataSync {
    fn sync(&self, file: &File) -> io::Result<()> {
        file.sync_data()
    }
}

/// How the stores of a data directory use the disk.
#[derive(Clone)]
pub struct Disk {
    /// Makes writes durable.
    pub syncer: Arc<dyn Syncer>,
    /// A write or sync that takes longer than this counts as failed, and its store refuses all further calls (it is poisoned).
    pub stall_limit: Duration,
}

impl Default for Disk {
    fn default() -> Self {
        Self { syncer: Arc::new(DataSync), stall_limit: Duration::from_millis(STALL_LIMIT_MS) }
    }
}

impl std::fmt::Debug for Disk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Disk").field("stall_limit", &self.stall_limit).finish_non_exhaustive()
    }
}
