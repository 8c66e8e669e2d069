//! Configuration of the reconciler, with which the leader distributes stock.

use crate::Millis;

/// Ratios and timeouts of the leader's reconciler. These settings are local and never affect `apply`.
#[derive(Clone, Debug)]
pub struct ReconcileConfig {
    /// The part of a SKU's available units, in thousandths, that stays in the pool when the leader grants units in advance.
    pub buffer_per_mille: u32,
    /// The leader closes a node's session if the node has not reported applying the entries that were committed this long ago.
    pub reclaim_after: Millis,
    /// Shortest time between two ticks.
    pub tick_at_least: Millis,
    /// Longest time between two ticks while orders are held.
    pub tick_while_held: Millis,
    /// Longest time between two ticks in a quiet cluster.
    pub tick_idle: Millis,
    /// How long a refill request is remembered.
    pub refill_ttl: Millis,
    /// After this time without a report from a node, the leader no longer counts on its units for buyers at other nodes.
    pub silent_after: Millis,
    /// Pause before the same units are collected again, or the same session is closed again.
    pub again_after: Millis,
}

impl Default for ReconcileConfig {
    fn default() -> Self {
        Self {
            buffer_per_mille: 100,
            reclaim_after: Millis(2_000),
            tick_at_least: Millis(20),
            tick_while_held: Millis(1_000),
            tick_idle: Millis(10_000),
            refill_ttl: Millis(200),
            silent_after: Millis(200),
            again_after: Millis(100),
        }
    }
}
