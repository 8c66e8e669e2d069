//! Later events that change what an order has: partial returns, and options.
//!
//! The database has an empty item for each, under the order's place and that of the event. So they are found without reading later history.

use std::io;

use holdfast_inventory::{EventKind, OrderRef, Stamp};

use super::core::OrderCore;
use super::keys::{Later, later_in, later_range};
use super::place::Place;
use super::statuses::group_of;
use crate::disk::frame::damaged;

/// Looks up the later events of one kind for orders in the order of history: those of a group are found together, at the first look-up.
pub(crate) struct LaterReader {
    kind: Later,
    /// The first order of the group, and the places of the events with their orders, ascending.
    group: Option<(OrderRef, Vec<(OrderRef, Place)>)>,
}

impl LaterReader {
    pub(crate) fn new(kind: Later) -> Self {
        Self { kind, group: None }
    }

    /// The places of an order's events up to `until`, ascending.
    pub(crate) fn places(&mut self, core: &OrderCore, order: OrderRef, until: Place) -> io::Result<impl Iterator<Item = Place>> {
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
    /// Reads memory first: the writer drops an item from memory only when the database has it.
    fn later_events(&self, kind: Later, group: OrderRef) -> io::Result<Vec<(OrderRef, Place)>> {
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

    /// What `take` finds in the event to which a key leads, and the stamp of that event.
    pub(crate) fn event_at<T>(&self, at: Place, take: impl FnOnce(EventKind) -> Option<T>) -> io::Result<(T, Stamp)> {
        let misplaced = || damaged("a partial return, an option of an order or an act is not where its key says");
        let page = self.page_of(at)?.ok_or_else(misplaced)?;
        let event = page.events.into_iter().find(|event| event.position == at.1);
        Ok((event.and_then(|event| take(event.kind)).ok_or_else(misplaced)?, page.stamp))
    }
}
