//! Idempotency keys of requests in progress at this node.

// The set is never iterated, so its order affects neither responses nor replicated state.
#![allow(clippy::disallowed_types)]

use std::collections::HashSet;
use std::hash::{BuildHasherDefault, Hasher};

use crate::KeyHash;

/// The idempotency keys of all requests that are waiting, queued for the next batch, or in flight.
#[derive(Default)]
pub(super) struct KeysInProgress(HashSet<KeyHash, BuildHasherDefault<PassThrough>>);

impl KeysInProgress {
    /// Adds the key. Returns false if a request with this key is already in progress.
    pub(super) fn insert(&mut self, key: KeyHash) -> bool {
        self.0.insert(key)
    }

    pub(super) fn remove(&mut self, key: KeyHash) {
        self.0.remove(&key);
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }
}

/// A hasher that uses the key's own bits, because a [`KeyHash`] is already a keyed hash.
#[derive(Default)]
pub(super) struct PassThrough(u64);

impl Hasher for PassThrough {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = self.0.rotate_left(8) ^ u64::from(*byte);
        }
    }

    // Folding to 64 bits is safe: both halves of the hash are equally random.
    #[allow(clippy::cast_possible_truncation)]
    fn write_u128(&mut self, value: u128) {
        self.0 = (value >> 64) as u64 ^ value as u64;
    }
}
