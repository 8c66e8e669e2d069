//! Serialization of the records that a snapshot has millions of. It is hand-written, which is several times faster than serde.

use crate::fast_codec::{Onto, Rest};
use crate::state::limits::DENSE_PAGE_RECORDS;
use crate::state::tables::pages::Packed;
use crate::{BuyerHash, Fingerprint, KeyHash};

/// A value with a fixed layout in snapshots: its fields one after the other, without a length or a name.
///
/// Changing a layout needs a new kind of snapshot part (see `part.rs`), so that old snapshots stay readable.
pub(in crate::state) trait SnapshotBytes: Sized {
    /// Fewest bytes that one value takes.
    const LEAST_BYTES: usize;

    fn write(&self, onto: &mut Onto<'_>);

    /// Reads one value. None if the bytes are truncated or invalid.
    fn read(rest: &mut Rest<'_>) -> Option<Self>;
}

/// Serializes `records` one after the other, and appends them to `bytes`.
pub(in crate::state) fn write_all<T: SnapshotBytes>(records: &[T], bytes: &mut Vec<u8>) {
    bytes.reserve(records.len() * T::LEAST_BYTES);
    let mut onto = Onto(bytes);
    for record in records {
        record.write(&mut onto);
    }
}

/// Reads records up to the end of the bytes; none if they end within a record.
pub(in crate::state) fn read_all<T: SnapshotBytes>(rest: &mut Rest<'_>) -> Option<Vec<T>> {
    let mut records = Vec::with_capacity((rest.0.len() / T::LEAST_BYTES).min(DENSE_PAGE_RECORDS));
    while !rest.0.is_empty() {
        records.push(T::read(rest)?);
    }
    Some(records)
}

impl<K: SnapshotBytes, V: SnapshotBytes> SnapshotBytes for (K, V) {
    const LEAST_BYTES: usize = K::LEAST_BYTES + V::LEAST_BYTES;

    #[inline]
    fn write(&self, onto: &mut Onto<'_>) {
        self.0.write(onto);
        self.1.write(onto);
    }

    #[inline]
    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        Some((K::read(rest)?, V::read(rest)?))
    }
}

/// Implements `SnapshotBytes` for newtypes of fixed-width integers, little-endian.
macro_rules! fixed {
    ($($name:ident($inner:ty)),*) => {$(
        impl SnapshotBytes for $name {
            const LEAST_BYTES: usize = size_of::<$inner>();

            #[inline]
            fn write(&self, onto: &mut Onto<'_>) {
                onto.chunk(self.0.to_le_bytes());
            }

            #[inline]
            fn read(rest: &mut Rest<'_>) -> Option<Self> {
                rest.chunk().map(<$inner>::from_le_bytes).map(Self)
            }
        }
    )*};
}

fixed!(KeyHash(u128), BuyerHash(u128), Packed(u64), Fingerprint(u64));

/// Helpers for the serialization tests of all record types.
#[cfg(test)]
pub(in crate::state) mod testing {
    use proptest::prelude::*;

    use super::*;
    use crate::fast_codec::testing::number;

    pub(in crate::state) fn packed() -> impl Strategy<Value = Packed> {
        number().prop_map(Packed)
    }

    /// Checks that records survive a round trip, that damaged bytes never read back as the same record, and that the reader never panics.
    pub(in crate::state) fn reads_back<T: SnapshotBytes + PartialEq + std::fmt::Debug>(records: &[T]) -> Result<(), TestCaseError> {
        let mut bytes = Vec::new();
        write_all(records, &mut bytes);
        prop_assert!(bytes.len() >= records.len() * T::LEAST_BYTES);
        let read = read_all::<T>(&mut Rest(&bytes));
        prop_assert_eq!(read.as_deref(), Some(records));
        records.iter().try_for_each(is_lost_when_damaged)
    }

    /// Checks that a truncated record fails to read, and that a record with any byte inverted fails or reads as a different record.
    fn is_lost_when_damaged<T: SnapshotBytes + PartialEq + std::fmt::Debug>(record: &T) -> Result<(), TestCaseError> {
        let mut bytes = Vec::new();
        record.write(&mut Onto(&mut bytes));
        for at in 0..bytes.len() {
            prop_assert_eq!(T::read(&mut Rest(&bytes[..at])), None);
            bytes[at] = !bytes[at];
            let read = T::read(&mut Rest(&bytes));
            prop_assert_ne!(read.as_ref(), Some(record));
            bytes[at] = !bytes[at];
        }
        Ok(())
    }
}
