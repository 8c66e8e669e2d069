//! Stores all token buckets in a table of fixed size. A bucket's *debt* is the time until it is full again.
//!
//! A token bucket needs only one number: the time at which it is full again (the generic cell rate algorithm). Each cell of the table
//! stores that time and 20 bits of the bucket's hash. Other bits of the hash choose a row of eight cells. If the row is full, a new bucket
//! evicts the bucket with the smallest debt. An evicted bucket loses its debt, so this choice keeps a crowd of new callers from resetting a
//! heavy user's limit. In a full table, one caller in 130,000 shares a cell with another, because their hash bits collide.

use super::limits::TABLE_BYTES;

/// The token buckets measure time in ticks of 100 ns. These are unrelated to the tick entries of the Raft log.
pub(super) const TICKS_PER_MS: u64 = 10_000;

const ROW: usize = 8;
const CELLS: usize = TABLE_BYTES / size_of::<u64>();
/// The mask for the low 44 bits of a cell, which hold the time at which its bucket is full again. In ticks of 100 ns, they cover 20 days.
const TIME: u64 = (1 << 44) - 1;

/// A hash table with the debt of each token bucket: the time until that bucket is full again.
#[derive(Default)]
pub(super) struct Debts {
    /// Each cell holds one token bucket. The cells are allocated when the first order is charged to a bucket.
    cells: Vec<u64>,
    /// The latest cluster time passed to `advance`.
    now_ms: u64,
    /// The current time as the cells count it: in ticks of 100 ns, from an origin that `advance` moves forward about every ten days.
    now: u64,
}

impl Debts {
    /// Advances the table's clock to `now_ms`. An earlier time is ignored, because a follower's estimate of cluster time can step back.
    pub(super) fn advance(&mut self, now_ms: u64) {
        self.now = self.now.saturating_add(now_ms.saturating_sub(self.now_ms).saturating_mul(TICKS_PER_MS));
        self.now_ms = self.now_ms.max(now_ms);
        if self.now > TIME / 2 {
            // About every ten days, restart the clock at zero and shift the stored times to match, so that they keep fitting in 44 bits.
            let passed = std::mem::take(&mut self.now);
            self.cells.iter_mut().filter(|cell| **cell != 0).for_each(|cell| *cell -= passed.min(*cell & TIME));
        }
    }

    /// Ticks until the bucket is full again.
    pub(super) fn of(&self, id: u64) -> u64 {
        if self.cells.is_empty() { 0 } else { self.find(id).1 }
    }

    pub(super) fn charge(&mut self, id: u64, ticks: u64) {
        if self.cells.is_empty() {
            self.cells = vec![0; CELLS];
        }
        let (place, debt) = self.find(id);
        self.cells[place] = id & !TIME | (self.now + debt).saturating_add(ticks).min(TIME);
    }

    /// Takes back an earlier charge.
    pub(super) fn refund(&mut self, id: u64, ticks: u64) {
        let (place, debt) = self.find(id);
        self.cells[place] -= ticks.min(debt);
    }

    /// Returns the index of the cell of bucket `id`, and its debt. If the bucket has no cell, returns the cell to evict and a debt of 0.
    fn find(&self, id: u64) -> (usize, u64) {
        #[expect(clippy::cast_possible_truncation, reason = "the low bits choose the row")]
        let first = id as usize % (CELLS / ROW) * ROW;
        let (mut place, mut least) = (first, (first, u64::MAX));
        let cells = self.cells.as_slice();
        while place < first + ROW {
            let (tag, time) = (cells[place] & !TIME, cells[place] & TIME);
            if tag == id & !TIME {
                return (place, time.saturating_sub(self.now));
            }
            if time < least.1 {
                least = (place, time);
            }
            place += 1;
        }
        (least.0, 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: u64 = 86_400_000;

    /// Makes a bucket id for `buyer`. The ids spread as evenly as real hashes, but are faster to compute in an unoptimized build.
    fn id(buyer: u64) -> u64 {
        let mixed = buyer.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let mixed = (mixed ^ mixed >> 32).wrapping_mul(0xd6e8_feb8_6659_fd93);
        mixed ^ mixed >> 32
    }

    #[test]
    fn ten_million_buyers_take_32_mib_and_push_no_greedy_one_out() {
        let (greedy, crowd, strangers) = (0..1_000, 1_000..10_000_000, 10_000_000..10_100_000);
        let mut debts = Debts::default();
        assert_eq!((debts.of(id(1)), debts.cells.capacity()), (0, 0));
        greedy.clone().for_each(|buyer| debts.charge(id(buyer), 1_000));
        crowd.for_each(|buyer| debts.charge(id(buyer), 100));
        assert!(debts.cells.capacity() * size_of::<u64>() <= 32 << 20);
        assert!(debts.cells.iter().filter(|cell| **cell != 0).count() > 4_000_000);
        assert_eq!(greedy.filter(|buyer| debts.of(id(*buyer)) < 1_000).count(), 0);
        let mistaken = strangers.filter(|buyer| debts.of(id(*buyer)) > 0).count();
        assert!(mistaken <= 5, "{mistaken} of 100,000 owe what others ordered");
    }

    #[test]
    fn debts_are_exact_for_longer_than_a_cell_can_count() {
        let mut debts = Debts::default();
        for day in 20_000..20_025 {
            debts.advance(day * DAY_MS);
            debts.charge(id(day), (DAY_MS + 1) * TICKS_PER_MS);
            debts.advance((day + 1) * DAY_MS);
            debts.advance(0);
            assert_eq!((debts.of(id(day)), debts.of(id(day - 1))), (TICKS_PER_MS, 0), "day {day}");
        }
        debts.charge(id(1), u64::MAX);
        debts.advance(u64::MAX);
        assert_eq!(debts.of(id(1)), 0);
    }
}
