//! Proof of work that lets one request exceed a rate limit.
//!
//! A puzzle's challenge is a hash of the current minute, the idempotency key and a serial number. All attempts of an order share one
//! idempotency key, and so do a buyer's joins of a waiting line, so they could all reuse one solution. To prevent that, each challenge has
//! a token bucket that admits one request, and nodes tell each other of its use as for any other bucket. Once that bucket is empty, the
//! caller gets the challenge with the next serial number.

use holdfast_api::{OrderRate, Puzzle};
use holdfast_inventory::KeyHash;
use sha2::{Digest as _, Sha256};

use super::limits::{MAX_PUZZLES_OF_KEY, PUZZLE_PERIOD_SECONDS};
use super::{Bucket, Counted, Meter, Salt};

/// Poses and checks the puzzles for requests with one idempotency key.
#[derive(Clone, Copy)]
pub(crate) struct Puzzles<'a> {
    pub(crate) meter: &'a Meter,
    pub(crate) salt: Salt,
    pub(crate) key: KeyHash,
    pub(crate) bits: u32,
    pub(crate) now_ms: u64,
}

impl Puzzles<'_> {
    /// Returns the next unused puzzle, or `None` if this idempotency key has used all its puzzles of the current minute.
    pub(crate) fn pose(self) -> Option<Puzzle> {
        self.unspent(self.period()).map(|(challenge, _)| Puzzle { challenge, bits: self.bits })
    }

    /// Checks `solution` against the next unused puzzle of this minute and of the previous minute. Returns the token bucket that limits the
    /// solved puzzle to one use, or `None` if `solution` solves neither.
    pub(crate) fn solved_by(self, solution: u64) -> Option<Bucket> {
        let mut open = [self.period(), self.period().saturating_sub(1)].into_iter().filter_map(|period| self.unspent(period));
        open.find_map(|(challenge, bucket)| {
            let hash = Sha256::digest(format!("{challenge}{solution}"));
            (u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]).leading_zeros() >= self.bits).then_some(bucket)
        })
    }

    fn period(self) -> u64 {
        self.now_ms / 1_000 / u64::from(PUZZLE_PERIOD_SECONDS)
    }

    /// Returns the first unused challenge of the minute `period`, and the token bucket that records its use. `None` if all are used.
    fn unspent(self, period: u64) -> Option<(String, Bucket)> {
        (0..MAX_PUZZLES_OF_KEY).find_map(|serial| {
            // Release 0.2.0 has no serial numbers. Leave 0 out of the hash, so that old and new nodes agree on the first puzzle.
            let serial = if serial == 0 { &[][..] } else { &[serial] };
            let hash = self.salt.hash(&[b"puzzle", &period.to_le_bytes(), &self.key.0.to_le_bytes(), serial]);
            let once = OrderRate { orders: 1, seconds: 2 * PUZZLE_PERIOD_SECONDS };
            let bucket = Bucket::new(self.salt, Counted::Solution, once, &hash.to_le_bytes());
            self.meter.has_room(self.now_ms, bucket).then(|| (format!("{hash:016x}"), bucket))
        })
    }
}
