//! The order of a draw: the swap-or-not shuffle (Hoang, Morris, Rogaway 2012), with the bytes of Ethereum's `compute_shuffled_index`.
//!
//! It gives one position without computing the others, in both directions, and has implementations in many languages. Each round pairs all
//! positions around a pivot, and one bit of a hash decides whether a pair swaps. So a round undoes itself, and the rounds backwards undo
//! the shuffle.

use std::sync::Arc;

use sha2::{Digest, Sha256};

use crate::{Rank, Ticket};

const ROUNDS: u8 = 90;

/// Maps ranks to tickets and back. The default shuffles nothing. Clones are cheap.
#[derive(Clone, Debug, Default)]
pub struct Shuffle {
    seed: [u8; 32],
    count: u32,
    /// For each round of the shuffle, the position around which that round pairs all positions. Precomputing these pivots halves the cost
    /// of a lookup.
    pivots: Arc<[u32]>,
}

impl Shuffle {
    /// Shuffles the first `count` tickets. Later tickets are served in the order of joining.
    #[allow(clippy::cast_possible_truncation)] // A pivot is below `count`.
    pub fn new(seed: [u8; 32], count: u32) -> Self {
        let pivot = |round: u8| {
            let hash = Sha256::new_with_prefix(seed).chain_update([round]).finalize();
            (u64::from_le_bytes(std::array::from_fn(|at| hash[at])) % u64::from(count.max(1))) as u32
        };
        Self { seed, count, pivots: (0..ROUNDS).map(pivot).collect() }
    }

    /// The ticket that is served at position `rank`.
    pub fn ticket(&self, rank: Rank) -> Ticket {
        Ticket(self.follow(rank.0, 0..ROUNDS))
    }

    /// The position at which `ticket` is served.
    pub fn rank(&self, ticket: Ticket) -> Rank {
        Rank(self.follow(ticket.0, (0..ROUNDS).rev()))
    }

    /// The tickets of all shuffled ranks. This takes one hash for 256 positions, where [`ticket`](Self::ticket) takes one for each.
    pub fn tickets(&self) -> Vec<Ticket> {
        let mut all: Vec<Ticket> = (0..self.count).map(Ticket).collect();
        for round in 0..ROUNDS {
            let coins: Vec<_> = (0..self.count.div_ceil(256)).map(|block| self.coins(round, block)).collect();
            for Ticket(at) in &mut all {
                let partner = self.partner(*at, round);
                let higher = partner.max(*at);
                *at = if swaps(&coins[higher as usize / 256], higher) { partner } else { *at };
            }
        }
        all
    }

    fn follow(&self, from: u32, rounds: impl Iterator<Item = u8>) -> u32 {
        if from < self.count { rounds.fold(from, |at, round| self.swap_or_not(at, round)) } else { from }
    }

    fn swap_or_not(&self, at: u32, round: u8) -> u32 {
        let partner = self.partner(at, round);
        let higher = at.max(partner);
        if swaps(&self.coins(round, higher / 256), higher) { partner } else { at }
    }

    fn partner(&self, at: u32, round: u8) -> u32 {
        let pivot = self.pivots[usize::from(round)];
        if at <= pivot { pivot - at } else { self.count - (at - pivot) }
    }

    /// One bit for each of 256 positions.
    fn coins(&self, round: u8, block: u32) -> [u8; 32] {
        Sha256::new_with_prefix(self.seed).chain_update([round]).chain_update(block.to_le_bytes()).finalize().into()
    }
}

/// Whether the pair with this `higher` position swaps.
fn swaps(coins: &[u8; 32], higher: u32) -> bool {
    coins[higher as usize % 256 / 8] >> (higher % 8) & 1 == 1
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn seed(first: u8) -> [u8; 32] {
        let mut seed = [0; 32];
        seed[..3].copy_from_slice(&[first, 0x80, 0x0c]);
        seed
    }

    #[test]
    fn it_gives_the_ranks_that_ethereum_clients_publish() {
        for (first, ranks) in [(1, [0, 7, 8, 6, 3, 9, 4, 5, 2, 1]), (2, [0, 5, 2, 1, 6, 8, 7, 3, 4, 9])] {
            let shuffle = Shuffle::new(seed(first), 10);
            assert_eq!((0..10).map(|ticket| shuffle.rank(Ticket(ticket)).0).collect::<Vec<_>>(), ranks);
        }
    }

    #[test]
    fn all_tickets_at_once_are_those_of_each_rank() {
        for count in [0, 1, 256, 600] {
            let shuffle = Shuffle::new(seed(3), count);
            assert!(shuffle.tickets().into_iter().eq((0..count).map(|rank| shuffle.ticket(Rank(rank)))), "{count}");
        }
    }

    #[test]
    fn each_tenth_of_a_million_has_a_tenth_of_the_winners() {
        let (shuffle, mut winners) = (Shuffle::new(seed(1), 1_000_000), [0; 10]);
        (0..10_000).for_each(|rank| winners[shuffle.ticket(Rank(rank)).0 as usize / 100_000] += 1);
        assert!(winners.iter().all(|count| (900..=1_100).contains(count)), "{winners:?}");
    }

    proptest! {
        #[test]
        fn rank_and_ticket_undo_each_other(seed: [u8; 32], count in prop_oneof![0..600_u32, any::<u32>()], at in prop_oneof![0..600_u32, any::<u32>()]) {
            let shuffle = Shuffle::new(seed, count);
            let ticket = shuffle.ticket(Rank(at));
            prop_assert_eq!(shuffle.rank(ticket), Rank(at));
            let is_in_its_part = if at < count { ticket.0 < count } else { ticket.0 == at };
            prop_assert!(is_in_its_part);
        }
    }
}
