//! Bounds that both drivers share. Those that differ are in [`Scale`](crate::Scale).

use std::ops::Range;
use std::time::Duration;

/// Timeout of a buyer's request over all its attempts.
pub const ASKED_WITHIN: Duration = Duration::from_secs(20);

/// How long an idempotency key is repeated in a cluster that forgets. Cluster time may run fast.
pub const KEY_USED_FOR: Duration = Duration::from_secs(25);

/// Timeout of an attempt that takes long by itself, such as a change of keys or a backup.
pub(crate) const SLOW_ATTEMPT_WITHIN: Duration = Duration::from_secs(10);

/// Pause between two attempts, in milliseconds.
pub(crate) const RETRY_PAUSE_MS: Range<u64> = 5..60;

/// Pause before a condition is checked again.
pub(crate) const POLL_EVERY: Duration = Duration::from_millis(100);

/// Pause between two reads of a place that waits.
pub(crate) const PLACE_READ_EVERY: Duration = Duration::from_millis(400);

/// Half of the orders set `Apply-Before` this far ahead.
pub(crate) const APPLY_WITHIN_MS: u64 = 2_500;

/// A hold that ends within no run, even if hours are skipped.
pub(crate) const LONG_HOLD_MS: u64 = 7 * 86_400_000;

/// A cluster rounds the life of an order up to this period of cluster time, and sweeps when the next one ends.
pub(crate) const FORGETS_EVERY_MS: u64 = 60_000;

/// From then until it has swept them all.
pub(crate) const SWEPT_WITHIN_MS: u64 = 2_000;

/// While entries are applied, a hold expires and a draw is made at most this long after its time.
pub(crate) const HOLDS_SWEPT_WITHIN_MS: u64 = 1_000;

/// A longer gap between two stamps is an outage, which lengthens holds.
pub(crate) const OUTAGE_AFTER_MS: u64 = 12_000;

/// Longest time in which a sound node sells nothing while the links of another half work.
pub const SOUND_SELL_WITHIN: Duration = Duration::from_secs(5);

/// A node that has sold nothing for this long is an alarm.
pub const BLAMED_WITHIN: Duration = Duration::from_secs(10);

/// Timeout of an order that measures those times. A node answers every order sooner.
pub const HALF_BROKEN_ATTEMPT: Duration = Duration::from_millis(2_500);

/// Pause between two such orders.
pub const HALF_BROKEN_PAUSE: Duration = Duration::from_millis(100);

/// The most that passes at once where large packets are lost.
pub const LARGEST_PACKET: usize = 1_200;

/// One in so many attempts of a shop's orders and confirms is joined with others.
pub(crate) const JOINED_ONE_IN: u32 = 3;

/// The first attempt of a joined request waits this long for others, in milliseconds.
pub(crate) const JOINED_WITHIN_MS: Range<u64> = 0..5;
