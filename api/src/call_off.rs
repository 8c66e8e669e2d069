//! Calling a sale off: what the merchant decides about its orders, and how far the cluster is with them.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::is_false;
use crate::{Halt, Time};

/// Body of `POST /v1/skus/{sku}/call-off`. Without a body the sale stops, and its orders wait for a decision.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CallOff {
    /// What happens to the orders. Default: what an earlier call has said. If none has, no order is cancelled, and paid ones are an alarm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub orders: Option<CallOffOrders>,
    /// With `refund` as `orders`: the fate of the paid items that are retired or over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub past: Option<ItemFate>,
    /// With `refund` as `orders`: refund the buyers of these items, whatever `past` says.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refund: Vec<String>,
    /// With `refund` as `orders`: leave these items sold, whatever `past` says.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spare: Vec<String>,
    /// With `refund` as `orders`: cancel paid orders whole. Default: buyers keep their other SKUs, also if an earlier call has said
    /// otherwise. Holds are always released whole.
    #[serde(default, skip_serializing_if = "is_false")]
    pub whole_orders: bool,
    /// With `refund` as `orders`: the money has left already, by refunds at the provider, so the records have nothing to pay. Default: what
    /// an earlier call has said, or else `false`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settled: Option<bool>,
    /// Change nothing, and only show in `call_off.items` what would happen.
    #[serde(default, skip_serializing_if = "is_false")]
    pub dry_run: bool,
}

/// What a call-off does with the orders of its sale.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CallOffOrders {
    /// The cluster releases the holds, and cancels the paid orders. Each cancel makes a refund record.
    Refund,
    /// The orders that are not cancelled yet stay as they are.
    Keep,
}

/// What a call-off does with the paid units of one item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ItemFate {
    /// They are cancelled and refunded.
    Refund,
    /// They stay sold.
    Spare,
}

/// How far the call-off of a SKU is. The numbers are those of the SKU and of everything under it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CallOffInfo {
    /// The SKU or sale.
    pub sku: String,
    /// How far it is.
    pub state: CallOffState,
    /// The call-off of this SKU or of a sale above it. Absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub halt: Option<Halt>,
    /// The held and paid units that the cluster has still to take back, or that have no decision.
    pub units_left: u64,
    /// `units_left` when the latest decision was made.
    pub units_total: u64,
    /// The paid units that stay sold.
    pub units_spared: u64,
    /// The goods with held or paid units, retired ones first. Absent in the cluster's health.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub items: Vec<CallOffItem>,
    /// If it is stuck: the ids of some orders that the cluster cannot cancel.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stuck_orders: Vec<String>,
    /// The state in words, with the next step if a person must take one. The words may change.
    pub detail: String,
}

/// How far a call-off is. Later releases may add values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CallOffState {
    /// Neither the SKU nor a sale above it is called off.
    #[default]
    NotCalledOff,
    /// It has paid orders, and nobody has said what happens to them. This is an alarm.
    Undecided,
    /// The cluster is cancelling its orders.
    Running,
    /// The cluster cannot cancel the remaining orders. This is an alarm.
    Stuck,
    /// Each paid unit is refunded or spared.
    Done,
    /// A value of a later release. No node sends it.
    #[serde(other)]
    Unknown,
}

/// Goods of a sale that is called off.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CallOffItem {
    /// Its name. A retired item may share it with another.
    pub sku: String,
    /// Its units in confirmed orders.
    pub paid: u64,
    /// Its units in held orders.
    pub held: u64,
    /// Whether it is retired.
    #[serde(default, skip_serializing_if = "is_false")]
    pub retired: bool,
    /// Its closing time, if that had passed when the sale was called off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closed_at: Option<Time>,
    /// What happens to its paid units. Absent if nobody has decided that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fate: Option<ItemFate>,
}

impl CallOff {
    /// A call-off that refunds the buyers.
    pub fn refund() -> Self {
        Self { orders: Some(CallOffOrders::Refund), ..Self::default() }
    }

    /// A call-off that leaves the orders as they are.
    pub fn keep() -> Self {
        Self { orders: Some(CallOffOrders::Keep), ..Self::default() }
    }
}

impl CallOffState {
    /// Whether a person must act.
    pub fn is_alarm(self) -> bool {
        matches!(self, Self::Undecided | Self::Stuck)
    }
}
