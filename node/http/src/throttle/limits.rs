//! Bounds of the rate limits.

use std::time::Duration;

/// Size of the table of token buckets: enough for four million callers.
pub(crate) const TABLE_BYTES: usize = 32 << 20;
/// A node sends its rate limit counts (charges) to the others at most this often.
pub const SHARE_EVERY: Duration = Duration::from_millis(100);
/// Charges that have not reached a member within this time are dropped. The time exceeds the timeout for opening a connection.
pub const SHARE_WITHIN: Duration = Duration::from_secs(3);
/// Maximum number of buckets whose charges wait to be sent to the other nodes. Charges to further buckets count on this node only.
pub(crate) const MAX_UNSHARED: usize = 32_768;
/// Puzzles change at this interval. A puzzle of the previous interval is still accepted.
pub(crate) const PUZZLE_PERIOD_SECONDS: u32 = 60;
/// Most puzzles per period for one idempotency key, or for one buyer's joins of one waiting line.
pub(crate) const MAX_PUZZLES_OF_KEY: u8 = 16;
