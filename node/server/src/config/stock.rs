//! `[stock]`: how stock is distributed over the nodes.

use holdfast_inventory::{Millis, Params};
use serde::{Deserialize, Serialize};

/// How stock is distributed over the nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StockSection {
    /// Fraction of a SKU's stock that stays in the pool at the start of a sale, for refills and node failures. 0 to 0.9.
    pub buffer_ratio: f64,
    /// The leader reclaims the slices of a node that has reported no progress for this long.
    pub reclaim_after_ms: Millis,
    /// Longest time that an order waits for its node's slice to be refilled. After that, the node answers `refilling`.
    pub refill_wait_ms: Millis,
    /// A node sends a batch of orders to the leader again if it has had no answer for this long.
    pub resend_after_ms: Millis,
    /// Interval at which the leader rebalances stock.
    pub reconcile_every_ms: Millis,
    /// Interval at which a node reports its sales and demand to the leader.
    pub report_every_ms: Millis,
    /// A node answers "sold out" from its own state only if a majority has confirmed within this time that the state is current.
    pub fresh_for_ms: Millis,
    /// A SKU becomes pooled when it has fewer units left per node than this. Every order then takes from the pool. Fixed when the cluster
    /// is created.
    pub pooled_below_per_node: u64,
    /// A pooled SKU is divided into slices again when it has this many units per node. Fixed when the cluster is created.
    pub sliced_above_per_node: u64,
    /// Most SKUs that the cluster may have, including removed ones. Read when the cluster is created; `holdfast settings set` changes it
    /// later.
    pub max_skus: u32,
    /// Most units of stock that one SKU may have. Fixed when the cluster is created.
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
