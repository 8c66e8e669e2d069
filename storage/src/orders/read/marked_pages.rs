//! Finds the pages that accept orders of some SKUs, newest first. It reads the index of SKU *marks*, each of which says that a page has an
//! order of a SKU. A mark is stored either as a single key or in a list with others: see `marks.rs`.
//!
//! A listing call reads up to 512 lists of marks, which takes some 20 ms, and then returns a cursor. Searching ten million orders of a
//! hundred thousand SKUs takes twenty calls.

use std::collections::BinaryHeap;
use std::io;
use std::sync::Arc;

use holdfast_inventory::SkuId;

use crate::orders::format::keys::{ALL_MARK_LISTS, list_begins, log_position_of, mark_lists_from, sku_key};
use crate::orders::format::log_position::{END, LogPosition};
use crate::orders::format::marks::{read, region_of, start_of};
use crate::orders::layers::all::Layers;
use crate::orders::shared::core::OrderCore;

/// One step of a walk through a SKU's pages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Marked {
    /// The log position of the next page.
    Page(LogPosition),
    /// The budget of reads is used up. No further page lies at or after this log position, but older ones may exist.
    NoneFrom(LogPosition),
    /// There are no more pages.
    End,
}

/// Walks through the pages with orders of some SKUs, newest first.
pub(crate) struct MarkedPages<'a> {
    /// The layers to read, fixed for the whole walk. Sealing changes how the index by SKU is stored, from lists to single keys, so a walk
    /// that switched layers could miss pages.
    layers: Arc<Layers>,
    /// The wanted SKUs, sorted.
    skus: &'a [SkuId],
    /// For each SKU that may have older pages: the page that was last found among its single index keys, or `END` before the first look-up.
    singles: BinaryHeap<(LogPosition, SkuId)>,
    /// The pages with a wanted SKU that were still in the memtable when the walk began, in order.
    unwritten: Vec<LogPosition>,
    /// The walk has read the index lists of this region and of all newer ones. A region is `MARK_REGION` consecutive entries.
    region: u64,
    /// The pages with a wanted SKU that the most recently read index lists name, in order.
    listed: Vec<LogPosition>,
}

impl<'a> MarkedPages<'a> {
    /// Starts a walk backwards from `end`. The walk may miss pages that arrive later. Reads the memtable first, because the writer removes
    /// an item from the memtable only after the database has it.
    pub(crate) fn of(core: &OrderCore, skus: &'a [SkuId], end: LogPosition) -> Self {
        let memtable = core.memtable();
        let mut unwritten: Vec<LogPosition> = memtable.active().marked(skus, end).collect();
        let ended = memtable.ended();
        drop(memtable);
        unwritten.extend(ended.iter().flat_map(|table| table.marked(skus, end)));
        unwritten.sort_unstable();
        Self::new(core.layers(), skus, unwritten)
    }

    fn new(layers: Arc<Layers>, skus: &'a [SkuId], unwritten: Vec<LogPosition>) -> Self {
        let singles = skus.iter().map(|sku| (END, *sku)).collect();
        Self { layers, skus, singles, unwritten, region: u64::MAX, listed: Vec::new() }
    }

    /// The newest page before `end` that a single index key (not a list) names for a wanted SKU. A SKU is looked up again only once the
    /// walk has passed the page that was last found for it.
    fn single_before(&mut self, end: LogPosition) -> io::Result<Option<LogPosition>> {
        while let Some(&(log_position, sku)) = self.singles.peek() {
            if log_position < end {
                return Ok(Some(log_position));
            }
            self.singles.pop();
            if let Some((key, _)) = self.layers.last_in(&sku_key(sku, LogPosition::default()), &sku_key(sku, end))? {
                self.singles.push((log_position_of(&key)?, sku));
            }
        }
        Ok(None)
    }

    /// The newest page before `end` with an order of a wanted SKU. `end` must not increase from call to call. `lists` is how many more
    /// lists of the index by SKU the walk may read. Once it is zero, the walk starts no further region (`MARK_REGION` entries).
    pub(crate) fn before(&mut self, end: LogPosition, lists: &mut usize) -> io::Result<Marked> {
        let known = self.single_before(end)?.max(last_before(&self.unwritten, end));
        loop {
            let found = known.max(last_before(&self.listed, end));
            if let Some(log_position) = found.filter(|log_position| region_of(*log_position) >= self.region) {
                return Ok(Marked::Page(log_position));
            }
            // A list that begins at `end` or later names no page before `end`, so it need not be read.
            let to = end.min(start_of(self.region));
            let list = self.layers.last_in(ALL_MARK_LISTS.0, &mark_lists_from(to))?;
            let Some((key, _)) = list else { return Ok(found.map_or(Marked::End, Marked::Page)) };
            let region = region_of(list_begins(&key)?);
            self.region = region + 1;
            if found.is_none_or(|log_position| region_of(log_position) < self.region) {
                if *lists == 0 {
                    return Ok(Marked::NoneFrom(end.min(start_of(self.region))));
                }
                self.listed.clear();
                self.layers.each_in(&mark_lists_from(start_of(region)), &mark_lists_from(to), |key, value| {
                    *lists = lists.saturating_sub(1);
                    let marks = read(key, value)?.into_iter();
                    self.listed.extend(marks.filter(|(sku, _)| self.skus.binary_search(sku).is_ok()).map(|(_, page)| page));
                    Ok(())
                })?;
                self.listed.sort_unstable();
                self.region = region;
            }
        }
    }
}

fn last_before(pages: &[LogPosition], end: LogPosition) -> Option<LogPosition> {
    pages[..pages.partition_point(|page| *page < end)].last().copied()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use holdfast_inventory::LogIndex;
    use proptest::prelude::*;

    use super::*;
    use crate::DataSync;
    use crate::limits::{MARK_REGION, MAX_VALUE_BYTES};
    use crate::orders::engine::{Batch, Engine};
    use crate::orders::format::marks::{Marks, to_store};

    fn page() -> impl Strategy<Value = (LogPosition, Vec<SkuId>)> {
        let sku = prop_oneof![0..4_u32, 0..300_u32, (0..9_u32).prop_map(|n| (1 << 24) - n)];
        let skus = prop::collection::btree_set(sku.prop_map(SkuId), 1..90).prop_map(|skus| skus.into_iter().collect());
        ((0..5 * MARK_REGION, 0..3_u16).prop_map(|(index, position)| (LogIndex(index), position)), skus)
    }

    fn write(engine: &Engine, marks: &Marks) {
        let mut batch = Batch::default();
        for (key, value) in to_store(engine, marks).unwrap() {
            assert!(value.len() <= MAX_VALUE_BYTES);
            batch.put(&key, value);
        }
        engine.apply(batch).unwrap();
    }

    fn pages_of(marks: &Marks, wanted: &[SkuId]) -> Vec<LogPosition> {
        marks.iter().filter(|(_, skus)| wanted.iter().any(|sku| skus.contains(sku))).map(|(page, _)| *page).collect()
    }

    /// Collects all pages with orders of `skus`. Each time that the walk has read `lists` index lists, a new walk continues from where it
    /// stopped, like API calls with a cursor.
    fn walk(layers: &Arc<Layers>, (skus, unwritten): (&[SkuId], &Marks), lists: usize) -> Vec<LogPosition> {
        let (mut pages, mut end) = (Vec::new(), (LogIndex(u64::MAX), u16::MAX));
        loop {
            let mut walk = MarkedPages::new(Arc::clone(layers), skus, pages_of(unwritten, skus));
            let (from, mut left) = (end, lists);
            loop {
                match walk.before(end, &mut left).unwrap() {
                    Marked::End => return pages,
                    Marked::Page(page) => {
                        assert!(page < end);
                        pages.push(page);
                        end = page;
                    }
                    Marked::NoneFrom(log_position) => {
                        assert!(left == 0 && log_position <= end && log_position < from, "a walk that ends early has made progress");
                        end = log_position;
                        break;
                    }
                }
            }
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(48))]

        /// A walk must find every page of the wanted SKUs, however the index by SKU was stored. Each element of `rounds` is one write to
        /// the index: a small one makes single keys, and a large one makes lists. The final element stays in memory. The one before it is
        /// written a second time in smaller parts, as happens after a crash.
        #[test]
        fn a_walk_finds_each_page_once_and_newest_first(
            rounds in prop::collection::vec(prop::collection::btree_map(page().prop_map(|(log_position, _)| log_position), page().prop_map(|(_, skus)| skus), 0..40), 1..6),
            again in 1..40_usize,
            lists in 1..9_usize,
        ) {
            let dir = tempfile::tempdir().unwrap();
            let engine = Engine::open(&dir.path().join("db"), Arc::new(DataSync)).unwrap();
            let mut all = Marks::new();
            let mut rounds: Vec<Marks> = rounds;
            for round in &mut rounds {
                // If a page occurs in several writes, give it the same SKUs each time, because a real page never changes.
                for (log_position, skus) in round.iter_mut() {
                    *skus = all.entry(*log_position).or_insert_with(|| skus.clone()).clone();
                }
            }
            let unwritten = rounds.pop().unwrap_or_default();
            for round in &rounds {
                write(&engine, round);
            }
            let last: Vec<_> = rounds.last().into_iter().flatten().map(|(log_position, skus)| (*log_position, skus.clone())).collect();
            for part in last.chunks(again) {
                write(&engine, &part.iter().cloned().collect());
            }
            let skus: BTreeSet<SkuId> = all.values().flatten().copied().chain([SkuId(301)]).collect();
            let (skus, layers) = (Vec::from_iter(skus), Arc::new(Layers::of(Arc::new(crate::orders::layers::items::Items::new(engine, 0)))));
            for wanted in skus.chunks(1).chain(skus.chunks(12).take(3)) {
                let expected: Vec<LogPosition> = pages_of(&all, wanted).into_iter().rev().collect();
                prop_assert_eq!(walk(&layers, (wanted, &unwritten), lists), expected);
            }
        }
    }
}
