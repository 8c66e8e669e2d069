//! The replicated parameters: the operator's settings that affect the decisions of `apply`. The bootstrap sets them, and a
//! [`ParamsPatch`](crate::ParamsPatch) can change some. All other numbers that `apply` depends on are constants, most of them in
//! `state/limits.rs`.
//!
//! The parameters are serialized as `ParamsV1`: in the bootstrap command, in snapshots and in the digest.

use serde::{Deserialize, Serialize};

use crate::Millis;
use crate::codec::written_as;

/// The replicated parameters. A node's own configuration never reaches `apply`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Params {
    /// How long an accepted order's idempotency key is remembered, from acceptance.
    pub idempotency_ttl: Millis,
    /// Minimum time that an idempotency key is remembered after its order has ended.
    pub idempotency_after_end: Millis,
    /// How long a confirmed order is remembered, and can be cancelled without [`OrderOption::Forgotten`](crate::OrderOption::Forgotten).
    pub cancel_window: Millis,
    /// How long the state remembers each buyer's number of units of a SKU after that SKU has closed. From level 16 on, a SKU with a limit
    /// per buyer keeps them for at least a year.
    pub buyer_retention: Millis,
    /// Maximum number of orders that the state remembers: those with an idempotency key record, plus finished orders without one.
    pub max_orders: u64,
    /// Maximum number of remembered idempotency keys of one buyer.
    pub max_orders_per_buyer: u32,
    /// How long an order is held if its SKU has no hold time of its own.
    pub default_hold_ttl: Millis,
    /// Longest hold time that a SKU may set.
    pub max_hold_ttl: Millis,
    /// Maximum number of SKUs in the cluster.
    pub max_skus: u32,
    /// Maximum stock of one SKU, in units.
    pub max_stock: u64,
    /// Maximum number of units in one order line.
    pub max_line_units: u32,
    /// Maximum number of order lines in one order.
    pub max_lines: u8,
    /// Maximum number of requests in one entry. This matters because a node with one worker thread answers no heartbeat while it
    /// applies an entry.
    pub max_batch_requests: u32,
    /// Longest encoded entry, in bytes.
    pub max_entry_bytes: u32,
    /// Maximum number of expired records that one entry removes, counted separately for holds, idempotency keys and finished orders.
    pub sweep_per_entry: u32,
    /// A SKU becomes pooled when its available units (the pool plus all slices) fall below this number times the number of members.
    pub pooled_below_per_node: u64,
    /// A SKU becomes sliced again when its available units (the pool plus all slices) reach this number times the number of members.
    pub sliced_above_per_node: u64,
    /// A hash of the whole state is added to the digest once in this many log entries.
    pub state_hash_every: u64,
}

/// The serialized form of [`Params`].
#[derive(Serialize, Deserialize)]
#[serde(remote = "Params")]
struct ParamsV1 {
    idempotency_ttl: Millis,
    idempotency_after_end: Millis,
    cancel_window: Millis,
    buyer_retention: Millis,
    max_orders: u64,
    max_orders_per_buyer: u32,
    default_hold_ttl: Millis,
    max_hold_ttl: Millis,
    max_skus: u32,
    max_stock: u64,
    max_line_units: u32,
    max_lines: u8,
    max_batch_requests: u32,
    max_entry_bytes: u32,
    sweep_per_entry: u32,
    pooled_below_per_node: u64,
    sliced_above_per_node: u64,
    state_hash_every: u64,
}

written_as!(Params, ParamsV1);

impl Default for Params {
    fn default() -> Self {
        const HOUR: u64 = 3_600_000;
        Self {
            idempotency_ttl: Millis(24 * HOUR),
            idempotency_after_end: Millis(HOUR),
            cancel_window: Millis(30 * 24 * HOUR),
            buyer_retention: Millis(7 * 24 * HOUR),
            max_orders: 50_000_000,
            max_orders_per_buyer: 100_000,
            default_hold_ttl: Millis(600_000),
            max_hold_ttl: Millis(7 * 24 * HOUR),
            max_skus: 1_000_000,
            max_stock: 1_000_000_000_000,
            max_line_units: 1_000,
            max_lines: 16,
            max_batch_requests: 2_048,
            max_entry_bytes: 1 << 20,
            sweep_per_entry: 2_048,
            pooled_below_per_node: 64,
            sliced_above_per_node: 256,
            state_hash_every: 1_024,
        }
    }
}
