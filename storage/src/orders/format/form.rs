//! Which formats an order log may write. The data directory allows each one when its identity has recorded the level.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;

use holdfast_inventory::DiskId;
use serde::{Deserialize, Serialize};

use crate::limits::{PACKING, Packing};
use crate::memory_budget::MemoryBudget;

static USES_FULL_SIZES: AtomicBool = AtomicBool::new(false);

/// Gives all order logs that this process opens from now on their full sizes, although the build may have the tests' small ones.
pub fn use_full_sizes() {
    USES_FULL_SIZES.store(true, Ordering::Relaxed);
}

/// Whether a log may write packs, volumes and journals, and of which sizes. Clones share the permissions.
#[derive(Clone, Debug)]
pub(crate) struct Form {
    allowed: Arc<Allowed>,
    pub(crate) sizes: Packing,
}

#[derive(Debug, Default)]
struct Allowed {
    packs: AtomicBool,
    volumes: AtomicBool,
    writing_once: AtomicBool,
    journals: Mutex<Option<Owner>>,
    /// Whether the sealer shall end its pause.
    is_woken: Mutex<bool>,
    woken: Condvar,
}

/// The node that wrote a journal or a volume. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Owner {
    /// None in a directory that belongs to no cluster, such as one that a benchmark has filled. Any node accepts such files.
    pub(crate) cluster: Option<u128>,
    pub(crate) disk: DiskId,
}

impl Owner {
    pub(crate) fn is_in_cluster_of(self, node: Self) -> bool {
        self.cluster.is_none() || self.cluster == node.cluster
    }

    pub(crate) fn is(self, node: Self) -> bool {
        self.cluster.is_none() || self == node
    }
}

impl Default for Form {
    fn default() -> Self {
        Self::of(if USES_FULL_SIZES.load(Ordering::Relaxed) { MemoryBudget::current().packing() } else { PACKING })
    }
}

impl Form {
    pub(crate) fn of(sizes: Packing) -> Self {
        Self { allowed: Arc::default(), sizes }
    }

    pub(crate) fn allow_packs(&self) {
        self.allowed.packs.store(true, Ordering::Release);
    }

    pub(crate) fn may_pack(&self) -> bool {
        self.allowed.packs.load(Ordering::Acquire)
    }

    pub(crate) fn allow_volumes(&self) {
        self.allowed.volumes.store(true, Ordering::Release);
    }

    pub(crate) fn may_seal(&self) -> bool {
        self.allowed.volumes.load(Ordering::Acquire)
    }

    /// Allows reserved keys in sled, the keys of changed orders in runs, and volumes that were journals.
    pub(crate) fn allow_writing_once(&self) {
        self.allowed.writing_once.store(true, Ordering::Release);
    }

    pub(crate) fn may_write_once(&self) -> bool {
        self.allowed.writing_once.load(Ordering::Acquire)
    }

    /// Allows journals, and labels on volumes. Wakes the sealer, because history is at risk until it has begun a database with a journal.
    pub(crate) fn allow_journals(&self, owner: Owner) {
        *self.allowed.journals.lock().unwrap_or_else(PoisonError::into_inner) = Some(owner);
        self.wake_sealer();
    }

    /// The name that new journals and volumes get. None below level 13, which has neither journals nor labels.
    pub(crate) fn owner(&self) -> Option<Owner> {
        *self.allowed.journals.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn wake_sealer(&self) {
        *self.allowed.is_woken.lock().unwrap_or_else(PoisonError::into_inner) = true;
        self.allowed.woken.notify_all();
    }

    /// Blocks the sealer for `pause`, or until it is woken.
    pub(crate) fn pause_sealer(&self, pause: Duration) {
        let is_woken = self.allowed.is_woken.lock().unwrap_or_else(PoisonError::into_inner);
        *self.allowed.woken.wait_timeout_while(is_woken, pause, |is_woken| !*is_woken).unwrap_or_else(PoisonError::into_inner).0 = false;
    }
}
