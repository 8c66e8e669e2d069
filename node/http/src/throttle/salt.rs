//! Keyed hashes that are equal on all nodes and unpredictable for callers. A caller who could predict them could pick a name that shares
//! another caller's token bucket, or solve puzzles in advance.

use std::hash::Hasher as _;

use holdfast_inventory::Hashes;
use siphasher::sip::SipHasher13;

/// The secret key for hashing bucket ids and puzzles. It is the same on all nodes.
#[derive(Clone, Copy)]
pub(crate) struct Salt([u8; 16]);

impl Salt {
    pub(crate) fn new(hashes: &Hashes) -> Self {
        // Derive the salt with the cluster's secret hash for buyer names. Real names have no spaces, so no buyer's hash equals the salt.
        Self(hashes.buyer("the salt of limits").0.to_le_bytes())
    }

    /// Hashes the concatenation of `parts`. So that different inputs never concatenate to the same bytes, the first part must say what the
    /// hash is for, and only the last part may vary in length.
    pub(super) fn hash(self, parts: &[&[u8]]) -> u64 {
        let mut hasher = SipHasher13::new_with_key(&self.0);
        for part in parts {
            hasher.write(part);
        }
        hasher.finish()
    }
}
