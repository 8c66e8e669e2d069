//! The work that takes one order past a rate limit.
//!
//! Nodes store nothing. The challenge is a hash of the minute, the buyer and the idempotency key, and a key makes at most one order.

use holdfast_api::Puzzle;
use holdfast_inventory::KeyHash;
use sha2::{Digest as _, Sha256};

use super::Salt;
use super::limits::PUZZLE_PERIOD_MS;

/// The puzzle for the order with this key.
pub(crate) fn pose(salt: Salt, key: KeyHash, bits: u32, now_ms: u64) -> Puzzle {
    let hash = salt.hash(&[b"puzzle", &(now_ms / PUZZLE_PERIOD_MS).to_le_bytes(), &key.0.to_le_bytes()]);
    Puzzle { challenge: format!("{hash:016x}"), bits }
}

/// Whether `solution` solves the order's current puzzle, or the one before.
pub(crate) fn is_solved(salt: Salt, key: KeyHash, bits: u32, now_ms: u64, solution: u64) -> bool {
    [now_ms, now_ms.saturating_sub(PUZZLE_PERIOD_MS)].into_iter().any(|at| {
        let hash = Sha256::digest(format!("{}{solution}", pose(salt, key, bits, at).challenge));
        u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]).leading_zeros() >= bits
    })
}
