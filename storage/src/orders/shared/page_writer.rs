//! The one thread that writes the order log.
//!
//! It writes the items of many entries together, in one *round*. A round has these steps:
//!
//! 1. From level 13 on, the pages are appended to the [journal](crate::orders::format::journal_file).
//! 2. Pages, the index by SKU and statuses are written in small batches, either directly or by the [`packer`](crate::orders::write::packer).
//! 3. The index of the last entry and the missing ranges are written in one batch.
//! 4. If a caller waits for that, the journal is synced, or else the database.
//!
//! A database without a journal is opened again after a crash, and entries after the stored index may be partly written. They are applied
//! again and write the same pages, but their part of the index by SKU and their statuses may then be split into different items.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::core::OrderCore;
use crate::ORDER_LOG_TIME;
use crate::disk::abort;
use crate::limits::{ORDER_GATHER_MS, Packing, STATUSES_AT_ONCE};
use crate::orders::engine::{Batch, Engine};
use crate::orders::format::keys::{ALL_CHANGES, ALL_PAGES, MISSING_KEY, Put, THROUGH_KEY, log_position_of, meta_item, status_in};
use crate::orders::format::log_position::{Span, without};
use crate::orders::format::marks;
use crate::orders::format::metadata::Reach;
use crate::orders::format::statuses::{self, ByOrder, put_newest};
use crate::orders::layers::items::put_all;
use crate::orders::write::memtable::{Gathered, Table, without_value};
use crate::orders::write::packer::Packer;
use crate::planted::{self, Planted};

/// Runs the writer until the log is closed and everything is written. An error or a panic marks the log as failed (poisons it), so that no
/// thread waits for a writer that is gone.
pub(crate) fn run_until_closed(core: &OrderCore) {
    let result = catch_unwind(AssertUnwindSafe(|| run(core)));
    core.poison_on_failure(result.unwrap_or_else(|_| Err(io::Error::other("its writer panicked")))).ok();
}

fn run(core: &OrderCore) -> io::Result<()> {
    let (gathering, mut dirty_since) = (Duration::from_millis(ORDER_GATHER_MS), None);
    loop {
        let _timed = ORDER_LOG_TIME.start();
        let is_packing = pack_slice(core)?;
        let memtable = core.memtable();
        let waited = memtable.is_dirty().then(|| dirty_since.get_or_insert_with(Instant::now).elapsed());
        if memtable.is_due(waited.unwrap_or_default(), &core.form) {
            drop(memtable);
            dirty_since = None;
            write_round(core)?;
        } else if memtable.is_closed {
            break;
        } else if !is_packing {
            match waited.map(|waited| gathering.checked_sub(waited).unwrap_or(gathering)) {
                Some(wait) => drop(core.filled.wait_timeout(memtable, wait)),
                None => drop(core.filled.wait(memtable)),
            }
        }
    }
    let mut packer = core.packer();
    let _watched = core.watchdog.watch();
    packer.sync()
}

/// Packs the next portion of the index keys that wait in memory. Returns whether work is left.
pub(crate) fn pack_slice(core: &OrderCore) -> io::Result<bool> {
    core.packer().pack_slice(&core.form, &core.watchdog)
}

/// Writes all items that are unwritten now.
pub(crate) fn write_all(core: &OrderCore) -> io::Result<()> {
    let ended = core.memtable().ended().len();
    (0..=ended).try_for_each(|_| write_round(core))
}

/// Writes the oldest unwritten items, and wakes the threads that wait for it.
pub(crate) fn write_round(core: &OrderCore) -> io::Result<()> {
    // Lock the packer before taking the unwritten items and the missing ranges from the memtable. The sealer thread adds missing ranges
    // while it holds that lock, and this write must not overwrite them with an older copy.
    let mut packer = core.packer();
    let (gathered, items) = (core.memtable().gather(), Arc::clone(&packer.items));
    let (gathered, engine, sizes) = (&gathered, &items.engine, &core.form.sizes);
    let reach = Reach { through: gathered.through, missing: gathered.missing.as_ref().unwrap_or(&packer.written.missing).clone() };
    let watched = core.watchdog.watch();
    abort::point(abort::Point::PagesWrite);
    write_journal(&mut packer, &gathered.table, &reach, sizes)?;
    if packer.begin(&core.form)? { packer.write(&core.form, &gathered.table) } else { write_plain(engine, &gathered.table) }?;
    write_reach(engine, gathered)?;
    (packer.written, packer.notes) = (reach.clone(), gathered.notes.clone());
    if gathered.sync && !planted::is(Planted::OrdersDurableUnflushed) {
        abort::point(abort::Point::PagesSync);
        packer.sync()?;
    } else if let Some(journal) = &mut packer.journal {
        journal.checkpoint_if_due(&reach, &gathered.notes, sizes)?;
    }
    drop(watched);
    let mut memtable = core.memtable();
    memtable.written(gathered.through);
    if gathered.sync {
        memtable.durable = gathered.through;
        memtable.sync_wanted = memtable.sync_wanted.filter(|wanted| gathered.through < Some(*wanted));
    }
    drop(memtable);
    core.progress.notify_all();
    packer.freeze_if_due(&core.form, &core.watchdog)
}

/// Appends the history that the round adds, which brings the log to `reach`.
fn write_journal(packer: &mut Packer, table: &Table, reach: &Reach, sizes: &Packing) -> io::Result<()> {
    let Some(journal) = &mut packer.journal else { return Ok(()) };
    let had = packer.written.spans();
    let added: Vec<Span> = reach.spans().into_iter().flat_map(|span| without(span, had.iter().cloned())).collect();
    let pages = table.items.iter().filter(|(key, _)| key.starts_with(ALL_PAGES.0));
    let pages = pages.map(|(key, value)| Ok((log_position_of(key)?, &value[..]))).collect::<io::Result<Vec<_>>>()?;
    journal.append(&added, &pages, sizes)
}

/// Merges a status item with the item that is already stored under its key, if any. A write that a crash interrupted may have stored one.
fn with_stored(engine: &Engine, (key, value): Put) -> io::Result<Put> {
    let value = match engine.get(&key)? {
        Some(stored) => statuses::merged(&key, &stored, &value)?,
        None => value,
    };
    Ok((key, value))
}

fn write_plain(engine: &Engine, table: &Table) -> io::Result<()> {
    let (mut items, mut changed) = (table.items.clone(), ByOrder::new());
    for key in table.keys.sorted().iter() {
        if key.starts_with(ALL_CHANGES.0) {
            let (order, status) = status_in(key)?;
            put_newest(&mut changed, order, status);
        } else {
            items.extend([without_value(key)]);
        }
    }
    put_all(engine, items.into_iter().chain(marks::to_store(engine, &table.marks)?))?;
    let mut statuses = statuses::puts_of(&changed).map(|put| with_stored(engine, put)).peekable();
    while statuses.peek().is_some() {
        put_all(engine, statuses.by_ref().take(STATUSES_AT_ONCE).collect::<io::Result<Vec<_>>>()?)?;
    }
    Ok(())
}

fn write_reach(engine: &Engine, gathered: &Gathered) -> io::Result<()> {
    let mut batch = Batch::default();
    let through = gathered.through.map(|through| meta_item(THROUGH_KEY, &through));
    let missing = gathered.missing.as_ref().map(|missing| meta_item(MISSING_KEY, missing));
    through.into_iter().chain(missing).for_each(|(key, value)| batch.put(&key, value));
    engine.apply(batch)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use holdfast_inventory::{LogIndex, OrderRef, SkuId, Stamp, Status, StatusAt};

    use super::*;
    use crate::DataSync;
    use crate::orders::format::keys::StatusV1;
    use crate::orders::format::keys::{ALL_MARK_LISTS, ALL_SINGLE_MARKS, log_position_of, sku_of};
    use crate::orders::format::pages::Puts;
    use crate::orders::layers::items::Items;
    use crate::orders::read::status_reader::stored;

    fn at(position: u16, index: u64) -> (OrderRef, StatusV1) {
        let status = StatusAt { status: Status::Confirmed, since: Stamp(index) };
        (OrderRef { index: LogIndex(1), position }, StatusV1 { at: (LogIndex(index), position), status })
    }

    /// A write that is repeated after a crash must not remove statuses that the first attempt stored. The first attempt has a status from
    /// entry 2, fetched from a peer, and one from entry 3 of the Raft log. Only entry 3 is written again, under the same key.
    #[test]
    fn a_round_that_is_written_again_with_less_takes_nothing_back() {
        let dir = tempfile::tempdir().unwrap();
        let engine = Engine::open(&dir.path().join("db"), Arc::new(DataSync)).unwrap();
        let (from_peer, from_log) = (at(4, 2), at(5, 3));
        for statuses in [ByOrder::from([from_peer, from_log]), ByOrder::from([from_log])] {
            let mut table = Table::default();
            table.keys.add(Puts { statuses: statuses.into_iter().collect(), ..Puts::default() }.take_keys());
            write_plain(&engine, &table).unwrap();
        }
        assert_eq!(
            stored(&crate::orders::layers::all::Layers::of(Arc::new(Items::new(engine, 0))), OrderRef { index: LogIndex(1), position: 0 })
                .unwrap(),
            ByOrder::from([from_peer, from_log])
        );
    }

    /// A write that is repeated after a crash must not overwrite a list in the index by SKU. The writes here cover different pages, but
    /// have the same first and last page, and so the same list key. The SKUs of all pages must still be found.
    #[test]
    fn a_list_of_marks_does_not_take_the_place_of_another() {
        let dir = tempfile::tempdir().unwrap();
        let engine = Engine::open(&dir.path().join("db"), Arc::new(DataSync)).unwrap();
        let page = |index: u64| ((LogIndex(index), 0), (0..70).map(|n| SkuId(n * 64 + u32::try_from(index).unwrap())).collect());
        for pages in [[1, 2, 4], [1, 3, 4], [1, 3, 4]] {
            write_plain(&engine, &Table { marks: pages.into_iter().map(page).collect(), ..Table::default() }).unwrap();
        }
        let lists: Vec<_> = engine.range(ALL_MARK_LISTS.0, ALL_MARK_LISTS.1).map(Result::unwrap).collect();
        assert_eq!(lists.len(), 1);
        let listed = marks::read(&lists[0].0, &lists[0].1).unwrap().into_iter();
        let singles = engine.range(ALL_SINGLE_MARKS.0, ALL_SINGLE_MARKS.1).map(Result::unwrap);
        let singles = singles.map(|(key, _)| (sku_of(&key).unwrap(), log_position_of(&key).unwrap()));
        let found: BTreeSet<_> = listed.chain(singles).map(|(sku, page)| (page, sku)).collect();
        let expected: BTreeSet<_> =
            (1..5).map(page).flat_map(|(page, skus): (_, Vec<SkuId>)| skus.into_iter().map(move |sku| (page, sku))).collect();
        assert_eq!(found, expected);
    }
}
