//! Bounds of erasures. The decisions of `apply` depend on these values, so changing one requires a new level.

/// Most orders and places, together, that one command names.
pub const MAX_ERASED_AT_ONCE: usize = 1_024;

/// Most erased orders of a cluster, until an operator changes that. Each takes eight bytes of a snapshot, and up to twice as many of memory.
pub const DEFAULT_ERASED_ORDERS: u64 = 10_000_000;
