//! The *open keys*: index keys of written pages, which wait in memory until they are packed.
//!
//! The keys of a payment sort next to those of its order, which is minutes old. Packing the keys of each round at once would therefore
//! rewrite a pack for nearly every key. So the keys wait here, sorted, until there are enough of them for most packs to be written only
//! once. After a restart they are derived from the pages again.

use std::sync::{Arc, PoisonError, RwLock};

use super::key_set::{Key, KeyList, KeySet};

/// The open keys of one database. Only the writer changes them. The writer has a low priority and may be preempted, so it changes a copy
/// and holds the lock only to publish that copy.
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

    /// The number of keys that are not frozen.
    pub(crate) fn count(&self) -> usize {
        self.sets().open.len()
    }

    /// Freezes all open keys and returns them for packing. The writer must have packed the previously frozen keys. Readers still find the
    /// frozen keys here.
    pub(crate) fn freeze(&self) -> KeyList {
        let keys = self.sets().open.sorted();
        self.change(|sets| {
            *sets = Sets::default();
            sets.frozen.add(keys.clone());
        });
        keys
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
