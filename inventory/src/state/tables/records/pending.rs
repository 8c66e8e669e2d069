//! What the state knows of a hold that replaces a paid order once it is confirmed, from level 16 on.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::fast_codec::{Onto, Rest};
use crate::state::hashing::{Keyed, StateHash};
use crate::state::snapshot::bytes::SnapshotBytes;
use crate::{OrderLine, OrderRef, Seated, codec};

/// A pending exchange. Its hold has all lines and seats of the new order, but has taken only those named here. The serialized layout is
/// frozen and hashed: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Pending {
    /// The paid order.
    pub(in crate::state) old: OrderRef,
    /// The fingerprint that its content had when the hold began.
    pub(in crate::state) former: u64,
    /// The units that the hold has taken, of goods and of sales.
    pub(in crate::state) units: Vec<OrderLine>,
    /// Those of them that count towards the buyer's limits. Another seat of the same hall does not.
    pub(in crate::state) counted: Vec<OrderLine>,
    /// The seats that the hold has taken.
    pub(in crate::state) seats: Vec<Seated>,
}

impl StateHash for Arc<Pending> {
    fn hash_into(&self, hash: &mut Keyed) {
        hash.bytes(&codec::encode(self));
    }
}

impl SnapshotBytes for Arc<Pending> {
    const LEAST_BYTES: usize = 6;

    fn write(&self, onto: &mut Onto<'_>) {
        codec::encode_onto(self, onto.0);
    }

    fn read(rest: &mut Rest<'_>) -> Option<Self> {
        let pending;
        (pending, rest.0) = codec::decode_first(rest.0).ok()?;
        Some(pending)
    }
}
