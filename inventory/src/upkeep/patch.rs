//! A change of the parameters.
//!
//! Only the six parameters here, and the [`MoreParams`](crate::MoreParams), can change. The others are fixed because nodes cache some
//! of them, clients rely on the lifetimes of idempotency keys, and `max_stock` means "no limit" in a sale.

use serde::{Deserialize, Serialize};

use super::UpkeepRefusal;
use crate::planted::planted;
use crate::{Millis, Params};

/// Changes of [`Params`]. `None` keeps a value. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ParamsPatch {
    /// See [`Params::max_orders`]. Lowering it refuses new orders but evicts none.
    pub max_orders: Option<u64>,
    /// See [`Params::max_orders_per_buyer`].
    pub max_orders_per_buyer: Option<u32>,
    /// See [`Params::max_skus`].
    pub max_skus: Option<u32>,
    /// See [`Params::cancel_window`]. An order whose idempotency key has already expired is still forgotten at the end of the old
    /// window.
    pub cancel_window: Option<Millis>,
    /// See [`Params::default_hold_ttl`]. Existing SKUs keep their hold times.
    pub default_hold_ttl: Option<Millis>,
    /// See [`Params::max_hold_ttl`]. It can only be raised.
    pub max_hold_ttl: Option<Millis>,
}

impl Params {
    /// The parameters after `patch`, if they are allowed.
    pub fn patched(&self, patch: &ParamsPatch) -> Result<Self, UpkeepRefusal> {
        let ParamsPatch { max_orders, max_orders_per_buyer, max_skus, cancel_window, default_hold_ttl, max_hold_ttl } = *patch;
        let params = Self {
            max_orders: max_orders.unwrap_or(self.max_orders),
            max_orders_per_buyer: max_orders_per_buyer.unwrap_or(self.max_orders_per_buyer),
            max_skus: max_skus.unwrap_or(self.max_skus),
            cancel_window: cancel_window.unwrap_or(self.cancel_window),
            default_hold_ttl: default_hold_ttl.unwrap_or(self.default_hold_ttl),
            max_hold_ttl: max_hold_ttl.unwrap_or(self.max_hold_ttl),
            ..*self
        };
        let is_lowered = params.max_hold_ttl < self.max_hold_ttl;
        planted!(LowerLongestHold => let is_lowered = false);
        if is_lowered {
            return Err(UpkeepRefusal::HoldLowered { now: self.max_hold_ttl });
        }
        params.check_changeable().map_err(UpkeepRefusal::Param)?;
        Ok(params)
    }
}
