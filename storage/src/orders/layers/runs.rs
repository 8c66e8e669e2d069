//! Finds the keys of buyers and references, which are ordered by a hash, and from level 16 on those about changes of earlier orders.
//!
//! Such keys are scattered among the old ones, so merging them in would rewrite all packs each time. Instead, each time that the writer
//! packs a set of waiting keys, they form a *run*: a sorted sequence of packs of their own. A Bloom
//! [filter](crate::orders::format::filter) for each run stays in memory. A look-up reads one pack in each run that has the buyer or the
//! order's entry, plus one pack per 2,500 runs for the filters' false positives.
//!
//! A run is valid once the metadata item `INDEXED_KEY` counts it. After a crash, the next set of keys is merged into the partly written
//! run. That is why a filter is built from the stored run and not from the set.

use std::io;
use std::sync::{PoisonError, RwLock, RwLockReadGuard};

use super::volume::scattered;
use crate::disk::frame::damaged;
use crate::orders::engine::Engine;
use crate::orders::format::filter::Filter;
use crate::orders::format::keys::{RUN_BYTES, entry_of_order, hash_in, is_hashed, run_key};
use crate::orders::format::packs;

/// The Bloom filters of a database's complete runs, indexed by the number of the run.
#[derive(Default)]
pub(crate) struct Runs(RwLock<Vec<Filter>>);

impl Runs {
    pub(crate) fn count(&self) -> u32 {
        u32::try_from(self.filters().len()).unwrap_or(u32::MAX)
    }

    pub(crate) fn add(&self, filter: Filter) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).push(filter);
    }

    /// The run numbers among `runs` whose Bloom filters do not rule out a key that begins with `prefix`.
    pub(crate) fn with(&self, prefix: &[u8], runs: std::ops::Range<u32>) -> Vec<u32> {
        let (filters, hash) = (self.filters(), hash_of(prefix));
        runs.filter(|run| hash.is_none_or(|hash| filters[*run as usize].may_have(hash))).collect()
    }

    /// Fails if a Bloom filter differs from the one computed from the stored keys that it describes.
    pub(crate) fn check(&self, engine: &Engine) -> io::Result<()> {
        for (run, filter) in (0..).zip(self.filters().iter()) {
            if Filter::of(&hashes_of(engine, run)?) != *filter {
                return Err(damaged("the filter of a run does not fit its keys"));
            }
        }
        Ok(())
    }

    fn filters(&self) -> RwLockReadGuard<'_, Vec<Filter>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What a run's filter has for a key: the hash of its buyer or reference, or else a hash of its letter and of its order's entry.
fn hash_of(key: &[u8]) -> Option<u64> {
    if is_hashed(key) { hash_in(key) } else { entry_of_order(key).map(|entry| scattered(entry ^ (u64::from(key[0]) << 56))) }
}

/// Reads all keys that are stored under the run number `run`, and returns the hashes for its filter.
pub(crate) fn hashes_of(engine: &Engine, run: u32) -> io::Result<Vec<u64>> {
    let mut hashes = Vec::new();
    packs::each_in(engine, &run_key(run, b""), &run_key(run, b"z"), |key, _| {
        let key = &key[RUN_BYTES..];
        let hash = hash_of(key).ok_or_else(|| damaged("a key of a run has no hash"))?;
        // The length of a stored filter counts every hashed key.
        if is_hashed(key) || hashes.last() != Some(&hash) {
            hashes.push(hash);
        }
        Ok(())
    })?;
    Ok(hashes)
}
