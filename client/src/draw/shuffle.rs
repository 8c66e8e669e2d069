//! Computes the ranks of a draw's tickets, by the swap-or-not shuffle with SHA-256.

use holdfast_api::{Draw, hex};
use sha2::{Digest as _, Sha256};

const ROUNDS: u8 = 90;

/// Maps ranks to tickets and back. A ticket that joined too late for the draw has its own number as its rank.
#[derive(Clone, Debug)]
pub struct Shuffle {
    seed: [u8; 32],
    drawn: u32,
}

impl Shuffle {
    /// Creates the shuffle of the first `drawn` tickets from `seed`.
    pub fn new(seed: [u8; 32], drawn: u32) -> Self {
        Self { seed, drawn }
    }

    /// Creates the shuffle from a board's published seed, without verifying the seed; `None` before the draw.
    pub fn of(draw: &Draw) -> Option<Self> {
        Some(Self { seed: hex::decode(draw.seed.as_ref()?)?, drawn: draw.drawn? })
    }

    /// The ticket that has this rank.
    pub fn ticket(&self, rank: u32) -> u32 {
        (0..ROUNDS).fold(rank, |at, round| self.step(at, round))
    }

    /// The rank of this ticket.
    pub fn rank(&self, ticket: u32) -> u32 {
        (0..ROUNDS).rev().fold(ticket, |at, round| self.step(at, round))
    }

    /// Applies one round of the shuffle to the position `at`. Applying the same round again undoes it.
    fn step(&self, at: u32, round: u8) -> u32 {
        if at >= self.drawn {
            return at;
        }
        let (count, start) = (u64::from(self.drawn), Sha256::new().chain_update(self.seed).chain_update([round]));
        let hash = start.clone().finalize();
        let pivot = u64::from_le_bytes(std::array::from_fn(|byte| hash[byte])) % count;
        let other = u32::try_from((pivot + count - u64::from(at)) % count).unwrap_or(at);
        let higher = at.max(other);
        let coins = start.chain_update((higher / 256).to_le_bytes()).finalize();
        if coins[higher as usize % 256 / 8] >> (higher % 8) & 1 == 1 { other } else { at }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_published_ranks_come_out_and_late_tickets_keep_theirs() {
        let shuffle = Shuffle { seed: hex::decode(&format!("{:0<64}", "01800c")).unwrap(), drawn: 10 };
        let ranks: Vec<_> = (0..12).map(|ticket| shuffle.rank(ticket)).collect();
        assert_eq!(ranks, [0, 7, 8, 6, 3, 9, 4, 5, 2, 1, 10, 11]);
        assert!(ranks.into_iter().map(|rank| shuffle.ticket(rank)).eq(0..12));
    }
}
