//! Limits and deadlines of the test harness.

use std::time::Duration;

/// Clusters that run side by side. More would finish no sooner, and each would miss its deadlines when all sell at once.
pub const CLUSTERS_A_CORE: usize = 2;

/// From the start of a node until it accepts orders. Generous: a debug build on a busy machine.
pub const READY_WITHIN: Duration = Duration::from_secs(30);

/// From SIGTERM until a node has exited.
pub const STOPPED_WITHIN: Duration = Duration::from_secs(20);

/// Until a start that must fail has failed.
pub const REFUSED_WITHIN: Duration = Duration::from_secs(20);

/// Until idle replicas have applied the same log index.
pub const AGREED_WITHIN: Duration = Duration::from_secs(20);

/// Until a cluster with a quorum has a leader.
pub const LEADER_WITHIN: Duration = Duration::from_secs(10);

/// Timeout of an HTTP call by a check or an operator.
pub const CALL_WITHIN: Duration = Duration::from_secs(10);

/// Timeout of one attempt of a buyer. Longer than the server's `request_ttl_ms`, so that a live node always answers first.
pub const ATTEMPT_WITHIN: Duration = Duration::from_secs(3);

/// Timeout of an order over all its attempts. Longer than any fault in a test.
pub const ORDER_WITHIN: Duration = Duration::from_mins(1);

/// After this no attempt of a buyer can still take effect: the server's default `request_ttl_ms` with a margin.
pub const ATTEMPTS_ARE_OVER: Duration = Duration::from_secs(4);

/// A buyer avoids a node that did not answer for this long, as a load balancer would.
pub const AVOID_DEAD_NODE: Duration = Duration::from_millis(500);

/// Pause before a buyer retries.
pub const RETRY_PAUSE_MS: std::ops::Range<u64> = 5..50;

/// Timeout of a sale.
pub const SALE_WITHIN: Duration = Duration::from_mins(3);

/// Pause between two checks of a condition.
pub const POLL_EVERY: Duration = Duration::from_millis(25);

/// Orders on one page of a listing.
pub const LEDGER_PAGE: usize = 500;

/// Concurrent checks of single orders.
pub const CHECKS_AT_ONCE: usize = 32;

/// A failed test prints this many last lines of each node's log.
pub const LOG_TAIL_LINES: usize = 60;

/// Longest pause in a sale after a node was killed, with the default election settings.
pub const GAP_AFTER_KILL: Duration = Duration::from_secs(1);

/// Until a change of members is complete, with a kill in the middle of it. History that only a lost disk had is given up after a minute.
pub const CHANGED_WITHIN: Duration = Duration::from_secs(90);

/// Timeout of a tool of the system, such as `mount`.
pub const TOOL_WITHIN: Duration = Duration::from_mins(2);

/// Validity of a buyer's token: longer than any run.
pub const TOKEN_LIFE: Duration = Duration::from_hours(6);
