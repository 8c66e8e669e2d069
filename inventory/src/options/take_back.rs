//! The options with which an imported order is taken back.

use serde::{Deserialize, Serialize};

use super::{OrderOption, OrderOptions};
use crate::{KeyHash, MAX_PARTY, OrderLines, Seats};

/// Most events that removing the stock of one order may write. That is as many as its import can have written.
const MAX_STOCK_EVENTS: usize = 64;

/// What the import of an order has added, as a node has read it from history. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TakeBack {
    /// The order's [`Entered::import`](crate::Entered::import).
    pub import: KeyHash,
    /// The units that the order has brought to goods and sales, less those written off since. Each SKU appears once.
    pub units: OrderLines,
    /// The seats that the order has unblocked. Each map appears once, with ascending seats.
    pub seats: Seats,
}

impl TakeBack {
    pub(super) fn is_in_bounds(&self) -> bool {
        let Self { import: _, units, seats } = self;
        units.len() + 2 * seats.len() <= MAX_STOCK_EVENTS
            && units.iter().all(|line| line.units > 0)
            && units.is_sorted_by(|one, next| one.sku < next.sku)
            && seats.is_sorted_by(|one, next| one.map < next.map)
            && seats.iter().all(|it| it.seats.len() <= MAX_PARTY as usize && it.seats.is_sorted_by(|one, next| one < next))
    }
}

impl OrderOptions {
    /// See [`OrderOption::TakeBack`].
    pub fn take_back(&self) -> Option<&TakeBack> {
        self.iter().find_map(|option| if let OrderOption::TakeBack(back) = option { Some(&**back) } else { None })
    }
}
