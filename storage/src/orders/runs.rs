//! Finds the keys of buyers and references, which are ordered by a hash.
//!
//! New hashed keys are scattered among the old ones, so merging them in would rewrite all packs each time. Instead, the hashed keys of
//! each frozen set form a *run*: a sorted sequence of packs of their own. A Bloom [filter](super::filter) for each run stays in memory. A
//! look-up of a buyer reads one pack in each run that has the buyer, plus one pack per 2,500 runs for the filters' false positives.
//!
//! A run is valid once the item `MI` includes it. After a crash, the next set is merged into the partly written run. That is why a filter
//! is built from the stored run and not from the set.

use std::collections::BinaryHeap;
use std::io;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use super::core::OrderCore;
use super::engine::Engine;
use super::filter::Filter;
use super::items::last_of;
use super::key_set::Key;
use super::keys::{RUN_BYTES, hash_in, place_of, run_key, with_place};
use super::layers::Layers;
use super::log_position::{END, FIRST, LogPosition};
use super::packs;
use super::volume::ONLY_RUN;
use crate::disk::frame::damaged;
use crate::planted::{self, Planted};

/// The Bloom filters of the complete runs, indexed by the number of the run.
#[derive(Default)]
pub(crate) struct Runs(RwLock<Vec<Filter>>);

impl Runs {
    pub(crate) fn count(&self) -> u32 {
        u32::try_from(self.filters().len()).unwrap_or(u32::MAX)
    }

    pub(crate) fn add(&self, filter: Filter) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).push(filter);
    }

    /// The runs among `runs` that may have keys which begin with `prefix`.
    pub(crate) fn with(&self, prefix: &[u8], runs: std::ops::Range<u32>) -> Vec<u32> {
        let (filters, hash) = (self.filters(), hash_in(prefix));
        runs.filter(|run| hash.is_none_or(|hash| filters[*run as usize].may_have(hash))).collect()
    }

    /// Fails if a filter does not match the keys stored in its run.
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

/// The hash in each key of a run.
pub(crate) fn hashes_of(engine: &Engine, run: u32) -> io::Result<Vec<u64>> {
    let mut hashes = Vec::new();
    packs::each_in(engine, &run_key(run, b""), &run_key(run, b"z"), |key, _| {
        hashes.push(hash_in(&key[RUN_BYTES..]).ok_or_else(|| damaged("a key of a run has no hash"))?);
        Ok(())
    })?;
    Ok(hashes)
}

/// Identifies a run: the index of its layer among the databases or among the volumes, and for a database also the number of the run.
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
    /// The layers to which the other fields refer.
    layers: Option<Arc<Layers>>,
    /// For each database, the number of runs whose filters have been consulted.
    asked: Vec<u32>,
    /// The log position that was read last, for each run that may have older ones.
    last: BinaryHeap<(LogPosition, Run)>,
}

impl<'a> Hashed<'a> {
    pub(crate) fn new(core: &'a OrderCore, prefix: Key) -> Self {
        Self { core, prefix, layers: None, asked: Vec::new(), last: BinaryHeap::new() }
    }

    /// The newest log position before `end`, which must not increase from call to call. Searches the runs last, because a set of open keys
    /// may become a run during the call.
    pub(crate) fn before(&mut self, end: LogPosition) -> io::Result<Option<LogPosition>> {
        let (from, to) = (with_place(&self.prefix, FIRST), with_place(&self.prefix, end));
        if from >= to {
            return Ok(None);
        }
        let unwritten = self.core.memtable().last_in(&from, &to);
        let layers = self.layers.clone().filter(|_| planted::is(Planted::ReaderKeepsLayers)).unwrap_or_else(|| self.core.layers());
        let outside = last_of([unwritten, layers.last_in(&from, &to)?]).map(|(key, _)| place_of(&key)).transpose()?;
        self.ask_filters(&layers, &from, &to);
        while let Some(&(_, run)) = self.last.peek().filter(|(place, _)| *place >= end) {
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
                self.last.push((place_of(&key)?, run));
            }
        }
        Ok(outside.max(self.last.peek().map(|(place, _)| *place)))
    }

    /// Adds the runs that this walk has not considered yet and that may have the hash. Starts over if the layers have changed.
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
