//! The replicated settings of a cluster, and how operators change them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{CapacityUse, whole};

/// Answer to `GET /v1/cluster/settings`, and to changes of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ClusterSettings {
    /// Most orders that the state remembers at once.
    pub max_orders: u64,
    /// Most orders of one buyer whose keys it remembers at once.
    pub max_orders_per_buyer: u32,
    /// Most SKUs ever created: removed and retired ones count too.
    pub max_skus: u32,
    /// How long a confirmed order is remembered, and can be cancelled without `any_age`.
    pub cancel_window_ms: u64,
    /// Hold time of a new SKU that names none.
    pub default_hold_ttl_ms: u64,
    /// Longest hold time that a SKU may have.
    pub max_hold_ttl_ms: u64,
    /// Most bytes of all seating plans together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_plans_bytes: Option<u64>,
    /// Most bytes of all maps of seats together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_maps_bytes: Option<u64>,
    /// The level of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<u16>,
    /// Most orders whose buyer is erased.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_erased_orders: Option<u64>,
    /// The replicated values that never change, by their keys in the configuration file.
    pub fixed: BTreeMap<String, u64>,
    /// Orders that count towards `max_orders` now.
    pub remembered_orders: u64,
    /// SKUs that count towards `max_skus` now.
    pub skus: u64,
    /// How full each capacity is.
    #[serde(default)]
    pub capacities: Vec<CapacityUse>,
    /// Log index at which the answer was true.
    pub index: u64,
}

/// Body of `PATCH /v1/cluster/settings`. Either all of its changes are made or none. A lower capacity evicts nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PatchSettings {
    /// Most orders that the state remembers at once.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64, minimum = 1)]
    pub max_orders: Option<u64>,
    /// Most orders of one buyer whose keys it remembers at once: at most `max_orders`.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u32, minimum = 1)]
    pub max_orders_per_buyer: Option<u32>,
    /// Most SKUs ever created: removed and retired ones count too.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u32, minimum = 1)]
    pub max_skus: Option<u32>,
    /// How long a confirmed order is remembered, and can be cancelled without `any_age`.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64)]
    pub cancel_window_ms: Option<u64>,
    /// Hold time of a new SKU that names none: at most `max_hold_ttl_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64)]
    pub default_hold_ttl_ms: Option<u64>,
    /// Longest hold time that a SKU may have. It can only rise.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64, minimum = 1)]
    pub max_hold_ttl_ms: Option<u64>,
    /// Most bytes of all seating plans together.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64, minimum = 1)]
    pub max_plans_bytes: Option<u64>,
    /// Most bytes of all maps of seats together.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64, minimum = 1)]
    pub max_maps_bytes: Option<u64>,
    /// Most orders whose buyer is erased.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64, minimum = 1)]
    pub max_erased_orders: Option<u64>,
}
