//! Reads the items of one database, in whichever of these forms they are stored: keys that wait in memory (`open_keys.rs`), packs, runs
//! (`runs.rs`), or plain items, which are stored directly in sled.
//!
//! A key moves between forms only in that order, and leaves one form only after it is in the next. So every read searches the forms in
//! that order, and misses no key. An item may be in several forms at once; the first copy found wins. All keys of a requested range must
//! begin with the same letter.

use std::io;
use std::sync::Arc;

use super::health::Health;
use super::open_keys::OpenKeys;
use super::runs::Runs;
use crate::limits::ORDER_BATCH_BYTES;
use crate::orders::engine::{Batch, Engine, Slice};
use crate::orders::format::keys::{Put, RUN_BYTES, fits_run, is_packed, run_key};
use crate::orders::format::packs;

pub(crate) struct Items {
    /// The number of the database in the [catalog](crate::orders::format::catalog).
    pub(crate) number: u64,
    pub(crate) health: Arc<Health>,
    pub(crate) open: OpenKeys,
    pub(crate) runs: Runs,
    pub(crate) engine: Engine,
}

impl Items {
    pub(crate) fn new(engine: Engine, number: u64) -> Self {
        Self { number, health: Arc::default(), open: OpenKeys::default(), runs: Runs::default(), engine }
    }

    /// The first item in `from..to`. Keys that have moved into runs are not found: use `Hashed` or `each_in` for them.
    pub(crate) fn first_in(&self, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
        let open = self.open.first_in(from, to).map(|key| (key, Slice::default()));
        let packed = if is_packed(from) { packs::first_in(&self.engine, from, to)? } else { None };
        Ok(first_of([open, packed, self.engine.range(from, to).next().transpose()?.map(owned)]))
    }

    /// The last item in `from..to`. Keys that have moved into runs are not found: use `Hashed` or `each_in` for them.
    pub(crate) fn last_in(&self, from: &[u8], to: &[u8]) -> io::Result<Option<Put>> {
        let open = self.open.last_in(from, to).map(|key| (key, Slice::default()));
        let packed = if is_packed(from) { packs::last_in(&self.engine, from, to)? } else { None };
        Ok(last_of([open, packed, self.engine.range(from, to).next_back().transpose()?.map(owned)]))
    }

    /// Visits every copy of every item in `from..to`, in no particular order. A range of keys that may be in runs must cover one hash,
    /// orders of one entry, or all keys of its letter.
    pub(crate) fn each_in(&self, from: &[u8], to: &[u8], mut visit: impl FnMut(&[u8], &[u8]) -> io::Result<()>) -> io::Result<()> {
        self.open.keys_in(from, to).iter().try_for_each(|key| visit(key, &[]))?;
        if is_packed(from) {
            packs::each_in(&self.engine, from, to, &mut visit)?;
        }
        if fits_run(from) {
            for run in self.runs.with(from, 0..self.runs.count()) {
                packs::each_in(&self.engine, &run_key(run, from), &run_key(run, to), |key, value| visit(&key[RUN_BYTES..], value))?;
            }
        }
        self.engine.range(from, to).try_for_each(|item| item.and_then(|(key, value)| visit(&key, &value)))
    }

    /// Visits the items in `from..to` in key order, whether they are in a pack or stored directly in sled. An item that is stored in both
    /// ways is visited once.
    pub(crate) fn each_in_order(&self, from: &[u8], to: &[u8], mut visit: impl FnMut(&[u8], &[u8]) -> io::Result<()>) -> io::Result<()> {
        let mut plain = self.engine.range(from, to).peekable();
        packs::each_in(&self.engine, from, to, |key, value| {
            while let Some(item) = plain.next_if(|item| !item.as_ref().is_ok_and(|(plain, _)| plain[..] > *key)) {
                item.and_then(|(plain, value)| if plain[..] == *key { Ok(()) } else { visit(&plain, &value) })?;
            }
            visit(key, value)
        })?;
        plain.try_for_each(|item| item.and_then(|(key, value)| visit(&key, &value)))
    }
}

/// The item with the smallest key. Among equal keys the one that comes first in `found` wins, as in [`last_of`].
pub(crate) fn first_of<const N: usize>(found: [Option<Put>; N]) -> Option<Put> {
    found.into_iter().flatten().reduce(|best, next| if next.0 < best.0 { next } else { best })
}

pub(crate) fn last_of<const N: usize>(found: [Option<Put>; N]) -> Option<Put> {
    found.into_iter().flatten().reduce(|best, next| if next.0 > best.0 { next } else { best })
}

fn owned((key, value): (Slice, Slice)) -> Put {
    (key.to_vec(), value)
}

/// Stores items directly in the database, without packing them, in small batches.
pub(crate) fn put_all(engine: &Engine, puts: impl IntoIterator<Item = Put>) -> io::Result<()> {
    let (mut puts, mut batch) = (puts.into_iter().peekable(), Batch::default());
    while let Some((key, value)) = puts.next() {
        batch.put(&key, value);
        if batch.bytes() >= ORDER_BATCH_BYTES || puts.peek().is_none() {
            engine.apply(std::mem::take(&mut batch))?;
        }
    }
    Ok(())
}
