//! One shard of a hash map's index: a small hash table from *tags* (32 bits of a key's hash) to record numbers. It occupies one block of
//! memory, with eight bytes per entry.
//!
//! The table uses linear probing, and keeps its entries sorted (O. Amble, D. E. Knuth, *Ordered hash tables*, 1974). Each entry is in its
//! *home*, the slot that its tag maps to, or in the next free slot after it. So a lookup reads one or two adjacent cache lines, whether or
//! not it finds something. Removals leave no tombstones, and one sequential pass grows or splits a table. A clone shares the block until
//! either copy is written to.

use std::hint::select_unpredictable;
use std::iter::repeat_n;

use prefetch_index::prefetch_index;

use super::Shared;
use crate::state::limits::SPILL_SLOTS;

/// An entry of the table: a tag (32 bits of a key's hash) and the number of its record. Several entries may have equal tags. A slot stores
/// the tag in its high half and the number plus one in its low half, so that zero means a free slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) struct Tagged {
    pub(in crate::state) tag: u32,
    /// The record's number. Must be below `u32::MAX`, because a slot stores the number plus one.
    pub(in crate::state) number: u32,
}

const FREE: u64 = 0;

impl Tagged {
    fn slot(self) -> u64 {
        u64::from(self.tag) << 32 | (u64::from(self.number) + 1)
    }

    #[allow(clippy::cast_possible_truncation)] // The two halves.
    fn read(slot: u64) -> Self {
        Self { tag: tag_of(slot), number: (slot - 1) as u32 }
    }
}

/// A sorted hash table from tags (32 bits of a key's hash) to record numbers.
#[derive(Clone)]
pub(in crate::state) struct Shard {
    /// The home slots (those that a tag can map to), followed by at least [`SPILL_SLOTS`] more for entries that collisions push past them.
    /// The last slot is always free, so every lookup ends within the block.
    slots: Shared<[u64]>,
    homes: usize,
    len: usize,
}

impl Default for Shard {
    fn default() -> Self {
        Self::of_rising(0, std::iter::empty())
    }
}

impl FromIterator<Tagged> for Shard {
    fn from_iter<I: IntoIterator<Item = Tagged>>(entries: I) -> Self {
        let mut slots: Vec<u64> = entries.into_iter().map(Tagged::slot).collect();
        slots.sort_unstable();
        Self::of_rising(slots.len(), slots.iter().copied())
    }
}

impl Shard {
    /// All entries, in ascending order of tag.
    pub(in crate::state) fn iter(&self) -> impl Iterator<Item = Tagged> {
        self.slots.iter().filter(|&&slot| slot != FREE).map(|&slot| Tagged::read(slot))
    }

    /// Finds the record number that is stored with `tag` and for which `is_wanted` is true. Different keys may have equal tags, so
    /// `is_wanted` must compare the whole key.
    pub(in crate::state) fn find(&self, tag: u32, is_wanted: impl Fn(u32) -> bool) -> Option<u32> {
        let same = self.slots[self.place(Tagged { tag, number: 0 })..].iter().take_while(|&&slot| slot != FREE && tag_of(slot) == tag);
        same.map(|&slot| Tagged::read(slot).number).find(|&number| is_wanted(number))
    }

    /// Prefetches the memory that a lookup or an insertion of `tag` will read.
    #[inline]
    pub(in crate::state) fn prefetch(&self, tag: u32) {
        let home = self.home(tag);
        // Include slot 0, because a write checks the reference count, which is stored just before it.
        for at in [home, home + SPILL_SLOTS, 0] {
            prefetch_index(&*self.slots, at);
        }
    }

    /// Adds an entry. It must be new.
    pub(in crate::state) fn insert(&mut self, entry: Tagged) {
        if self.is_crowded() {
            self.rebuild();
        }
        let (mut at, mut carried) = (self.home(entry.tag), entry.slot());
        let slots = self.slots_mut();
        // Each occupied slot keeps the smaller entry and passes the larger one on. So no branch depends on where the new entry belongs.
        while slots[at] != FREE {
            (slots[at], carried) = (slots[at].min(carried), slots[at].max(carried));
            at += 1;
        }
        slots[at] = carried;
        let is_last = at + 1 == slots.len();
        self.len += 1;
        if is_last {
            self.rebuild();
        }
    }

    /// Removes an entry. It must exist.
    pub(in crate::state) fn remove(&mut self, entry: Tagged) {
        let at = self.place(entry);
        // Close the gap: shift the following entries back by one slot. Stop at a free slot, or at an entry that is already in its home slot
        // (the slot that its tag maps to).
        let strays = |(home, &slot): (usize, &u64)| slot != FREE && self.home(Tagged::read(slot).tag) <= home;
        let run = (at..).zip(&self.slots[at + 1..]).take_while(|&place| strays(place)).count();
        let slots = self.slots_mut();
        slots[at] = FREE;
        slots[at..=at + run].rotate_left(1);
        self.len -= 1;
        if self.is_deserted() {
            self.rebuild();
        }
    }

    /// Splits the table in two: the entries whose tag satisfies `stays`, and the others.
    pub(in crate::state) fn split(&self, stays: impl Fn(u32) -> bool) -> (Self, Self) {
        let half = |staying: bool| {
            let stays = &stays;
            self.slots.iter().map(move |&slot| select_unpredictable(stays(tag_of(slot)) == staying, slot, FREE))
        };
        let staying = half(true).filter(|&slot| slot != FREE).count();
        (Self::of_rising(staying, half(true)), Self::of_rising(self.len - staying, half(false)))
    }

    #[inline]
    fn slots_mut(&mut self) -> &mut [u64] {
        if !self.slots.is_unique() {
            self.slots = Shared::from(&*self.slots);
        }
        Shared::get_mut(&mut self.slots).unwrap_or_else(|| unreachable!("no clone has the copy"))
    }

    fn rebuild(&mut self) {
        *self = Self::of_rising(self.len, self.slots.iter().copied());
    }

    /// Builds a table from `slots`, which has `len` entries in ascending order and possibly free slots. Its load factor is two thirds.
    fn of_rising(len: usize, slots: impl Iterator<Item = u64> + Clone) -> Self {
        let homes = len + len / 2 + 1;
        let mut table = Self { slots: repeat_n(FREE, homes + SPILL_SLOTS).collect(), homes, len };
        let end = spread(slots.clone(), homes, table.slots_mut());
        if end >= table.slots.len() {
            table.slots = repeat_n(FREE, end + SPILL_SLOTS).collect();
            spread(slots, homes, table.slots_mut());
        }
        table
    }

    /// Whether the load factor has reached seven eighths. Above that, probe sequences grow long. A limit of three quarters takes more
    /// memory and is not faster.
    fn is_crowded(&self) -> bool {
        self.len * 8 >= self.homes * 7
    }

    fn is_deserted(&self) -> bool {
        self.len * 3 + 2 * SPILL_SLOTS < self.homes
    }

    /// The index of the slot that holds `entry`, or else of the slot where it would be inserted.
    #[inline]
    fn place(&self, entry: Tagged) -> usize {
        let (mut at, wanted) = (self.home(entry.tag), entry.slot());
        // Subtracting one wraps a free slot (zero) to the largest number, so this single comparison also stops at a free slot.
        while self.slots[at].wrapping_sub(1) < wanted - 1 {
            at += 1;
        }
        at
    }

    fn home(&self, tag: u32) -> usize {
        home_among(tag, self.homes)
    }
}

/// Copies ascending entries into the empty table `into`, as far as they fit, and returns the index after the last entry. A free slot in the
/// input is copied too, and then overwritten by the next entry. That is faster than a branch that skips it.
fn spread(slots: impl Iterator<Item = u64>, homes: usize, into: &mut [u64]) -> usize {
    slots.fold(0, |next, slot| {
        let at = home_among(tag_of(slot), homes).max(next);
        if let Some(place) = into.get_mut(at) {
            *place = slot;
        }
        at + usize::from(slot != FREE)
    })
}

/// The tag stored in a slot, or 0 for a free slot.
fn tag_of(slot: u64) -> u32 {
    (slot >> 32) as u32
}

/// Maps a tag to its *home slot*, where the search for it begins. The mapping is monotonic, which keeps the table sorted.
#[allow(clippy::cast_possible_truncation)] // Below `homes`.
fn home_among(tag: u32, homes: usize) -> usize {
    ((u64::from(tag) * homes as u64) >> 32) as usize
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    /// Generates both tags that collide on few home slots and tags that are spread evenly.
    fn tag() -> impl Strategy<Value = u32> {
        prop_oneof![any::<u32>(), 0_u32..4, (u32::MAX - 3)..=u32::MAX, any::<u32>().prop_map(|tag| tag & 0xf000_0001)]
    }

    fn contents(shard: &Shard) -> BTreeSet<(u32, u32)> {
        shard.iter().map(|entry| (entry.tag, entry.number)).collect()
    }

    proptest! {
        #[test]
        fn it_holds_what_a_plain_set_holds(steps in prop::collection::vec((tag(), 0_u32..5, 0..3_u8), 0..400), bit in 0..32_u32) {
            let (mut shard, mut plain) = (Shard::default(), BTreeSet::new());
            for (tag, number, step) in steps {
                let (before, clone) = (plain.clone(), shard.clone());
                if step == 0 && plain.remove(&(tag, number)) {
                    shard.remove(Tagged { tag, number });
                } else if plain.insert((tag, number)) {
                    shard.insert(Tagged { tag, number });
                }
                prop_assert_eq!(contents(&clone), before);
                prop_assert_eq!(shard.find(tag, |found| found == number).is_some(), plain.contains(&(tag, number)));
                prop_assert_eq!(shard.slots.last(), Some(&FREE));
                shard.prefetch(tag);
            }
            prop_assert_eq!((shard.len, contents(&shard)), (plain.len(), plain.clone()));
            prop_assert!(plain.iter().all(|&(tag, number)| shard.find(tag, |found| found == number) == Some(number)));
            let (stay, go) = shard.split(|tag| tag >> bit & 1 == 0);
            let (stays, goes): (BTreeSet<_>, BTreeSet<_>) = plain.into_iter().partition(|(tag, _)| tag >> bit & 1 == 0);
            prop_assert_eq!((contents(&stay), contents(&go)), (stays, goes));
        }

        #[test]
        fn a_table_shrinks_with_what_it_holds(tags in prop::collection::vec(any::<u32>(), 200..300)) {
            let entries: Vec<_> = (0_u32..).zip(tags).map(|(number, tag)| Tagged { tag, number }).collect();
            let mut shard: Shard = entries.iter().copied().collect();
            for &entry in &entries {
                shard.remove(entry);
            }
            prop_assert!(shard.slots.len() <= 4 * SPILL_SLOTS, "{} slots are left", shard.slots.len());
        }
    }
}
