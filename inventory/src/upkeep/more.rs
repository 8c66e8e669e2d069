//! The parameters that were constants below [`Level::L11_CHANGES`](crate::Level::L11_CHANGES), and their changes.
//!
//! They have their own type because the serialized layout of [`Params`](crate::Params) is frozen. No configuration file sets them. As
//! long as they have their defaults, snapshots and the digest omit them.

use serde::{Deserialize, Serialize};

use super::{DEFAULT_ERASED_ORDERS, UpkeepRefusal};
use crate::{DEFAULT_MAPS_BYTES, DEFAULT_PLANS_BYTES};

/// The capacities for seat plans, seat maps and erased orders. Lowering one refuses new items but evicts nothing. The serialized layout
/// is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoreParams {
    /// Maximum size of all seat plans together, counting their encoded bytes plus [`SEAT_BYTES`](crate::SEAT_BYTES) for each seat.
    pub max_plans_bytes: u64,
    /// Maximum size of all seat maps together, counting eight bytes for each word of free or blocked bits.
    pub max_maps_bytes: u64,
    /// Maximum number of erased orders in the cluster.
    pub max_erased_orders: u64,
}

/// Changes of [`MoreParams`]. `None` keeps a value. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoreParamsPatch {
    /// See [`MoreParams::max_plans_bytes`].
    pub max_plans_bytes: Option<u64>,
    /// See [`MoreParams::max_maps_bytes`].
    pub max_maps_bytes: Option<u64>,
    /// See [`MoreParams::max_erased_orders`].
    pub max_erased_orders: Option<u64>,
}

impl Default for MoreParams {
    fn default() -> Self {
        Self { max_plans_bytes: DEFAULT_PLANS_BYTES, max_maps_bytes: DEFAULT_MAPS_BYTES, max_erased_orders: DEFAULT_ERASED_ORDERS }
    }
}

impl MoreParams {
    /// The parameters after `patch`, if they are allowed.
    pub fn patched(self, patch: &MoreParamsPatch) -> Result<Self, UpkeepRefusal> {
        let more = Self {
            max_plans_bytes: patch.max_plans_bytes.unwrap_or(self.max_plans_bytes),
            max_maps_bytes: patch.max_maps_bytes.unwrap_or(self.max_maps_bytes),
            max_erased_orders: patch.max_erased_orders.unwrap_or(self.max_erased_orders),
        };
        more.check().map(|()| more).map_err(UpkeepRefusal::Param)
    }

    /// Returns these parameters, or `None` if all have their defaults.
    pub(crate) fn if_changed(self) -> Option<Self> {
        (self != Self::default()).then_some(self)
    }
}
