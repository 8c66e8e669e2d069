//! Checks a board against its roll, page by page. Does no IO.

use holdfast_api::limits::RECEIPT_BYTES;
use holdfast_api::{Board, Draw, Roll, hex};
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use thiserror::Error;

use super::Shuffle;

/// Why a draw is not verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum Flaw {
    /// The line has no draw, or the draw has not happened yet.
    #[error("the queue is no raffle, or is not drawn yet")]
    NotDrawn,
    /// The revealed secret does not match the hash that the board published before the draw.
    #[error("the secret is not the one that the board committed to")]
    Secret,
    /// The seed is not the hash of the secret, the roll and the beacon's number; or that number is missing or has hidden characters.
    #[error("the seed does not follow from secret, roll and number")]
    Seed,
    /// Receipts were added, dropped or moved.
    #[error("the receipts are not those of the board's roll")]
    Roll,
    /// This ticket overtook others.
    #[error("ticket {0} was served before its turn")]
    Overtook(u32),
    /// The saved board proves nothing, because it was not saved between `draw_at` and the draw.
    #[error("the saved board is not from between draw_at and the draw")]
    NotFrozen,
    /// The draw's terms or its roll differ from the board that was saved before the draw.
    #[error("time, beacon, commitment, count or roll differ from the saved board")]
    Changed,
}

/// A draw that was recomputed from its public data and found correct.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Verified {
    /// What was checked.
    pub draw: Draw,
    /// The tickets that got an order, by rank.
    pub winners: Vec<Winner>,
    /// The number of places whose turn has come but that have no order: they left, were over a limit, or wait for several units together.
    pub passed_over: usize,
}

/// A ticket that got an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Winner {
    /// The ticket's rank, as recomputed from the seed.
    pub rank: u32,
    /// The ticket.
    pub ticket: u32,
}

/// A check of a draw, in progress. Pass every page of the roll to `read`, in order, and then call `finish`.
#[derive(Clone, Debug)]
pub struct Verifier {
    draw: Draw,
    front: u32,
    shuffle: Shuffle,
    chain: [u8; 32],
    chained: u32,
    winners: Vec<Winner>,
}

impl Verifier {
    /// Starts the check: verifies that the board's secret matches its commitment, and recomputes the seed.
    pub fn new(board: &Board) -> Result<Self, Flaw> {
        let draw = board.draw.clone().ok_or(Flaw::NotDrawn)?;
        let shuffle = Shuffle::of(&draw).ok_or(Flaw::NotDrawn)?;
        let bytes = |text: &Option<String>| hex::decode::<32>(text.as_ref()?);
        let secret = bytes(&draw.secret).filter(|secret| hex::encode(&Sha256::digest(secret)) == draw.commitment).ok_or(Flaw::Secret)?;
        let seed = Sha256::new().chain_update("holdfast line 1").chain_update(secret).chain_update(bytes(&draw.roll).ok_or(Flaw::Roll)?);
        let seed = seed.chain_update(draw.number.as_deref().unwrap_or_default()).finalize();
        let is_word = |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_graphic());
        let is_disguised = draw.number.as_ref().is_some_and(|number| !number.split(' ').all(is_word));
        if bytes(&draw.seed) != Some(seed.into()) || draw.number.is_some() != draw.beacon.is_some() || is_disguised {
            return Err(Flaw::Seed);
        }
        Ok(Self { draw, front: board.front, shuffle, chain: [0; 32], chained: 0, winners: Vec::new() })
    }

    /// The mapping between tickets and ranks that follows from the board's seed.
    pub fn shuffle(&self) -> &Shuffle {
        &self.shuffle
    }

    /// Checks that nothing has changed since `saved`, a board from after `draw_at` and before the beacon's number was known.
    pub fn compare(&self, saved: &Board) -> Result<(), Flaw> {
        let saved = saved.draw.as_ref().filter(|saved| saved.roll.is_some() && saved.seed.is_none()).ok_or(Flaw::NotFrozen)?;
        let mut frozen = self.draw.clone();
        (frozen.number, frozen.seed, frozen.secret) = (None, None, saved.secret.clone());
        if *saved == frozen { Ok(()) } else { Err(Flaw::Changed) }
    }

    /// Adds the next page of the roll to the hash chain, and checks that none of its tickets was served before its turn.
    pub fn read(&mut self, page: &Roll) -> Result<(), Flaw> {
        for (ticket, receipt) in (page.from..self.draw.drawn.unwrap_or(0)).zip(&page.receipts) {
            let receipt = hex::decode::<RECEIPT_BYTES>(receipt).filter(|_| ticket == self.chained).ok_or(Flaw::Roll)?;
            self.chain = Sha256::new().chain_update(self.chain).chain_update(receipt).finalize().into();
            self.chained += 1;
        }
        for &ticket in &page.served {
            let rank = self.shuffle.rank(ticket);
            if rank >= page.front {
                return Err(Flaw::Overtook(ticket));
            }
            self.winners.push(Winner { rank, ticket });
        }
        Ok(())
    }

    /// Checks the hash chain of all receipts, and returns the result.
    pub fn finish(mut self) -> Result<Verified, Flaw> {
        if self.draw.drawn != Some(self.chained) || self.draw.roll != Some(hex::encode(&self.chain)) {
            return Err(Flaw::Roll);
        }
        self.winners.sort_unstable();
        self.winners.dedup();
        let passed_over = self.front as usize - self.winners.partition_point(|winner| winner.rank < self.front);
        Ok(Verified { draw: self.draw, winners: self.winners, passed_over })
    }
}
