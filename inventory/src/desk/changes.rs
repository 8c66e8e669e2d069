//! Replacements, orders for house seats, and cancels that keep units off sale.
//!
//! The mirror knows neither the old order nor the blocked seats, so the Desk never refuses these early. Like a late confirm, a change claims
//! no units until `apply` has found them in other slices. Then it waits for a refill of what it adds.

use crate::desk::Records;
use crate::desk::sales::scan_words;
use crate::{Line, Lines, Request};

/// What a Desk notes of such a request when it arrives.
#[derive(Default)]
pub(super) struct Change {
    /// The units beyond those of the old order.
    pub(super) added: Lines,
    /// The words of the maps that it searches.
    pub(super) scan_words: usize,
}

impl Change {
    /// None for other requests.
    #[inline]
    pub(super) fn of(request: &Request<'_>, records: &impl Records) -> Option<Box<Self>> {
        let options = Some(request.options()).filter(|options| options.is_change())?;
        let Request::Order(order) = request.bare() else { return Some(Box::default()) };
        let old = |sku| options.former().and_then(|former| former.lines.iter().find(|line| line.sku == sku)).map_or(0, |line| line.units);
        let added = order.lines.iter().map(|line| Line { units: line.units.saturating_sub(old(line.sku)), ..*line });
        let scan_words = scan_words(&records.state().with_implied(&order.lines), request, records);
        Some(Box::new(Self { added: added.filter(|line| line.units > 0).collect(), scan_words }))
    }
}
