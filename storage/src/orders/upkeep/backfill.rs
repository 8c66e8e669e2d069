//! Fills in missing history. A node that installs a snapshot skips a range of entries, and later fetches their pages from peers in blocks.
//! Blocks also come from a backup, and from files that were set aside.

use std::io;

use bytes::Bytes;
use holdfast_inventory::{ErasedOrders, Event, LogIndex, Stamp};
use serde::{Deserialize, Serialize};

use crate::limits::ORDER_USUAL_BYTES;
use crate::orders::format::keys::{log_position_of, page_key};
use crate::orders::format::log_position::{LogPosition, Missing, after};
use crate::orders::format::masking::masked_page;
use crate::orders::format::pages::{Puts, derive, puts_of};
use crate::orders::shared::core::OrderCore;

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
    /// A block without entries, which begins with the entry `index`.
    pub fn before(index: LogIndex) -> Self {
        Self { from: (index, 0), next: Some((index, 0)), through: index, pages: Vec::new() }
    }

    /// Adds the next entry.
    pub fn push(&mut self, index: LogIndex, stamp: Stamp, events: &[Event]) -> io::Result<()> {
        for (key, value) in puts_of(index, stamp, events).pages {
            self.pages.push((log_position_of(&key)?, Bytes::copy_from_slice(&value)));
        }
        (self.next, self.through) = (None, index);
        Ok(())
    }

    /// The part that can go into `gap`. It begins within an entry only where both the gap and a page do, because another node may have
    /// split that entry into other pages.
    fn part_for(&self, gap: Missing) -> Option<Self> {
        let (start, end) = (self.from.max(gap.from), self.end().min(gap.end()));
        let is_aligned = start.1 == 0 || (start == gap.from && self.pages.iter().any(|(first, _)| *first == start));
        let from = if is_aligned { start } else { after((start.0, u16::MAX)) };
        let pages = self.pages.iter().filter(|(first, _)| (from..end).contains(first)).cloned().collect();
        (from < end).then_some(Self { from, next: Some(end), through: gap.through, pages })
    }

    /// End of the block, exclusive.
    pub fn end(&self) -> LogPosition {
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

    /// Installs all parts of `block` that are missing. Returns whether there was one.
    pub(crate) fn fill(&self, block: &PageBlock) -> io::Result<bool> {
        block.puts(block.from, &ErasedOrders::default())?;
        let (gaps, mut is_used) = (self.memtable().missing.clone(), false);
        for (gap, part) in gaps.into_iter().filter_map(|gap| Some((gap, block.part_for(gap)?))) {
            self.refuse_without_room(part.pages.iter().map(|(_, page)| page.len() as u64).sum())?;
            self.memtable().divide(gap, part.from.0);
            match self.install(&part) {
                // A peer was faster, or the list of gaps is full.
                Err(error) if error.kind() == io::ErrorKind::InvalidInput => {}
                installed => is_used = installed.map(|()| true)?,
            }
        }
        Ok(is_used)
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
            // Stay well below the backlog at which the node admits fewer orders.
            let mut memtable = self.wait_for_room(ORDER_USUAL_BYTES / 2)?;
            // If an erasure arrived meanwhile, loop and remove the erased texts from the block again. The scrub for that erasure may
            // already have started, and would miss these pages.
            if self.erased().version() == erased.version() && memtable.begin <= from.0 && memtable.missing.iter().any(fits) {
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
