//! Bounds of erasures. The decisions of `apply` depend on these values, so changing one requires a new level.

/// Most orders and places, together, that one command names.
pub const MAX_ERASED_AT_ONCE: usize = 1_024;

/// The default limit on the erased orders of a cluster. Each takes eight bytes in a snapshot, and up to sixteen in memory.
pub const DEFAULT_ERASED_ORDERS: u64 = 10_000_000;
