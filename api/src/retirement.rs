//! Retiring a SKU whose sale is over.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::SkuKind;
use crate::order::is_false;

/// Body of `POST /v1/skus/{sku}/retire`, which may also have none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct RetireSku {
    /// Change nothing, and answer as the call would.
    #[serde(default, skip_serializing_if = "is_false")]
    pub dry_run: bool,
}

/// Answer to `POST /v1/skus/{sku}/retire`: the last numbers of the SKU.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Retirement {
    /// The name, which is free again.
    pub sku: String,
    /// Whether it is a sale. Absent for goods.
    #[serde(default, skip_serializing_if = "SkuKind::is_goods")]
    pub kind: SkuKind,
    /// The sale directly above it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale: Option<String>,
    /// False for a dry run.
    pub applied: bool,
    /// All units ever added, minus those removed.
    pub stock: u64,
    /// Whether its stock is "no limit". Then `stock` is the cluster's `stock.max_stock`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unlimited: bool,
    /// Units that no order has. Nobody can buy them any more.
    pub available: u64,
    /// Units in confirmed orders, which can still be cancelled.
    pub confirmed: u64,
    /// Places that waited in its queue, which is deleted.
    pub waiting: u32,
    /// Log index at which the answer was true.
    pub index: u64,
}

impl RetireSku {
    /// A request that changes nothing.
    pub fn dry_run() -> Self {
        Self { dry_run: true }
    }
}
