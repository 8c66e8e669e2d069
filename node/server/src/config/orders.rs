//! `[orders]`: lifetimes and limits of orders.

use holdfast_inventory::{Millis, Params};
use serde::{Deserialize, Serialize};

/// Lifetimes and limits of orders.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OrdersSection {
    /// An order request that is not in the log after this time has no effect.
    pub request_ttl_ms: Millis,
    /// Most order requests that may wait on one node. Further ones are answered `overloaded`.
    pub max_waiting: u32,
    /// First value: hold time for SKUs without one of their own.
    pub default_hold_ttl_ms: Millis,
    /// First value: longest hold time that a SKU may have.
    pub max_hold_ttl_ms: Millis,
    /// Set at bootstrap: how long the key of an accepted order is remembered.
    pub idempotency_ttl_ms: Millis,
    /// Set at bootstrap: the key is also remembered for at least this long after the order ended.
    pub idempotency_after_end_ms: Millis,
    /// First value: how long a confirmed order can be cancelled without `any_age`.
    pub cancel_window_ms: Millis,
    /// Set at bootstrap: how long the units of each buyer are remembered after the SKU closed.
    pub buyer_retention_ms: Millis,
    /// First value: most orders remembered at once.
    pub max_orders: u64,
    /// First value: most orders remembered of one buyer.
    pub max_orders_per_buyer: u32,
    /// Set at bootstrap: most units in one line.
    pub max_line_units: u32,
    /// Set at bootstrap: most lines in one order.
    pub max_lines: u8,
    /// Set at bootstrap: most requests in one log entry.
    pub max_batch_requests: u32,
    /// Set at bootstrap: largest log entry.
    pub max_entry_bytes: u32,
    /// Set at bootstrap: most holds, and as many keys and finished orders, that one log entry clears.
    pub sweep_per_entry: u32,
    /// Set at bootstrap: log entries after which the hash of the whole state is added to the digest.
    pub state_hash_every: u64,
}

impl Default for OrdersSection {
    fn default() -> Self {
        let params = Params::default();
        Self {
            request_ttl_ms: Millis(2_000),
            max_waiting: 65_536,
            default_hold_ttl_ms: params.default_hold_ttl,
            max_hold_ttl_ms: params.max_hold_ttl,
            idempotency_ttl_ms: params.idempotency_ttl,
            idempotency_after_end_ms: params.idempotency_after_end,
            cancel_window_ms: params.cancel_window,
            buyer_retention_ms: params.buyer_retention,
            max_orders: params.max_orders,
            max_orders_per_buyer: params.max_orders_per_buyer,
            max_line_units: params.max_line_units,
            max_lines: params.max_lines,
            max_batch_requests: params.max_batch_requests,
            max_entry_bytes: params.max_entry_bytes,
            sweep_per_entry: params.sweep_per_entry,
            state_hash_every: params.state_hash_every,
        }
    }
}
