//! Marks a store as failed (poisons it) if its disk hangs, or if its database had a write error that it did not report to the writer.
//!
//! A write or sync that hangs reports nothing: its thread stops, and so does every thread that waits for that thread. So a second thread,
//! the watchdog, checks the writer a fixed number of times within the time limit for a write. It poisons the store if it finds the same
//! write running at each check. It counts checks and not time, so that a pause of the whole process does not count against the disk. A
//! watched write may consist of many batches, and on busy cores the whole write can take arbitrarily long. So each batch that returns
//! counts as progress.
//!
//! A database can also hang by itself. So before the watchdog blames the disk, it syncs a small file of its own.

use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use super::files::{self, OpenOptions};
use super::poison::Poison;
use crate::Syncer;
use crate::limits::{STALL_CHECKS, STALL_LOGGED_CHECKS, STALL_PROBE_CHECKS};

/// The prefix of a poisoned store's failure reason if the database hangs while the disk still works. Restarting the process then helps.
pub const DATABASE_HANGS: &str = "the database hangs, although its disk works";

/// What a store tells its watchdog at each check.
#[derive(Clone, Copy, Default)]
pub(crate) struct Progress {
    /// The number of batches completed so far. An increase shows that a long write is still making progress.
    pub(crate) batches: u64,
    /// Extra time that a write may take on a healthy disk, in addition to the watchdog's time limit.
    pub(crate) grace: Duration,
}

/// A small file that the watchdog writes and syncs to find out whether the disk works.
pub(crate) struct Probe {
    pub(crate) path: PathBuf,
    pub(crate) syncer: Arc<dyn Syncer>,
}

/// Watches the one thread that writes a store, until it is dropped.
pub(crate) struct Watchdog {
    /// Incremented when a write begins and when it ends, so it is odd while a write is running.
    writes: Arc<AtomicU64>,
}

/// A guard that marks a write as running until the guard is dropped.
pub(crate) struct Watched<'a>(&'a AtomicU64);

impl Watchdog {
    /// Starts the watchdog's thread. It marks the store as failed once a write has made no progress for `limit`, or when `progress` returns
    /// an error.
    pub(crate) fn start(
        limit: Duration,
        poison: &Arc<Poison>,
        progress: impl Fn() -> io::Result<Progress> + Send + 'static,
        probe: Option<Probe>,
    ) -> io::Result<Self> {
        let writes = Arc::new(AtomicU64::new(0));
        if cfg!(feature = "simulation") {
            // A simulation needs no watchdog thread: its disks never hang, and the thread would run in real time instead of simulated time.
            return Ok(Self { writes });
        }
        let (watched, poison) = (Arc::downgrade(&writes), Arc::clone(poison));
        let watch = move || {
            let (mut seen, mut stalled, step) = ((0, 0), Duration::ZERO, limit / STALL_CHECKS);
            loop {
                std::thread::sleep(step);
                let Some(writes) = watched.upgrade() else { return };
                let (now, grace) = match progress() {
                    Ok(Progress { batches, grace }) => ((writes.load(Ordering::Acquire), batches), grace),
                    Err(error) => return poison.raise("the database failed", &error),
                };
                let logged = grace + step * STALL_LOGGED_CHECKS;
                let is_logged = stalled >= logged;
                stalled = if now == seen && !now.0.is_multiple_of(2) { stalled + step } else { Duration::ZERO };
                seen = now;
                if is_logged != (stalled >= logged) {
                    poison.log_stall(logged, is_logged);
                }
                if stalled >= grace + step * STALL_CHECKS {
                    let disk_works = probe.is_some_and(|probe| probe.returns_within(step * STALL_PROBE_CHECKS));
                    let error = io::Error::new(io::ErrorKind::TimedOut, format!("a write has not returned for {:?}", grace + limit));
                    return poison.raise(if disk_works { DATABASE_HANGS } else { "the disk hangs" }, &error);
                }
            }
        };
        std::thread::Builder::new().name("disk-watchdog".into()).spawn(watch)?;
        Ok(Self { writes })
    }

    /// Call this before a write or sync begins, and drop the value when it has returned. Only one write may be watched at a time.
    pub(crate) fn watch(&self) -> Watched<'_> {
        self.writes.fetch_add(1, Ordering::AcqRel);
        Watched(&self.writes)
    }
}

impl Probe {
    fn returns_within(self, limit: Duration) -> bool {
        let sync = move || {
            let mut file = OpenOptions::new().create(true).write(true).truncate(true).open(&self.path)?;
            file.write_all(b"probe").and_then(|()| self.syncer.sync(&file)).and(files::remove_file(&self.path))
        };
        matches!(within("disk-probe", limit, sync), Ok(Ok(())))
    }
}

/// Runs `work` on a new thread, and abandons that thread if it has not finished within `limit`. Like the watchdog, this counts checks
/// instead of elapsed time, so that a pause of the whole process causes no timeout.
pub(crate) fn within<T: Send + 'static>(name: &str, limit: Duration, work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    let (done, result) = channel();
    std::thread::Builder::new().name(name.into()).spawn(move || drop(done.send(work())))?;
    for _ in 0..STALL_CHECKS {
        match result.recv_timeout(limit / STALL_CHECKS) {
            Ok(result) => return Ok(result),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return Err(io::Error::other(format!("the thread {name} panicked"))),
        }
    }
    Err(io::Error::new(io::ErrorKind::TimedOut, format!("the thread {name} has not ended within {limit:?}")))
}

impl Drop for Watched<'_> {
    fn drop(&mut self) {
        self.0.fetch_add(1, Ordering::AcqRel);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::Receiver;

    use super::*;

    const LIMIT: Duration = Duration::from_millis(300);
    /// How long a test waits for something that must happen. It is far longer than the watchdog's `LIMIT`.
    const PATIENCE: Duration = Duration::from_secs(20);

    fn watched(limit: Duration, batches: impl Fn() -> io::Result<u64> + Send + 'static) -> (Watchdog, Receiver<String>) {
        let (poison, (sender, reason)) = (Arc::new(Poison::new(std::path::Path::new("store"))), channel());
        poison.on_raise(Box::new(move |reason| sender.send(reason.to_owned()).unwrap()));
        let progress = move || batches().map(|batches| Progress { batches, ..Progress::default() });
        (Watchdog::start(limit, &poison, progress, None).unwrap(), reason)
    }

    #[test]
    fn a_write_that_does_not_return_poisons_the_store() {
        let (dog, reason) = watched(LIMIT, || Ok(0));
        let _hangs = dog.watch();
        assert!(reason.recv_timeout(PATIENCE).unwrap().contains("the disk hangs"));
    }

    #[test]
    fn a_write_gets_its_grace_and_a_disk_that_works_is_not_blamed() {
        let (root, poison, (sender, reason)) = (tempfile::tempdir().unwrap(), Arc::new(Poison::new("store".as_ref())), channel());
        poison.on_raise(Box::new(move |reason| sender.send(reason.to_owned()).unwrap()));
        let (limit, probe) = (10 * LIMIT, Probe { path: root.path().join("probe"), syncer: Arc::new(crate::DataSync) });
        let dog = Watchdog::start(limit, &poison, move || Ok(Progress { batches: 0, grace: limit / 2 }), Some(probe)).unwrap();
        let (began, _hangs) = (std::time::Instant::now(), dog.watch());
        assert!(reason.recv_timeout(PATIENCE).unwrap().starts_with(DATABASE_HANGS));
        assert!(began.elapsed() >= limit * 3 / 2 && !root.path().join("probe").exists());
    }

    #[test]
    fn slow_writes_that_return_and_a_long_rest_do_not() {
        let (dog, reason) = watched(LIMIT, || Ok(0));
        for _ in 0..6 {
            let slow = dog.watch();
            assert!(reason.recv_timeout(LIMIT / 3).is_err());
            drop(slow);
        }
        assert!(reason.recv_timeout(2 * LIMIT).is_err());
    }

    #[test]
    fn a_long_write_poisons_only_when_its_batches_end() {
        let (checks, batches) = (Arc::new(AtomicU64::new(0)), 3 * u64::from(STALL_CHECKS));
        let counted = Arc::clone(&checks);
        let (dog, reason) = watched(LIMIT, move || Ok(counted.fetch_add(1, Ordering::Relaxed).min(batches)));
        let _round = dog.watch();
        assert!(reason.recv_timeout(PATIENCE).unwrap().contains("the disk hangs"));
        assert!(checks.load(Ordering::Relaxed) > batches);
    }

    #[test]
    fn what_the_engine_found_by_itself_poisons_at_the_next_look() {
        let (_dog, reason) = watched(PATIENCE, || Err(io::Error::other("a lost write")));
        assert!(reason.recv_timeout(PATIENCE).unwrap().contains("a lost write"));
    }
}
