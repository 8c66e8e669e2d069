//! The events of an entry, and the SKUs that it touches.

use super::write_ahead::write_ahead;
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
    /// Words of maps that it has scanned.
    pub(super) scanned: usize,
    /// Requests that it has judged as [changes](OrderOptions::is_change).
    pub(super) changes: usize,
    /// The hashes of its batch, if they were computed ahead.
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

    /// Marks a SKU as touched, before it changes.
    #[inline]
    pub(super) fn touch<'a>(&mut self, sku: &'a mut Sku) -> &'a mut Sku {
        if sku.changed_at != self.index {
            sku.changed_at = self.index;
            self.touched.push(Touched { sku: sku.id, available_before: Some(sku.available()) });
        }
        sku
    }

    /// Counts a change. False above the bound, which no Desk exceeds.
    pub(super) fn has_room_for_change(&mut self) -> bool {
        self.changes += 1;
        self.changes <= MAX_CHANGES || planted::is(Planted::EventsUnbounded)
    }

    /// Position of the next event.
    ///
    /// # Panics
    /// Above 65,535. The bounds on requests and swept records keep an entry far below.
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
            write_ahead(&last.position, size_of::<Event>());
        }
        self.events.push(Event { position, kind });
    }

    /// Records what an order keeps of the options of the request that caused the last event.
    pub(super) fn annotate(&mut self, order: OrderRef, options: &OrderOptions) {
        self.annotate_with(order, options.kept_of_request());
    }

    /// Records these options behind the last event.
    #[inline]
    pub(super) fn annotate_with<'a>(&mut self, order: OrderRef, kept: impl Iterator<Item = &'a OrderOption> + Clone) {
        match self.events.last_mut().map(|last| &mut last.kind) {
            _ if kept.clone().next().is_none() => {}
            // The order's seats: an event has one annotation.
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

    /// Records an event that history can do without: it is left out, on every node alike, if the entry has no position left.
    pub(super) fn notice(&mut self, kind: EventKind) {
        if u16::try_from(self.events.len()).is_ok() {
            self.record(kind);
        }
    }
}
