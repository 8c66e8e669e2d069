//! An in-memory set of keys without values, kept as a few sorted lists.
//!
//! Each purchase adds three keys that are far apart in the sort order. In a B-tree each insert would cause several cache misses. Here the
//! keys of an entry are sorted into one list, and lists of similar length are merged, which accesses memory sequentially. A look-up
//! searches every list.

use std::cmp::Ordering;
use std::ops::Deref;
use std::sync::Arc;

use crate::limits::KEY_LISTS_MERGED;

/// Length of the longest key. That is the key which records that an order's status changed to `Held`.
const KEY_BYTES: usize = 41;
/// A list of this many keys is merged no further. A larger one would need fresh memory, which the kernel must clear.
const LONG_LIST_KEYS: usize = 1 << 16;

/// A key of the order log, stored inline without an allocation. It sorts like its bytes.
///
/// The key is padded with zeros, and the last byte of the array holds its length.
#[derive(Clone, Copy, Debug, Eq)]
pub(crate) struct Key([u8; KEY_BYTES + 1]);

impl Key {
    /// Concatenates `parts` into a key.
    ///
    /// # Panics
    /// If the parts together are longer than the longest key.
    #[inline]
    pub(crate) fn joined(parts: &[&[u8]]) -> Self {
        let mut key = Self([0; KEY_BYTES + 1]);
        for part in parts {
            key.append(|room| {
                room[..part.len()].copy_from_slice(part);
                part.len()
            });
        }
        key
    }

    /// Passes the unused space to `write`, which appends bytes and returns how many it wrote.
    #[inline]
    #[allow(clippy::cast_possible_truncation, reason = "at most the room")]
    pub(crate) fn append(&mut self, write: impl FnOnce(&mut [u8]) -> usize) {
        let [bytes @ .., length] = &mut self.0;
        *length += write(&mut bytes[usize::from(*length)..]) as u8;
    }

    #[inline]
    fn word(&self, at: usize) -> u128 {
        self.0[at..].first_chunk().copied().map_or(0, u128::from_be_bytes)
    }
}

impl Deref for Key {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        &self.0[..usize::from(self.0[KEY_BYTES])]
    }
}

impl Ord for Key {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        let by = |at: usize| self.word(at).cmp(&other.word(at));
        by(0).then_with(|| by(16)).then_with(|| by(KEY_BYTES + 1 - 16))
    }
}

impl PartialOrd for Key {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Key {
    /// The derived one calls `memcmp`.
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

/// A sorted list of distinct keys. Clones share the memory.
#[derive(Clone, Default)]
pub(crate) struct KeyList(Arc<Vec<Key>>);

impl KeyList {
    pub(crate) fn of(mut keys: Vec<Key>) -> Self {
        // The stable sort detects stretches that are already sorted, and only merges them.
        keys.sort();
        keys.dedup();
        Self(Arc::new(keys))
    }

    /// Like [`of`](Self::of), but faster for keys in no order, as those of one entry are. It sorts numbers, which are cheaper to move: each
    /// has the first twelve bytes of a key, and its index.
    #[allow(clippy::cast_possible_truncation, reason = "the low bits are the index")]
    pub(crate) fn of_scattered(keys: &[Key]) -> Self {
        let head = |key: &Key| key.word(0) >> u32::BITS;
        let mut numbers: Vec<u128> = keys.iter().zip(0_u32..).map(|(key, at)| (head(key) << u32::BITS) | u128::from(at)).collect();
        numbers.sort_unstable();
        let mut sorted: Vec<Key> = numbers.iter().map(|number| keys[*number as u32 as usize]).collect();
        for alike in sorted.chunk_by_mut(|one, next| head(one) == head(next)) {
            alike.sort_unstable();
        }
        sorted.dedup();
        Self(Arc::new(sorted))
    }

    pub(crate) fn range(&self, from: &[u8], to: &[u8]) -> &[Key] {
        let rest = &self[self.partition_point(|key| **key < *from)..];
        // Most ranges are empty.
        if rest.first().is_some_and(|key| **key < *to) { &rest[..rest.partition_point(|key| **key < *to)] } else { &[] }
    }

    /// The list's order of magnitude: the logarithm of its length. Lists of the same size class are merged with each other.
    fn size_class(&self) -> u32 {
        self.len().max(1).ilog(KEY_LISTS_MERGED)
    }
}

impl Deref for KeyList {
    type Target = [Key];

    fn deref(&self) -> &[Key] {
        &self.0
    }
}

/// A set of keys, kept as sorted lists. It has fewer than [`KEY_LISTS_MERGED`] lists of similar length (of one `size_class`), except for
/// [long](LONG_LIST_KEYS) ones, and a key may be in several lists. Clones share the lists.
#[derive(Clone, Default)]
pub(crate) struct KeySet(Vec<KeyList>);

impl KeySet {
    pub(crate) fn add(&mut self, mut list: KeyList) {
        if list.is_empty() {
            return;
        }
        loop {
            let (class, is_long, count) = (list.size_class(), list.len() >= LONG_LIST_KEYS, self.0.len() + 1);
            self.0.push(list);
            let small = self.0.iter().rev().take_while(|list| list.size_class() <= class).count();
            if small < KEY_LISTS_MERGED || is_long {
                return;
            }
            list = Self(self.0.split_off(count - small)).sorted();
        }
    }

    /// The number of keys. A key that is in several lists is counted once for each.
    pub(crate) fn len(&self) -> usize {
        self.0.iter().map(|list| list.len()).sum()
    }

    /// All keys in one list.
    pub(crate) fn sorted(&self) -> KeyList {
        if let [only] = &self.0[..] { only.clone() } else { KeyList(Arc::new(self.following(None, usize::MAX))) }
    }

    /// The `most` smallest keys above `after`, sorted and distinct. Each is copied once.
    pub(crate) fn following(&self, after: Option<&Key>, most: usize) -> Vec<Key> {
        let mut lists: Vec<&[Key]> = self.0.iter().map(|list| &list[list.partition_point(|key| Some(key) <= after)..]).collect();
        lists.retain(|list| !list.is_empty());
        // The lists stay in the order of their first keys.
        lists.sort_unstable_by_key(|list| list[0]);
        let mut keys: Vec<Key> = Vec::with_capacity(most.min(self.len()));
        while keys.len() < most && !lists.is_empty() {
            let (list, mut at) = (lists[0], 0);
            if keys.last() != list.first() {
                keys.push(list[0]);
            }
            let Some(next) = list.get(1) else {
                lists.remove(0);
                continue;
            };
            while at + 1 < lists.len() && lists[at + 1][0] < *next {
                lists[at] = lists[at + 1];
                at += 1;
            }
            lists[at] = &list[1..];
        }
        keys
    }

    /// The keys in `from..to`, as one sorted slice for each of the set's lists.
    pub(crate) fn ranges<'a>(&'a self, from: &[u8], to: &[u8]) -> impl Iterator<Item = &'a [Key]> {
        self.0.iter().map(move |list| list.range(from, to))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    fn bytes() -> impl Strategy<Value = Vec<u8>> {
        // Keys with long common prefixes, and with trailing zeros, so that some differ only in their length.
        (prop_oneof![0..2_usize, 10..17_usize, 29..39_usize], prop::collection::vec(0..3_u8, 0..4))
            .prop_map(|(equal, rest)| [vec![0; equal], rest].concat())
    }

    proptest! {
        #[test]
        fn it_reads_like_a_sorted_set(lists in prop::collection::vec(prop::collection::vec(bytes(), 0..40), 0..30), from in bytes(), to in bytes()) {
            let (mut set, mut model) = (KeySet::default(), BTreeSet::new());
            for list in lists {
                let keys: Vec<Key> = list.iter().map(|key| Key::joined(&[key])).collect();
                let (scattered, sorted) = (KeyList::of_scattered(&keys), KeyList::of(keys));
                prop_assert_eq!(&scattered[..], &sorted[..]);
                set.add(sorted);
                model.extend(list);
            }
            prop_assert!(set.sorted().iter().map(|key| &key[..]).eq(model.iter().map(Vec::as_slice)));
            let following = set.following(Some(&Key::joined(&[&from])), 7);
            prop_assert!(following.iter().map(|key| key.to_vec()).eq(model.iter().filter(|key| **key > from).take(7).cloned()));
            let found: BTreeSet<_> = set.ranges(&from, &to).flatten().map(|key| key.to_vec()).collect();
            model.retain(|key| (&from..&to).contains(&key));
            prop_assert_eq!(found, model);
        }
    }

    #[test]
    fn a_reader_has_few_lists_to_search_whatever_their_lengths_were() {
        let (mut set, mut numbers) = (KeySet::default(), 0_u32..);
        for step in 0..3_000_usize {
            let keys = numbers.by_ref().take(1 << (step * step % 7)).map(|number| Key::joined(&[&number.to_le_bytes()]));
            set.add(KeyList::of(keys.collect()));
            assert!(set.0.len() < KEY_LISTS_MERGED * (set.len().ilog(KEY_LISTS_MERGED) as usize + 1), "{} lists", set.0.len());
        }
    }
}
