//! A hash map that grows one small shard at a time and is cheap to clone.
//!
//! The map uses linear hashing (W. Litwin, *Linear Hashing: A New Tool for File and Table Addressing*, 1980): when it is too full, it
//! splits the next shard in turn. So no insertion moves more than one shard's records. Rehashing one big table would stall all replicas at
//! the same log entry.
//!
//! A shard is only an index, with eight bytes per record: the record's *tag* (32 bits of its key) and its number. The records themselves
//! are in a separate list, in order of insertion. Storing them in the shards would be slower, because a growing shard moves its content. So
//! random access touches little memory: inserting a record costs one cache miss, and a batch prefetches the shards for its requests. In
//! exchange, finding an existing record costs two cache misses, and each record takes a few more bytes than in one big table.
//!
//! Clones share shards and pages of records; a later write copies only what it touches. The map maintains the sum of the keyed hashes of
//! its records, so hashing the whole state needs no scan.
//!
//! *Architecture invariant:* only snapshots depend on the order of records ([`GradualMap::page`]), and they preserve it. Other code
//! iterates with [`GradualMap::sorted_shard`], which sorts by key.

mod restore;

use super::dense::Dense;
use super::shard::{Shard, Tagged};
use crate::state::hashing::{StateHash, record_hash};
use crate::state::limits::{FIRST_SHARDS, SHARD_RECORDS};
use crate::{BuyerHash, KeyHash, Secret};

/// A map key that is already a keyed hash, so the map need not hash it again. 32 of its bits select the shard and the slot in it.
pub(in crate::state) trait HashedKey: Copy + Eq + Ord {
    /// All bits of the hash.
    fn bits(self) -> u128;

    /// The key's *tag*: the 32 bits that select the shard and the slot in it. Different keys may have equal tags.
    #[allow(clippy::cast_possible_truncation)] // The highest 32.
    fn tag(self) -> u32 {
        (self.bits() >> 96) as u32
    }
}

impl HashedKey for KeyHash {
    fn bits(self) -> u128 {
        self.0
    }
}

impl HashedKey for BuyerHash {
    fn bits(self) -> u128 {
        self.0
    }
}

/// A map from keyed hashes to records.
#[derive(Clone)]
pub(in crate::state) struct GradualMap<K, V> {
    shards: Vec<Shard>,
    records: Dense<(K, V)>,
    sum: u128,
    secret: Secret,
}

impl<K: HashedKey, V: Clone + StateHash> GradualMap<K, V> {
    pub(in crate::state) fn new(secret: Secret) -> Self {
        Self { shards: vec![Shard::default(); FIRST_SHARDS], ..Self::unfilled(secret) }
    }

    pub(in crate::state) fn len(&self) -> usize {
        self.records.len()
    }

    /// Sum of the keyed hashes of all records.
    pub(in crate::state) fn sum(&self) -> u128 {
        self.sum
    }

    pub(in crate::state) fn shards(&self) -> usize {
        self.shards.len()
    }

    pub(in crate::state) fn get(&self, key: K) -> Option<&V> {
        self.find(key).map(|number| &self.records.get(number).1)
    }

    /// Prefetches the memory that a lookup of `key` will read. See [`Shard::prefetch`].
    #[inline]
    pub(in crate::state) fn prefetch(&self, key: K) {
        self.shards[self.shard_of(key.tag())].prefetch(key.tag());
    }

    /// Adds a record, or replaces the one with the same key.
    pub(in crate::state) fn insert(&mut self, key: K, value: V) {
        self.sum = self.sum.wrapping_add(self.hash(key, &value));
        if let Some(number) = self.find(key) {
            let (_, before) = std::mem::replace(self.records.get_mut(number), (key, value));
            self.sum = self.sum.wrapping_sub(self.hash(key, &before));
        } else {
            self.place_new(key, value);
        }
    }

    /// Adds a record. Its key must be new.
    pub(in crate::state) fn add(&mut self, key: K, value: V) {
        debug_assert!(self.find(key).is_none(), "the key is new");
        self.sum = self.sum.wrapping_add(self.hash(key, &value));
        self.place_new(key, value);
    }

    /// Changes a record; false if there is none.
    pub(in crate::state) fn update(&mut self, key: K, change: impl FnOnce(&mut V)) -> bool {
        let Some(number) = self.find(key) else { return false };
        let (_, value) = self.records.get_mut(number);
        let before = hash_record(&self.secret, key, value);
        change(value);
        self.sum = self.sum.wrapping_sub(before).wrapping_add(hash_record(&self.secret, key, value));
        true
    }

    pub(in crate::state) fn remove(&mut self, key: K) -> Option<V> {
        let number = self.find(key)?;
        let (_, value) = self.records.swap_remove(number);
        self.displace(Tagged { tag: key.tag(), number });
        // `swap_remove` has moved the last record to this number, so update its entry in the index.
        let last = Tagged { tag: 0, number: self.records.next_number() };
        if last.number != number {
            let tag = self.records.get(number).0.tag();
            self.displace(Tagged { tag, ..last });
            self.place(Tagged { tag, number });
        }
        self.sum = self.sum.wrapping_sub(self.hash(key, &value));
        Some(value)
    }

    /// The records of one shard in the order of their keys.
    pub(in crate::state) fn sorted_shard(&self, at: usize) -> Vec<(K, &V)> {
        let numbers = self.shards.get(at).into_iter().flat_map(Shard::iter).map(|entry| entry.number);
        let mut records: Vec<_> = numbers.map(|number| self.records.get(number)).map(|(key, value)| (*key, value)).collect();
        records.sort_unstable_by_key(|&(key, _)| key);
        records
    }

    /// How many pages of records there are.
    pub(in crate::state) fn pages(&self) -> usize {
        self.records.pages()
    }

    /// The records of one page, in the order of their numbers. That order is part of the replicated state. Empty after the last page.
    pub(in crate::state) fn page(&self, at: usize) -> &[(K, V)] {
        self.records.page(at)
    }

    /// Drops the index shards from a snapshot's clone of the map, and returns how many there were. The live map then no longer shares them,
    /// and need not copy one before a write. Afterwards this clone can only be read page by page.
    pub(in crate::state) fn give_up_places(&mut self) -> usize {
        std::mem::take(&mut self.shards).len()
    }

    fn find(&self, key: K) -> Option<u32> {
        self.shards[self.shard_of(key.tag())].find(key.tag(), |number| self.records.get(number).0 == key)
    }

    fn place_new(&mut self, key: K, value: V) {
        let number = self.records.push((key, value));
        self.place(Tagged { tag: key.tag(), number });
        self.grow();
    }

    fn place(&mut self, entry: Tagged) {
        let at = self.shard_of(entry.tag);
        self.shards[at].insert(entry);
    }

    fn displace(&mut self, entry: Tagged) {
        let at = self.shard_of(entry.tag);
        self.shards[at].remove(entry);
    }

    fn hash(&self, key: K, value: &V) -> u128 {
        hash_record(&self.secret, key, value)
    }

    fn shard_of(&self, tag: u32) -> usize {
        shard_among(tag, self.shards.len())
    }

    fn grow(&mut self) {
        let count = self.shards.len();
        if self.len() <= count * SHARD_RECORDS {
            return;
        }
        // The shard to be split is divided by this bit of the tags (32 bits of each key). It is the lowest bit in which they can differ.
        let bit = floor_power(count);
        let split = count - bit;
        let (stay, go) = self.shards[split].split(|tag| tag as usize & bit == 0);
        self.shards[split] = stay;
        self.shards.push(go);
    }
}

pub(in crate::state) fn hash_record<K: HashedKey, V: StateHash>(secret: &Secret, key: K, value: &V) -> u128 {
    record_hash(secret, |hash| _ = hash.u128(key.bits()), value)
}

fn floor_power(count: usize) -> usize {
    1 << count.ilog2()
}

/// The shard of a key's 32-bit `tag`, among `count` shards. The low bits of a tag select the shard, and the high bits the slot in it.
fn shard_among(tag: u32, count: usize) -> usize {
    let half = floor_power(count);
    let wide = tag as usize & (2 * half - 1);
    if wide < count { wide } else { tag as usize & (half - 1) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::hashing::{Domain, Keyed};
    use crate::state::limits::MOST_SHARDS;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    impl HashedKey for u128 {
        fn bits(self) -> u128 {
            self
        }
    }

    impl StateHash for u64 {
        fn hash_into(&self, hash: &mut Keyed) {
            hash.u64(*self);
        }
    }

    const SECRET: Secret = Secret([1; 16]);

    fn key(n: u64) -> u128 {
        Keyed::new(&SECRET, Domain::Key).u64(n).wide()
    }

    #[test]
    fn it_answers_like_a_plain_map_while_it_grows_and_shrinks() {
        let (mut map, mut plain) = (GradualMap::new(SECRET), BTreeMap::new());
        let keys = (FIRST_SHARDS * SHARD_RECORDS) as u64 * 3;
        for n in 0..2 * keys {
            map.insert(key(n % keys), n);
            plain.insert(key(n % keys), n);
            if n.is_multiple_of(3) {
                assert_eq!(map.remove(key(n / 2)), plain.remove(&key(n / 2)));
            }
        }
        assert_eq!(map.len(), plain.len());
        assert!(map.shards() > FIRST_SHARDS);
        for n in 0..keys {
            assert_eq!(map.get(key(n)), plain.get(&key(n)));
        }
    }

    /// Generates keys of which half share their tag (their highest 32 bits) with others, to test that lookups compare whole keys.
    fn crowded(n: u16) -> u128 {
        let tag = if n.is_multiple_of(2) { u128::from(n % 8) } else { key(u64::from(n)) >> 96 };
        tag << 96 | u128::from(n)
    }

    fn contents(map: &GradualMap<u128, u64>) -> BTreeMap<u128, u64> {
        (0..map.shards()).flat_map(|at| map.sorted_shard(at)).map(|(key, &value)| (key, value)).collect()
    }

    /// Copies the map in the way that writing and loading a snapshot does.
    fn restored(map: &GradualMap<u128, u64>) -> GradualMap<u128, u64> {
        let mut read = GradualMap::unfilled(SECRET);
        assert!((0..map.pages()).all(|at| read.push_page(map.page(at).to_vec())) && read.place_all(map.shards()));
        read
    }

    proptest! {
        #[test]
        fn clones_and_what_a_snapshot_gives_back_hold_what_a_plain_map_holds(
            steps in prop::collection::vec((0_u16..300, any::<u64>(), 0..8_u8), 0..600),
        ) {
            let (mut map, mut plain) = (GradualMap::new(SECRET), BTreeMap::new());
            let mut kept = Vec::new();
            for (n, value, step) in steps {
                let key = crowded(n);
                match step {
                    0 => kept.push((map.clone(), plain.clone())),
                    1 => map = restored(&map),
                    2 | 3 => prop_assert_eq!(map.remove(key), plain.remove(&key)),
                    4 => {
                        let held = plain.get_mut(&key);
                        prop_assert_eq!(map.update(key, |held| *held ^= value), held.is_some());
                        if let Some(held) = held {
                            *held ^= value;
                        }
                    }
                    _ => {
                        map.insert(key, value);
                        plain.insert(key, value);
                    }
                }
                prop_assert_eq!(map.get(key), plain.get(&key));
            }
            kept.push((map, plain));
            for (map, plain) in kept {
                let read = restored(&map);
                prop_assert_eq!((map.len(), map.sum()), (plain.len(), read.sum()));
                prop_assert!((0..map.pages()).all(|at| map.page(at) == read.page(at)), "the order of records is state");
                prop_assert_eq!(&contents(&read), &plain);
                prop_assert_eq!(contents(&map), plain);
            }
        }
    }

    #[test]
    fn what_a_snapshot_gives_back_goes_on_like_the_map_itself() {
        let mut map = GradualMap::new(SECRET);
        let many = (FIRST_SHARDS * SHARD_RECORDS) as u64 * 3;
        let step = |map: &mut GradualMap<u128, u64>, n: u64| {
            map.insert(key(n), n);
            if n.is_multiple_of(3) {
                map.remove(key(n / 2));
            }
        };
        (0..many).for_each(|n| step(&mut map, n));
        let mut read = restored(&map);
        assert!(read.shards() > FIRST_SHARDS + 3 && read.shards() == map.shards(), "{} shards", read.shards());
        assert!((0..many).all(|n| read.get(key(n)) == map.get(key(n))));
        for n in many..2 * many {
            step(&mut map, n);
            step(&mut read, n);
        }
        assert!(read.shards() > 2 * FIRST_SHARDS && read.shards() == map.shards(), "{} shards", read.shards());
        assert!((0..2 * many).all(|n| read.get(key(n)) == map.get(key(n))));
        assert!((0..map.pages()).all(|at| map.page(at) == read.page(at)) && read.pages() == map.pages());
        assert!((0..map.shards()).all(|at| map.sorted_shard(at) == read.sorted_shard(at)));
    }

    #[test]
    fn records_of_a_key_twice_or_of_too_few_or_too_many_shards_are_not_taken() {
        let map = |records: Vec<(u128, u64)>| {
            let mut map = GradualMap::unfilled(SECRET);
            assert!(map.push_page(records));
            map
        };
        let same_tag = vec![(3, 1), (1, 1), (2, 1)];
        assert!(map(same_tag.clone()).place_all(FIRST_SHARDS));
        assert!(!map([same_tag, vec![(1, 2)]].concat()).place_all(FIRST_SHARDS));
        for shards in [0, FIRST_SHARDS - 1, MOST_SHARDS + 1, usize::MAX] {
            assert!(!map(vec![(1, 1)]).place_all(shards), "{shards} shards");
        }
        let crowd = (0..=(FIRST_SHARDS * SHARD_RECORDS) as u64).map(|n| (key(n), n)).collect::<Vec<_>>();
        assert!(!map(crowd.clone()).place_all(FIRST_SHARDS));
        assert!(map(crowd).place_all(FIRST_SHARDS + 1));
    }

    #[test]
    fn its_sum_depends_on_the_records_only_and_not_on_their_history() {
        let (mut one, mut other) = (GradualMap::new(SECRET), GradualMap::new(SECRET));
        for n in 0..500_u64 {
            one.insert(key(n), n);
            other.insert(key(499 - n), 7);
        }
        for n in 0..500_u64 {
            other.insert(key(n), n);
        }
        other.insert(key(1_000), 1);
        assert_ne!(one.sum(), other.sum());
        other.remove(key(1_000));
        assert_eq!(one.sum(), other.sum());
    }

    #[test]
    fn a_clone_keeps_what_it_had() {
        let mut map = GradualMap::new(SECRET);
        map.insert(key(1), 1_u64);
        let clone = map.clone();
        map.insert(key(1), 2);
        map.remove(key(1));
        assert_eq!((clone.get(key(1)), map.get(key(1))), (Some(&1), None));
    }

    #[test]
    fn no_shard_outgrows_the_others_by_much() {
        let mut map = GradualMap::new(SECRET);
        for n in 0..100_000_u64 {
            map.insert(key(n), n);
        }
        let longest = (0..map.shards()).map(|at| map.sorted_shard(at).len()).max();
        assert!(longest < Some(SHARD_RECORDS * 3), "{longest:?}");
    }
}
