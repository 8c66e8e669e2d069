//! The Desk's handling of *changes*: replacements of orders, orders for blocked (house) seats, orders that staff enter, and cancels that
//! keep units off sale.
//!
//! The Desk's cached views contain neither the old order nor the blocked seats, so the Desk never refuses these requests early. Like a
//! confirm of an expired hold, a change reserves no units until `apply` reports that they are in other nodes' slices. The request then
//! waits for a refill of the units that it adds.

use crate::desk::Records;
use crate::desk::sales::scan_words;
use crate::{OrderLine, OrderLines, Request};

/// What the Desk computes on arrival for a replacement, an order for house seats, or a cancel that keeps units off sale.
#[derive(Default)]
pub(super) struct Change {
    /// The units that the new order needs in addition to those of the order that it replaces.
    pub(super) added: OrderLines,
    /// The cost of the request's seat search, in 64-bit words of seat maps.
    pub(super) scan_words: usize,
}

impl Change {
    /// Returns `None` unless the request replaces an order, takes house seats or keeps units off sale.
    #[inline]
    pub(super) fn of(request: &Request<'_>, records: &impl Records) -> Option<Box<Self>> {
        let options = Some(request.options()).filter(|options| options.is_change())?;
        let Request::Order(order) = request.bare() else { return Some(Box::default()) };
        let old = |sku| options.former().and_then(|former| former.lines.iter().find(|line| line.sku == sku)).map_or(0, |line| line.units);
        let added = order.lines.iter().map(|line| OrderLine { units: line.units.saturating_sub(old(line.sku)), ..*line });
        let scan_words = scan_words(&records.state().with_implied(&order.lines), request, records);
        Some(Box::new(Self { added: added.filter(|line| line.units > 0).collect(), scan_words }))
    }
}
