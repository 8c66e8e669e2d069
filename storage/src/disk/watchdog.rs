//! Poisons a store whose disk hangs, or whose database lost its own write error.
//!
//! A write or sync that hangs reports nothing: its thread stops, and so does everyone who waits for that thread. So a second thread checks
//! the first one a fixed number of times within the limit. It poisons the store if it finds the same write running at each check. It counts
//! checks and not time, so that a pause of the whole process does not count against the disk. A watched write may consist of many batches, and
//! on busy cores all of them can take any time. So each batch that returns counts as progress.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::poison::Poison;
use crate::limits::{STALL_CHECKS, STALL_LOGGED_CHECKS};

/// Watches the one thread that writes a store, until it is dropped.
pub(crate) struct Watchdog {
    /// Odd while a write is running.
    writes: Arc<AtomicU64>,
}

/// A running write, until it is dropped.
pub(crate) struct Watched<'a>(&'a AtomicU64);

impl Watchdog {
    /// Poisons the store once a write has taken `limit`, or when `batches` gives an error instead of the number of batches so far.
    pub(crate) fn start(limit: Duration, poison: &Arc<Poison>, batches: impl Fn() -> io::Result<u64> + Send + 'static) -> io::Result<Self> {
        let writes = Arc::new(AtomicU64::new(0));
        if cfg!(feature = "simulation") {
            // Simulated disks never hang, and checks are counted in real time.
            return Ok(Self { writes });
        }
        let (watched, poison) = (Arc::downgrade(&writes), Arc::clone(poison));
        let watch = move || {
            let (mut seen, mut checks) = ((0, 0), 0);
            loop {
                std::thread::sleep(limit / STALL_CHECKS);
                let Some(writes) = watched.upgrade() else { return };
                let now = match batches() {
                    Ok(batches) => (writes.load(Ordering::Acquire), batches),
                    Err(error) => return poison.raise("the database failed", &error),
                };
                let is_logged = checks >= STALL_LOGGED_CHECKS;
                checks = if now == seen && !now.0.is_multiple_of(2) { checks + 1 } else { 0 };
                seen = now;
                if is_logged != (checks >= STALL_LOGGED_CHECKS) {
                    poison.log_stall(limit / STALL_CHECKS * STALL_LOGGED_CHECKS, is_logged);
                }
                if checks >= STALL_CHECKS {
                    let error = io::Error::new(io::ErrorKind::TimedOut, format!("a write has not returned for {limit:?}"));
                    return poison.raise("the disk hangs", &error);
                }
            }
        };
        std::thread::Builder::new().name("disk-watchdog".into()).spawn(watch)?;
        Ok(Self { writes })
    }

    /// Call this before a write or sync begins, and drop the value when it has returned. Only the watched thread may call it, and not
    /// within another watched write.
    pub(crate) fn watch(&self) -> Watched<'_> {
        self.writes.fetch_add(1, Ordering::AcqRel);
        Watched(&self.writes)
    }
}

impl Drop for Watched<'_> {
    fn drop(&mut self) {
        self.0.fetch_add(1, Ordering::AcqRel);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{Receiver, channel};

    use super::*;

    const LIMIT: Duration = Duration::from_millis(300);
    /// Far longer than the limit: whatever must happen has happened by then.
    const PATIENCE: Duration = Duration::from_secs(20);

    fn watched(limit: Duration, batches: impl Fn() -> io::Result<u64> + Send + 'static) -> (Watchdog, Receiver<String>) {
        let (poison, (sender, reason)) = (Arc::new(Poison::new(std::path::Path::new("store"))), channel());
        poison.on_raise(Box::new(move |reason| sender.send(reason.to_owned()).unwrap()));
        (Watchdog::start(limit, &poison, batches).unwrap(), reason)
    }

    #[test]
    fn a_write_that_does_not_return_poisons_the_store() {
        let (dog, reason) = watched(LIMIT, || Ok(0));
        let _hangs = dog.watch();
        assert!(reason.recv_timeout(PATIENCE).unwrap().contains("the disk hangs"));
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
