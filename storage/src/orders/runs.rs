//! Finds the keys of buyers and references, which are ordered by a hash.
//!
//! Such keys fall everywhere among the old ones, so joining them would rewrite all packs each time. Instead, those of each frozen set form a
//! *run* of packs of their own. A [filter](super::filter) for each run stays in memory. So a known visitor costs one pack for each run that has
//! the buyer, and any visitor one more for each 2,500 runs, in which the filter errs.
//!
//! A run counts once `MI` says so. After a crash the next set joins what is there of it, so a filter is made from the stored run.

use std::collections::BinaryHeap;
use std::io;
use std::sync::{PoisonError, RwLock, RwLockReadGuard};

use super::core::OrderCore;
use super::engine::Engine;
use super::filter::Filter;
use super::key_set::Key;
use super::keys::{RUN_BYTES, hash_in, place_of, run_key, with_place};
use super::packs;
use super::place::{END, FIRST, Place};
use crate::disk::frame::damaged;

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

/// Walks through the places under one hash, newest first.
pub(crate) struct Hashed<'a> {
    core: &'a OrderCore,
    /// Letter and hash.
    prefix: Key,
    /// The number of runs whose filters were asked.
    asked: u32,
    /// For each run that may have more, its place that was read last.
    last: BinaryHeap<(Place, u32)>,
}

impl<'a> Hashed<'a> {
    pub(crate) fn new(core: &'a OrderCore, prefix: Key) -> Self {
        Self { core, prefix, asked: 0, last: BinaryHeap::new() }
    }

    /// The newest place before `end`, which must not grow from call to call. Asks the runs last, because a set may become one meanwhile.
    pub(crate) fn before(&mut self, end: Place) -> io::Result<Option<Place>> {
        let (items, from, to) = (&self.core.items, with_place(&self.prefix, FIRST), with_place(&self.prefix, end));
        let outside = self.core.last_in(&from, &to)?.map(|(key, _)| place_of(&key)).transpose()?;
        let new = self.asked..items.runs.count();
        self.asked = new.end;
        self.last.extend(items.runs.with(&self.prefix, new).into_iter().map(|run| (END, run)));
        while let Some(&(_, run)) = self.last.peek().filter(|(place, _)| *place >= end) {
            self.last.pop();
            if let Some((key, _)) = packs::last_in(&items.engine, &run_key(run, &from), &run_key(run, &to))? {
                self.last.push((place_of(&key)?, run));
            }
        }
        Ok(outside.max(self.last.peek().map(|(place, _)| *place)))
    }
}
