//! The changes of stock that belong to the orders after a restore's point. Repeating those orders would not repeat them.

use std::collections::BTreeMap;

use holdfast_inventory::history::{Ending, StockMove};
use holdfast_inventory::{Applied, EventKind, LogIndex, OrderRef, Seat, SkuId, Stamp};

/// Both kinds, by SKU. Operators' own adjustments are left out: one of them may be the mistake.
#[derive(Debug, Default)]
pub(super) struct LaterStock {
    /// What imported orders have brought.
    pub(super) added: BTreeMap<SkuId, StockSum>,
    /// What was returned and kept off sale.
    pub(super) written_off: BTreeMap<SkuId, StockSum>,
    /// The first entry after the point.
    first: Option<LogIndex>,
}

/// The changes of one kind to one SKU.
#[derive(Debug)]
pub(super) struct StockSum {
    /// The time of the first one.
    pub(super) since: Stamp,
    /// Their units.
    pub(super) units: u64,
    /// The seats that a write-off has blocked.
    pub(super) seats: Vec<Seat>,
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
        for (at, event) in events.iter().enumerate() {
            match Ending::in_entry(events, at) {
                Some((_, Ending::Cancelled | Ending::Replaced(_))) => has_returned = true,
                // The take-back of a kept order is repeated, and then removes its units itself.
                Some((order, Ending::TakenBack)) => has_returned = !self.is_kept(order),
                Some((_, Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_))) | None => {}
            }
            match &event.kind {
                EventKind::Reduced { .. } => has_returned = true,
                EventKind::Adjusted { sku, delta, reason, reference, .. } => {
                    let sums = match StockMove::of(*delta, reason, reference.as_deref()) {
                        StockMove::Import | StockMove::AdjustmentLikeImport => (*delta > 0).then_some(&mut self.added),
                        StockMove::WriteOff | StockMove::TakeBack => has_returned.then_some(&mut self.written_off),
                        StockMove::HouseSale | StockMove::Removal | StockMove::Adjustment => None,
                    };
                    if let Some(sums) = sums {
                        sums.entry(*sku).or_insert_with(new).units += delta.unsigned_abs();
                    }
                }
                EventKind::Blocked { sku, seats, blocked: true } if has_returned => {
                    self.written_off.entry(*sku).or_insert_with(new).seats.extend(seats);
                }
                _ => {}
            }
        }
    }
}
