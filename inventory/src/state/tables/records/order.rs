//! The record of a remembered order: its status, and a hash (fingerprint) of its buyer, lines and seats.

use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::{Millis, Params, Stamp, Status};

/// The status of an order in a byte. A hold's deadline is in its [`HeldOrder`](super::HeldOrder).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) enum Phase {
    Held,
    Confirmed,
    Released,
    Expired,
    Cancelled,
}

/// The record of a remembered order. It has the order's status, but only a hash of its buyer and lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) struct OrderRecord {
    pub(in crate::state) since: Stamp,
    /// A hash of the order's content: its buyer, lines, creation time, node and seats. The content that a later command carries is checked
    /// against this hash.
    pub(in crate::state) content: u64,
    /// The minute since 1970 at which the order's idempotency key may be forgotten. Meaningless while the order is held.
    pub(in crate::state) key_until_minute: u32,
    pub(in crate::state) phase: Phase,
    /// Whether the order's idempotency key is still remembered.
    pub(in crate::state) keyed: bool,
    /// Whether this order was replaced. The id of the replacement is only in the order log.
    pub(in crate::state) replaced: bool,
    /// See `payments.rs`. Bytes, because an aligned number would make the record a quarter larger.
    pub(in crate::state) payment: Option<[u8; 8]>,
}

const MINUTE_MS: u64 = 60_000;
/// The bit that stores `OrderRecord::replaced` in the byte that `flags` builds.
const REPLACED: u8 = 1 << 4;

/// The bit of that byte which says, in a snapshot, that a payment follows.
const PAID: u8 = 1 << 5;

impl OrderRecord {
    /// Keeps the order's idempotency key until `stamp`, rounded up to a whole minute.
    pub(in crate::state) fn keep_key_until(&mut self, stamp: Stamp) {
        self.key_until_minute = u32::try_from(stamp.0.div_ceil(MINUTE_MS)).unwrap_or(u32::MAX);
    }

    pub(in crate::state) fn key_until(&self) -> Stamp {
        match self.key_until_minute {
            u32::MAX => Stamp(u64::MAX),
            minute => Stamp(u64::from(minute) * MINUTE_MS),
        }
    }

    /// Moves the record's timestamps earlier by `by`, for a restore that sets the clock back.
    pub(in crate::state) fn set_back(&mut self, by: Millis) {
        self.since = self.since.before(by);
        self.keep_key_until(self.key_until().before(by));
    }

    /// The order's status. None for a held order, whose status needs the deadline from its hold.
    pub(in crate::state) fn status(&self) -> Option<Status> {
        match self.phase {
            Phase::Held => None,
            Phase::Confirmed => Some(Status::Confirmed),
            Phase::Released => Some(Status::Released),
            Phase::Expired => Some(Status::Expired),
            Phase::Cancelled => Some(Status::Cancelled),
        }
    }
}

/// When an order's idempotency key may be forgotten: `idempotency_ttl` after the order was accepted, but no sooner than
/// `idempotency_after_end` after it ended or was confirmed. For a released or expired order only the second rule applies.
pub(in crate::state) fn key_kept_until(params: &Params, phase: Phase, created: Stamp, since: Stamp) -> Stamp {
    let after_end = since + params.idempotency_after_end;
    match phase {
        Phase::Held => Stamp(u64::MAX),
        Phase::Released | Phase::Expired => after_end,
        Phase::Confirmed | Phase::Cancelled => after_end.max(created + params.idempotency_ttl),
    }
}

/// Packs these three fields of an `OrderRecord` into one byte, for snapshots and for the record's hash.
fn flags(phase: Phase, keyed: bool, replaced: bool) -> u8 {
    (u8::from(replaced) * REPLACED) | (phase as u8) << 1 | u8::from(keyed)
}

impl StateHash for OrderRecord {
    #[inline]
    fn hash_into(&self, hash: &mut Keyed) {
        let Self { since, content, key_until_minute, phase, keyed, replaced, payment } = *self;
        hash.u64(since.0).u64(content).u64(u64::from(key_until_minute) << 32 | u64::from(flags(phase, keyed, replaced)));
        if let Some(payment) = payment {
            hash.u64(u64::from_le_bytes(payment));
        }
    }
}

impl SnapshotBytes for OrderRecord {
    const LEAST_BYTES: usize = 8 + 8 + 4 + 1;

    #[inline]
    fn write(&self, onto: &mut Onto<'_>) {
        let Self { since, content, key_until_minute, phase, keyed, replaced, payment } = *self;
        onto.chunk(since.0.to_le_bytes());
        onto.chunk(content.to_le_bytes());
        onto.chunk(key_until_minute.to_le_bytes());
        onto.chunk([flags(phase, keyed, replaced) | payment.map_or(0, |_| PAID)]);
        if let Some(payment) = payment {
            onto.chunk(payment);
        }
    }

    #[inline]
    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        let (since, content) = (Stamp(u64::from_le_bytes(rest.chunk()?)), u64::from_le_bytes(rest.chunk()?));
        let key_until_minute = u32::from_le_bytes(rest.chunk()?);
        let [flags] = rest.chunk()?;
        let phase = match (flags & !(REPLACED | PAID)) >> 1 {
            0 => Phase::Held,
            1 => Phase::Confirmed,
            2 => Phase::Released,
            3 => Phase::Expired,
            4 => Phase::Cancelled,
            _ => return None,
        };
        let payment = if flags & PAID == 0 { None } else { Some(rest.chunk()?) };
        Some(Self { since, content, key_until_minute, phase, keyed: flags & 1 == 1, replaced: flags & REPLACED != 0, payment })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::fast_codec::testing::number;
    use crate::state::snapshot::bytes::testing::{packed, reads_back};
    use crate::state::tables::pages::Packed;

    fn order() -> impl Strategy<Value = (Packed, OrderRecord)> {
        let phase = prop::sample::select(vec![Phase::Held, Phase::Confirmed, Phase::Released, Phase::Expired, Phase::Cancelled]);
        let record = (number(), number(), any::<u32>(), phase, any::<(bool, bool, Option<[u8; 8]>)>());
        (packed(), record).prop_map(|(order, (since, content, key_until_minute, phase, (keyed, replaced, payment)))| {
            (order, OrderRecord { since: Stamp(since), content, key_until_minute, phase, keyed, replaced, payment })
        })
    }

    #[test]
    fn a_payment_follows_the_flags() {
        let (since, phase, payment) = (Stamp(1), Phase::Confirmed, Some(*b"payment!"));
        let mut bytes = Vec::new();
        OrderRecord { since, content: 2, key_until_minute: 3, phase, keyed: true, replaced: false, payment }.write(&mut Onto(&mut bytes));
        assert_eq!(bytes, b"\x01\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0\x03\0\0\0\x23payment!");
        assert_eq!(size_of::<OrderRecord>(), 32);
    }

    proptest! {
        #[test]
        fn every_order_reads_back(orders in prop::collection::vec(order(), 0..9)) {
            reads_back(&orders)?;
        }
    }
}
