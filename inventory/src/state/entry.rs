//! The events of an entry, and the SKUs that it touches.

use super::prefetch::prefetch_ahead;
use super::{BatchHashes, Sku};
use crate::planted::{self, Planted};
use crate::{Event, EventKind, LogIndex, MAX_CHANGES, OrderOption, OrderOptions, OrderRef, Seats, SkuId, Stamp};

/// Collects events and touched SKUs while an entry is applied.
pub(super) struct EntryContext {
    /// Index of the entry.
    pub(super) index: LogIndex,
    /// The cluster clock after this entry's stamp.
    pub(super) clock: Stamp,
    pub(super) events: Vec<Event>,
    pub(super) touched: Vec<Touched>,
    /// How many bitmap words of seat maps this entry has scanned in its searches for seats.
    pub(super) scanned: usize,
    /// How many requests of this entry were [changes](OrderOptions::is_change) so far.
    pub(super) changes: usize,
    /// The hashes of the entry's batch, if they were precomputed.
    pub(super) hashed: Option<BatchHashes>,
}

/// A SKU that this entry changed.
pub(super) struct Touched {
    pub(super) sku: SkuId,
    /// Units in pool and slices before the entry. None if this entry created the SKU.
    pub(super) available_before: Option<u64>,
}

impl EntryContext {
    pub(super) fn new(index: LogIndex, clock: Stamp) -> Self {
        Self { index, clock, events: Vec::new(), touched: Vec::new(), scanned: 0, changes: 0, hashed: None }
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

    /// Counts one more change request. Returns false if the entry now exceeds `MAX_CHANGES`, which no Desk's batch does.
    pub(super) fn has_room_for_change(&mut self) -> bool {
        self.changes += 1;
        self.changes <= MAX_CHANGES || planted::is(Planted::EventsUnbounded)
    }

    /// Position of the next event.
    ///
    /// # Panics
    /// If the position exceeds 65,535. The limits on requests and on swept records keep an entry far below that.
    #[allow(clippy::expect_used)]
    pub(super) fn next_position(&self) -> u16 {
        u16::try_from(self.events.len()).expect("the bounds of an entry keep its events below 65,536")
    }

    #[inline]
    pub(super) fn record(&mut self, kind: EventKind) {
        if matches!(kind, EventKind::Acted(_)) && planted::is(Planted::ForgetActs) && self.index.0.is_multiple_of(3) {
            return;
        }
        let position = self.next_position();
        if let Some(last) = self.events.last() {
            prefetch_ahead(&last.position, size_of::<Event>());
        }
        self.events.push(Event { position, kind });
    }

    /// Annotates the last event with those options of its request that the order's history keeps.
    pub(super) fn annotate(&mut self, order: OrderRef, options: &OrderOptions) {
        self.annotate_with(order, options.kept_of_request());
    }

    /// Records the `kept` options as an annotation after the last event. Does nothing if there are none.
    #[inline]
    pub(super) fn annotate_with<'a>(&mut self, order: OrderRef, kept: impl Iterator<Item = &'a OrderOption> + Clone) {
        match self.events.last_mut().map(|last| &mut last.kind) {
            _ if kept.clone().next().is_none() => {}
            // The order's seats were just annotated. An event has only one annotation, so extend that one.
            Some(EventKind::Annotated { options, .. }) => options.extend(kept.cloned()),
            _ => self.record(EventKind::annotated_with(order, kept)),
        }
    }

    /// Records the seats of the order of the last event, if it has any.
    #[inline]
    pub(super) fn annotate_seats(&mut self, order: OrderRef, seats: Option<Seats>) {
        if let Some(seats) = seats {
            self.record(EventKind::Annotated { order, options: OrderOption::Seats(seats).into() });
        }
    }

    /// Records an optional event, such as "sold out". If the entry has no event position left, every node drops the event.
    pub(super) fn notice(&mut self, kind: EventKind) {
        if u16::try_from(self.events.len()).is_ok() {
            self.record(kind);
        }
    }
}
