//! The record of a stock adjustment, stored under the adjustment's idempotency key.

use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::{Fingerprint, LogIndex, Millis, SkuDone, SkuId, Stamp, Version};

/// The result of an adjustment, kept so that a repeated command gets the same response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) struct Adjustment {
    pub(in crate::state) fingerprint: Fingerprint,
    pub(in crate::state) done: SkuDone,
    pub(in crate::state) made: Stamp,
}

impl Adjustment {
    pub(in crate::state) fn kept_until(&self, ttl: Millis) -> Stamp {
        self.made + ttl
    }
}

impl StateHash for Adjustment {
    fn hash_into(&self, hash: &mut Keyed) {
        let Self { fingerprint, done, made } = self;
        hash.u64(fingerprint.0).u64(done.index.0).u64(made.0);
    }
}

impl SnapshotBytes for Adjustment {
    const LEAST_BYTES: usize = 6;

    fn write(&self, onto: &mut Onto<'_>) {
        let Self { fingerprint, done: SkuDone { sku, version, replayed, index }, made } = self;
        onto.number(fingerprint.0);
        onto.number(sku.0.into());
        onto.number(version.0);
        onto.chunk([u8::from(*replayed)]);
        onto.number(index.0);
        onto.number(made.0);
    }

    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        let fingerprint = Fingerprint(rest.number()?);
        let (sku, version) = (SkuId(rest.narrow()?), Version(rest.number()?));
        let done = SkuDone { sku, version, replayed: rest.flag()?, index: LogIndex(rest.number()?) };
        Some(Self { fingerprint, done, made: Stamp(rest.number()?) })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::fast_codec::testing::number;
    use crate::state::snapshot::bytes::testing::reads_back;

    fn adjustment() -> impl Strategy<Value = Adjustment> {
        (number(), any::<u32>(), number(), any::<bool>(), number(), number()).prop_map(
            |(fingerprint, sku, version, replayed, index, made)| Adjustment {
                fingerprint: Fingerprint(fingerprint),
                done: SkuDone { sku: SkuId(sku), version: Version(version), replayed, index: LogIndex(index) },
                made: Stamp(made),
            },
        )
    }

    proptest! {
        #[test]
        fn every_adjustment_reads_back(adjustments in prop::collection::vec(adjustment(), 0..9)) {
            reads_back(&adjustments)?;
        }
    }
}
