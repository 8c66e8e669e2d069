//! Rewrites the order log of a stopped node without the texts of erased orders.
//!
//! sled keeps overwritten bytes in its file, so the items are copied into a new database: pages masked, keys with a hash of an erased text
//! dropped, everything else as it is. So the copy has the same gaps and the same end.
//!
//! Order: write the copy; sync it; open it again and compare it with what was written; remove what was set aside; rename the original; rename
//! the copy; remove the original. The directory is synced after each of the last four. The first rename decides: before it an opening removes
//! the copy, and after it an opening takes the remaining steps. So no system needs a call that exchanges two names.

use std::io;
use std::path::Path;
use std::sync::Arc;

use holdfast_inventory::LogIndex;

use super::aside::set_aside_in;
use super::core::OrderCore;
use super::engine::{Batch, Engine};
use super::erased::masked_page;
use super::keys::{ALL_BUYERS, ALL_ITEMS, ALL_PAGES, ALL_REFERENCES, SCRUBBED_KEY, place_of, scrubbed_item};
use super::listing::order_at;
use super::order_log::OrderLog;
use crate::Syncer;
use crate::disk::durable_file::sync_dir;
use crate::disk::files::{self, File};
use crate::disk::frame::damaged;
use crate::limits::{ORDER_BATCH_BYTES, SCRUB_SPARE_BYTES};
use crate::planted::{self, Planted};

const ORDERS: &str = "orders";
const COPY: &str = "orders.scrubbed";
const ORIGINAL: &str = "orders.unscrubbed";

/// How far a scrub is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScrubStep {
    /// So many more bytes were copied.
    Copied(usize),
    /// The copy is complete, with so many bytes. It is synced and checked next.
    Written(u64),
    /// So many more bytes of the copy were checked.
    Checked(usize),
}

/// What a scrub has changed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScrubbedOrders {
    /// Pages that still had something to mask.
    pub pages: u64,
    /// The damaged order logs and snapshots that it removed, as paths within the data directory.
    pub removed: Vec<String>,
}

/// Length and checksum of a row of items.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Sum {
    bytes: u64,
    checksum: u32,
}

impl Sum {
    fn add(&mut self, key: &[u8], value: &[u8]) {
        let mut hasher = crc32fast::Hasher::new_with_initial(self.checksum);
        hasher.update(key);
        hasher.update(value);
        *self = Self { bytes: self.bytes + (key.len() + value.len()) as u64, checksum: hasher.finalize() };
    }
}

/// Scrubs the log in the data directory `data`, whose last handle is `orders`. Its erased set is that of the entry `index`.
pub(crate) fn scrub(
    data: &Path,
    syncer: &Arc<dyn Syncer>,
    orders: OrderLog,
    index: LogIndex,
    progress: &mut dyn FnMut(ScrubStep),
) -> io::Result<ScrubbedOrders> {
    orders.appended_index().map_or(Ok(()), |last| orders.sync_through(last))?;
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
    sync_tree(&data.join(COPY))?;
    let removed = set_aside_in(data);
    removed.iter().try_for_each(|name| remove(&data.join(name)))?;
    exchange(data)?;
    Ok(ScrubbedOrders { pages, removed })
}

fn refuse_without_room(free_bytes: u64, log_bytes: u64) -> io::Result<()> {
    let needed = log_bytes.saturating_add(SCRUB_SPARE_BYTES);
    if free_bytes >= needed {
        return Ok(());
    }
    let text = format!("{} MiB are free, but a copy of the order log needs {} MiB", free_bytes >> 20, needed.div_ceil(1 << 20));
    Err(io::Error::new(io::ErrorKind::StorageFull, text))
}

/// Writes all items of the copy. Returns their sum, and the number of pages that changed.
fn fill(from: &OrderCore, copy: &Engine, index: LogIndex, progress: &mut dyn FnMut(ScrubStep)) -> io::Result<(Sum, u64)> {
    let (erased, mut batch, mut sum, mut pages) = (from.erased(), Batch::default(), Sum::default(), 0);
    for item in from.engine.range(ALL_ITEMS.0, ALL_ITEMS.1) {
        let (key, mut value) = item?;
        let has_hash = key.starts_with(ALL_REFERENCES.0) || key.starts_with(ALL_BUYERS.0);
        if key[..] == *SCRUBBED_KEY || (has_hash && erased.contains(order_at(place_of(&key)?))) {
            continue;
        }
        if key.starts_with(ALL_PAGES.0)
            && let (_, std::borrow::Cow::Owned(masked)) = masked_page(&key, &value, &erased)?
        {
            value = masked[..].into();
            pages += 1;
        }
        sum.add(&key, &value);
        batch.put(&key, value);
        if batch.bytes() >= ORDER_BATCH_BYTES {
            progress(ScrubStep::Copied(batch.bytes()));
            copy.apply(std::mem::take(&mut batch))?;
        }
    }
    let (key, value) = scrubbed_item(index);
    batch.put(&key, value);
    copy.apply(batch)?;
    Ok((sum, pages))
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

/// The engine syncs its main file. With the original gone, its other files must be there too.
fn sync_tree(path: &Path) -> io::Result<()> {
    if !files::is_file(path) {
        files::read_dir(path)?.try_for_each(|entry| sync_tree(&entry?.path()))?;
    }
    File::open(path)?.sync_all()
}

fn exchange(data: &Path) -> io::Result<()> {
    sync_dir(data)?;
    files::rename(data.join(ORDERS), data.join(ORIGINAL))?;
    finish(data)
}

/// Completes a scrub that has renamed the original, and takes back one that has not. Changes nothing if there was none.
pub(crate) fn finish(data: &Path) -> io::Result<()> {
    let [orders, copy, original] = [ORDERS, COPY, ORIGINAL].map(|name| data.join(name));
    if !files::exists(&copy) && !files::exists(&original) {
        return Ok(());
    }
    // A process that was killed may not have synced its last rename.
    sync_dir(data)?;
    if files::exists(&original) && files::exists(&copy) {
        // No scrub leaves all three, and removing two of them might remove all history.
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
        refuse_without_room((100 << 20) + SCRUB_SPARE_BYTES, 100 << 20).unwrap();
        let error = refuse_without_room(100 << 20, 100 << 20).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        assert_eq!(error.to_string(), "100 MiB are free, but a copy of the order log needs 164 MiB");
    }
}
