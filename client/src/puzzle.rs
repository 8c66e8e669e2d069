//! Solves the proof-of-work puzzle that exempts one order from a rate limit.

use holdfast_api::Puzzle;
use sha2::{Digest as _, Sha256};
use tokio::task::yield_now;

use crate::limits::PUZZLE_ROUND;

/// Searches for the value of the header `Holdfast-Solution`. Returns `None` once `has_time` is false. The search regularly yields to other
/// tasks, and stops when the future is dropped.
pub(crate) async fn solve(puzzle: &Puzzle, has_time: impl Fn() -> bool) -> Option<String> {
    let solves = |number: &u64| {
        let hash = Sha256::digest(format!("{}{number}", puzzle.challenge));
        u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]).leading_zeros() >= puzzle.bits
    };
    for first in (0..).map(|round| round * PUZZLE_ROUND).take_while(|_| has_time()) {
        if let Some(number) = (first..first + PUZZLE_ROUND).find(solves) {
            return Some(number.to_string());
        }
        yield_now().await;
    }
    None
}
