//! Validation of the parameters. A node validates its configuration with these rules, and `apply` validates a change with them.
//!
//! So the bounds of the changeable parameters are replicated rules: changing one requires a new level.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{MoreParams, Params};

/// The error for a parameter that is out of bounds. Its message is meant to follow the parameter's name. The serialized layout is
/// frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ParamFlaw {
    param: Param,
    value: u64,
    bound: Bound,
}

/// The parameters that have a bound, or serve as the bound of another. The serialized layout is frozen: only append variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Param {
    MaxHoldTtl,
    DefaultHoldTtl,
    MaxOrders,
    MaxOrdersPerBuyer,
    MaxSkus,
    IdempotencyTtl,
    MaxLineUnits,
    MaxLines,
    MaxBatchRequests,
    MaxEntryBytes,
    SweepPerEntry,
    StateHashEvery,
    PooledBelowPerNode,
    SlicedAbovePerNode,
    MaxStock,
    MaxPlansBytes,
    MaxMapsBytes,
    MaxErasedOrders,
}

/// The rule that a parameter's value must satisfy. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Bound {
    Least(u64),
    Most(u64),
    NotAbove(Param, u64),
    Above(Param, u64),
}

impl Params {
    /// Checks all values, each alone and in combination.
    pub fn check(&self) -> Result<(), ParamFlaw> {
        self.check_changeable()?;
        Param::IdempotencyTtl.obeys(self.idempotency_ttl.0, Bound::Least(60_000))?;
        Param::MaxLineUnits.is_up_to(self.max_line_units.into(), 1_000)?;
        Param::MaxLines.is_up_to(self.max_lines.into(), 16)?;
        Param::MaxBatchRequests.is_up_to(self.max_batch_requests.into(), 8_192)?;
        Param::MaxEntryBytes.obeys(self.max_entry_bytes.into(), Bound::Least(64 << 10))?;
        Param::MaxEntryBytes.obeys(self.max_entry_bytes.into(), Bound::Most(4 << 20))?;
        Param::SweepPerEntry.obeys(self.sweep_per_entry.into(), Bound::Least(1))?;
        Param::StateHashEvery.obeys(self.state_hash_every, Bound::Least(1))?;
        Param::SlicedAbovePerNode.obeys(self.sliced_above_per_node, Bound::Above(Param::PooledBelowPerNode, self.pooled_below_per_node))?;
        Param::MaxStock.is_up_to(self.max_stock, 1_000_000_000_000)
    }

    /// Validates only the changeable parameters. An invalid fixed parameter must not block a change, because nobody could fix it.
    pub(super) fn check_changeable(&self) -> Result<(), ParamFlaw> {
        Param::MaxHoldTtl.obeys(self.max_hold_ttl.0, Bound::Least(1))?;
        Param::DefaultHoldTtl.obeys(self.default_hold_ttl.0, Bound::NotAbove(Param::MaxHoldTtl, self.max_hold_ttl.0))?;
        Param::MaxOrders.obeys(self.max_orders, Bound::Least(1))?;
        Param::MaxOrdersPerBuyer.obeys(self.max_orders_per_buyer.into(), Bound::Least(1))?;
        Param::MaxOrdersPerBuyer.obeys(self.max_orders_per_buyer.into(), Bound::NotAbove(Param::MaxOrders, self.max_orders))?;
        Param::MaxSkus.obeys(self.max_skus.into(), Bound::Least(1))
    }
}

impl MoreParams {
    pub(super) fn check(self) -> Result<(), ParamFlaw> {
        Param::MaxPlansBytes.obeys(self.max_plans_bytes, Bound::Least(1))?;
        Param::MaxMapsBytes.obeys(self.max_maps_bytes, Bound::Least(1))?;
        Param::MaxErasedOrders.obeys(self.max_erased_orders, Bound::Least(1))
    }
}

impl ParamFlaw {
    /// The parameter's key in a node's configuration, such as `orders.max_orders`; its name if no configuration has it.
    pub fn key(&self) -> &'static str {
        self.param.key()
    }

    /// The parameter's key without the section, such as `max_orders`.
    pub fn name(&self) -> &'static str {
        self.key().split_once('.').map_or(self.key(), |(_, name)| name)
    }
}

impl fmt::Display for ParamFlaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.bound {
            Bound::Least(least) => write!(f, "must be {least} or more"),
            Bound::Most(most) => write!(f, "must be {most} or less"),
            Bound::NotAbove(other, bound) => write!(f, "must be at most {} ({bound})", other.key()),
            Bound::Above(other, bound) => write!(f, "must be greater than {} ({bound})", other.key()),
        }?;
        write!(f, "; it is {}", self.value)
    }
}

impl Param {
    fn obeys(self, value: u64, bound: Bound) -> Result<(), ParamFlaw> {
        let holds = match bound {
            Bound::Least(least) => value >= least,
            Bound::Most(most) | Bound::NotAbove(_, most) => value <= most,
            Bound::Above(_, other) => value > other,
        };
        if holds { Ok(()) } else { Err(ParamFlaw { param: self, value, bound }) }
    }

    /// Checks that `value` is between 1 and `most`, inclusive.
    fn is_up_to(self, value: u64, most: u64) -> Result<(), ParamFlaw> {
        self.obeys(value, Bound::Least(1))?;
        self.obeys(value, Bound::Most(most))
    }

    fn key(self) -> &'static str {
        match self {
            Self::MaxHoldTtl => "orders.max_hold_ttl_ms",
            Self::DefaultHoldTtl => "orders.default_hold_ttl_ms",
            Self::MaxOrders => "orders.max_orders",
            Self::MaxOrdersPerBuyer => "orders.max_orders_per_buyer",
            Self::MaxSkus => "stock.max_skus",
            Self::IdempotencyTtl => "orders.idempotency_ttl_ms",
            Self::MaxLineUnits => "orders.max_line_units",
            Self::MaxLines => "orders.max_lines",
            Self::MaxBatchRequests => "orders.max_batch_requests",
            Self::MaxEntryBytes => "orders.max_entry_bytes",
            Self::SweepPerEntry => "orders.sweep_per_entry",
            Self::StateHashEvery => "orders.state_hash_every",
            Self::PooledBelowPerNode => "stock.pooled_below_per_node",
            Self::SlicedAbovePerNode => "stock.sliced_above_per_node",
            Self::MaxStock => "stock.max_stock",
            Self::MaxPlansBytes => "max_plans_bytes",
            Self::MaxMapsBytes => "max_maps_bytes",
            Self::MaxErasedOrders => "max_erased_orders",
        }
    }
}
