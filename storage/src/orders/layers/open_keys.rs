//! The *open keys*: index keys of written pages, which wait in memory until they are packed.
//!
//! The keys of a payment sort next to those of its order, which is minutes old. Packing keys as soon as their page is written would
//! therefore rewrite a pack for nearly every key. So the keys wait here, sorted, until there are enough of them for most packs to be
//! written only once. After a restart they are derived from the pages again.

use std::sync::{Arc, PoisonError, RwLock};

use crate::orders::format::key_set::{Key, KeyList, KeySet};

/// The index keys of one database that wait in memory to be packed. Only the writer thread changes them. It may be
/// preempted, so it changes a copy and holds the lock only to publish that copy.
#[derive(Default)]
pub(crate) struct OpenKeys(RwLock<Arc<Sets>>);

#[derive(Clone, Default)]
struct Sets {
    open: KeySet,
    /// The keys that are being packed. They are dropped only when the packs have them all.
    frozen: KeySet,
}

impl OpenKeys {
    pub(crate) fn add(&self, lists: impl IntoIterator<Item = KeyList>) {
        self.change(|sets| lists.into_iter().for_each(|list| sets.open.add(list)));
    }

    /// The number of waiting keys, not counting those that are already being packed.
    pub(crate) fn count(&self) -> usize {
        self.sets().open.len()
    }

    /// Returns all waiting keys for packing, and moves them to the frozen set, where readers still find them. This replaces the previous
    /// frozen set, so the writer must have finished packing it.
    pub(crate) fn freeze(&self) -> KeySet {
        self.change(|sets| sets.frozen = std::mem::take(&mut sets.open));
        self.sets().frozen.clone()
    }

    pub(crate) fn drop_frozen(&self) {
        self.change(|sets| sets.frozen = KeySet::default());
    }

    pub(crate) fn first_in(&self, from: &[u8], to: &[u8]) -> Option<Vec<u8>> {
        self.sets().ranges(from, to).filter_map(<[Key]>::first).min().map(|key| key.to_vec())
    }

    pub(crate) fn last_in(&self, from: &[u8], to: &[u8]) -> Option<Vec<u8>> {
        self.sets().ranges(from, to).filter_map(<[Key]>::last).max().map(|key| key.to_vec())
    }

    /// All keys in `from..to`, in no order. A key that was added twice may be there twice.
    pub(crate) fn keys_in(&self, from: &[u8], to: &[u8]) -> Vec<Key> {
        self.sets().ranges(from, to).flatten().copied().collect()
    }

    fn sets(&self) -> Arc<Sets> {
        Arc::clone(&self.0.read().unwrap_or_else(PoisonError::into_inner))
    }

    fn change(&self, change: impl FnOnce(&mut Sets)) {
        // `old` frees the replaced lists after the lock is released.
        let old = self.sets();
        let mut new = Sets::clone(&old);
        change(&mut new);
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(new);
    }
}

impl Sets {
    fn ranges<'a>(&'a self, from: &[u8], to: &[u8]) -> impl Iterator<Item = &'a [Key]> {
        self.open.ranges(from, to).chain(self.frozen.ranges(from, to))
    }
}
