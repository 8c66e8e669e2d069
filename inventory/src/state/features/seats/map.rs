//! The bitmaps of one seat map, and the only functions that change them.
//!
//! Each 64-bit *word* covers a group of seats. A train has one copy of each word per leg, and a *hall* (any other map) has a single leg.
//! The legs of a word are stored next to each other, so a journey is one contiguous slice. A blocked seat is free on no leg.

use std::ops::Range;
use std::sync::Arc;

use smallvec::SmallVec;

use super::search::longest_run;
use crate::planted::planted;
use crate::state::ledger::sku::Use;
use crate::{Journey, MAX_PARTY, Plan, Seat};

#[derive(Clone)]
pub(in crate::state) struct Map {
    pub(super) plan: Arc<Plan>,
    pub(super) route: Journey,
    pub(in crate::state) is_train: bool,
    /// The bitmap of free seats. The plan divides its seats into *words* of up to 64 seats. This has one `u64` for each word and leg.
    pub(super) free: Vec<u64>,
    /// The bitmap of blocked seats, with one `u64` for each word (up to 64 seats) of the plan.
    pub(super) blocked: Vec<u64>,
    /// The bitmap of held seats, laid out like `free`. A cancel must never free these, whichever seats it names. Snapshots store neither
    /// this field nor those below.
    pub(super) held: Vec<u64>,
    /// The number of held seats on each leg.
    pub(super) held_on: Vec<u32>,
    pub(super) free_bits: u32,
    /// For a hall (a map that is not a train), `runs[n]` counts the words of `free` whose longest stretch of adjacent free seats has length
    /// `n`. So a waiting line or a Desk knows without a scan how large a party can still sit together.
    pub(super) runs: [u16; MAX_PARTY as usize + 1],
    /// Sum of the hashes of all elements of `free` and `blocked`, for the digest.
    sum: u64,
}

impl Map {
    /// A map on which all seats are free.
    pub(super) fn new(plan: Arc<Plan>, stops: usize) -> Self {
        let legs = Journey::route(stops).legs();
        let free = plan.words().iter().flat_map(|word| legs.clone().map(|_| word.seats)).collect();
        let blocked = vec![0; plan.words().len()];
        Self::of_bits(plan, stops, free, blocked)
    }

    /// Builds a map without holds from its bitmaps. If they come from a snapshot, validate the result with [`is_sound`](Self::is_sound).
    pub(super) fn of_bits(plan: Arc<Plan>, stops: usize, free: Vec<u64>, blocked: Vec<u64>) -> Self {
        let (route, is_train) = (Journey::route(stops), stops > 0);
        let sum = free.iter().chain(&blocked).enumerate().map(|(at, bits)| word_hash(at, *bits)).fold(0, u64::wrapping_add);
        let (held, held_on) = (vec![0; free.len()], vec![0; route.legs().len()]);
        let mut map = Self { plan, route, is_train, free, blocked, held, held_on, free_bits: 0, runs: [0; _], sum };
        map.free_bits = map.count_free_bits();
        for (word, free) in map.plan.words().iter().zip(&map.free).filter(|_| !is_train) {
            map.runs[longest_run(*free, word.joined) as usize] += 1;
        }
        map
    }

    /// Whether the bitmaps have the right lengths for the plan and set bits only for its seats, and no blocked seat is free.
    pub(super) fn is_sound(&self) -> bool {
        let (words, legs) = (self.plan.words(), self.route.legs().len());
        let mut all = words.iter().zip(&self.blocked).zip(self.free.chunks(legs));
        (self.free.len(), self.blocked.len()) == (words.len() * legs, words.len())
            && all.all(|((word, blocked), legs)| legs.iter().all(|free| (free | blocked) & !word.seats == 0 && free & blocked == 0))
    }

    /// The number of 64-bit words in the bitmap of free seats. Each search of this map adds that number to the words that the entry has
    /// scanned, which `MAX_SCAN_WORDS` limits.
    pub(in crate::state) fn words(&self) -> usize {
        self.free.len()
    }

    pub(super) fn bytes(&self) -> usize {
        (self.free.len() + self.blocked.len()) * size_of::<u64>()
    }

    pub(in crate::state) fn sum(&self) -> u64 {
        self.sum
    }

    pub(in crate::state) fn route(&self) -> Journey {
        self.route
    }

    pub(super) fn count_free_bits(&self) -> u32 {
        self.free.iter().map(|bits| bits.count_ones()).sum()
    }

    /// The number of seats that are free on at least one leg. With `with_holds`, held seats count as free.
    pub(in crate::state) fn partly_free(&self, with_holds: bool) -> u64 {
        let (legs, any) = (self.route.legs().len(), |legs: &[u64]| legs.iter().fold(0, |bits, leg| bits | leg));
        let words = self.free.chunks(legs).zip(self.held.chunks(legs));
        words.map(|(free, held)| u64::from((any(free) | if with_holds { any(held) } else { 0 }).count_ones())).sum()
    }

    /// The number of seats that are not blocked.
    pub(in crate::state) fn on_sale(&self) -> u64 {
        (self.plan.seat_count() - self.blocked.iter().map(|bits| bits.count_ones()).sum::<u32>()).into()
    }

    pub(super) fn has_journey(&self, journey: Journey) -> bool {
        journey.from < journey.to && journey.to <= self.route.to
    }

    /// The first of these seats that the plan does not have.
    pub(in crate::state::features) fn unknown(&self, seats: &[Seat]) -> Option<Seat> {
        seats.iter().copied().find(|seat| seat.0 >= self.plan.seat_count())
    }

    /// Finds the first of `seats` that is not in the state `wanted` on every leg of `journey`. The journey must be valid for this map.
    pub(in crate::state::features) fn other_than(&self, wanted: Use, seats: &[Seat], journey: Journey) -> Option<Seat> {
        let is_so = |(word, bit): (usize, u64)| self.cells(word, journey).all(|cell| self.bits(wanted, word, cell) & bit != 0);
        seats.iter().copied().find(|seat| !self.plan.bit(*seat).is_some_and(is_so))
    }

    /// Changes the use of `seats` from `from` to `to`, on all legs of a journey.
    ///
    /// # Panics
    /// If a seat does not have the use `from`. The request was then validated wrongly, and continuing could sell a seat twice.
    pub(super) fn flip(&mut self, seats: &[Seat], journey: Journey, from: Use, to: Use) {
        assert!(self.has_journey(journey) && self.unknown(seats).is_none(), "the map has {seats:?} and {journey:?}");
        let changes = |one: Use| (from == one) != (to == one);
        for (word, mask) in self.masks(seats) {
            for (cell, leg) in self.cells(word, journey).zip(journey.legs()) {
                assert!(self.bits(from, word, cell) & mask == mask, "a seat has one use on each leg: {seats:?} are not all {from:?}");
                if changes(Use::Free) {
                    self.set_free(word, cell, self.free[cell] ^ mask);
                }
                if changes(Use::Held) {
                    self.held_on[leg] -= self.held[cell].count_ones();
                    self.held[cell] ^= mask;
                    self.held_on[leg] += self.held[cell].count_ones();
                }
            }
            if changes(Use::Blocked) {
                self.rehash(self.free.len() + word, self.blocked[word], self.blocked[word] ^ mask);
                self.blocked[word] ^= mask;
            }
        }
    }

    /// The range of indexes into the bitmaps `free` and `held` that covers the legs of `journey`, for one word (up to 64 seats) of the
    /// plan.
    #[inline]
    pub(super) fn cells(&self, word: usize, journey: Journey) -> Range<usize> {
        let (first, legs) = (word * usize::from(self.route.to), journey.legs());
        planted!(SkipLastLeg if legs.len() > 1 && journey != self.route => let legs = legs.start..legs.end - 1);
        first + legs.start..first + legs.end
    }

    fn bits(&self, of: Use, word: usize, cell: usize) -> u64 {
        match of {
            Use::Free => self.free[cell],
            Use::Held => self.held[cell],
            Use::Blocked => self.blocked[word],
            Use::Confirmed => !(self.free[cell] | self.held[cell] | self.blocked[word]),
        }
    }

    /// Converts seats to bit masks. Each pair has the index of a 64-bit word of the plan, and the bits of the given seats in that word.
    fn masks(&self, seats: &[Seat]) -> SmallVec<(usize, u64), 4> {
        let mut masks = SmallVec::<(usize, u64), 4>::new();
        for (word, bit) in seats.iter().filter_map(|seat| self.plan.bit(*seat)) {
            match masks.last_mut() {
                Some((last, mask)) if *last == word => *mask |= bit,
                _ => masks.push((word, bit)),
            }
        }
        masks
    }

    fn set_free(&mut self, word: usize, cell: usize, bits: u64) {
        let before = std::mem::replace(&mut self.free[cell], bits);
        self.rehash(cell, before, bits);
        self.free_bits = self.free_bits - before.count_ones() + bits.count_ones();
        if !self.is_train {
            let joined = self.plan.words()[word].joined;
            self.runs[longest_run(before, joined) as usize] -= 1;
            self.runs[longest_run(bits, joined) as usize] += 1;
        }
    }

    fn rehash(&mut self, at: usize, before: u64, after: u64) {
        self.sum = self.sum.wrapping_sub(word_hash(at, before)).wrapping_add(word_hash(at, after));
    }
}

/// Hashes a 64-bit word of a bitmap and its index with the finalizer of `SplitMix64`. The hash only has to reveal that replicas differ.
/// Computing a keyed hash for each leg of a journey would cost more than the rest of an order.
fn word_hash(at: usize, bits: u64) -> u64 {
    let mixed = bits.wrapping_add((at as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}
