//! Rewrites the order log of a stopped node without the texts of erased orders. From level 12 on it takes the steps of a [running
//! node](crate::orders::upkeep::scrub_live). The rest of this file is for lower levels.
//!
//! sled keeps overwritten bytes in its file, so the items are copied into a new database. Erased texts are removed from the pages, keys
//! with a hash of an erased text are dropped, and everything else is unchanged. So the copy has the same gaps and the same end. Packs and
//! Bloom filters are made anew, because the key of a pack and the bits of a filter may come from such a hash. Index keys that are only in
//! memory need no work: a start derives them from the scrubbed pages.
//!
//! Order: write the copy; sync it; open it again and compare it with what was written; remove what was set aside; rename the original;
//! rename the copy; remove the original. The directory is synced after each of the last four. The first rename is the commit point. After
//! a crash before it, the next opening removes the copy. After a later crash, the next opening takes the remaining steps. So the operating
//! system need not be able to swap two names atomically.

use std::borrow::Cow;
use std::io;
use std::path::Path;
use std::sync::Arc;

use holdfast_inventory::{ErasedOrders, LogIndex};

use super::order_log::OrderLog;
use crate::Syncer;
use crate::disk::durable_file::{sync_dir, sync_tree};
use crate::disk::files;
use crate::disk::frame::damaged;
use crate::limits::{ORDER_BATCH_BYTES, SCRUB_COPY_PERCENT, SCRUB_SPARE_BYTES};
use crate::orders::engine::{Batch, Engine};
use crate::orders::format::filter::Filter;
use crate::orders::format::keys::{
    ALL_FILTERS, ALL_ITEMS, ALL_PACKS, ALL_PAGES, ALL_RUNS, Put, SCRUBBED_KEY, is_hashed, log_position_of, meta_item,
};
use crate::orders::format::masking::masked_page;
use crate::orders::format::packs::{Cutter, unpack};
use crate::orders::layers::runs::hashes_of;
use crate::orders::read::listing::order_at;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::page_writer::write_all;
use crate::orders::start::aside::set_aside_in;
use crate::planted::{self, Planted};

const ORDERS: &str = "orders";
const COPY: &str = "orders.scrubbed";
const ORIGINAL: &str = "orders.unscrubbed";

/// A progress report of a scrub.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScrubStep {
    /// This many bytes were copied since the last report.
    Copied(usize),
    /// The copy is complete and has this many bytes. It is synced and checked next.
    Written(u64),
    /// This many bytes of the copy were checked since the last report.
    Checked(usize),
}

/// What a scrub has changed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScrubbedOrders {
    /// The number of pages from which erased texts were removed.
    pub pages: u64,
    /// The damaged order logs and snapshots that the scrub removed, as paths within the data directory.
    pub removed: Vec<String>,
}

/// The total length and the checksum of a set of items. Neither depends on the order of the items.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Sum {
    bytes: u64,
    checksum: u32,
}

/// The scrubbed copy of the database while it is being written.
struct Filling<'a> {
    engine: &'a Engine,
    batch: Batch,
    sum: Sum,
    progress: &'a mut dyn FnMut(ScrubStep),
}

impl Sum {
    fn add(&mut self, key: &[u8], value: &[u8]) {
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(key);
        hasher.update(value);
        *self = Self { bytes: self.bytes + (key.len() + value.len()) as u64, checksum: self.checksum.wrapping_add(hasher.finalize()) };
    }
}

/// Scrubs the order log in the data directory `data`. `orders` must be the log's last handle, and must have the erased set as of the entry
/// `index`.
pub(crate) fn scrub(
    data: &Path,
    syncer: &Arc<dyn Syncer>,
    orders: OrderLog,
    index: LogIndex,
    progress: &mut dyn FnMut(ScrubStep),
) -> io::Result<ScrubbedOrders> {
    orders.appended_index().map_or(Ok(()), |last| orders.sync_through(last))?;
    if orders.core().form.may_seal() {
        return scrub_volumes(data, &orders, index, progress);
    }
    refuse_without_room(files::free_bytes(data), orders.size_on_disk()?)?;
    let copy = Engine::open(&data.join(COPY), Arc::clone(syncer))?;
    let (written, pages) = fill(orders.core(), &copy, index, progress)?;
    drop(orders);
    progress(ScrubStep::Written(written.bytes));
    if planted::is(Planted::ExchangeBeforeSync) {
        return exchange(data).and_then(|()| copy.sync()).map(|()| ScrubbedOrders { pages, removed: Vec::new() });
    }
    copy.sync()?;
    drop(copy);
    check(&Engine::open(&data.join(COPY), Arc::clone(syncer))?, written, progress)?;
    // The engine syncs only its main file, but its other files must be durable too before the original is removed.
    sync_tree(&data.join(COPY))?;
    let removed = remove_set_aside(data)?;
    exchange(data)?;
    Ok(ScrubbedOrders { pages, removed })
}

fn scrub_volumes(data: &Path, orders: &OrderLog, index: LogIndex, progress: &mut dyn FnMut(ScrubStep)) -> io::Result<ScrubbedOrders> {
    let (core, mut reported) = (orders.core(), 0);
    orders.request_scrub(&core.erased(), index);
    while orders.scrubbed_index() < index {
        if !core.seal()? && orders.scrubbed_index() < index {
            return Err(io::Error::other("the order log ends before the last erasure"));
        }
        let handled = core.sealer().handled_bytes;
        progress(ScrubStep::Copied(usize::try_from(handled - std::mem::replace(&mut reported, handled)).unwrap_or(usize::MAX)));
    }
    // Stop if the sealer found damage: the files that it set aside may be the last copy of some history, and must not be removed.
    if core.sealer().has_met_damage {
        return Err(damaged("it found damage: start the node, wait until `holdfast status` shows no gap or accept it, and scrub again"));
    }
    write_all(core)?;
    core.packer().sync()?;
    Ok(ScrubbedOrders { pages: core.sealer().masked_pages, removed: remove_set_aside(data)? })
}

fn remove_set_aside(data: &Path) -> io::Result<Vec<String>> {
    let names = set_aside_in(data);
    names.iter().try_for_each(|name| remove(&data.join(name))).map(|()| names)
}

fn refuse_without_room(free_bytes: u64, log_bytes: u64) -> io::Result<()> {
    let needed = (log_bytes / 100).saturating_mul(SCRUB_COPY_PERCENT).saturating_add(SCRUB_SPARE_BYTES);
    if free_bytes >= needed {
        return Ok(());
    }
    let text = format!("{} MiB are free, but a copy of the order log needs {} MiB", free_bytes >> 20, needed.div_ceil(1 << 20));
    Err(io::Error::new(io::ErrorKind::StorageFull, text))
}

/// Copies the database into `copy`, without erased texts. Returns the length and checksum of the written items, and the number of pages
/// that changed.
fn fill(from: &OrderCore, copy: &Engine, index: LogIndex, progress: &mut dyn FnMut(ScrubStep)) -> io::Result<(Sum, u64)> {
    let packer = from.packer();
    crate::orders::format::packs::check(&packer.items.engine)?;
    let mut copy = Filling { engine: copy, batch: Batch::default(), sum: Sum::default(), progress };
    let (erased, mut cutter, mut pages) = (from.erased(), Cutter::new(from.form.sizes.pack_bytes), 0);
    for item in packer.items.engine.range(ALL_ITEMS.0, ALL_ITEMS.1) {
        let (stored, value) = item?;
        if stored.starts_with(ALL_PACKS.0) {
            unpack(&stored, &value, |key, value| {
                let is_kept = planted::is(Planted::ScrubKeepsPackKey) && *key == stored[1..];
                if let Some(value) = scrubbed(key, value, &erased, &mut pages)?.or(is_kept.then_some(value.into())) {
                    cutter.push(key, &value);
                }
                Ok(())
            })?;
            copy.put(cutter.full.drain(..))?;
        } else if stored[..] != *SCRUBBED_KEY && !stored.starts_with(ALL_FILTERS.0) {
            copy.put(scrubbed(&stored, &value, &erased, &mut pages)?.map(|value| (stored.to_vec(), value[..].into())))?;
        }
    }
    cutter.cut();
    copy.put(cutter.full)?;
    copy.apply()?;
    for run in 0..packer.items.runs.count() {
        copy.put(Filter::of(&hashes_of(copy.engine, run)?).puts(run))?;
    }
    let (key, value) = meta_item(SCRUBBED_KEY, &index);
    copy.batch.put(&key, value);
    copy.apply().map(|()| (copy.sum, pages))
}

/// The value that an item gets in the scrubbed copy; none if the item is left out. Increments `pages` if the item is a page that changes.
fn scrubbed<'a>(key: &[u8], value: &'a [u8], erased: &ErasedOrders, pages: &mut u64) -> io::Result<Option<Cow<'a, [u8]>>> {
    if key.starts_with(ALL_PAGES.0) {
        let (_, value) = masked_page(key, value, erased)?;
        *pages += u64::from(matches!(value, Cow::Owned(_)));
        return Ok(Some(value));
    }
    let has_hash = is_hashed(key) || key.starts_with(ALL_RUNS.0);
    Ok((!has_hash || !erased.contains(order_at(log_position_of(key)?))).then_some(value.into()))
}

impl Filling<'_> {
    fn put(&mut self, puts: impl IntoIterator<Item = Put>) -> io::Result<()> {
        for (key, value) in puts {
            self.sum.add(&key, &value);
            self.batch.put(&key, value);
            if self.batch.bytes() >= ORDER_BATCH_BYTES {
                (self.progress)(ScrubStep::Copied(self.batch.bytes()));
                self.apply()?;
            }
        }
        Ok(())
    }

    fn apply(&mut self) -> io::Result<()> {
        self.engine.apply(std::mem::take(&mut self.batch))
    }
}

fn check(copy: &Engine, written: Sum, progress: &mut dyn FnMut(ScrubStep)) -> io::Result<()> {
    let (mut read, mut is_complete) = (Sum::default(), false);
    for item in copy.range(ALL_ITEMS.0, ALL_ITEMS.1) {
        let (key, value) = item?;
        if key[..] == *SCRUBBED_KEY {
            is_complete = true;
        } else {
            read.add(&key, &value);
            progress(ScrubStep::Checked(key.len() + value.len()));
        }
    }
    if is_complete && read == written { Ok(()) } else { Err(damaged("the copy of the order log does not read back as it was written")) }
}

fn exchange(data: &Path) -> io::Result<()> {
    sync_dir(data)?;
    files::rename(data.join(ORDERS), data.join(ORIGINAL))?;
    finish(data)
}

/// Completes an interrupted scrub if it had renamed the original, and rolls it back otherwise. Changes nothing if no scrub was
/// interrupted.
pub(crate) fn finish(data: &Path) -> io::Result<()> {
    let [orders, copy, original] = [ORDERS, COPY, ORIGINAL].map(|name| data.join(name));
    if !files::exists(&copy) && !files::exists(&original) {
        return Ok(());
    }
    // A process that was killed may not have synced its last rename.
    sync_dir(data)?;
    if files::exists(&original) && files::exists(&copy) {
        // A scrub never leaves all three directories. Refuse to guess, because removing two of them might remove all history.
        if files::exists(&orders) {
            return Err(io::Error::other(format!(
                "a scrub was interrupted, and {ORDERS} was made afterwards: move that out of the directory"
            )));
        }
        files::rename(&copy, &orders)?;
        sync_dir(data)?;
    }
    [copy, original].iter().filter(|rest| files::exists(rest) && files::exists(&orders)).try_for_each(|rest| remove(rest))
}

/// Removes a file or a directory, durably.
fn remove(path: &Path) -> io::Result<()> {
    if files::is_file(path) { files::remove_file(path) } else { files::remove_dir_all(path) }?;
    path.parent().map_or(Ok(()), sync_dir)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_copy_needs_the_room_of_the_original_and_some_more() {
        refuse_without_room((125 << 20) + SCRUB_SPARE_BYTES, 100 << 20).unwrap();
        let error = refuse_without_room(100 << 20, 100 << 20).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        assert_eq!(error.to_string(), "100 MiB are free, but a copy of the order log needs 189 MiB");
    }
}
