//! A wrapper of sled. No other file uses sled directly.
//!
//! * sled's `flush` is `sync_file_range` on Linux: it survives a killed process, but not a power cut. So every database keeps its own
//!   handle of its file, for `fdatasync`. `conf`, `db` and the directory are synced once at opening.
//! * **That does not make an open database safe from a power cut.** sled takes its flush for durable, and overwrites the old copies of the
//!   pages that it has moved. So from level 13 on each database has a [journal](crate::orders::format::journal_file).
//! * Values have about 4 KiB at most. sled stores a leaf of more than 128 KiB in a file that it never syncs, and a leaf has up to 17
//!   values.
//! * Only one thread writes.
//! * sled writes a whole leaf again when it splits it, and at its tenth change. So an appended value reaches the disk four times, unless
//!   its key was [reserved](Engine::reserve).
//! * `flush_async` is never called, because it deadlocks sled's own pool.
//! * Each batch is flushed. sled can deadlock when seven unfinished writes queue ahead of a truncation, and one batch queues about three.
//!   That makes the deadlock rare, not impossible. All databases share sled's pool, so only a new process recovers from it.
//! * After an opening, one of the first writes takes a time that grows with the square of the file's size. The watchdog allows for it.
//! * sled panics if its last sync fails, when it closes or gives up an opening. [`catching`] turns that into the disk's error.
//! * A write error in that pool may never reach the thread that waits in `flush`. So the watchdog asks [`EngineFault`] for it.
//!
//! A commit to sled costs twice as much as a commit to a plain file, but no response to a client waits for a commit here.

use std::any::Any;
use std::fs::{DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};

use crate::Syncer;
use crate::disk::durable_file::{sync_dir, sync_tree};
use crate::disk::frame::damaged;
use crate::disk::watchdog::{Progress, within};
use crate::limits::{ENGINE_CACHE_BYTES, ENGINE_FLUSH_EVERY_MS, ENGINE_LOCK_WAIT_MS, ENGINE_OPEN_MS, ENGINE_SCAN_MS, STALL_LIMIT_MS};
use crate::memory_budget::MemoryBudget;
use crate::planted::{self, Planted};

const OPENER: &str = "order-opener";
const CLOSER: &str = "order-closer";
/// The value of a reserved key. No stored value has one byte: each is empty, or has a frame.
const RESERVED: &[u8] = &[0];
/// sled splits a leaf that has more keys than this.
const LEAF_KEYS: u8 = 16;

/// Bytes from the engine; cheap to clone.
pub(crate) type Slice = sled::IVec;

/// One open database with one tree. Batches of one writer thread are applied in order, and survive a crash in order.
pub(crate) struct Engine {
    db: Arc<sled::Db>,
    /// Closes the database. It must be dropped after `db`, so that it holds the last reference.
    _closing: Closing,
    fault: EngineFault,
    files: EngineFiles,
    syncer: Arc<dyn Syncer>,
    /// Keeps batches out while a reader skips reserved keys. The reader could otherwise miss a value that arrives behind it.
    applying: Arc<RwLock<()>>,
    /// Every batch applied so far. Tests simulate a crash by replaying a prefix of them.
    #[cfg(test)]
    pub(crate) applied: std::sync::Mutex<Vec<Batch>>,
}

/// The files of a database. Does not keep the database open.
#[derive(Clone)]
pub(crate) struct EngineFiles {
    dir: PathBuf,
    /// Opened with the database. Linux reports a failed write to every handle that was open then, even if sled's own sync has already met
    /// the error, which sled only logs.
    file: Arc<File>,
    has_failed_to_close: Arc<AtomicBool>,
}

impl EngineFiles {
    /// Waits until sled's last thread has let go of the closed database, and makes all its files durable.
    pub(crate) fn sync_when_closed(&self) -> io::Result<()> {
        let deadline = Instant::now() + Duration::from_millis(ENGINE_LOCK_WAIT_MS);
        while let Err(error) = self.file.try_lock() {
            if Instant::now() >= deadline {
                return Err(error.into());
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        self.file.unlock()?;
        if self.has_failed_to_close.load(Ordering::Acquire) {
            return Err(io::Error::other("the database did not close"));
        }
        self.file.sync_all().and_then(|()| sync_tree(&self.dir))
    }
}

/// Closes the database when dropped. Closing waits for sled's own threads and may hang, so it runs on another thread, with a timeout.
struct Closing {
    db: Option<Arc<sled::Db>>,
    has_failed: Arc<AtomicBool>,
}

impl Drop for Closing {
    fn drop(&mut self) {
        let db = self.db.take();
        if let Err(error) = within(CLOSER, Duration::from_millis(STALL_LIMIT_MS), || catching("closing", || drop(db))).flatten() {
            self.has_failed.store(true, Ordering::Release);
            tracing::error!(%error, "a database of the order log did not close");
        }
    }
}

/// Runs a `step` in which sled may panic. If sled unwrapped a failed system call, returns that call's error. Any other panic is damage.
fn catching<T>(step: &str, work: impl FnOnce() -> T) -> io::Result<T> {
    catch_unwind(AssertUnwindSafe(work))
        .map_err(|panic| os_error_in(&*panic).unwrap_or_else(|| damaged(&format!("sled's {step} panicked"))))
}

fn os_error_in(panic: &(dyn Any + Send)) -> Option<io::Error> {
    let fields = panic.downcast_ref::<String>()?.strip_prefix("called `Result::unwrap()` on an `Err` value: Os { code: ")?;
    fields.split_once(',')?.0.parse().ok().map(io::Error::from_raw_os_error)
}

/// Whether this panic is sled's way to report that its last sync failed. The order log catches it and reports the disk's error, so a
/// panic hook must not report a bug.
#[must_use]
pub fn is_failed_sync(panic: &PanicHookInfo<'_>) -> bool {
    matches!(std::thread::current().name(), Some(OPENER | CLOSER))
        && panic.location().is_some_and(|place| place.file().ends_with("pagecache/logger.rs"))
        && os_error_in(panic.payload()).is_some()
}

/// Reports progress, and errors of sled's own threads. Does not keep the database open.
#[derive(Clone)]
pub(crate) struct EngineFault {
    config: sled::Config,
    batches: Arc<AtomicU64>,
    grace: Duration,
}

impl EngineFault {
    /// Fails if a write of sled's own threads has failed.
    pub(crate) fn check(&self) -> io::Result<Progress> {
        self.config.global_error().map_err(into_io)?;
        Ok(Progress { batches: self.batches.load(Ordering::Relaxed), grace: self.grace })
    }
}

/// Writes that become visible together.
#[derive(Clone, Default)]
pub(crate) struct Batch {
    inner: sled::Batch,
    bytes: usize,
}

impl Batch {
    pub(crate) fn put(&mut self, key: &[u8], value: Slice) {
        self.bytes += key.len() + value.len();
        self.inner.insert(key, value);
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }
}

impl Engine {
    /// Opens the database in `dir`, or creates it. `InvalidData` means that it is damaged.
    pub(crate) fn open(dir: &Path, syncer: Arc<dyn Syncer>) -> io::Result<Self> {
        Self::open_with(dir, syncer, Some(ENGINE_FLUSH_EVERY_MS))
    }

    /// Opens a database that will only be read. sled's garbage collection thread is not started, so sled moves no page.
    /// The opening itself still writes.
    pub(crate) fn open_closed(dir: &Path, syncer: Arc<dyn Syncer>) -> io::Result<Self> {
        Self::open_with(dir, syncer, None)
    }

    fn open_with(dir: &Path, syncer: Arc<dyn Syncer>, flush_every_ms: Option<u64>) -> io::Result<Self> {
        if let Err(error) = DirBuilder::new().mode(0o700).create(dir)
            && error.kind() != io::ErrorKind::AlreadyExists
        {
            return Err(error);
        }
        remove_torn_snapshots(dir)?;
        let (db, fault) = open_db(dir, flush_every_ms)?;
        let db = Arc::new(db);
        // In this order, so that `closing` also holds the last reference after an error below.
        let (closing, db) = (Closing { db: Some(Arc::clone(&db)), has_failed: Arc::default() }, db);
        let file = Arc::new(File::options().read(true).write(true).open(dir.join("db"))?);
        let files = EngineFiles { dir: dir.to_owned(), file, has_failed_to_close: Arc::clone(&closing.has_failed) };
        for name in ["conf", "db"] {
            let path = dir.join(name);
            std::fs::set_permissions(&path, Permissions::from_mode(0o600))?;
            File::open(&path)?.sync_all()?;
        }
        sync_dir(dir).and_then(|()| dir.parent().map_or(Ok(()), sync_dir))?;
        Ok(Self {
            _closing: closing,
            db,
            fault,
            files,
            syncer,
            applying: Arc::default(),
            #[cfg(test)]
            applied: std::sync::Mutex::default(),
        })
    }

    /// Applies a batch. Readers see it at once; it is durable after [`sync`](Self::sync).
    pub(crate) fn apply(&self, batch: Batch) -> io::Result<()> {
        #[cfg(test)]
        self.applied.lock().unwrap().push(batch.clone());
        let alone = self.applying.write().unwrap_or_else(PoisonError::into_inner);
        self.db.apply_batch(batch.inner).map_err(into_io)?;
        drop(alone);
        self.db.flush().map_err(into_io)?;
        self.fault.batches.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    /// Makes the leaves for `keys`, which ascend and have no stored key between them and `end`. Changes nothing that a reader sees.
    ///
    /// sled splits the leaves while they are tiny, and leaves nine keys in each. Their values are then written once. Keys that never get a
    /// value follow the last key and `end`, so that the leaf which is split next time has no large value either.
    pub(crate) fn reserve(&self, keys: &[&[u8]], end: &[u8]) -> io::Result<()> {
        let mut all: Vec<Vec<u8>> = keys.iter().map(|key| key.to_vec()).collect();
        for stem in [keys.last().copied().unwrap_or(end), end] {
            all.extend((0..LEAF_KEYS).map(|number| [stem, &[number]].concat()));
        }
        for key in all {
            // The inner error says that the key has a value already.
            self.db.compare_and_swap(key, None::<&[u8]>, Some(RESERVED)).map_err(into_io)?.ok();
        }
        Ok(())
    }

    /// Makes everything applied before it durable: sled writes its buffers, then the file is synced.
    pub(crate) fn sync(&self) -> io::Result<()> {
        self.db.flush().map_err(into_io)?;
        if planted::is(Planted::OrdersNotSynced) {
            return Ok(());
        }
        self.syncer.sync(&self.files.file)
    }

    pub(crate) fn get(&self, key: &[u8]) -> io::Result<Option<Slice>> {
        self.db.get(key).map_err(into_io)
    }

    /// Iterates over the items in `from..to` in ascending order of keys; the iterator can be reversed.
    ///
    /// In reverse, sled guesses where the previous tree node ends, and panics if keys with four consecutive bytes of 255 prove the guess
    /// wrong. That is very unlikely here: integers in keys stay far below their maximum, and hashes contain these bytes once in some
    /// billion nodes.
    pub(crate) fn range(&self, from: &[u8], to: &[u8]) -> impl DoubleEndedIterator<Item = io::Result<(Slice, Slice)>> + use<> {
        Range { items: self.db.range::<&[u8], _>(from..to), applying: Arc::clone(&self.applying) }
    }

    pub(crate) fn size_on_disk(&self) -> io::Result<u64> {
        // The sealer must be able to replace a database whose files were deleted.
        self.db.size_on_disk().map_err(into_io).or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(0) } else { Err(error) })
    }

    pub(crate) fn files(&self) -> EngineFiles {
        self.files.clone()
    }

    pub(crate) fn fault(&self) -> EngineFault {
        self.fault.clone()
    }
}

/// The items of a range, without the reserved keys.
struct Range {
    items: sled::Iter,
    applying: Arc<RwLock<()>>,
}

impl Iterator for Range {
    type Item = io::Result<(Slice, Slice)>;

    fn next(&mut self) -> Option<Self::Item> {
        let _no_batch = self.applying.read().unwrap_or_else(PoisonError::into_inner);
        self.items.find(is_visible).map(|item| item.map_err(into_io))
    }
}

impl DoubleEndedIterator for Range {
    fn next_back(&mut self) -> Option<Self::Item> {
        let _no_batch = self.applying.read().unwrap_or_else(PoisonError::into_inner);
        self.items.rfind(is_visible).map(|item| item.map_err(into_io))
    }
}

fn is_visible(item: &sled::Result<(Slice, Slice)>) -> bool {
    !item.as_ref().is_ok_and(|(_, value)| value[..] == *RESERVED)
}

/// Removes a snapshot of sled's that an earlier opening left unfinished, on a full disk or at a kill. sled would take it for its newest,
/// and call the database corrupted. It removes the previous snapshot only after it has renamed the new one.
fn remove_torn_snapshots(dir: &Path) -> io::Result<()> {
    for entry in std::fs::read_dir(dir)? {
        let path = entry?.path();
        if path.extension().is_some_and(|kind| kind == "generating") {
            // A whole one ends with its length (8) and its checksum (4), and an earlier run may have gone on from it.
            let bytes = std::fs::read(&path)?;
            let is_whole = |(body, end): (&[u8], &[u8; 12])| !body.is_empty() && end[8..] == crc32fast::hash(body).to_le_bytes();
            if !bytes.split_last_chunk().is_some_and(is_whole) {
                std::fs::remove_file(&path)?;
            }
        }
    }
    Ok(())
}

/// Opens sled. Its recovery may panic on unexpected bytes, which counts as damage.
fn open_db(dir: &Path, flush_every_ms: Option<u64>) -> io::Result<(sled::Db, EngineFault)> {
    let bytes = dir.join("db").metadata().map_or(0, |file| file.len());
    let config = sled::Config::new()
        .path(dir)
        .cache_capacity(MemoryBudget::current().fit(ENGINE_CACHE_BYTES))
        .flush_every_ms(flush_every_ms)
        .print_profile_on_drop(false);
    let gigabytes = bytes >> 30;
    let fault =
        EngineFault { config: config.clone(), batches: Arc::default(), grace: Duration::from_millis(ENGINE_SCAN_MS * gigabytes.pow(2)) };
    let db = within(OPENER, Duration::from_millis(ENGINE_OPEN_MS * (1 + gigabytes)), move || open_and_wait(&config));
    Ok((db??, fault))
}

fn open_and_wait(config: &sled::Config) -> io::Result<sled::Db> {
    let deadline = Instant::now() + Duration::from_millis(ENGINE_LOCK_WAIT_MS);
    loop {
        match catching("recovery", || config.open())? {
            Ok(db) => return Ok(db),
            // sled's own threads release a database a little after this process has closed it.
            Err(error) if is_lock(&error) && Instant::now() < deadline => std::thread::sleep(Duration::from_millis(5)),
            Err(error) => return Err(into_io(error)),
        }
    }
}

fn is_lock(error: &sled::Error) -> bool {
    matches!(error, sled::Error::Io(error) if error.to_string().contains("could not acquire lock"))
}

fn into_io(error: sled::Error) -> io::Error {
    match error {
        sled::Error::Io(error) => error,
        other => io::Error::new(io::ErrorKind::InvalidData, other.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::DataSync;

    #[test]
    fn a_panic_over_a_failed_sync_is_the_error_of_the_disk_and_any_other_is_damage() {
        let pipe = File::from(std::os::fd::OwnedFd::from(io::pipe().unwrap().0));
        let error = catching("closing", || pipe.sync_all().unwrap()).unwrap_err();
        assert_eq!(error.raw_os_error(), pipe.sync_all().unwrap_err().raw_os_error());
        assert!(!crate::is_damage(&error));
        assert!(crate::is_damage(&catching("recovery", || "x".parse::<u8>().unwrap()).unwrap_err()));
    }

    #[test]
    fn a_database_reopens_with_its_batches_also_after_an_interrupted_opening() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("db");
        for round in 0_u8..3 {
            let engine = Engine::open(&path, Arc::new(DataSync)).unwrap();
            let mut batch = Batch::default();
            batch.put(&[round], b"value".into());
            engine.apply(batch).unwrap();
            engine.sync().unwrap();
            assert_eq!(engine.range(&[0], &[9]).count(), usize::from(round) + 1);
            std::fs::write(path.join("snap.7FFFFFFFFFFFFFFF.generating"), vec![1; usize::from(round) * 40]).unwrap();
        }
    }
}
