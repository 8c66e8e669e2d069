//! Writes items as packs. The writer stores many entries at a time, in one *round*. Pages are packed at once. Index keys wait in memory as
//! *open keys*, and are packed between rounds. Below level 11 the writer stores plain (unpacked) items, and those stay as they are.
//!
//! Three metadata items record progress: `MT` is the last written entry, `MG` lists the missing ranges, and `MI` names the pages whose
//! index keys are all in the database. Batches survive a crash in the order in which they were applied, so these steps need no sync between
//! them:
//!
//! 1. The directory's identity records the level, so that older builds refuse the directory. It is not enough that the entry that raised
//!    the level was applied.
//! 2. `MI` is stored for the first time, as a copy of `MT` and `MG`.
//! 3. A round stores its pages, then its lists of SKU marks (see `marks.rs`), then `MT` and `MG`. Its other keys become [open
//!    keys](crate::orders::layers::open_keys).
//! 4. When enough open keys have gathered, the set is *frozen* (closed to new keys) and packed. Then the Bloom filter of its run is
//!    stored (see `runs.rs`), and then `MI` as of the last round *before the set was frozen*.
//!
//! At startup, the keys of the pages after `MI` and in its gaps are derived again. Packing a key twice does no harm.

use std::io;
use std::ops::Bound::{Excluded, Included};
use std::sync::Arc;

use holdfast_inventory::SkuId;

use super::journal_writer::JournalWriter;
use super::memtable::Table;
use crate::disk::watchdog::Watchdog;
use crate::orders::format::filter::Filter;
use crate::orders::format::form::Form;
use crate::orders::format::key_set::{Key, KeyList, KeySet};
use crate::orders::format::keys::{
    ALL_PAGES, INDEXED_KEY, LOSSES_KEY, MISSING_KEY, RUN_BYTES, fits_run, is_hashed, is_open, meta_item, page_key, run_key, sku_key,
};
use crate::orders::format::log_position::{END, LogPosition, Missing};
use crate::orders::format::marks;
use crate::orders::format::metadata::{Notes, Reach, read_meta};
use crate::orders::format::packs;
use crate::orders::format::pages::{Page, Puts, derive};
use crate::orders::layers::items::{Items, put_all};
use crate::orders::layers::runs::hashes_of;
use crate::planted::{self, Planted};

/// The state of the thread that writes the order log: what it has written, and which index keys it is packing.
pub(crate) struct Packer {
    /// The open database.
    pub(crate) items: Arc<Items>,
    /// Whether this database is written as packs. That is so once it has the metadata item `INDEXED_KEY`.
    has_begun: bool,
    /// The journal of that database, from level 13 on.
    pub(crate) journal: Option<JournalWriter>,
    pub(crate) written: Reach,
    pub(crate) notes: Notes,
    /// The total size of the pages whose index keys wait in memory and are not being packed yet.
    page_bytes: usize,
    frozen: Option<Frozen>,
}

struct Frozen {
    keys: KeySet,
    reach: Reach,
    /// The last key that is packed.
    packed: Option<Key>,
}

impl Packer {
    /// Restores the writer's state when a database is opened. Loads the Bloom filters of the runs, and derives the index keys that
    /// were not packed yet from their pages again.
    pub(crate) fn recover(items: Arc<Items>) -> io::Result<Self> {
        let (written, notes) = (Reach::read(&items.engine)?, Notes::read(&items.engine)?);
        let mut packer = Self { items, has_begun: false, journal: None, written, notes, page_bytes: 0, frozen: None };
        let items = &packer.items;
        let Some((indexed, runs)) = read_meta::<(Reach, u32)>(&items.engine, INDEXED_KEY)? else { return Ok(packer) };
        packer.has_begun = true;
        for run in 0..runs {
            items.runs.add(Filter::read(&items.engine, run)?);
        }
        let gaps = indexed.missing.iter().filter(|_| !planted::is(Planted::GapsNotDerived)).map(|gap| (gap.from, gap.end()));
        for range in gaps.chain([(indexed.end(), END)]) {
            packer.page_bytes += derive_keys(items, range)?;
        }
        Ok(packer)
    }

    pub(crate) fn with(self, journal: Option<JournalWriter>) -> Self {
        Self { journal, ..self }
    }

    /// Durably initializes an empty database so that it continues after the history `written`.
    pub(crate) fn found(items: Arc<Items>, journal: Option<JournalWriter>, written: Reach, notes: Notes) -> io::Result<Self> {
        store_mark(&items, &written, items.runs.count())?;
        let mut packer =
            Self { items, has_begun: true, journal, written: Reach::default(), notes: Notes::default(), page_bytes: 0, frozen: None };
        packer.restate(written, notes).map(|()| packer)
    }

    /// Durably replaces the metadata. Only for a start, and only for history that other layers have.
    pub(crate) fn restate(&mut self, written: Reach, notes: Notes) -> io::Result<()> {
        put_all(&self.items.engine, notes.items_after(&self.notes).chain(written.items()))?;
        (self.written, self.notes) = (written, notes);
        self.sync()
    }

    /// Makes all that was written durable. If the database has a journal, nothing depends on sled's file, and only the journal is synced.
    pub(crate) fn sync(&mut self) -> io::Result<()> {
        match &mut self.journal {
            Some(journal) => journal.sync(&self.written, &self.notes),
            None => self.items.engine.sync(),
        }
    }

    /// Durably records ranges that another layer has lost as missing. They are also taken out of the extent in `INDEXED_KEY`, whose index
    /// keys count as stored. Their pages will be fetched into this database, and a restart must then derive their keys.
    pub(crate) fn lose(&mut self, lost: &[Missing]) -> io::Result<()> {
        let mut indexed = read_meta::<(Reach, u32)>(&self.items.engine, INDEXED_KEY)?;
        let marks = indexed.iter_mut().map(|(reach, _)| reach).chain(self.frozen.iter_mut().map(|frozen| &mut frozen.reach));
        marks.chain([&mut self.written]).for_each(|reach| reach.lose(lost));
        let indexed = indexed.map(|indexed| meta_item(INDEXED_KEY, &indexed));
        let ranges = [meta_item(MISSING_KEY, &self.written.missing), meta_item(LOSSES_KEY, &[&self.losses()?[..], lost].concat())];
        put_all(&self.items.engine, indexed.into_iter().chain(ranges))?;
        self.sync()
    }

    /// The ranges that [`lose`](Self::lose) has recorded in this database.
    pub(crate) fn losses(&self) -> io::Result<Vec<Missing>> {
        Ok(read_meta(&self.items.engine, LOSSES_KEY)?.unwrap_or_default())
    }

    /// Returns whether the next write uses packs. The first time that packs are allowed, this stores `INDEXED_KEY`, which switches the
    /// database to packs (step 2 of the module's list).
    pub(crate) fn begin(&mut self, form: &Form) -> io::Result<bool> {
        if !self.has_begun && form.may_pack() {
            store_mark(&self.items, &self.written, 0)?;
            self.has_begun = true;
        }
        Ok(self.has_begun)
    }

    /// Writes the pages of `table` as packs, and keeps its index keys in memory for later packing (step 3 of the module's list). The caller
    /// then stores the last written entry and the missing ranges.
    pub(crate) fn write(&mut self, form: &Form, table: &Table) -> io::Result<()> {
        let (items, mut puts) = (&*self.items, marks::to_store(&self.items.engine, &table.marks)?);
        let mut pages =
            table.items.range::<[u8], _>((Included(ALL_PAGES.0), Excluded(ALL_PAGES.1))).map(|(key, page)| (&key[..], &page[..]));
        let marks = KeyList::of(puts.extract_if(.., |(key, _)| is_open(key)).map(|(key, _)| Key::joined(&[&key])).collect());
        puts.extend(table.items.iter().filter(|(key, _)| !key.starts_with(ALL_PAGES.0)).map(|(key, value)| (key.clone(), value.clone())));
        let keys = [marks, table.keys.sorted()];
        if planted::is(Planted::KeysBeforePages) {
            pack(form, &self.items, &KeyList::of([&keys[0][..], &keys[1][..]].concat()))?;
        }
        if planted::is(Planted::SyncLeavesTail) {
            pages.next_back();
        }
        self.page_bytes += pages.clone().map(|(_, page)| page.len()).sum::<usize>();
        packs::insert(&items.engine, pages, form.sizes.pack_bytes, form.may_write_once())?;
        put_all(&items.engine, puts)?;
        items.open.add(keys);
        Ok(())
    }

    /// Call it after each round. If enough index keys wait in memory, they are frozen: set apart for `pack_slice` to pack. If the previous
    /// frozen set is not packed yet, it is packed first, which delays the next write. That bounds memory use and the work at startup.
    pub(crate) fn freeze_if_due(&mut self, form: &Form, watchdog: &Watchdog) -> io::Result<()> {
        if self.items.open.count() >= form.sizes.set_keys || self.page_bytes >= form.sizes.set_page_bytes {
            while self.pack_slice(form, watchdog)? {}
            self.frozen = Some(Frozen { keys: self.items.open.freeze(), reach: self.written.clone(), packed: None });
            self.page_bytes = 0;
            if planted::is(Planted::MarkBeforeKeys) {
                store_mark(&self.items, &self.written, self.items.runs.count())?;
            }
        }
        Ok(())
    }

    /// Packs the next portion of the index keys that were set apart for packing (step 4 of the module's list). Returns whether work is
    /// left.
    pub(crate) fn pack_slice(&mut self, form: &Form, watchdog: &Watchdog) -> io::Result<bool> {
        let Some(frozen) = &mut self.frozen else { return Ok(false) };
        let watched = watchdog.watch();
        let slice = frozen.keys.following(frozen.packed.as_ref(), form.sizes.slice_keys);
        if let Some(&last) = slice.last() {
            pack(form, &self.items, &slice)?;
            frozen.packed = Some(last);
            if planted::is(Planted::SetDroppedEarly) {
                self.items.open.drop_frozen();
            }
            return Ok(true);
        }
        finish(&self.items, if planted::is(Planted::MarkOfLaterRound) { &self.written } else { &frozen.reach })?;
        drop(watched);
        self.frozen = None;
        Ok(false)
    }
}

/// Stores the sorted `keys` in packs. Most go into a new run (see `runs.rs`), which readers do not use until it is complete.
fn pack(form: &Form, items: &Items, keys: &[Key]) -> io::Result<()> {
    let (prefix, writes_once) = (run_key(items.runs.count(), b""), form.may_write_once());
    let is_for_run = if writes_once { fits_run } else { is_hashed };
    let (for_run, others): (Vec<&[u8]>, Vec<&[u8]>) = keys.iter().map(|key| &key[..]).partition(|key| is_for_run(key));
    // With the prefix, the key of a status may be too long for a `Key`.
    let mut joined: Vec<u8> = Vec::with_capacity(for_run.len() * (RUN_BYTES + size_of::<Key>()));
    for key in &for_run {
        joined.extend_from_slice(&prefix);
        joined.extend_from_slice(key);
    }
    let mut rest = &joined[..];
    let in_run = for_run.iter().filter_map(|key| rest.split_off(..RUN_BYTES + key.len()));
    packs::insert(&items.engine, others.into_iter().chain(in_run).map(|key| (key, &[][..])), form.sizes.pack_bytes, writes_once)
}

/// Finishes packing a set of index keys. Stores the Bloom filter of its run, if it has one, and then records that the pages in `reach`
/// have all their keys on disk.
fn finish(items: &Items, reach: &Reach) -> io::Result<()> {
    let run = items.runs.count();
    let hashes = hashes_of(&items.engine, run)?;
    if !hashes.is_empty() {
        let filter = Filter::of(&hashes);
        put_all(&items.engine, filter.puts(run))?;
        items.runs.add(filter);
    }
    store_mark(items, reach, items.runs.count())?;
    items.open.drop_frozen();
    Ok(())
}

fn store_mark(items: &Items, reach: &Reach, runs: u32) -> io::Result<()> {
    put_all(&items.engine, [meta_item(INDEXED_KEY, &(reach, runs))])
}

/// Derives the index keys of the pages in a range, and adds them to the keys that wait in memory to be packed. Keys of the index by SKU are
/// left out if a stored list already covers them. Returns the total size of the pages.
fn derive_keys(items: &Items, (from, to): (LogPosition, LogPosition)) -> io::Result<usize> {
    let (mut bytes, mut region, mut listed) = (0, None, Vec::<(LogPosition, SkuId)>::new());
    items.each_in(&page_key(from), &page_key(to), |key, value| {
        let (page, mut puts) = (Page::read_raw(key, value)?, Puts::default());
        derive(page.first, page.stamp, &page.events, &mut puts);
        if region.replace(marks::region_of(page.first)) != region {
            listed = marks::listed_in(&items.engine, marks::region_of(page.first))?;
        }
        let marks = puts.marks.iter().flat_map(|(page, skus)| skus.iter().map(|sku| (*page, *sku)));
        let singles = marks.filter(|mark| listed.binary_search(mark).is_err()).map(|(page, sku)| Key::joined(&[&sku_key(sku, page)]));
        puts.keys.extend(singles);
        items.open.add([puts.take_keys()]);
        bytes += value.len();
        Ok(())
    })?;
    Ok(bytes)
}
