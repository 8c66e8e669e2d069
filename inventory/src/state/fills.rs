//! The sizes of all tables, those of the features too, and the usage of the ones that `apply` limits. `apply` reads the same numbers, so
//! warnings and refusals always agree.

use super::Inventory;
use super::limits::{MAX_ADJUSTMENTS, MAX_PARTS, MAX_PARTS_BY_TOKENS};
use crate::members::MAX_EVER;
use crate::{Level, MAX_LINES, MAX_PLACES};

/// The usage of one bounded table. `used` can exceed `limit` if an operator has lowered the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fill {
    /// How much of the table is in use: a number of records or of bytes, depending on the table.
    pub used: u64,
    /// The capacity, in the same unit as `used`.
    pub limit: u64,
}

/// The usage of every table of the state that fills up over time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fills {
    /// Remembered orders.
    pub orders: Fill,
    /// SKUs, including removed and retired ones.
    pub skus: Fill,
    /// Bytes used by seating plans.
    pub plans: Fill,
    /// Bytes used by seat maps.
    pub maps: Fill,
    /// Waiting lines that have not ended.
    pub lines: Fill,
    /// Places in all waiting lines together.
    pub places: Fill,
    /// Remembered adjustments.
    pub adjustments: Fill,
    /// Remembered partial returns.
    pub parts: Fill,
    /// Remembered partial returns, measured against the lower limit that applies to requests with a buyer's token.
    pub parts_by_tokens: Fill,
    /// Orders whose buyer was erased. The state keeps their ids.
    pub erased: Fill,
    /// Member records, including those of removed members.
    pub member_records: Fill,
    /// Ids of imported orders.
    pub imports: Fill,
}

/// How many records of each kind the state holds, for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Gauges {
    /// SKUs, without removed ones.
    pub skus: u64,
    /// Remembered idempotency keys of orders.
    pub keys: u64,
    /// Remembered orders, whether held or finished.
    pub orders: u64,
    /// Orders that are held, including those past their deadline that the state has not expired yet.
    pub held_orders: u64,
    /// Remembered orders whose idempotency key is forgotten. [`crate::Params::max_orders`] limits the sum of this number and `keys`.
    pub keyless_orders: u64,
    /// Buyers that the state remembers.
    pub buyers: u64,
    /// Adjustments whose idempotency key is remembered.
    pub adjustments: u64,
    /// Partial returns whose idempotency key is remembered.
    pub part_keys: u64,
    /// Sessions that may currently propose orders.
    pub open_sessions: u64,
    /// Waiting lines, including those that have ended.
    pub lines: u64,
    /// Places in all lines, whatever their status.
    pub places: u64,
    /// Seating plans.
    pub plans: u64,
    /// Seat maps: one for each live SKU that has a seating plan.
    pub maps: u64,
}

impl Fill {
    /// Whether the table has reached its limit.
    pub fn is_full(self) -> bool {
        self.used >= self.limit
    }
}

impl Inventory {
    /// Returns the usage of every bounded table. Iterates over all waiting lines.
    pub fn fills(&self) -> Fills {
        let (more, parts) = (self.more_params, self.ledger.parts().len() as u64);
        Fills {
            orders: self.fill_of_orders(),
            skus: Fill { used: self.skus.numbers().into(), limit: self.params().max_skus.into() },
            plans: Fill { used: self.maps.plans_bytes(), limit: more.max_plans_bytes },
            maps: Fill { used: self.maps.bits_bytes(), limit: more.max_maps_bytes },
            lines: Fill { used: self.lines.count_running() as u64, limit: MAX_LINES as u64 },
            places: self.fill_of_places(),
            adjustments: self.fill_of_adjustments(),
            parts: Fill { used: parts, limit: MAX_PARTS as u64 },
            parts_by_tokens: Fill { used: parts, limit: MAX_PARTS_BY_TOKENS as u64 },
            erased: Fill { used: self.erased.len() as u64, limit: more.max_erased_orders },
            member_records: Fill { used: self.member_records.iter().count() as u64, limit: MAX_EVER.into() },
            imports: self.fill_of_imports(),
        }
    }

    /// The number of places in all waiting lines together, and its limit. The same as [`Fills::places`].
    pub fn fill_of_places(&self) -> Fill {
        Fill { used: self.lines.places(), limit: MAX_PLACES.into() }
    }

    #[inline]
    pub(super) fn fill_of_orders(&self) -> Fill {
        Fill { used: self.ledger.keys().len() as u64 + self.ledger.keyless(), limit: self.params().max_orders }
    }

    pub(super) fn fill_of_adjustments(&self) -> Fill {
        let limit = if self.level >= Level::ADJUSTMENTS_HAVE_OWN_LIMIT { MAX_ADJUSTMENTS } else { self.params().max_skus };
        Fill { used: self.adjustments.len() as u64, limit: limit.into() }
    }

    /// Counts the records of each kind, for metrics.
    pub fn gauges(&self) -> Gauges {
        let (plans, maps) = self.maps.counts();
        Gauges {
            skus: self.skus.len() as u64,
            keys: self.ledger.keys().len() as u64,
            orders: self.ledger.orders().len() as u64,
            held_orders: self.ledger.held().len() as u64,
            keyless_orders: self.ledger.keyless(),
            buyers: self.ledger.buyers().len() as u64,
            adjustments: self.adjustments.len() as u64,
            part_keys: self.ledger.parts().len() as u64,
            open_sessions: self.sessions.iter().filter(|session| session.open).count() as u64,
            lines: self.lines.len() as u64,
            places: self.lines.places(),
            plans,
            maps,
        }
    }
}
