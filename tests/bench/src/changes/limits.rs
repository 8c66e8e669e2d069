//! Bounds and deadlines of the measurement.

use std::time::Duration;

/// Units of each SKU: more than any run sells.
pub(super) const STOCK: u64 = 1_000_000_000;

/// One order in this many is of the SKU whose every call goes to the oracle. The others are compared by their ids.
pub(super) const JUDGED_EVERY: u64 = 20;

/// Units of the judged SKU that are left for the last buyers.
pub(super) const LAST_UNITS: u64 = 500;

/// Orders under way at a time. What is due beyond them waits.
pub(super) const AT_ONCE: usize = 512;

/// Orders that begin before the others go on, if the load is behind its schedule.
pub(super) const BURST: u64 = 64;

/// Limit for a connection to a node of the same machine.
pub(super) const CONNECT_WITHIN: Duration = Duration::from_millis(500);

/// Longest answer to an order, with its head.
pub(super) const MAX_REPLY_BYTES: usize = 64 << 10;
/// Most headers of that answer.
pub(super) const MAX_REPLY_HEADERS: usize = 32;

/// The ladder that finds the plateau.
pub(super) const LADDER: &str = "ladder --hold-ms 0 --connections 128";

/// Until an accepted change is complete, with the start of a node and the death of a leader.
pub(super) const CHANGED_WITHIN: Duration = Duration::from_secs(30);

/// Until the leader of a cluster that loses no majority has answered an operator.
pub(super) const ASKED_WITHIN: Duration = Duration::from_secs(20);

/// Interval at which the leader's log is read for its next step.
pub(super) const LOG_LOOK: Duration = Duration::from_millis(2);

/// The load runs for so long before anything is measured.
pub(super) const WARM: Duration = Duration::from_secs(3);

/// Between two changes, so that the orders of one do not count for the next.
pub(super) const BETWEEN: Duration = Duration::from_millis(500);

/// The buyers of a change are those from its beginning on, for so long at least: a few hundred orders have no meaningful percentile.
pub(super) const SPAN_AT_LEAST: Duration = Duration::from_secs(2);

/// Most that the 99th percentile may grow during a change.
pub(super) const P99_FACTOR: f64 = 3.0;

/// Longest time between two accepted orders.
pub(super) const GAP: Duration = Duration::from_secs(1);

/// Until the slices fit the members after a change.
pub(super) const SLICES_FOLLOW_WITHIN: Duration = Duration::from_secs(5);

/// The load keeps as many idle connections to a node as it sends orders in this time. A stopping node closes each connection after its next
/// answer, and sells for 250 ms more. Without a bound, one stall of the machine leaves more connections than are used up by then.
pub(super) const IDLE_FOR_ORDERS_OF: Duration = Duration::from_millis(40);

/// At most one order in this many is sent again during restarts.
pub(super) const ORDERS_FOR_A_RETRY: usize = 10_000;

/// A restarted member that lacks no more entries has caught up. Under load it is never level.
pub(super) const NEAR_ENTRIES: u64 = 100;
