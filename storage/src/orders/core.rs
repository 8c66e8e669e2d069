//! What the order log's handles and its writer share: the database, and the unwritten items over it.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, RwLock};
use std::time::Duration;

use holdfast_inventory::{ErasedOrders, LogIndex, codec};

use super::aside;
use super::engine::Engine;
use super::items::{Items, first_of, last_of};
use super::keys::{ALL_STATUSES, MISSING_KEY, Put, SCRUBBED_KEY, SKU_COUNTS_KEY, THROUGH_KEY, is_of_version_1, page_key};
use super::memtable::Memtable;
use super::packer::{Form, Packer};
use super::pages::Page;
use super::place::{Missing, Place, after};
use crate::disk::bell::Bell;
use crate::disk::frame::{damaged, unseal};
use crate::disk::lock::DirLock;
use crate::disk::poison::Poison;
use crate::disk::watchdog::Watchdog;
use crate::limits::POISON_CHECK_MS;
use crate::{Disk, OpenError};

/// What the order log's handles and its writer share.
pub(crate) struct OrderCore {
    pub(crate) items: Items,
    pub(crate) form: Form,
    /// Locked while the database changes, and before the memtable.
    packer: Mutex<Packer>,
    pub(crate) poison: Arc<Poison>,
    pub(crate) watchdog: Watchdog,
    memtable: Mutex<Memtable>,
    /// The orders whose texts no reader gets.
    pub(crate) erased: RwLock<ErasedOrders>,
    /// Wakes the writer.
    pub(crate) filled: Bell,
    /// Wakes threads that wait for room or for a sync.
    pub(crate) progress: Condvar,
    pub(crate) was_reset: bool,
    _lock: Arc<DirLock>,
}

impl OrderCore {
    /// Opens the database in `dir`. A damaged one is set aside and comes back empty. One of version 1 is refused and stays as it is.
    pub(crate) fn open(dir: &Path, disk: &Disk, form: Form, lock: Arc<DirLock>) -> Result<Self, OpenError> {
        let open = || recover(Engine::open(dir, Arc::clone(&disk.syncer))?);
        let ((items, memtable, packer), was_reset) = match open() {
            Ok(found) => (found, false),
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                set_aside(dir, &error)?;
                (open().map_err(OpenError::io(dir))?, true)
            }
            Err(error) => return Err(OpenError::io(dir)(error)),
        };
        let status = items.engine.range(ALL_STATUSES.0, ALL_STATUSES.1).next().transpose().map_err(OpenError::io(dir))?;
        if status.is_some_and(|(key, _)| is_of_version_1(&key)) {
            return Err(OpenError::Version { path: dir.to_owned(), version: 1 });
        }
        let (poison, fault) = (Arc::new(Poison::new(dir)), items.engine.fault());
        let watchdog = Watchdog::start(disk.stall_limit, &poison, move || fault.check()).map_err(OpenError::io(dir))?;
        Ok(Self {
            items,
            form,
            packer: Mutex::new(packer),
            poison,
            watchdog,
            memtable: Mutex::new(memtable),
            erased: RwLock::default(),
            filled: Bell::new(),
            progress: Condvar::new(),
            was_reset,
            _lock: lock,
        })
    }

    pub(crate) fn memtable(&self) -> MutexGuard<'_, Memtable> {
        self.memtable.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The writer writes nothing while another thread holds this.
    pub(crate) fn packer(&self) -> MutexGuard<'_, Packer> {
        self.packer.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Begins again with only what the engine has.
    #[cfg(test)]
    pub(crate) fn restarted(self) -> io::Result<Self> {
        let (items, memtable, packer) = recover(self.items.engine)?;
        Ok(Self { items, memtable: Mutex::new(memtable), packer: Mutex::new(packer), ..self })
    }

    /// Waits until the writer has made progress, or until it is time to check for a failure again.
    #[cfg(not(feature = "simulation"))]
    pub(crate) fn wait_for_progress<'a>(&'a self, memtable: MutexGuard<'a, Memtable>) -> MutexGuard<'a, Memtable> {
        let look = Duration::from_millis(POISON_CHECK_MS);
        self.progress.wait_timeout(memtable, look).unwrap_or_else(PoisonError::into_inner).0
    }

    /// Does the writer's work: in a simulation its task can't run while this thread waits.
    #[cfg(feature = "simulation")]
    pub(crate) fn wait_for_progress<'a>(&'a self, memtable: MutexGuard<'a, Memtable>) -> MutexGuard<'a, Memtable> {
        drop(memtable);
        crate::simulated::round(self);
        self.memtable()
    }

    /// Waits until the memtable is within its limit.
    pub(crate) fn wait_for_room(&self) -> io::Result<MutexGuard<'_, Memtable>> {
        let mut memtable = self.memtable();
        while !memtable.has_room() {
            self.poison.check()?;
            self.filled.notify_one();
            memtable = self.wait_for_progress(memtable);
        }
        self.poison.check()?;
        Ok(memtable)
    }

    // Each look-up reads the memtable first: the writer drops an item from memory only when the database has it.

    /// The last key in `from..to`, with its value.
    pub(crate) fn last_in(&self, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
        if from >= to {
            return Ok(None);
        }
        let new = self.memtable().last_in(from, to);
        Ok(last_of([new, self.items.last_in(from, to)?]))
    }

    /// The first key in `from..to`, with its value.
    pub(crate) fn first_in(&self, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
        if from >= to {
            return Ok(None);
        }
        let new = self.memtable().first_in(from, to);
        Ok(first_of([new, self.items.first_in(from, to)?]))
    }

    /// The page with the event at `place`, if there is one.
    pub(crate) fn page_of(&self, place: Place) -> io::Result<Option<Page>> {
        let found = self.last_in(&page_key((place.0, 0)), &page_key(after(place)))?;
        found.map(|(key, value)| self.page(&key, &value)).transpose()
    }
}

/// Renames a damaged database, which is kept for inspection. Its pages are fetched from a peer again.
fn set_aside(dir: &Path, error: &io::Error) -> Result<(), OpenError> {
    let aside = aside::free_name(dir);
    tracing::error!(%error, path = %aside.display(), "the order log is damaged; it was set aside, and its pages are fetched from a peer");
    std::fs::rename(dir, &aside).map_err(OpenError::io(dir))
}

/// Reads how far the database goes. `InvalidData` if it is damaged.
fn recover(engine: Engine) -> io::Result<(Items, Memtable, Packer)> {
    let through: Option<LogIndex> = read_meta(&engine, THROUGH_KEY)?;
    let missing: Vec<Missing> = read_meta(&engine, MISSING_KEY)?.unwrap_or_default();
    // Opening has synced the file, so what was read here is durable.
    let mut memtable = Memtable::recovered(through, missing);
    memtable.sku_counts = read_meta(&engine, SKU_COUNTS_KEY)?.unwrap_or_default();
    memtable.scrubbed = read_meta(&engine, SCRUBBED_KEY)?.unwrap_or_default();
    let items = Items::new(engine);
    // It reads many pages, and a damaged one can make the engine panic.
    let packer = catch_unwind(AssertUnwindSafe(|| Packer::recover(&items, &memtable))).map_err(|_| damaged("reading it panicked"))??;
    Ok((items, memtable, packer))
}

pub(crate) fn read_meta<T: serde::de::DeserializeOwned>(engine: &Engine, key: &[u8]) -> io::Result<Option<T>> {
    let Some(value) = engine.get(key)? else { return Ok(None) };
    codec::decode(unseal(key, &value)?).map(Some).map_err(|error| damaged(&error.to_string()))
}
