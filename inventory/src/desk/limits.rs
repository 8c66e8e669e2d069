//! Bounds of the Desk.

use crate::Millis;

/// Requests that wait at one node.
pub const MAX_WAITING: usize = 65_536;
/// Requests in one entry; more are sent in further batches. An entry of 8,192 orders occupies a worker thread for so long that leaders lose
/// their majority. 1,024 would cost 7 % of the throughput of batches.
pub const MAX_BATCH_REQUESTS: usize = 2_048;
/// Bytes of one entry.
pub const MAX_ENTRY_BYTES: usize = 1 << 20;
/// Upper bound of an entry's bytes without its requests: version, stamp, command, session, number, count.
pub const ENTRY_HEADER_BYTES: usize = 64;
/// A batch waits for this percentage of the buyers just answered and those already waiting. With 60 instead, 100 connections get a quarter
/// fewer orders.
pub const GATHER_PER_CENT: usize = 90;
/// Most buyers of a closed loop that a batch waits for. Larger batches take so long to apply that the next one should form meanwhile.
pub const GATHER_ALL_UP_TO: usize = 512;
/// Longest time that a batch waits for all buyers of a closed loop.
pub const GATHER_ALL_AT_MOST: Millis = Millis(20);
/// The number of buyers must repeat this often at most before a batch waits for all of them.
pub const GATHER_ALL_STREAK: u32 = 32;
/// Proofs of freshness that wait until their index is applied.
pub const MAX_UNREACHED_PROOFS: usize = 4;
/// Journeys whose room a Desk remembers. With more it forgets them all.
pub const MAX_KNOWN_ROOMS: usize = 32_768;
/// A node draws one part in this many of a sliced SKU's pool without asking first.
pub const POOL_SHARE: u64 = 8;
/// Length of the windows over which the sale rate is measured.
pub const RATE_WINDOW: Millis = Millis(100);
/// A node asks for a refill when its slice lasts no longer than this.
pub const LOW_WATER: Millis = Millis(100);
/// How long a refill should last.
pub const REFILL_LASTS: Millis = Millis(500);
/// Shortest pause between two searches for expired requests.
pub const EXPIRY_GRAIN: Millis = Millis(10);
/// Requests of a judged batch that one call answers.
pub const SETTLE_AT_ONCE: usize = 128;
/// The timer answers the next piece of a batch after this time, unless the caller has done so.
pub const SETTLE_PAUSE: Millis = Millis(2);
