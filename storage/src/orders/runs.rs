//! Finds the keys of buyers and references, which are ordered by a hash.
//!
//! New hashed keys are scattered among the old ones, so merging them in would rewrite all packs each time. Instead, each time that the
//! writer packs a set of waiting keys, the hashed ones form a *run*: a sorted sequence of packs of their own. A Bloom
//! [filter](super::filter) for each run stays in memory. A look-up of a buyer reads one pack in each run that has the buyer, plus one pack
//! per 2,500 runs for the filters' false positives.
//!
//! A run is valid once the metadata item `INDEXED_KEY` counts it. After a crash, the next set of keys is merged into the partly written
//! run. That is why a filter is built from the stored run and not from the set.

use std::collections::BinaryHeap;
use std::io;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use super::core::OrderCore;
use super::engine::Engine;
use super::filter::Filter;
use super::items::last_of;
use super::key_set::Key;
use super::keys::{RUN_BYTES, hash_in, log_position_of, run_key, with_log_position};
use super::layers::Layers;
use super::log_position::{END, FIRST, LogPosition};
use super::packs;
use super::volume::ONLY_RUN;
use crate::disk::frame::damaged;
use crate::planted::{self, Planted};

/// The Bloom filters of a database's complete runs, indexed by the number of the run. A run is a sorted sequence of packs that holds hashed
/// keys of buyers and references.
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
        let (filters, hash) = (self.filters(), hash_in(prefix));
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

/// Reads all keys that are stored under the run number `run`, and returns the hash of the buyer or reference in each.
pub(crate) fn hashes_of(engine: &Engine, run: u32) -> io::Result<Vec<u64>> {
    let mut hashes = Vec::new();
    packs::each_in(engine, &run_key(run, b""), &run_key(run, b"z"), |key, _| {
        hashes.push(hash_in(&key[RUN_BYTES..]).ok_or_else(|| damaged("a key of a run has no hash"))?);
        Ok(())
    })?;
    Ok(hashes)
}

/// Identifies a run, which is one sorted sequence of hashed keys. Holds the index of its layer among the databases or among the volumes. A
/// volume has only one run; for a database, the number of the run follows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Run {
    OfDatabase(usize, u32),
    OfVolume(usize),
}

/// Iterates over the log positions that are indexed under one hash, newest first.
pub(crate) struct Hashed<'a> {
    core: &'a OrderCore,
    /// The key prefix: the letter and the hash.
    prefix: Key,
    /// The databases and volumes that the indexes in `asked` and `last` refer to.
    layers: Option<Arc<Layers>>,
    /// For each database, how many of its Bloom filters (one for each run of hashed keys) this walk has consulted.
    asked: Vec<u32>,
    /// For each run of hashed keys that may have older matches: the log position last found in it, or `END` before the first look-up.
    last: BinaryHeap<(LogPosition, Run)>,
}

impl<'a> Hashed<'a> {
    pub(crate) fn new(core: &'a OrderCore, prefix: Key) -> Self {
        Self { core, prefix, layers: None, asked: Vec::new(), last: BinaryHeap::new() }
    }

    /// The newest log position before `end` that is indexed under the hash. `end` must not increase from call to call. Searches the keys in
    /// memory before the runs on disk, because the writer may move keys from memory into a run during the call.
    pub(crate) fn before(&mut self, end: LogPosition) -> io::Result<Option<LogPosition>> {
        let (from, to) = (with_log_position(&self.prefix, FIRST), with_log_position(&self.prefix, end));
        if from >= to {
            return Ok(None);
        }
        let unwritten = self.core.memtable().last_in(&from, &to);
        let layers = self.layers.clone().filter(|_| planted::is(Planted::ReaderKeepsLayers)).unwrap_or_else(|| self.core.layers());
        let outside = last_of([unwritten, layers.last_in(&from, &to)?]).map(|(key, _)| log_position_of(&key)).transpose()?;
        self.ask_filters(&layers, &from, &to);
        while let Some(&(_, run)) = self.last.peek().filter(|(log_position, _)| *log_position >= end) {
            self.last.pop();
            let found = match run {
                Run::OfDatabase(at, run) => layers
                    .databases()
                    .nth(at)
                    .map(|items| items.health.mark_if_damaged(packs::last_in(&items.engine, &run_key(run, &from), &run_key(run, &to)))),
                Run::OfVolume(at) => layers.all_volumes().nth(at).map(|volume| {
                    volume.health.mark_if_damaged(packs::last_in(volume, &run_key(ONLY_RUN, &from), &run_key(ONLY_RUN, &to)))
                }),
            };
            if let Some((key, _)) = found.transpose()?.flatten() {
                self.last.push((log_position_of(&key)?, run));
            }
        }
        Ok(outside.max(self.last.peek().map(|(log_position, _)| *log_position)))
    }

    /// Consults the Bloom filters that this walk has not seen yet, and adds each run of keys that may have the hash to `last`. Starts over
    /// if the layers have changed.
    fn ask_filters(&mut self, layers: &Arc<Layers>, from: &[u8], to: &[u8]) {
        if self.layers.replace(Arc::clone(layers)).is_none_or(|before| !Arc::ptr_eq(&before, layers)) {
            self.asked = layers.databases().map(|_| 0).collect();
            let volumes = layers.all_volumes().enumerate().filter(|(_, volume)| volume.may_have(from, to));
            self.last = volumes.map(|(at, _)| (END, Run::OfVolume(at))).collect();
        }
        for (at, (items, asked)) in layers.databases().zip(&mut self.asked).enumerate() {
            let new = *asked..items.runs.count();
            *asked = new.end;
            self.last.extend(items.runs.with(&self.prefix, new).into_iter().map(|run| (END, Run::OfDatabase(at, run))));
        }
    }
}
