//! Drops the history before an entry, from level 12 on.
//!
//! 1. The entry becomes the *begin* of the log (its first retained entry), at first only in memory. Readers get nothing older from now on,
//!    and nothing older counts as missing. The writer stores the begin under `BEGIN_KEY` before it stores the shortened missing ranges.
//! 2. The sealer replaces the catalog with one that has the begin and lacks the older layers, and removes their files. This needs no free
//!    space.
//! 3. The sealer cuts the older pages off the layer that contains the begin.
//!
//! At startup, the later of the begins in the database and in the catalog applies. So the log never mistakes deleted history for entries
//! without events.
//!
//! **Read the begin again after a read.** The begin rises before any page is deleted. If it has risen, the read may have seen an order
//! without its cancellation, and its result must be discarded.

use std::io;

use holdfast_inventory::{EntryAt, LogIndex, Stamp};

use super::aside;
use super::core::OrderCore;
use super::health::is_damage;
use super::keys::{ALL_PAGES, BEGIN_KEY, log_position_of, meta_item, page_key};
use super::layers::{Closed, Layers};
use super::log_position::{FIRST, LogPosition, Span, without};
use super::memtable::Memtable;
use super::order_log::OrderLog;
use super::pages::Page;
use super::seal::Source;
use super::sealer::Sealer;
use crate::planted::{self, Planted};

impl OrderLog {
    /// The first entry that was not dropped as old history. Zero if no history was dropped.
    pub fn begin(&self) -> LogIndex {
        self.core().begin().0
    }

    /// The last entry before `end` that has events and is older than `time`. Missing ranges count as empty. It reads a few dozen pages.
    pub fn last_entry_before(&self, time: Stamp, end: LogIndex) -> io::Result<Option<EntryAt>> {
        self.read(|core| {
            let (mut low, mut high, mut last) = (core.begin().0.0, end.0, None);
            while low < high {
                let middle = low.midpoint(high);
                let found = core.first_in(&page_key((LogIndex(middle), 0)), &page_key((LogIndex(high), 0)))?;
                match found.map(|(key, value)| Page::read_raw(&key, &value)).transpose()?.filter(|page| page.stamp < time) {
                    Some(page) => (low, last) = (page.first.0.0 + 1, Some(EntryAt { index: page.first.0, stamp: page.stamp })),
                    None => high = middle,
                }
            }
            Ok(last)
        })
    }

    /// The bytes of the volumes that end before the entry `index`. Dropping the history before `index` frees at least this much.
    pub fn bytes_before(&self, index: LogIndex) -> u64 {
        self.core().layers().volumes.iter().filter(|volume| volume.span.end <= (index, 0)).map(|volume| volume.bytes).sum()
    }

    /// Runs `read`, and repeats it if history was dropped meanwhile. `read` must not touch anything before the first retained entry.
    pub(crate) fn read<T>(&self, read: impl Fn(&OrderCore) -> io::Result<T>) -> io::Result<T> {
        loop {
            let (begin, result) = (self.core().begin(), read(self.core()));
            if self.core().begin() == begin || planted::is(Planted::BeginReadTooEarly) {
                return self.mark_if_damaged(result);
            }
        }
    }
}

impl OrderCore {
    /// The first position in history that is not dropped.
    pub(crate) fn begin(&self) -> LogPosition {
        (self.memtable().begin, 0)
    }
}

impl Memtable {
    /// Makes `index` the first retained entry (step 1 of the module's list). An index below the current one is ignored.
    pub(crate) fn begin_at(&mut self, index: LogIndex) {
        if index > self.begin {
            self.begin = index;
            self.put(meta_item(BEGIN_KEY, &index));
        }
        self.trim_missing();
    }

    /// Takes dropped history out of the missing ranges, so that no node fetches it again.
    pub(crate) fn trim_missing(&mut self) {
        let begin = (self.begin, 0);
        if self.missing.first().is_some_and(|range| range.from < begin) && !planted::is(Planted::DroppedStaysMissing) {
            self.missing.retain(|range| range.through >= begin.0);
            self.missing.iter_mut().take(1).for_each(|range| range.from = range.from.max(begin));
            self.missing_is_new = true;
        }
    }
}

impl Layers {
    /// Whether the open database still holds pages of dropped history. They are removed when that database is sealed.
    pub(crate) fn has_dropped_pages_in_open(&self) -> bool {
        self.begin > LogIndex(0) && self.open.first_in(ALL_PAGES.0, &page_key((self.begin, 0))).is_ok_and(|page| page.is_some())
    }
}

impl Sealer {
    /// Removes the layers before the first retained entry (step 2 of the module's list), if that entry has advanced. Returns whether it
    /// did.
    pub(crate) fn drop_layers(&mut self, core: &OrderCore, layers: &Layers) -> io::Result<bool> {
        let begin = core.begin();
        if layers.begin >= begin.0 || aside::has_pending_damage(&core.dir) {
            return Ok(false);
        }
        let mut layers = Layers { begin: begin.0, ..layers.clone() };
        layers.volumes.retain(|volume| volume.span.end > begin);
        layers.closed.iter_mut().try_for_each(|closed| closed.cut_before(core, begin))?;
        self.commit(core, layers, &[], &[]).map(|()| true)
    }
}

impl Closed {
    /// Removes the history before `begin` from the ranges that this database still has to seal into volumes. The dropped share counts as
    /// already sealed, which lowers the free space that sealing requires. So dropping history lets the sealer handle a database that was
    /// too large for the disk.
    fn cut_before(&mut self, core: &OrderCore, begin: LogPosition) -> io::Result<()> {
        let kept: Vec<Span> = self.spans.iter().flat_map(|span| without(span.clone(), [FIRST..begin])).collect();
        if !kept.is_empty() && kept != self.spans {
            let (mut all, mut dropped) = (1, 0);
            let counted = self.spans.iter().try_for_each(|span| {
                Source::Database(self.items.clone()).each_page(span, |key, page| {
                    all += page.len() as u128;
                    dropped += if log_position_of(key)? < begin { page.len() as u128 } else { 0 };
                    core.refuse_if_closed()
                })
            });
            match counted {
                Ok(()) => self.sealed_bytes += u64::try_from(u128::from(self.bytes_to_seal()) * dropped / all).unwrap_or(0),
                Err(error) if is_damage(&error) => {}
                Err(error) => return Err(error),
            }
        }
        self.spans = kept;
        Ok(())
    }
}
