//! The fixed sizes and intervals that rate limiting uses.

use std::time::Duration;

/// Size of the table of token buckets: enough for four million callers.
pub(crate) const TABLE_BYTES: usize = 32 << 20;
/// A node sends its rate limit counts (charges) to the others at most this often.
pub const SHARE_EVERY: Duration = Duration::from_millis(100);
/// The timeout for sending rate limit counts to a member, after which they are dropped. It is long enough to open a connection first.
pub const SHARE_WITHIN: Duration = Duration::from_secs(3);
/// Maximum number of buckets whose charges wait to be sent to the other nodes. Charges to further buckets count on this node only.
pub(crate) const MAX_UNSHARED: usize = 32_768;
/// Puzzles change at this interval. A puzzle of the previous interval is still accepted.
pub(crate) const PUZZLE_PERIOD_SECONDS: u32 = 60;
/// The most puzzles that can be used per puzzle period by all attempts of one order, or by one buyer's joins of one waiting line.
pub(crate) const MAX_PUZZLES_OF_KEY: u8 = 16;
