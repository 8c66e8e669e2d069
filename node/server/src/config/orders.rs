//! `[orders]`: lifetimes and limits of orders.

use holdfast_inventory::{Millis, Params};
use serde::{Deserialize, Serialize};

/// Lifetimes and limits of orders.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OrdersSection {
    /// Time limit for an order request to reach the Raft log. A request that is not in the log by then has no effect.
    pub request_ttl_ms: Millis,
    /// Most admitted requests that may wait for a commit on one node. A quarter is reserved for the steps of existing orders.
    pub max_waiting: u32,
    /// Whether this node's lack of memory counts towards stopping new orders. Its alarm does not depend on this.
    pub reserve_memory: bool,
    /// Most memory that one node may take, for a limit that the kernel hides from it. 0 for none.
    pub memory_limit_bytes: u64,
    /// How long an order is held before it expires, if its SKU has no hold time of its own. Read when the cluster is created;
    /// `holdfast settings set` changes it later.
    pub default_hold_ttl_ms: Millis,
    /// Longest hold time that a SKU may have. Read when the cluster is created; `holdfast settings set` changes it later.
    pub max_hold_ttl_ms: Millis,
    /// How long the Idempotency-Key of an accepted order is remembered. Fixed when the cluster is created.
    pub idempotency_ttl_ms: Millis,
    /// An order's Idempotency-Key is also remembered for at least this long after the order has ended. Fixed when the cluster is created.
    pub idempotency_after_end_ms: Millis,
    /// How long a confirmed order can be cancelled without the option `any_age`. Read when the cluster is created; `holdfast settings set`
    /// changes it later.
    pub cancel_window_ms: Millis,
    /// How long the cluster remembers how many units of a SKU each buyer has, after that SKU has closed. Fixed when the cluster is created.
    pub buyer_retention_ms: Millis,
    /// Most orders that the cluster keeps in memory at once. Beyond that, new orders are refused with `capacity`. Read when the cluster is
    /// created; `holdfast settings set` changes it later.
    pub max_orders: u64,
    /// Most orders of one buyer that the cluster keeps in memory at once. Read when the cluster is created; `holdfast settings set` changes
    /// it later.
    pub max_orders_per_buyer: u32,
    /// Most units in one line of an order. Fixed when the cluster is created.
    pub max_line_units: u32,
    /// Most lines in one order. Fixed when the cluster is created.
    pub max_lines: u8,
    /// Most requests in one log entry. A larger batch call takes several entries. The cluster's limit is fixed when it is created, but a
    /// lower value in a node's file still makes that node send smaller batches.
    pub max_batch_requests: u32,
    /// Largest entry of the Raft log. Fixed when the cluster is created.
    pub max_entry_bytes: u32,
    /// Most expired holds that one log entry clears. The entry also clears up to this many old Idempotency-Keys and finished orders. Higher
    /// values let the clearing delay sales. Fixed when the cluster is created.
    pub sweep_per_entry: u32,
    /// Number of log entries after which a hash of the whole state is added to the digest that `holdfast verify` compares. Fixed when the
    /// cluster is created.
    pub state_hash_every: u64,
}

impl Default for OrdersSection {
    fn default() -> Self {
        let params = Params::default();
        Self {
            request_ttl_ms: Millis(2_000),
            max_waiting: 65_536,
            reserve_memory: true,
            memory_limit_bytes: 0,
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
