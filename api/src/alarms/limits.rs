//! The thresholds of the alarms.

use std::time::Duration;

/// `holdfast status` raises an alarm if a member is more log entries behind than this.
pub const ALARM_LAG_ENTRIES: u64 = 10_000;
/// `holdfast status` raises an alarm if a member's clock or cluster time differs by more than this from a majority of the clocks.
pub const ALARM_CLOCK_OFFSET_MS: u64 = 500;
/// `holdfast status` raises an alarm if the free disk space is less than this part of the data's size.
pub const ALARM_FREE_SHARE: f64 = 0.5;
/// `holdfast status` and `holdfast doctor` warn of a capacity from this many percent on. So does the shipped alert.
pub const WARN_CAPACITY_PERCENT: u64 = 80;
/// A member that does not say how it is within this time counts as silent. Enough to connect over a long distance.
pub const HEALTH_TIMEOUT: Duration = Duration::from_secs(1);
/// A pause that has lasted this long may be forgotten.
pub const ALARM_PAUSE: Duration = Duration::from_hours(1);
/// A call-off that has cancelled no order for this long is stuck. A new leader may first have to skip millions of cancelled orders.
pub const ALARM_CALL_OFF_STALL: Duration = Duration::from_mins(5);
/// A certificate that ends within this time is an alarm, and its node logs a warning. A short-lived one gets less notice.
pub const ALARM_CERTIFICATE_LEFT: Duration = Duration::from_hours(14 * 24);
/// A shop's key counts as calling a node for this long after its last call there.
pub const SHOP_CALLS_NODE_MS: u64 = 15 * 60_000;
/// The same for a drained node. A shop that knows other nodes leaves it at its next call, which may be long in coming.
pub const SHOP_CALLS_DRAINED_NODE_MS: u64 = 10_000;
/// A key also calls a second node if its last call there is at most this much older.
pub const SHOP_CALLS_IN_TURN_MS: u64 = 10_000;
