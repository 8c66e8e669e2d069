//! Bounds of seats. The decisions of `apply` depend on these values, so changing one requires a new level.

/// Maximum number of seats in a row, so that a row fits into one 64-bit word.
pub const MAX_ROW_SEATS: usize = 64;

/// Longest name of a row, a seat or a stop, in bytes.
pub const MAX_SEAT_NAME_BYTES: usize = 64;

/// Longest text of a label, in bytes.
pub const MAX_LABEL_BYTES: usize = 128;

/// Maximum number of seats that one order gets from one seat map.
pub const MAX_PARTY: u32 = 16;

/// Most legs of a route.
pub const MAX_LEGS: usize = 64;

/// Maximum number of seats in a plan. With this limit a seat number encodes in at most three bytes, and an event with seats fits into
/// one page of the order log.
pub const MAX_PLAN_SEATS: usize = 65_536;

/// Maximum number of 64-bit words that the seats of a plan take, at one bit for each seat. Words can be partly empty, because no row
/// crosses a word boundary. But any two consecutive words hold more than 64 seats, so `MAX_PLAN_SEATS` seats fit.
pub const MAX_PLAN_WORDS: usize = 2_048;

/// Maximum number of 64-bit words in a seat map, which has its plan's words once for each leg.
pub const MAX_MAP_WORDS: usize = 4_096;

/// Maximum encoded size of a plan, chosen so that the plan and its command fit into an entry of the default size.
pub const MAX_PLAN_BYTES: usize = (1 << 20) - (1 << 10);

/// The default of [`MoreParams::max_plans_bytes`](crate::MoreParams::max_plans_bytes).
pub const DEFAULT_PLANS_BYTES: u64 = 256 << 20;

/// Bytes charged for each seat of a plan in addition to its encoded size: an estimate of the memory for its name and its index entry.
pub const SEAT_BYTES: usize = 48;

/// The default of [`MoreParams::max_maps_bytes`](crate::MoreParams::max_maps_bytes).
pub const DEFAULT_MAPS_BYTES: u64 = 256 << 20;

/// Most seats that one command blocks or unblocks.
pub const MAX_BLOCK_SEATS: usize = 1_000;

/// If an order accepts seats that are not side by side, it gets the seats closest together among the first this many free seats. That
/// search counts as this many additional words towards the entry's limit `MAX_SCAN_WORDS`.
pub const APART_SEATS: usize = 1_024;

/// Maximum number of 64-bit words of seat maps that one entry scans. Each search for an order's seats counts with all words of its map.
pub const MAX_SCAN_WORDS: usize = 1 << 19;
