//! Reads the options of orders, such as a reference, a payment or seats, from history.
//!
//! The options of the order's own request are in the *annotation*: the event directly after the acceptance. Each later event with options
//! other than seats is indexed by an empty item, whose key holds the log positions of the order and of the event.

use std::collections::BTreeMap;
use std::io;

use holdfast_inventory::{OrderOptions, OrderRef};

use super::core::OrderCore;
use super::keys::page_key;
use super::log_position::{LogPosition, after};
use super::order_log::OrderLog;
use super::pages::Page;
use crate::limits::ANNOTATED_PAGES;

/// Looks up the options that are attached to events, and caches recently read pages.
pub struct Annotations {
    log: OrderLog,
    pages: BTreeMap<LogPosition, Page>,
}

impl OrderLog {
    /// Returns a reader for looking up the options that are attached to many events.
    pub fn annotations(&self) -> Annotations {
        Annotations { log: self.clone(), pages: BTreeMap::new() }
    }
}

impl Annotations {
    /// The options that an order got with the event at the log position `log_position`. They are stored in the event that follows it. None while a
    /// page that may hold them is missing.
    pub fn behind(&mut self, log_position: LogPosition) -> io::Result<Option<OrderOptions>> {
        let options = self.read(log_position);
        self.log.mark_if_damaged(options)
    }

    fn read(&mut self, log_position: LogPosition) -> io::Result<Option<OrderOptions>> {
        let core = self.log.core();
        if let Some((_, page)) = self.pages.range(..=log_position).next_back()
            && let Some(at) = page.number_of(log_position)
        {
            return core.options_behind(page, at);
        }
        let Some(page) = core.page_of(log_position)? else { return Ok(None) };
        let options = page.number_of(log_position).map_or(Ok(None), |at| core.options_behind(&page, at));
        if self.pages.len() == ANNOTATED_PAGES {
            self.pages.pop_first();
        }
        self.pages.insert(page.first, page);
        options
    }
}

impl OrderCore {
    /// The options that belong to event number `at` of `page`. They are stored in the following event, the annotation. That may be the
    /// first event of the next page; the result is none if that page is missing.
    pub(crate) fn options_behind(&self, page: &Page, at: usize) -> io::Result<Option<OrderOptions>> {
        if let Some(next) = page.events.get(at + 1) {
            return Ok(Some(next.kind.annotation()));
        }
        let next = after((page.first.0, page.events[at].position));
        // Check the missing ranges before reading. A fetched page is stored before its range stops being missing, so this order skips no
        // page.
        if self.memtable().missing.iter().any(|range| range.meets(next, after(next))) {
            return Ok(None);
        }
        let found = if next.0 == page.first.0 { self.first_in(&page_key(next), &page_key(after(next)))? } else { None };
        let found = found.map(|(key, value)| self.page(&key, &value)).transpose()?;
        Ok(Some(found.and_then(|page| page.events.first().map(|event| event.kind.annotation())).unwrap_or_default()))
    }
}

/// Whether the event at `log_position` is directly after the acceptance of `order`.
pub(crate) fn follows_acceptance(order: OrderRef, log_position: LogPosition) -> bool {
    after((order.index, order.position)) == log_position
}
