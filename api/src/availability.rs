//! How many units of a SKU are left, read locally or linearizably.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{SaleState, Time};

/// Query of `GET /v1/skus/{sku}/availability`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct AvailabilityQuery {
    /// How fresh the answer must be. Default: `local`.
    #[serde(default)]
    pub consistency: Consistency,
}

/// How fresh an answer must be.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Consistency {
    /// The node's own copy of the state, answered at once. It may be slightly behind.
    #[default]
    Local,
    /// Includes everything that any node acknowledged before the request.
    Linearizable,
}

/// Answer to `GET /v1/skus/{sku}/availability`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Availability {
    /// The SKU's name.
    pub sku: String,
    /// Units that can be sold now, on all nodes together.
    pub available: u64,
    /// Units in held orders. They become available again if the hold expires or is released.
    pub held: u64,
    /// Whether no node has a unit to sell.
    pub sold_out: bool,
    /// Whether the SKU is sold out and no order holds units that could come back.
    #[serde(rename = "final")]
    pub is_final: bool,
    /// Whether the SKU is on sale.
    pub state: SaleState,
    /// When the sale starts or started.
    #[serde(default)]
    pub opens_at: Option<Time>,
    /// Log index at which these numbers were read.
    pub index: u64,
    /// The answer includes every change acknowledged up to this cluster time, in milliseconds.
    pub as_of_ms: u64,
    /// The SKU's title, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Most units that one buyer may have, if there is a limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_buyer_limit: Option<u32>,
    /// How long an order is held, in milliseconds. With 0 it is confirmed immediately. Older builds do not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_ttl_ms: Option<u64>,
    /// Places that wait in the line; absent if the SKU has none. While any wait, units go to them and orders are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u32>,
}
