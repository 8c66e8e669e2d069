//! The keys of written pages that are in no pack yet.
//!
//! A payment's keys belong beside those of its order, which is minutes old. Packing each round's keys would rewrite a pack for nearly every
//! key. So they wait here in order, until there are enough for most packs to be written once. A start derives them from the pages again.

use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Included};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use super::keys::Key;
use crate::limits::OPEN_KEYS_AT_ONCE;

/// Only the writer changes them.
#[derive(Default)]
pub(crate) struct OpenKeys(RwLock<Sets>);

#[derive(Default)]
struct Sets {
    open: BTreeSet<Key>,
    /// The keys that are being packed. They are dropped only when the packs have them all.
    frozen: Arc<BTreeSet<Key>>,
}

impl OpenKeys {
    /// Lets readers in between: the writer has a low priority, and may be interrupted with the lock.
    pub(crate) fn add(&self, keys: impl IntoIterator<Item = Key>) {
        let mut keys = keys.into_iter().peekable();
        while keys.peek().is_some() {
            self.write().open.extend(keys.by_ref().take(OPEN_KEYS_AT_ONCE));
        }
    }

    /// The number of keys that are not frozen.
    pub(crate) fn count(&self) -> usize {
        self.read().open.len()
    }

    /// Gives all keys to the writer, which has packed those that it froze before. Readers still find them here.
    pub(crate) fn freeze(&self) -> Arc<BTreeSet<Key>> {
        let mut sets = self.write();
        sets.frozen = Arc::new(std::mem::take(&mut sets.open));
        Arc::clone(&sets.frozen)
    }

    pub(crate) fn drop_frozen(&self) {
        self.write().frozen = Arc::default();
    }

    pub(crate) fn first_in(&self, from: &[u8], to: &[u8]) -> Option<Vec<u8>> {
        self.read().ranges(from, to).into_iter().filter_map(|mut keys| keys.next()).min().map(|key| key.to_vec())
    }

    pub(crate) fn last_in(&self, from: &[u8], to: &[u8]) -> Option<Vec<u8>> {
        self.read().ranges(from, to).into_iter().filter_map(|mut keys| keys.next_back()).max().map(|key| key.to_vec())
    }

    /// All keys in `from..to`, in no order.
    pub(crate) fn keys_in(&self, from: &[u8], to: &[u8]) -> Vec<Key> {
        self.read().ranges(from, to).into_iter().flatten().cloned().collect()
    }

    fn read(&self) -> RwLockReadGuard<'_, Sets> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Sets> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Sets {
    fn ranges(&self, from: &[u8], to: &[u8]) -> [std::collections::btree_set::Range<'_, Key>; 2] {
        [&self.open, &*self.frozen].map(|keys| keys.range::<[u8], _>((Included(from), Excluded(to.max(from)))))
    }
}
