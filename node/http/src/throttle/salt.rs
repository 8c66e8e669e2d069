//! Hashes that all nodes compute alike and no caller can. Otherwise a caller could aim at the bucket of another, or solve puzzles before
//! the sale.

use std::hash::Hasher as _;

use holdfast_inventory::Hashes;
use siphasher::sip::SipHasher13;

/// A secret of the cluster.
#[derive(Clone, Copy)]
pub(crate) struct Salt([u8; 16]);

impl Salt {
    pub(crate) fn new(hashes: &Hashes) -> Self {
        // No buyer has a name with blanks.
        Self(hashes.buyer("the salt of limits").0.to_le_bytes())
    }

    /// The first part says what is hashed, and only the last may vary in length.
    pub(super) fn hash(self, parts: &[&[u8]]) -> u64 {
        let mut hasher = SipHasher13::new_with_key(&self.0);
        for part in parts {
            hasher.write(part);
        }
        hasher.finish()
    }
}
