//! What the state knows about a few remembered orders beyond their records, from level 15 on.

use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::snapshot::bytes::SnapshotBytes;

/// A set of marks. The bits are frozen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) struct Marks(pub(in crate::state) u8);

impl Marks {
    /// The held or expired order has named its seats, so it gets no others.
    pub(in crate::state) const NAMED_SEATS: Self = Self(1);
    /// History got a refund record of the order while it had no payment, or staff have entered a payment of its buyer. So a node
    /// must read history before it gives the order one.
    pub(in crate::state) const HAS_REFUND: Self = Self(2);
    /// The held or expired order has returned units. From level 16 on, like the next one.
    pub(in crate::state) const REDUCED: Self = Self(4);
    /// The held or expired order is a pending exchange.
    pub(in crate::state) const PENDING: Self = Self(8);
    /// The marks that only a held or an expired order has.
    pub(in crate::state) const OF_HOLDS: Self = Self(Self::NAMED_SEATS.0 | Self::REDUCED.0 | Self::PENDING.0);
}

impl StateHash for Marks {
    fn hash_into(&self, hash: &mut Keyed) {
        hash.u64(self.0.into());
    }
}

impl SnapshotBytes for Marks {
    const LEAST_BYTES: usize = 1;

    fn write(&self, onto: &mut Onto<'_>) {
        onto.chunk([self.0]);
    }

    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        rest.chunk().map(|[marks]| Self(marks))
    }
}
