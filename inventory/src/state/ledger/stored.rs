//! Loads the tables of orders from a snapshot, and prepares them for a snapshot or a restore. No entry calls these functions.

use super::Ledger;
use crate::planted::planted;
use crate::state::limits::HOLD_GRANULE;
use crate::state::snapshot::part::Part;
use crate::state::snapshot::reader::SnapshotJob;
use crate::state::snapshot::singles::Shards;
use crate::state::tables::deadlines::Deadlines;
use crate::state::tables::gradual_map::GradualMap;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::Hold;
use crate::{Millis, Seats, Secret};

impl Ledger {
    /// Empty tables for the parts of a snapshot, with the two numbers from its head.
    pub(in crate::state) fn unfilled(secret: Secret, keyless: u64, buyer_cursor: usize) -> Self {
        Self { keys: GradualMap::unfilled(secret), buyers: GradualMap::unfilled(secret), keyless, buyer_cursor, ..Self::new(secret) }
    }

    /// Prepares for the keys of partial returns, which the oldest snapshots lack.
    pub(in crate::state) fn expect_parts(&mut self, secret: Secret) {
        self.parts = GradualMap::unfilled(secret);
    }

    /// Loads a part of a snapshot. Returns false if it is invalid, out of order, or not one of these tables.
    pub(in crate::state) fn fill(&mut self, part: Part) -> bool {
        match part {
            Part::Keys(records) => self.keys.push_page(records),
            Part::Buyers(records) => records.iter().all(|(_, buyer)| buyer.is_normal()) && self.buyers.push_page(records),
            Part::Orders(first, records) => self.orders.push_page_unsummed(first, records),
            Part::Held(first, records) => self.held.push_page_unsummed(first, records),
            Part::HoldsDue(bucket, entries) => self.hold_deadlines.push_chunk(bucket, entries),
            Part::KeysDue(bucket, entries) => {
                planted!(ReadDeadlinesLate => let bucket = bucket.saturating_add(1));
                self.key_deadlines.push_chunk(bucket, entries)
            }
            Part::OrdersDue(bucket, entries) => self.order_deadlines.push_chunk(bucket, entries),
            Part::Marks(first, records) => self.marks.push_page(first, records),
            Part::Pending(first, records) => {
                for (at, pending) in &records {
                    self.pending_index.add(*at, pending);
                }
                self.pending.push_page(first, records)
            }
            Part::ErasedBuyers(first, records) => self.erased_buyers.push_page(first, records),
            Part::Presales(first, records) => self.presales.push_page(first, records),
            Part::Payments(first, records) => self.payments.push_page(first, records),
            Part::ReturnKeys(records) => self.parts.push_page(records),
            Part::ReturnKeysDue(bucket, entries) => self.part_deadlines.push_chunk(bucket, entries),
            _ => false,
        }
    }

    /// Like [`fill`](Self::fill), for a page of the seats of holds.
    pub(in crate::state) fn fill_held_seats(&mut self, first: Packed, seats: Vec<(Packed, Seats)>) -> bool {
        self.held_seats.push_page(first, seats)
    }

    /// Indexes the keys of partial returns once all parts are read. Returns whether they are valid.
    pub(in crate::state) fn index_parts(&mut self, shards: usize) -> bool {
        self.parts.place_all(shards)
    }

    /// The jobs that hash and index the keys, the buyers and the orders once all parts are read.
    pub(in crate::state) fn jobs<'a>(&'a mut self, shards: &'a Shards) -> [SnapshotJob<'a>; 3] {
        let Self { keys, buyers, orders, held, .. } = self;
        let add_up = move || {
            orders.add_up();
            held.add_up();
            true
        };
        [Box::new(move || keys.place_all(shards.keys)), Box::new(move || buyers.place_all(shards.buyers)), Box::new(add_up)]
    }

    /// Drops the indexes of the keys, the buyers and the keys of partial returns, which no snapshot stores. Returns their shard counts.
    pub(in crate::state) fn give_up_places(&mut self) -> [usize; 3] {
        [self.keys.give_up_places(), self.buyers.give_up_places(), self.parts.give_up_places()]
    }

    /// Moves every timer earlier by `by`, for a restore that sets the clock back.
    pub(in crate::state) fn set_back(&mut self, by: Millis) {
        self.orders.update_all(|_, record| record.set_back(by));
        self.hold_deadlines = Deadlines::new(HOLD_GRANULE);
        self.held.update_all(|at, held| {
            Hold::make_mut(held).until = held.until.before(by);
            self.hold_deadlines.push(held.until, at);
        });
        self.key_deadlines.set_back(by);
        self.order_deadlines.set_back(by);
        self.part_deadlines.set_back(by);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::limits::DENSE_PAGE_RECORDS;
    use crate::state::tables::pages::Pages;
    use crate::{KeyHash, SnapshotCheck, SnapshotReader, fuzz};

    /// The reader must refuse a snapshot in which a SKU's count of held units differs from its held orders. Otherwise the node could later
    /// panic, because it would return more units than are held.
    #[test]
    fn a_snapshot_whose_held_units_no_order_holds_is_refused() {
        let mut state = fuzz::sold();
        state.ledger.held = Pages::new(*state.secret());
        let mut reader = SnapshotReader::new();
        state.into_snapshot().for_each(|chunk| reader.push(&chunk).expect("its parts are in order"));
        let refused = reader.finish().err().expect("it is refused");
        assert_eq!(refused.to_string(), "the snapshot is damaged: a SKU's held units differ from its holds");
    }

    #[test]
    fn a_duplicate_key_is_found_although_the_sums_are_right() {
        let count = 3 * DENSE_PAGE_RECORDS as u128;
        for distinct in [count, count - 9] {
            let mut state = fuzz::sold();
            let (shards, record) = (state.ledger.keys.shards(), state.ledger.keys.page(0)[0].1);
            let key = |at: u128| KeyHash((at % distinct).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835));
            state.ledger.keys = GradualMap::unfilled(*state.secret());
            assert!(state.ledger.keys.push_page((0..count).map(|at| (key(at), record)).collect()));
            assert_eq!(state.ledger.keys.place_all(shards), distinct == count);
            let mut check = SnapshotCheck::default();
            state.snapshot().for_each(|chunk| check.push(&chunk).unwrap());
            assert_eq!(check.finish().is_ok(), distinct == count);
        }
    }
}
