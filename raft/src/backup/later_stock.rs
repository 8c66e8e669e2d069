//! The changes of stock that belong to the orders after a restore's point. Repeating those orders would not repeat them.

use std::collections::BTreeMap;

use holdfast_inventory::{Applied, EventKind, IMPORTED_UNITS, LogIndex, OrderRef, Seat, SkuId, Stamp, Status};

/// Both kinds, by SKU. Operators' own adjustments are left out: one of them may be the mistake.
#[derive(Debug, Default)]
pub struct LaterStock {
    /// What imported orders have brought.
    pub added: BTreeMap<SkuId, StockSum>,
    /// What was returned and kept off sale.
    pub written_off: BTreeMap<SkuId, StockSum>,
    /// The first entry after the point.
    first: Option<LogIndex>,
}

/// The changes of one kind to one SKU.
#[derive(Debug)]
pub struct StockSum {
    /// The time of the first one.
    pub since: Stamp,
    /// Their units.
    pub units: u64,
    /// The seats that a write-off has blocked.
    pub seats: Vec<Seat>,
}

impl LaterStock {
    /// Whether the order was accepted up to the point.
    fn is_kept(&self, order: OrderRef) -> bool {
        Some(order.index) < self.first
    }

    /// Takes the events of the next entry after the point.
    pub(super) fn take(&mut self, Applied { index, stamp, events, .. }: &Applied) {
        // An operator's adjustment has an entry of its own, which returns nothing.
        let mut has_returned = false;
        self.first.get_or_insert(*index);
        let new = || StockSum { since: *stamp, units: 0, seats: Vec::new() };
        for event in events {
            match &event.kind {
                EventKind::Changed { status: Status::Cancelled, .. } | EventKind::Reduced { .. } => has_returned = true,
                // The take-back of a kept order is repeated, and then removes its units itself.
                EventKind::Annotated { order, options } | EventKind::Amended { order, options, .. } if options.is_taken_back() => {
                    has_returned = !self.is_kept(*order);
                }
                EventKind::Adjusted { sku, delta: delta @ 1.., reason, .. } if &**reason == IMPORTED_UNITS => {
                    self.added.entry(*sku).or_insert_with(new).units += delta.unsigned_abs();
                }
                EventKind::Adjusted { sku, delta: delta @ ..=-1, .. } if has_returned => {
                    self.written_off.entry(*sku).or_insert_with(new).units += delta.unsigned_abs();
                }
                EventKind::Blocked { sku, seats, blocked: true } if has_returned => {
                    self.written_off.entry(*sku).or_insert_with(new).seats.extend(seats);
                }
                _ => {}
            }
        }
    }
}
