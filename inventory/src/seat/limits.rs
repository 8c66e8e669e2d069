//! Bounds of seats. The decisions of `apply` depend on these values, so changing one requires a new level.

/// Most seats of a row: the bits of a word.
pub const MAX_ROW_SEATS: usize = 64;

/// Longest name of a row, a seat or a stop, in bytes.
pub const MAX_SEAT_NAME_BYTES: usize = 64;

/// Longest text of a label, in bytes.
pub const MAX_LABEL_BYTES: usize = 128;

/// Most seats that one order gets of one map.
pub const MAX_PARTY: u32 = 16;

/// Most legs of a route.
pub const MAX_LEGS: usize = 64;

/// Most seats of a plan. So the number of a seat takes three written bytes at most, and an event with seats fits a page of the order log.
pub const MAX_PLAN_SEATS: usize = 65_536;

/// Most words of a plan. No row crosses a word, but two words in a row always have more than 64 seats.
pub const MAX_PLAN_WORDS: usize = 2_048;

/// Most words of a map: those of its plan, once for each leg.
pub const MAX_MAP_WORDS: usize = 4_096;

/// Most written bytes of a plan. With its command it fits an entry of the default size.
pub const MAX_PLAN_BYTES: usize = (1 << 20) - (1 << 10);

/// The first value of [`MoreParams::max_plans_bytes`](crate::MoreParams::max_plans_bytes).
pub const DEFAULT_PLANS_BYTES: u64 = 256 << 20;

/// What a seat of a plan counts as, beside its written bytes: about the memory of its name and of its place in the index of names.
pub const SEAT_BYTES: usize = 48;

/// The first value of [`MoreParams::max_maps_bytes`](crate::MoreParams::max_maps_bytes).
pub const DEFAULT_MAPS_BYTES: u64 = 256 << 20;

/// Most seats that one command blocks or unblocks.
pub const MAX_BLOCK_SEATS: usize = 1_000;

/// Among so many free seats a party that sits apart gets the closest ones. Its search counts as so many more words.
pub const APART_SEATS: usize = 1_024;

/// Most words that one entry scans for seats. A party counts as its whole map.
pub const MAX_SCAN_WORDS: usize = 1 << 19;
