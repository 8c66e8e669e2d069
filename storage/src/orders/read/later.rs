//! Finds the events that changed an order after its acceptance: partial returns, and added options.
//!
//! The database indexes each such event by an empty item, whose key holds the log positions of the order and of the event. So the events
//! are found without scanning later history.

use std::io;

use holdfast_inventory::{EventKind, OrderRef, Stamp};

use crate::disk::frame::damaged;
use crate::orders::format::keys::{Later, later_in, later_range, page_key};
use crate::orders::format::log_position::{LogPosition, after};
use crate::orders::format::masking::mask_all;
use crate::orders::format::pages::Page;
use crate::orders::format::statuses::group_of;
use crate::orders::shared::core::OrderCore;

/// Looks up either the partial returns of orders or the options that were added to them later. The events of a whole group of neighbouring
/// orders are read at the first look-up and cached, which suits callers that walk through history in order.
pub(crate) struct LaterReader {
    kind: Later,
    /// The cache for one group of neighbouring orders: the group's first order, and sorted pairs of an order and the log position of an
    /// event about it.
    group: Option<(OrderRef, Vec<(OrderRef, LogPosition)>)>,
}

impl LaterReader {
    pub(crate) fn new(kind: Later) -> Self {
        Self { kind, group: None }
    }

    /// The log positions of an order's events up to `until`, ascending.
    pub(crate) fn log_positions(
        &mut self,
        core: &OrderCore,
        order: OrderRef,
        until: LogPosition,
    ) -> io::Result<impl Iterator<Item = LogPosition>> {
        let group = group_of(order);
        let events = match self.group.take() {
            Some((of, events)) if of == group => events,
            _ => core.later_events(self.kind, group)?,
        };
        let (_, events) = self.group.insert((group, events));
        Ok(events.iter().filter(move |(of, at)| *of == order && *at <= until).map(|(_, at)| *at))
    }
}

impl OrderCore {
    /// Finds the partial returns or the added options, as `kind` says, of the neighbouring orders that begin at `group`. Reads the memtable
    /// first, because the writer removes an item from the memtable only after the database has it.
    fn later_events(&self, kind: Later, group: OrderRef) -> io::Result<Vec<(OrderRef, LogPosition)>> {
        let (from, to) = later_range(kind, group);
        let mut events = Vec::new();
        for key in self.memtable().keys_in(&from, &to) {
            events.push(later_in(&key)?);
        }
        self.layers().each_in(&from, &to, |key, _| later_in(key).map(|event| events.push(event)))?;
        events.sort_unstable();
        events.dedup();
        Ok(events)
    }

    /// Reads the event that an index key points to, and returns what `take` extracts from it, with the event's timestamp. If the event is
    /// absent or `take` returns none, history is damaged.
    pub(crate) fn event_at<T>(&self, at: LogPosition, take: impl FnOnce(EventKind) -> Option<T>) -> io::Result<(T, Stamp)> {
        let misplaced = || damaged("a partial return, an option of an order or an act is not where its key says");
        let (key, value) = self.last_in(&page_key((at.0, 0)), &page_key(after(at)))?.ok_or_else(misplaced)?;
        let (mut event, stamp) = Page::read_raw_event(&key, &value, at.1)?.ok_or_else(misplaced)?;
        mask_all(std::slice::from_mut(&mut event), &self.erased());
        Ok((take(event.kind).ok_or_else(misplaced)?, stamp))
    }
}
