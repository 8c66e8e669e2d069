//! Keyed hashes that are equal on all nodes and unpredictable for callers. Otherwise a caller could force a collision with another's
//! bucket, or solve puzzles in advance.

use std::hash::Hasher as _;

use holdfast_inventory::Hashes;
use siphasher::sip::SipHasher13;

/// The secret key for hashing bucket ids and puzzles. It is the same on all nodes.
#[derive(Clone, Copy)]
pub(crate) struct Salt([u8; 16]);

impl Salt {
    pub(crate) fn new(hashes: &Hashes) -> Self {
        // This cannot equal the hash of a real buyer, because buyer names have no spaces.
        Self(hashes.buyer("the salt of limits").0.to_le_bytes())
    }

    /// Hashes the concatenated parts. To keep inputs distinct, the first part must name the purpose, and only the last may vary in length.
    pub(super) fn hash(self, parts: &[&[u8]]) -> u64 {
        let mut hasher = SipHasher13::new_with_key(&self.0);
        for part in parts {
            hasher.write(part);
        }
        hasher.finish()
    }
}
