//! Finds the keys of buyers and references, which are ordered by a hash.
//!
//! Such keys fall everywhere among the old ones, so joining them would rewrite all packs each time. Instead, those of each frozen set form a
//! *run* of packs of their own. A [filter](super::filter) for each run stays in memory. So a known visitor costs one pack for each run that has
//! the buyer, and any visitor one more for each 2,500 runs, in which the filter errs.
//!
//! A run counts once `MI` says so. After a crash the next set joins what is there of it, so a filter is made from the stored run.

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
use super::packs;
use super::place::{END, FIRST, Place};
use super::volume::ONLY_RUN;
use crate::disk::frame::damaged;
use crate::planted::{self, Planted};

/// The filters of the runs that count.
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

    /// Fails if a filter is not that of its run.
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

/// A run in some layers: the position of its layer among their databases or their volumes, and its number in a database.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Run {
    OfDatabase(usize, u32),
    OfVolume(usize),
}

/// Walks through the places under one hash, newest first.
pub(crate) struct Hashed<'a> {
    core: &'a OrderCore,
    /// Letter and hash.
    prefix: Key,
    /// The layers to which the other fields refer.
    layers: Option<Arc<Layers>>,
    /// For each database, the number of runs whose filters were asked.
    asked: Vec<u32>,
    /// For each run that may have more, its place that was read last.
    last: BinaryHeap<(Place, Run)>,
}

impl<'a> Hashed<'a> {
    pub(crate) fn new(core: &'a OrderCore, prefix: Key) -> Self {
        Self { core, prefix, layers: None, asked: Vec::new(), last: BinaryHeap::new() }
    }

    /// The newest place before `end`, which must not grow from call to call. Asks the runs last, because a set may become one meanwhile.
    pub(crate) fn before(&mut self, end: Place) -> io::Result<Option<Place>> {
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
                    .map(|items| items.health.judge(packs::last_in(&items.engine, &run_key(run, &from), &run_key(run, &to)))),
                Run::OfVolume(at) => layers
                    .all_volumes()
                    .nth(at)
                    .map(|volume| volume.health.judge(packs::last_in(volume, &run_key(ONLY_RUN, &from), &run_key(ONLY_RUN, &to)))),
            };
            if let Some((key, _)) = found.transpose()?.flatten() {
                self.last.push((place_of(&key)?, run));
            }
        }
        Ok(outside.max(self.last.peek().map(|(place, _)| *place)))
    }

    /// Adds the runs that are new to it and may have the hash. With other layers it begins anew.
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
