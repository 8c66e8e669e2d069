//! Builds a `GradualMap` from a snapshot: first appends all pages of records in order, and then builds the shards that index them.

use super::{GradualMap, HashedKey, shard_among};
use crate::Secret;
use crate::state::hashing::StateHash;
use crate::state::limits::{FIRST_SHARDS, MOST_SHARDS, SHARD_RECORDS};
use crate::state::tables::dense::Dense;
use crate::state::tables::shard::{Shard, Tagged};

impl<K: HashedKey, V: Clone + StateHash> GradualMap<K, V> {
    /// An empty map, to be filled from a snapshot by [`GradualMap::push_page`]. Look-ups and the sum of the record hashes work only after
    /// [`GradualMap::place_all`] has built the index.
    pub(in crate::state) fn unfilled(secret: Secret) -> Self {
        Self { shards: Vec::new(), records: Dense::new(), sum: 0, secret }
    }

    /// Appends a page of a snapshot; false if there are more records than a map can hold.
    pub(in crate::state) fn push_page(&mut self, records: Vec<(K, V)>) -> bool {
        if self.len() + records.len() >= MOST_SHARDS * SHARD_RECORDS {
            return false;
        }
        self.records.push_all(records);
        true
    }

    /// Computes the sum of the record hashes, and builds an index with this many shards. Returns false if that number is impossible or a
    /// key occurs twice; only the sum is valid then. Temporarily needs eight more bytes per record.
    pub(in crate::state) fn place_all(&mut self, shards: usize) -> bool {
        self.sum = self.records.iter().fold(0, |sum: u128, (key, value)| sum.wrapping_add(self.hash(*key, value)));
        if !(FIRST_SHARDS..=MOST_SHARDS).contains(&shards) || self.len() > shards * SHARD_RECORDS {
            return false;
        }
        let shard_of = |(key, _): &(K, V)| shard_among(key.tag(), shards);
        // A counting sort by shard. For each shard, `next` holds first its record count, then the offset of its first entry, and then the
        // offset of its next entry.
        let mut next = vec![0_usize; shards];
        self.records.iter().for_each(|record| next[shard_of(record)] += 1);
        let mut before = 0;
        for place in &mut next {
            before += std::mem::replace(place, before);
        }
        let mut entries = vec![Tagged { tag: 0, number: 0 }; self.len()];
        for (number, record) in (0..).zip(self.records.iter()) {
            let place = &mut next[shard_of(record)];
            entries[*place] = Tagged { tag: record.0.tag(), number };
            *place += 1;
        }
        let begins = std::iter::once(0).chain(next.iter().copied());
        let empty = Shard::default();
        let filled = |(begin, &end): (usize, &usize)| match &entries[begin..end] {
            [] => empty.clone(),
            entries => entries.iter().copied().collect(),
        };
        self.shards = begins.zip(&next).map(filled).collect();
        self.shards.iter().all(|shard| self.has_no_key_twice(shard))
    }

    fn has_no_key_twice(&self, shard: &Shard) -> bool {
        let entries: Vec<Tagged> = shard.iter().collect();
        let mut alike = entries.chunk_by(|one, next| one.tag == next.tag).filter(|run| run.len() > 1);
        alike.all(|run| {
            let mut keys: Vec<K> = run.iter().map(|entry| self.records.get(entry.number).0).collect();
            keys.sort_unstable();
            keys.windows(2).all(|pair| pair[0] != pair[1])
        })
    }
}
