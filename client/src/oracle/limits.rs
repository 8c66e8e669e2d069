//! Bounds of the oracle, and what the cluster promises about time.

/// Most violations that are kept with details. Further ones are only counted.
pub const MAX_TOLD: usize = 100;

/// A node may answer "sold out" from a state that is out of date by at most this many microseconds. The default of `stock.fresh_for_ms`.
pub const FRESH_FOR_US: u64 = 1_000_000;

/// The most by which the speed of cluster time differs from real time. It runs at half speed while it is ahead of the wall clocks, and at
/// double speed while it is behind.
pub const CLOCK_FACTOR: u64 = 2;

/// Largest jump of cluster time, in microseconds. It may jump at the start of a Raft term, to match the wall clocks of a majority. Includes
/// a margin for the duration of a call.
pub const CLOCK_STEP_US: u64 = 6_000_000;

/// Longest time from a hold's deadline until the cluster expires it, provided that entries are being applied. In milliseconds of cluster
/// time.
pub const EXPIRY_LAG_MS: u64 = 5_000;

/// Most hold deadlines that one log entry processes, including those of holds that have already ended. The default of
/// `orders.sweep_per_entry`.
pub const SWEPT_PER_ENTRY: usize = 2_048;

/// The cluster groups hold deadlines into periods of this many milliseconds. A period's holds expire after its end, in any order.
pub const HOLD_GRANULE_MS: u64 = 50;

/// A longer gap between two log entries is an outage, in milliseconds of cluster time.
pub(super) const OUTAGE_GAP_MS: u64 = 12_000;
