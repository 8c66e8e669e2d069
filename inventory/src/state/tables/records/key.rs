//! The record of an order's idempotency key.

use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::state::tables::pages::Packed;
use crate::{BuyerHash, Fingerprint};

/// The order that was created with an idempotency key, and the fingerprint of its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) struct KeyEntry {
    pub(in crate::state) order: Packed,
    pub(in crate::state) fingerprint: Fingerprint,
    /// The buyer against whose limit on remembered keys this key counts.
    pub(in crate::state) buyer: BuyerHash,
}

impl StateHash for KeyEntry {
    #[inline]
    fn hash_into(&self, hash: &mut Keyed) {
        let Self { order, fingerprint, buyer } = self;
        hash.u64(order.0).u64(fingerprint.0).u128(buyer.0);
    }
}

impl SnapshotBytes for KeyEntry {
    const LEAST_BYTES: usize = Packed::LEAST_BYTES + 8 + BuyerHash::LEAST_BYTES;

    #[inline]
    fn write(&self, onto: &mut Onto<'_>) {
        let Self { order, fingerprint, buyer } = self;
        order.write(onto);
        onto.chunk(fingerprint.0.to_le_bytes());
        buyer.write(onto);
    }

    #[inline]
    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        let (order, fingerprint) = (Packed::read(rest)?, Fingerprint(u64::from_le_bytes(rest.chunk()?)));
        Some(Self { order, fingerprint, buyer: BuyerHash::read(rest)? })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::KeyHash;
    use crate::fast_codec::testing::number;
    use crate::state::snapshot::bytes::testing::{packed, reads_back};

    fn key() -> impl Strategy<Value = (KeyHash, KeyEntry)> {
        (any::<u128>(), packed(), number(), any::<u128>()).prop_map(|(key, order, fingerprint, buyer)| {
            (KeyHash(key), KeyEntry { order, fingerprint: Fingerprint(fingerprint), buyer: BuyerHash(buyer) })
        })
    }

    proptest! {
        #[test]
        fn every_key_reads_back(keys in prop::collection::vec(key(), 0..9)) {
            reads_back(&keys)?;
        }
    }
}
