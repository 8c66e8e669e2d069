//! An idempotency key of a partial return.

use crate::Fingerprint;
use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::state::tables::pages::Packed;

/// The result of a partial return, kept so that a repeated request gets the same response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) struct PartEntry {
    pub(in crate::state) order: Packed,
    pub(in crate::state) fingerprint: Fingerprint,
}

impl StateHash for PartEntry {
    fn hash_into(&self, hash: &mut Keyed) {
        let Self { order, fingerprint } = self;
        hash.u64(order.0).u64(fingerprint.0);
    }
}

impl SnapshotBytes for PartEntry {
    const LEAST_BYTES: usize = Packed::LEAST_BYTES + 8;

    fn write(&self, onto: &mut Onto<'_>) {
        let Self { order, fingerprint } = self;
        order.write(onto);
        onto.chunk(fingerprint.0.to_le_bytes());
    }

    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        Some(Self { order: Packed::read(rest)?, fingerprint: Fingerprint(u64::from_le_bytes(rest.chunk()?)) })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::KeyHash;
    use crate::fast_codec::testing::number;
    use crate::state::snapshot::bytes::testing::{packed, reads_back};

    fn part() -> impl Strategy<Value = (KeyHash, PartEntry)> {
        (any::<u128>(), packed(), number())
            .prop_map(|(key, order, fingerprint)| (KeyHash(key), PartEntry { order, fingerprint: Fingerprint(fingerprint) }))
    }

    proptest! {
        #[test]
        fn every_key_of_a_return_reads_back(parts in prop::collection::vec(part(), 0..9)) {
            reads_back(&parts)?;
        }
    }
}
