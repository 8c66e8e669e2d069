//! Fills in missing history. A node that installs a snapshot skips a range of entries, and later fetches their pages from peers in blocks.

use std::io;

use bytes::Bytes;
use holdfast_inventory::{ErasedOrders, LogIndex};
use serde::{Deserialize, Serialize};

use super::core::OrderCore;
use super::erased::masked_page;
use super::keys::page_key;
use super::log_position::{LogPosition, Missing, add_missing, after};
use super::memtable::Memtable;
use super::pages::{Puts, derive};
use crate::limits::MISSING_RANGES;

/// Consecutive pages of history that one peer sends to another. Each page has its own checksum.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PageBlock {
    /// The log position at which this block starts.
    pub from: LogPosition,
    /// The log position at which the next block starts; none if this block completes the requested range.
    pub next: Option<LogPosition>,
    /// Last entry of the requested range.
    pub through: LogIndex,
    /// The encoded pages, each with the log position of its first event.
    pub pages: Vec<(LogPosition, Bytes)>,
}

impl PageBlock {
    /// End of the block, exclusive.
    fn end(&self) -> LogPosition {
        self.next.unwrap_or((LogIndex(self.through.0.saturating_add(1)), 0))
    }

    /// The items to store for the block's pages from `begin` on, with erased texts removed. The status changes in these pages are stored
    /// even if the log already has newer ones: readers take the newest status, and an order's history needs all of them.
    fn puts(&self, begin: LogPosition, erased: &ErasedOrders) -> io::Result<Puts> {
        let (mut puts, mut from) = (Puts::default(), self.from);
        for (log_position, value) in &self.pages {
            if *log_position < from || *log_position >= self.end() {
                return Err(io::Error::new(io::ErrorKind::InvalidInput, "the block's pages are not in order"));
            }
            if *log_position >= begin {
                let (page, value) = masked_page(&page_key(*log_position), value, erased)?;
                puts.pages.push((page_key(page.first), value[..].into()));
                derive(page.first, page.stamp, &page.events, &mut puts);
            }
            from = after(*log_position);
        }
        Ok(puts)
    }
}

impl Memtable {
    /// Records a missing range between the last appended entry and `index`, if there is one.
    pub(crate) fn miss_before(&mut self, index: LogIndex) {
        let first = self.appended.map_or(0, |appended| appended.0 + 1);
        // There is no entry 0, so a log that begins with entry 1 misses nothing.
        if first >= index.0 || (self.appended.is_none() && index.0 == 1) {
            return;
        }
        self.missing_is_new = true;
        let through = LogIndex(index.0 - 1);
        let is_full = self.missing.len() >= MISSING_RANGES;
        match self.missing.last_mut() {
            Some(last) if is_full || last.through.0 + 1 == first => last.through = through,
            _ => self.missing.push(Missing { from: (LogIndex(first), 0), through }),
        }
        self.trim_missing();
    }

    /// Adds ranges that a damaged layer has lost to the missing ranges in memory. The caller has already
    /// [recorded](super::packer::Packer::lose) them on disk.
    pub(crate) fn lose(&mut self, lost: &[Missing]) {
        for range in lost {
            add_missing(&mut self.missing, *range);
        }
        self.trim_missing();
    }

    /// Splits a missing range in two before entry `at`. Returns false if `at` is outside the range, or the number of ranges is at its
    /// limit.
    pub(crate) fn divide(&mut self, range: Missing, at: LogIndex) -> bool {
        let is_within = range.from < (at, 0) && at <= range.through;
        let Some(log_position) = self.missing.iter().position(|known| *known == range) else { return false };
        if !is_within || self.missing.len() >= MISSING_RANGES {
            return false;
        }
        self.missing_is_new = true;
        self.missing[log_position].through = LogIndex(at.0 - 1);
        self.missing.insert(log_position + 1, Missing { from: (at, 0), through: range.through });
        true
    }

    /// Records that `from..end` was fetched: the missing range that started at `from` now starts at `end`.
    fn found(&mut self, from: LogPosition, end: LogPosition) {
        self.missing_is_new = true;
        for range in self.missing.iter_mut().filter(|range| range.from == from) {
            range.from = end;
        }
        self.missing.retain(|range| range.from.0 <= range.through);
    }
}

impl OrderCore {
    pub(crate) fn pages(
        &self,
        from: LogPosition,
        through: LogIndex,
        max_bytes: usize,
        erased: &ErasedOrders,
    ) -> io::Result<Option<PageBlock>> {
        if self.memtable().appended < Some(through) {
            return Ok(None);
        }
        let mut pages = Vec::new();
        let end = (LogIndex(through.0.saturating_add(1)), 0);
        let reached = self.walk(from, max_bytes, end, erased, |page, value| pages.push((page.first, Bytes::copy_from_slice(value))))?;
        Ok(reached.map(|reached| PageBlock { from, next: (reached < end).then_some(reached), through, pages }))
    }

    pub(crate) fn install(&self, block: &PageBlock) -> io::Result<()> {
        let (mut memtable, from) = loop {
            // The block may contain history that this node has dropped, because the peer may not have applied the drop yet.
            let (erased, from) = (self.erased(), block.from.max(self.begin()));
            if block.from < from && block.end() <= from {
                return Ok(());
            }
            let fits = |range: &Missing| range.from == from && block.end() > from && block.end().0.0 <= range.through.0.saturating_add(1);
            if !self.memtable().missing.iter().any(fits) {
                return Err(io::Error::new(io::ErrorKind::InvalidInput, "the block does not continue a missing range"));
            }
            let mut puts = block.puts(from, &erased)?;
            let keys = puts.take_keys();
            let mut memtable = self.wait_for_room()?;
            // If an erasure arrived meanwhile, loop and remove the erased texts from the block again. The scrub for that erasure may
            // already have started, and would miss these pages.
            if self.erased().version() == erased.version() && memtable.begin <= from.0 {
                memtable.put_all(puts, keys);
                break (memtable, from);
            }
        };
        // Shrink the missing range under the same lock, so that a database that the sealer closes has all pages of the block or none.
        memtable.found(from, block.end());
        drop(memtable);
        self.filled.notify_one();
        Ok(())
    }
}
