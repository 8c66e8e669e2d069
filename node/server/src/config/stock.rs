//! `[stock]`: how stock is distributed over the nodes.

use holdfast_inventory::{Millis, Params};
use serde::{Deserialize, Serialize};

/// How stock is distributed over the nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StockSection {
    /// Part of a SKU's stock that stays in the pool at the start of a sale.
    pub buffer_ratio: f64,
    /// The leader reclaims the slices of a node that has reported no progress for this long.
    pub reclaim_after_ms: Millis,
    /// Longest time that an order waits for a refill before the answer `refilling`.
    pub refill_wait_ms: Millis,
    /// A node sends an unanswered batch again after this time.
    pub resend_after_ms: Millis,
    /// Interval at which the leader rebalances stock.
    pub reconcile_every_ms: Millis,
    /// Interval at which a node reports its sales and demand to the leader.
    pub report_every_ms: Millis,
    /// How long a node may answer "sold out" on its own after a majority confirmed its state as current.
    pub fresh_for_ms: Millis,
    /// Set at bootstrap: a SKU becomes pooled when it has fewer units left per node.
    pub pooled_below_per_node: u64,
    /// Set at bootstrap: a pooled SKU is sliced again when it has this many units per node.
    pub sliced_above_per_node: u64,
    /// First value: most SKUs.
    pub max_skus: u32,
    /// Set at bootstrap: most stock of one SKU.
    pub max_stock: u64,
}

impl Default for StockSection {
    fn default() -> Self {
        let params = Params::default();
        Self {
            buffer_ratio: 0.1,
            reclaim_after_ms: Millis(2_000),
            refill_wait_ms: Millis(200),
            resend_after_ms: Millis(500),
            reconcile_every_ms: Millis(20),
            report_every_ms: Millis(50),
            fresh_for_ms: Millis(1_000),
            pooled_below_per_node: params.pooled_below_per_node,
            sliced_above_per_node: params.sliced_above_per_node,
            max_skus: params.max_skus,
            max_stock: params.max_stock,
        }
    }
}
