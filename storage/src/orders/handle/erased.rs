//! Hides the texts of erased orders.
//!
//! An erasure changes no stored page, because sled would keep the old bytes anyway. Instead every page is *masked* when it is read: the
//! erased texts are removed from the decoded events. Only `check` sees a page as it is stored. Pages written after an erasure are masked
//! before they are stored, so that a scrubbed log stays clean.
//!
//! The index keys of references and of forgotten buyers contain hashes of erased texts, and stay until a scrub drops them. Until then they
//! lead to a masked order, which matches no query.

use std::io;
use std::sync::PoisonError;

use holdfast_inventory::{ErasedOrders, LogIndex, OrderRef};

use super::order_log::OrderLog;
use crate::disk::frame::is_damage;
use crate::limits::LIST_MAX;
use crate::orders::format::keys::{ALL_PAGES, SCRUBBED_KEY, meta_item};
use crate::orders::format::log_position::Missing;
use crate::orders::read::listing::{BuyerChain, Query};
use crate::planted::{self, Planted};

/// The orders of one buyer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BuyerOrders {
    /// The buyer's orders that are not erased, oldest first.
    pub orders: Vec<OrderRef>,
    /// The lost ranges of history that may have held further orders of the buyer, oldest first.
    pub lost: Vec<Missing>,
}

impl OrderLog {
    /// Hides the texts of the `erased` orders in all reads from now on, and drops the history before
    /// `erased.dropped_before()`. A set older than the current one changes nothing. The log does not store the set: pass it again after
    /// each opening.
    pub fn erase(&self, erased: &ErasedOrders) {
        // Drop history first. `erased` also hides the texts of dropped orders, so a reader could otherwise still find a dropped order and
        // mistake it for an erased one.
        let mut memtable = self.core().memtable();
        memtable.begin_at(erased.dropped_before());
        self.core().filled.notify_one();
        let mut known = self.core().erased.write().unwrap_or_else(PoisonError::into_inner);
        if known.version() < erased.version() {
            *known = erased.clone();
            memtable.note_irregular();
        }
    }

    /// Like [`erase`](Self::erase), with the erased set of a snapshot at `index`. A log without any page holds no erased text, so it is
    /// recorded as scrubbed up to `index`. Blocks.
    pub fn erase_as_of(&self, erased: &ErasedOrders, index: LogIndex) -> io::Result<()> {
        self.erase(erased);
        let core = self.core();
        let looks_empty =
            planted::is(Planted::PacksLookEmpty) && core.layers().open.engine.range(ALL_PAGES.0, ALL_PAGES.1).next().is_none();
        let has_no_page = || match self.mark_if_damaged(core.first_in(ALL_PAGES.0, ALL_PAGES.1)) {
            Err(error) if is_damage(&error) => Ok(false),
            first => first.map(|page| page.is_none()),
        };
        // A start must not wait for the journal of a crash.
        if !erased.is_empty() && (looks_empty || (core.layers().journals().next().is_none() && has_no_page()?)) {
            let mut memtable = core.memtable();
            let scrubbed = memtable.scrubbed.max(index);
            memtable.put(meta_item(SCRUBBED_KEY, &scrubbed));
            memtable.scrubbed = scrubbed;
            core.filled.notify_one();
        }
        Ok(())
    }

    /// Starts a background scrub that removes the texts of the `erased` orders from the files, unless they are already gone. `erased` must
    /// include all orders erased up to the entry `index`. Returns at once; the scrub is complete when
    /// [`scrubbed_index`](Self::scrubbed_index) reaches `index`. No scrub runs below level 12.
    pub fn request_scrub(&self, erased: &ErasedOrders, index: LogIndex) {
        self.erase(erased);
        let mut memtable = self.core().memtable();
        memtable.scrub_wanted = memtable.scrub_wanted.max(index);
    }

    /// The files of this log have no text of an order that was erased up to this entry.
    pub fn scrubbed_index(&self) -> LogIndex {
        self.core().memtable().scrubbed
    }

    /// All orders of a buyer. None if a missing range could hold one of them, unless that range is in `lost`. A lost range breaks the
    /// buyer's chain of orders, so all pages older than that range are scanned.
    pub fn orders_of(&self, chain: &BuyerChain, lost: &[Missing]) -> io::Result<Option<BuyerOrders>> {
        let mut query = Query { buyer: Some(chain.clone()), limit: LIST_MAX, lost: lost.to_vec(), ..Query::default() };
        let mut found = BuyerOrders::default();
        loop {
            let Some(page) = self.list(&query)? else { return Ok(None) };
            found.orders.extend(page.orders.iter().map(|stored| stored.order.at));
            // Each page of the list names all lost ranges after its oldest order, so the last page names them all.
            found.lost = page.lost;
            query.before = page.next;
            if query.before.is_none() {
                found.orders.reverse();
                return Ok(Some(found));
            }
        }
    }
}
