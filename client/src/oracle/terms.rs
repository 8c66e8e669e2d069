//! The settings (terms) of a SKU, against which the oracle checks a test run.

use super::names::Name;

/// The settings of a SKU that the oracle needs. They do not change during a test run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Terms {
    /// The name of the SKU.
    pub sku: Name,
    /// Its initial stock.
    pub stock: u64,
    /// Most units for one buyer.
    pub per_buyer_limit: Option<u32>,
    /// How long an order of this SKU is held, in milliseconds. With 0, orders are confirmed at once.
    pub hold_ttl_ms: u64,
    /// Whether the SKU is on sale during the whole run: it has no opening or closing time, and nobody stops its sale.
    pub is_always_open: bool,
}
