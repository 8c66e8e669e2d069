//! What is collected while one log entry is applied: its events, and the SKUs that it *touches* (changes).

use super::Sku;
use super::prefetch::prefetch_ahead;
use crate::planted::planted;
use crate::{Event, EventKind, LogIndex, MAX_CHANGES, OrderOption, OrderOptions, OrderRef, Seats, SkuId, Stamp};

/// Collects the events and the changed (*touched*) SKUs while an entry is applied.
pub(super) struct EntryContext {
    /// Index of the entry.
    pub(super) index: LogIndex,
    /// The cluster time at which this entry is applied: its stamp, or the previous cluster time if that is later.
    pub(super) clock: Stamp,
    pub(super) events: Vec<Event>,
    pub(super) touched: Vec<Touched>,
    /// How many bitmap words of seat maps this entry has scanned in its searches for seats.
    pub(super) scanned: usize,
    /// How many requests of this entry so far were [changes](OrderOptions::is_change): requests that replace an order, take house seats or
    /// keep returned units off sale.
    pub(super) changes: usize,
    /// Whether a catch-up repeats the entry's command.
    pub(super) is_repeated: bool,
}

/// A SKU that this entry changed.
pub(super) struct Touched {
    pub(super) sku: SkuId,
    /// Units in pool and slices before the entry. None if this entry created the SKU.
    pub(super) available_before: Option<u64>,
}

impl EntryContext {
    pub(super) fn new(index: LogIndex, clock: Stamp) -> Self {
        Self { index, clock, events: Vec::new(), touched: Vec::new(), scanned: 0, changes: 0, is_repeated: false }
    }

    /// Marks a SKU as touched by this entry. Call it before changing the SKU, because it records the units that were available before.
    #[inline]
    pub(super) fn touch<'a>(&mut self, sku: &'a mut Sku) -> &'a mut Sku {
        if sku.changed_at != self.index {
            sku.changed_at = self.index;
            self.touched.push(Touched { sku: sku.id, available_before: Some(sku.available()) });
        }
        sku
    }

    /// Counts one more *change*: a request that replaces an order, takes house seats or keeps returned units off sale. Returns false if the
    /// entry now has more than `MAX_CHANGES` of them. No Desk proposes such a batch.
    pub(super) fn has_room_for_change(&mut self) -> bool {
        self.changes += 1;
        planted!(EventsUnbounded => return true);
        self.changes <= MAX_CHANGES
    }

    /// The position that the next event will have among the events of this entry.
    ///
    /// # Panics
    /// If the position exceeds 65,535. The limits on requests and on swept records keep an entry far below that.
    #[allow(clippy::expect_used)]
    pub(super) fn next_position(&self) -> u16 {
        u16::try_from(self.events.len()).expect("the bounds of an entry keep its events below 65,536")
    }

    #[inline]
    pub(super) fn record(&mut self, kind: EventKind) {
        planted!(ForgetActs if matches!(kind, EventKind::Acted(_)) && self.index.0.is_multiple_of(3) => return);
        let position = self.next_position();
        if let Some(last) = self.events.last() {
            prefetch_ahead(&last.position, size_of::<Event>());
        }
        self.events.push(Event { position, kind });
    }

    /// Records an *annotation* of the last event: a further event with those `options` of the request that the order's history keeps.
    pub(super) fn annotate(&mut self, order: OrderRef, options: &OrderOptions) {
        self.annotate_with(order, options.kept_of_request());
    }

    /// Records with the last event, which is about `order`, that a catch-up has made its request.
    pub(super) fn annotate_repeated(&mut self, order: OrderRef, options: &OrderOptions) {
        self.annotate_with(order, options.iter().filter(|option| matches!(option, OrderOption::Repeats(_))));
    }

    /// Records an `Annotated` event with the `kept` options, which describes the order of the last event. Does nothing if `kept` is empty.
    #[inline]
    pub(super) fn annotate_with<'a>(&mut self, order: OrderRef, kept: impl Iterator<Item = &'a OrderOption> + Clone) {
        match self.events.last_mut().map(|last| &mut last.kind) {
            _ if kept.clone().next().is_none() => {}
            // The last event is already an annotation, with the order's seats. An event has only one annotation, so add the options to it.
            Some(EventKind::Annotated { options, .. }) => options.extend(kept.cloned()),
            _ => self.record(EventKind::annotated_with(order, kept)),
        }
    }

    /// Records an `Annotated` event with the seats of `order`, if it has any. The last event must be about that order.
    #[inline]
    pub(super) fn annotate_seats(&mut self, order: OrderRef, seats: Option<Seats>) {
        if let Some(seats) = seats {
            self.record(EventKind::Annotated { order, options: OrderOption::Seats(seats).into() });
        }
    }

    /// Records an optional event, such as "sold out". If the entry already has the maximum of 65,536 events, every node drops the event.
    pub(super) fn notice(&mut self, kind: EventKind) {
        if u16::try_from(self.events.len()).is_ok() {
            self.record(kind);
        }
    }
}
