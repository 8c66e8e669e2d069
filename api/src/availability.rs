//! How many units of a SKU are left, read locally or linearizably.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::order::is_false;
use crate::{Halt, PresaleAvailability, SaleState, Seating, SkuKind, Time};

/// Query of `GET /v1/skus/{sku}/availability`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct JourneyQuery {
    /// How fresh the answer must be. Default: `local`.
    #[serde(default)]
    pub consistency: Consistency,
    /// For a train, the stop where the journey begins. Default: the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// For a train, the stop where the journey ends. Default: the last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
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

/// Answer to `GET /v1/skus/{sku}/availability`: what a buyer can get. In a sale, units, limit and hours are the strictest of the SKU and
/// the sales above it. A sale has at most the sum of the units under it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Availability)]
#[expect(clippy::struct_excessive_bools, reason = "each is a field of the JSON")]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct AvailabilityInfo {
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
    /// How long an order is held, in milliseconds. With 0 it is confirmed immediately. Absent for a sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_ttl_ms: Option<u64>,
    /// Places that wait in the queue; absent if the SKU has none. While any wait, units go to them and orders are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u32>,
    /// Whether it is a sale. Absent for goods.
    #[serde(default, skip_serializing_if = "SkuKind::is_goods")]
    pub kind: SkuKind,
    /// The sale directly above it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale: Option<String>,
    /// The topmost sale above it, which has the queue and the presales.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub top_sale: Option<String>,
    /// Whether nothing limits the units. Then `available` is a huge number.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unlimited: bool,
    /// When the sale ends or ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closes_at: Option<Time>,
    /// Whether an operator has closed, paused or called off the SKU or a sale above it.
    #[serde(default, skip_serializing_if = "is_false")]
    pub stopped: bool,
    /// Set while it or a sale above it is paused or called off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub halt: Option<Halt>,
    /// Of goods: a log index that changes when a call-off of them begins or ends. It shows a call-off that came and went between two reads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_off_index: Option<u64>,
    /// Earlier openings for entitled buyers. `state` is `not_open` while one of them runs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub presales: Vec<PresaleAvailability>,
    /// Its seats, if it or a sale above it has a plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seating: Option<Seating>,
    /// The id of a plan with all seats of the venue: its own picture, or that of the nearest sale above it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<String>,
    /// Of a train: the stop where the journey begins that the numbers are about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// Of a train: the stop where that journey ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Of a sale: every SKU under it, in order of creation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skus: Vec<SkuAvailability>,
}

/// What a buyer can get of a SKU under a sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "each is a field of the JSON")]
pub struct SkuAvailability {
    /// The SKU's name.
    pub sku: String,
    /// Whether it is a sale. Absent for goods.
    #[serde(default, skip_serializing_if = "SkuKind::is_goods")]
    pub kind: SkuKind,
    /// The sale directly above it.
    pub sale: String,
    /// The SKU's title, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Units that can be sold now.
    pub available: u64,
    /// Whether nothing limits the units. Then `available` is a huge number.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unlimited: bool,
    /// Units in held orders that could come back to it.
    pub held: u64,
    /// Whether no unit can be sold.
    pub sold_out: bool,
    /// Whether the SKU is sold out and no order holds units that could come back.
    #[serde(rename = "final")]
    pub is_final: bool,
    /// Whether the SKU is on sale.
    pub state: SaleState,
    /// When the sale starts or started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opens_at: Option<Time>,
    /// When the sale ends or ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closes_at: Option<Time>,
    /// Whether an operator has closed, paused or called off the SKU or a sale above it.
    #[serde(default, skip_serializing_if = "is_false")]
    pub stopped: bool,
    /// Set while it or a sale above it is paused or called off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub halt: Option<Halt>,
    /// Most units that one buyer may have, if there is a limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_buyer_limit: Option<u32>,
    /// How long an order is held, in milliseconds. Absent for a sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_ttl_ms: Option<u64>,
    /// Its seats, if it or a sale above it has a plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seating: Option<Seating>,
    /// The id of a plan with all seats of the venue: its own picture, or that of the nearest sale above it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<String>,
}

impl From<AvailabilityInfo> for SkuAvailability {
    /// The entry of a SKU in the availability of a sale above it.
    fn from(whole: AvailabilityInfo) -> Self {
        let AvailabilityInfo { sku, kind, sale, title, available, unlimited, held, sold_out, is_final, state, .. } = whole;
        let AvailabilityInfo { opens_at, closes_at, stopped, halt, per_buyer_limit, hold_ttl_ms, seating, picture, .. } = whole;
        Self {
            sku,
            kind,
            sale: sale.unwrap_or_default(),
            title,
            available,
            unlimited,
            held,
            sold_out,
            is_final,
            state,
            opens_at,
            closes_at,
            stopped,
            halt,
            per_buyer_limit,
            hold_ttl_ms,
            seating,
            picture,
        }
    }
}
