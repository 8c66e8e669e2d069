//! What the order log's handles and its threads share: the layers on disk, and the memtable of items that are not written yet.
//!
//! Locks are taken in this order: sealer, packer, memtable, erased orders.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use holdfast_inventory::ErasedOrders;

use super::sealer_state::Sealer;
use crate::disk::bell::Bell;
use crate::disk::lock::DirLock;
use crate::disk::poison::Poison;
use crate::disk::watchdog::{Probe, Watchdog};
use crate::limits::POISON_CHECK_MS;
use crate::orders::engine::EngineFault;
use crate::orders::format::form::Form;
use crate::orders::format::keys::{Put, page_key};
use crate::orders::format::log_position::{LogPosition, after};
use crate::orders::format::masking::mask_all;
use crate::orders::format::pages::Page;
use crate::orders::layers::all::Layers;
use crate::orders::layers::items::{first_of, last_of};
use crate::orders::start::clean_stop::CleanStop;
use crate::orders::start::recovery::{self, Recovered};
use crate::orders::write::memtable::Memtable;
use crate::orders::write::packer::Packer;
use crate::{Disk, OpenError, Syncer};

/// What the order log's handles and its threads share.
pub(crate) struct OrderCore {
    /// The directory `orders`.
    pub(crate) dir: PathBuf,
    pub(crate) syncer: Arc<dyn Syncer>,
    pub(crate) form: Form,
    layers: RwLock<Arc<Layers>>,
    sealer: Mutex<Sealer>,
    /// Locked while the open database or the catalog changes.
    packer: Mutex<Packer>,
    pub(crate) poison: Arc<Poison>,
    pub(crate) watchdog: Watchdog,
    /// Lets the watchdog ask the open database for its progress and its errors.
    watched: Arc<Mutex<EngineFault>>,
    memtable: Mutex<Memtable>,
    /// The erased orders. Every read removes their texts from its result.
    pub(crate) erased: RwLock<ErasedOrders>,
    /// Wakes the writer thread when the memtable has work for it.
    pub(crate) filled: Bell,
    /// Wakes threads that wait for free space in the memtable, or for a sync.
    pub(crate) progress: Condvar,
    /// The free space that the node needs for itself, and that sealing leaves alone.
    pub(crate) reserve_bytes: AtomicU64,
    pub(crate) was_reset: bool,
    /// A description of each damaged layer that was set aside when the log was opened.
    pub(crate) losses: Vec<String>,
    /// The first damage that a read found and that cannot be attributed to one layer.
    pub(crate) stray_damage: OnceLock<String>,
    /// The error of the latest attempt to move history into volumes, if it failed.
    seal_error: Mutex<Option<String>>,
    /// Set by a clean stop. Fields are dropped in order: this one after the databases, and before the lock.
    clean_stop: OnceLock<CleanStop>,
    _lock: Arc<DirLock>,
}

impl OrderCore {
    /// Opens the order log in `dir`. See [`recovery::open`].
    pub(crate) fn open(dir: &Path, disk: &Disk, form: Form, lock: Arc<DirLock>) -> Result<Self, OpenError> {
        let recovered = recovery::open(dir, &disk.syncer, &form)?;
        let (memtable, Recovered { layers, packer, was_reset, losses }) = (recovered.memtable(), recovered);
        let (poison, watched) = (Arc::new(Poison::new(dir)), Arc::new(Mutex::new(layers.open.engine.fault())));
        let (fault, probe) = (Arc::clone(&watched), Probe { path: dir.join("probe"), syncer: Arc::clone(&disk.syncer) });
        let watchdog =
            Watchdog::start(disk.stall_limit, &poison, move || locked(&fault).check(), Some(probe)).map_err(OpenError::io(dir))?;
        Ok(Self {
            dir: dir.to_owned(),
            syncer: Arc::clone(&disk.syncer),
            form,
            sealer: Mutex::new(Sealer::of(&layers)),
            layers: RwLock::new(Arc::new(layers)),
            packer: Mutex::new(packer),
            poison,
            watchdog,
            watched,
            memtable: Mutex::new(memtable),
            erased: RwLock::default(),
            filled: Bell::new(),
            progress: Condvar::new(),
            reserve_bytes: AtomicU64::new(0),
            was_reset,
            losses,
            stray_damage: OnceLock::new(),
            seal_error: Mutex::default(),
            clean_stop: OnceLock::new(),
            _lock: lock,
        })
    }

    pub(crate) fn layers(&self) -> Arc<Layers> {
        Arc::clone(&self.layers.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Writes a new catalog, and then makes `layers` visible to readers. The caller must hold the packer's lock.
    pub(crate) fn replace_layers(&self, layers: Layers) -> io::Result<()> {
        self.poison_on_failure(layers.catalog().write(&self.dir))?;
        *locked(&self.watched) = layers.open.engine.fault();
        self.publish(layers);
        Ok(())
    }

    pub(crate) fn publish(&self, layers: Layers) {
        // The old layers are dropped after the lock is released: closing a database takes time.
        let _old = std::mem::replace(&mut *self.layers.write().unwrap_or_else(PoisonError::into_inner), Arc::new(layers));
    }

    pub(crate) fn poison_on_failure<T>(&self, written: io::Result<T>) -> io::Result<T> {
        written.inspect_err(|error| self.poison.raise("the order log could not be written", error))
    }

    /// Fails with `Interrupted` once the log is closed, so that long-running work stops early.
    pub(crate) fn refuse_if_closed(&self) -> io::Result<()> {
        if self.memtable().is_closed { Err(io::ErrorKind::Interrupted.into()) } else { Ok(()) }
    }

    pub(crate) fn sealer(&self) -> MutexGuard<'_, Sealer> {
        locked(&self.sealer)
    }

    /// Lets the next start go on with the open database, if that has a journal. Call it when all is written and synced, and nothing writes
    /// any more.
    pub(crate) fn stop_cleanly(&self) {
        let packer = self.packer();
        let is_sound = self.poison.check().is_ok() && packer.items.engine.fault().check().is_ok();
        if is_sound && packer.journal.is_some() {
            self.clean_stop.get_or_init(|| CleanStop {
                dir: self.dir.clone(),
                number: packer.items.number,
                database: packer.items.engine.files(),
            });
        }
    }

    pub(crate) fn replace_seal_error(&self, error: Option<String>) -> Option<String> {
        std::mem::replace(&mut locked(&self.seal_error), error)
    }

    pub(crate) fn seal_error(&self) -> Option<String> {
        locked(&self.seal_error).clone()
    }

    pub(crate) fn memtable(&self) -> MutexGuard<'_, Memtable> {
        locked(&self.memtable)
    }

    /// Locks the writer's state. The writer thread cannot write while another thread holds this lock.
    pub(crate) fn packer(&self) -> MutexGuard<'_, Packer> {
        locked(&self.packer)
    }

    /// Simulates a restart: discards everything in memory, and recovers from the database.
    #[cfg(test)]
    pub(crate) fn restarted(self) -> io::Result<Self> {
        drop(self.packer);
        let layers = Arc::into_inner(self.layers.into_inner().unwrap()).unwrap();
        let packer = crate::orders::start::newest::recover(Arc::into_inner(layers.open).unwrap().engine, 0)?;
        let memtable = Memtable::recovered(&packer.written, &packer.notes);
        let layers = RwLock::new(Arc::new(Layers::of(Arc::clone(&packer.items))));
        Ok(Self { layers, memtable: Mutex::new(memtable), packer: Mutex::new(packer), ..self })
    }

    /// Waits until the writer has made progress, or until it is time to check for a failure again.
    #[cfg(not(feature = "simulation"))]
    pub(crate) fn wait_for_progress<'a>(&'a self, memtable: MutexGuard<'a, Memtable>) -> MutexGuard<'a, Memtable> {
        let look = Duration::from_millis(POISON_CHECK_MS);
        self.progress.wait_timeout(memtable, look).unwrap_or_else(PoisonError::into_inner).0
    }

    /// Writes the unwritten items on this thread instead of waiting: in a simulation the writer's task can't run while this thread blocks.
    #[cfg(feature = "simulation")]
    pub(crate) fn wait_for_progress<'a>(&'a self, memtable: MutexGuard<'a, Memtable>) -> MutexGuard<'a, Memtable> {
        drop(memtable);
        crate::simulated::round(self);
        self.memtable()
    }

    /// Waits until the unwritten items in the memtable take at most `most_bytes`, and returns the locked memtable.
    pub(crate) fn wait_for_room(&self, most_bytes: usize) -> io::Result<MutexGuard<'_, Memtable>> {
        let mut memtable = self.memtable();
        while memtable.unwritten_bytes() > most_bytes {
            self.poison.check()?;
            self.filled.notify_one();
            memtable = self.wait_for_progress(memtable);
        }
        self.poison.check()?;
        Ok(memtable)
    }

    // Each look-up reads the memtable first: the writer drops an item from memory only when the open database has it.

    /// The last key in `from..to`, with its value.
    pub(crate) fn last_in(&self, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
        if from >= to {
            return Ok(None);
        }
        let new = self.memtable().last_in(from, to);
        Ok(last_of([new, self.layers().last_in(from, to)?]))
    }

    /// The first key in `from..to`, with its value.
    pub(crate) fn first_in(&self, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
        if from >= to {
            return Ok(None);
        }
        let new = self.memtable().first_in(from, to);
        Ok(first_of([new, self.layers().first_in(from, to)?]))
    }

    pub(crate) fn erased(&self) -> ErasedOrders {
        self.erased.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Decodes a stored page, and removes the texts of erased orders from its events.
    pub(crate) fn page(&self, key: &[u8], value: &[u8]) -> io::Result<Page> {
        let mut page = Page::read_raw(key, value)?;
        mask_all(&mut page.events, &self.erased());
        Ok(page)
    }

    /// The first position in history that is not dropped.
    pub(crate) fn begin(&self) -> LogPosition {
        (self.memtable().begin, 0)
    }

    /// The page that contains the event at the log position `log_position`, if there is one.
    pub(crate) fn page_of(&self, log_position: LogPosition) -> io::Result<Option<Page>> {
        let found = self.last_in(&page_key((log_position.0, 0)), &page_key(after(log_position)))?;
        found.map(|(key, value)| self.page(&key, &value)).transpose()
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
