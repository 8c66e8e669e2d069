//! The items that the order log has not written yet. Readers see them as if they were in the database.
//!
//! A backlog is kept as a queue of small rounds, so that a slow writer frees room in small steps. Only a round that changes the missing
//! ranges grows until the writer takes it.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use holdfast_inventory::{LogIndex, SkuId};

use crate::limits::{ORDER_GATHER_MS, ORDER_UNWRITTEN_BYTES};
use crate::orders::engine::Slice;
use crate::orders::format::form::Form;
use crate::orders::format::key_set::{Key, KeyList, KeySet};
use crate::orders::format::keys::{ALL_PAGES, Put};
use crate::orders::format::log_position::{LogPosition, Missing};
use crate::orders::format::marks::Marks;
use crate::orders::format::metadata::{Notes, Reach, SkuCounts};
use crate::orders::format::pages::Puts;

/// Data that waits to be written: items with a value, index keys without one, and the SKUs of each page (`marks`), which the writer turns
/// into the index by SKU.
#[derive(Default)]
pub(crate) struct Table {
    pub(crate) items: BTreeMap<Vec<u8>, Slice>,
    /// The keys without a value. They include one key for each status change.
    pub(crate) keys: KeySet,
    pub(crate) marks: Marks,
}

impl Table {
    /// Pages before `end` that accept orders of the `wanted` SKUs, in order.
    pub(crate) fn marked(&self, wanted: &[SkuId], end: LogPosition) -> impl Iterator<Item = LogPosition> {
        self.marks.range(..end).filter(move |(_, skus)| wanted.iter().any(|sku| skus.binary_search(sku).is_ok())).map(|(page, _)| *page)
    }
}

/// The memory that is counted for each page in `Table::marks`, not including the page's SKU ids.
const MARKED_BYTES: usize = size_of::<(LogPosition, Vec<SkuId>)>() + 32;

/// The unwritten items, and the indexes up to which the order log is appended, written and durable.
#[derive(Default)]
pub(crate) struct Memtable {
    active: Table,
    active_bytes: usize,
    /// Rounds that take no more items, oldest first. Each is dropped only when the database has its items.
    rounds: VecDeque<Gathered>,
    rounds_bytes: usize,
    /// The last entry that was appended, or that an installed snapshot skipped.
    pub(crate) appended: Option<LogIndex>,
    /// Last entry in the database.
    pub(crate) written: Option<LogIndex>,
    /// Last entry that survives a power cut.
    pub(crate) durable: Option<LogIndex>,
    /// The entries before this one are [dropped](crate::orders::upkeep::retention).
    pub(crate) begin: LogIndex,
    /// The ranges of history that this node lacks, oldest first.
    pub(crate) missing: Vec<Missing>,
    /// Whether `missing` has changed since the writer last took a copy of it to store.
    pub(crate) missing_is_new: bool,
    pub(crate) sku_counts: SkuCounts,
    /// No text of an order that was erased up to this entry is stored.
    pub(crate) scrubbed: LogIndex,
    /// The entry up to which a scrub has been requested: `scrubbed` is to reach it.
    pub(crate) scrub_wanted: LogIndex,
    /// The last appended entry when the log was opened, or when the missing ranges or the erased orders last changed. A database that
    /// begins after the following entry has had each page once, in order, and without the texts that are erased now.
    pub(crate) irregular_at: Option<LogIndex>,
    /// A caller is waiting for the entries up to this one to be synced to disk.
    pub(crate) sync_wanted: Option<LogIndex>,
    pub(crate) is_closed: bool,
    /// The number of the log's threads that have not ended.
    pub(crate) workers: usize,
}

/// What the writer takes from the memtable to write in one go (one round).
#[derive(Clone)]
pub(crate) struct Gathered {
    pub(crate) table: Arc<Table>,
    bytes: usize,
    pub(crate) through: Option<LogIndex>,
    pub(crate) missing: Option<Vec<Missing>>,
    pub(crate) notes: Notes,
    /// Whether a caller waits for a sync.
    pub(crate) sync: bool,
}

impl Memtable {
    /// An empty memtable over a database that durably has the history `reach`.
    pub(crate) fn recovered(reach: &Reach, notes: &Notes) -> Self {
        let (Reach { through, missing }, Notes { sku_counts, scrubbed, begin }) = (reach.clone(), notes.clone());
        Self {
            appended: through,
            written: through,
            durable: through,
            irregular_at: through,
            missing,
            sku_counts,
            scrubbed,
            begin,
            ..Self::default()
        }
    }

    pub(crate) fn put(&mut self, (key, value): Put) {
        self.active_bytes += key.len() + value.len() + 64;
        self.active.items.insert(key, value);
    }

    /// Adds the items derived from events. The caller [takes](Puts::take_keys) `keys` out of `puts` before it locks the memtable, so that
    /// the keys are sorted outside the lock.
    pub(crate) fn put_all(&mut self, puts: Puts, keys: KeyList) {
        puts.pages.into_iter().for_each(|put| self.put(put));
        for (page, skus) in puts.marks {
            self.active_bytes += MARKED_BYTES + skus.capacity() * size_of::<SkuId>();
            self.active.marks.insert(page, skus);
        }
        self.active_bytes += keys.len() * size_of::<Key>();
        self.active.keys.add(keys);
    }

    /// Whether the unwritten bytes are within their limit.
    pub(crate) fn has_room(&self) -> bool {
        self.unwritten_bytes() <= ORDER_UNWRITTEN_BYTES
    }

    pub(crate) fn unwritten_bytes(&self) -> usize {
        self.active_bytes + self.rounds_bytes
    }

    /// Ends the round that takes new items, if it has more than `most_bytes`. Returns whether it has. Call it only between two entries.
    pub(crate) fn end_round_above(&mut self, most_bytes: usize) -> bool {
        let is_full = self.active_bytes > most_bytes;
        // Changed missing ranges must be copied under the packer's lock, so only the writer ends a round that has them.
        if is_full && !self.missing_is_new {
            self.end_round();
        }
        is_full
    }

    pub(crate) fn note_irregular(&mut self) {
        self.irregular_at = Some(self.appended.unwrap_or_default());
    }

    fn end_round(&mut self) {
        if self.missing_is_new {
            self.note_irregular();
        }
        let (table, bytes) = (Arc::new(std::mem::take(&mut self.active)), std::mem::take(&mut self.active_bytes));
        let missing = std::mem::take(&mut self.missing_is_new).then(|| self.missing.clone());
        let notes = Notes { sku_counts: self.sku_counts.clone(), scrubbed: self.scrubbed, begin: self.begin };
        self.rounds_bytes += bytes;
        self.rounds.push_back(Gathered { table, bytes, through: self.appended, missing, notes, sync: false });
    }

    /// Whether the writer has something to do.
    pub(crate) fn is_dirty(&self) -> bool {
        self.appended != self.written || self.missing_is_new || self.active_bytes > 0
    }

    /// Whether the writer should write the unwritten items now, given that the oldest unwritten entry has been waiting for `waited`.
    pub(crate) fn is_due(&self, waited: Duration, form: &Form) -> bool {
        let waits_for_more = form.may_pack() && self.active_bytes < form.sizes.round_bytes && !self.missing_is_new;
        let has_waited = waited >= Duration::from_millis(if waits_for_more { form.sizes.round_ms } else { ORDER_GATHER_MS });
        self.is_sync_due() || (self.is_dirty() && (has_waited || self.is_closed || self.unwritten_bytes() > form.sizes.full_round_bytes))
    }

    /// Hands the oldest round to the writer. Readers still find its items in the memtable until the writer calls `written`.
    pub(crate) fn gather(&mut self) -> Gathered {
        if self.rounds.is_empty() {
            self.end_round();
        }
        let round = self.rounds[0].clone();
        Gathered { sync: self.sync_wanted.is_some_and(|wanted| round.through >= Some(wanted)), ..round }
    }

    /// Whether a caller waits for a sync, and all entries that it waits for have been appended.
    pub(crate) fn is_sync_due(&self) -> bool {
        self.sync_wanted.is_some_and(|wanted| self.appended >= Some(wanted))
    }

    /// Notes that the database now has the items that `gather` handed to the writer, and drops them from memory.
    pub(crate) fn written(&mut self, through: Option<LogIndex>) {
        self.rounds_bytes -= self.rounds.pop_front().map_or(0, |round| round.bytes);
        self.written = through;
    }

    /// The items of the round that has not ended.
    pub(crate) fn active(&self) -> &Table {
        &self.active
    }

    /// The items of each round that has ended and is not written yet.
    pub(crate) fn ended(&self) -> Vec<Arc<Table>> {
        self.rounds.iter().map(|round| Arc::clone(&round.table)).collect()
    }

    /// The last item in `from..to`.
    pub(crate) fn last_in(&self, from: &[u8], to: &[u8]) -> Option<Put> {
        let last = self.tables().filter_map(|table| table.items.range::<[u8], _>(bounds(from, to)).next_back());
        // If several tables have the key, keep the first item, which is the newest.
        let item = last.reduce(|best, next| if next.0 > best.0 { next } else { best }).map(|(key, value)| (key.clone(), value.clone()));
        item.or_else(|| self.key_ranges(from, to).filter_map(<[Key]>::last).max().map(without_value))
    }

    /// The first item in `from..to`.
    pub(crate) fn first_in(&self, from: &[u8], to: &[u8]) -> Option<Put> {
        let first = self.tables().filter_map(|table| table.items.range::<[u8], _>(bounds(from, to)).next());
        let item = first.min_by(|a, b| a.0.cmp(b.0)).map(|(key, value)| (key.clone(), value.clone()));
        item.or_else(|| self.key_ranges(from, to).filter_map(<[Key]>::first).min().map(without_value))
    }

    /// All keys without a value in `from..to`, in no order.
    pub(crate) fn keys_in(&self, from: &[u8], to: &[u8]) -> Vec<Key> {
        self.key_ranges(from, to).flatten().copied().collect()
    }

    /// The keys without a value in `from..to`, as several sorted slices. A range of pages is not searched: all keys of a range begin with
    /// the same letter, and a letter is used either for items with values or for keys without.
    fn key_ranges<'a>(&'a self, from: &[u8], to: &[u8]) -> impl Iterator<Item = &'a [Key]> {
        self.tables().filter(|_| !from.starts_with(ALL_PAGES.0)).flat_map(move |table| table.keys.ranges(from, to))
    }

    /// All tables, newest first.
    fn tables(&self) -> impl Iterator<Item = &Table> {
        [&self.active].into_iter().chain(self.rounds.iter().rev().map(|round| &*round.table))
    }
}

pub(crate) fn without_value(key: &Key) -> Put {
    (key.to_vec(), Slice::default())
}

fn bounds<'a>(from: &'a [u8], to: &'a [u8]) -> (std::ops::Bound<&'a [u8]>, std::ops::Bound<&'a [u8]>) {
    (std::ops::Bound::Included(from), std::ops::Bound::Excluded(if to < from { from } else { to }))
}
