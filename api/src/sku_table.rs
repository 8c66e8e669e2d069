//! The table of SKUs that a merchant watches: sorted, paged, and with totals.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{CallOffState, Halt, LineOrder, Seating, SkuOverview, Time, whole};

/// Query of `GET /v1/overview/skus`. Without `sale` and `sku`, the rows are the SKUs that lie in no sale.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct SkuTableQuery {
    /// Everything under this sale, at any depth.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(min_length = 1, max_length = 128)]
    pub sale: Option<String>,
    /// Only this SKU. Not together with `sale`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(min_length = 1, max_length = 128)]
    pub sku: Option<String>,
    /// Only rows with each of these words in the name or title of their SKU or of one SKU under it: at most 200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(max_length = 200)]
    pub q: Option<String>,
    /// Only rows in this phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phase: Option<SkuPhase>,
    /// What the rows ascend by. Default: paused, running (next closing first), ended in the last 12 hours, upcoming (next opening first),
    /// and ended earlier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sort: Option<SkuSort>,
    /// Reverses the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub desc: Option<bool>,
    /// Number of rows to skip. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub offset: Option<u32>,
    /// Maximum number of rows: 1–1,000. Default: 100.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    #[param(minimum = 1, maximum = 1000)]
    pub limit: Option<u32>,
}

/// What a SKU is doing now. A sale is in the first of these phases that any of its goods is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SkuPhase {
    /// Paused.
    Paused,
    /// Open or in a presale, even if sold out.
    Running,
    /// Not open yet.
    Upcoming,
    /// Closed, past its closing time, or called off.
    Ended,
}

/// What the rows of a table ascend by. Equal ones are in the order of their creation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SkuSort {
    /// The order of creation.
    Created,
    /// The name, in upper or lower case.
    Name,
    /// The latest change of units or settings.
    Changed,
    /// `opens_at`; rows without one come first.
    Opens,
    /// `total`; rows without a limit come last.
    Total,
    /// Units in confirmed orders.
    Confirmed,
    /// Units in held orders.
    Held,
    /// `left`; rows without a limit come last.
    Left,
}

/// Answer to `GET /v1/overview/skus`. It is the node's own view, and is not read at one log index.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SkuTable {
    /// Cluster time in milliseconds since 1970-01-01 UTC.
    pub now_ms: u64,
    /// Number of matching rows, whatever `offset` and `limit` are.
    pub matching: u64,
    /// The sums of all matching rows.
    pub totals: SkuTotals,
    /// The rows of this page.
    pub skus: Vec<SkuRow>,
}

/// Sums of rows. Each unit counts once, also if both its goods and their sale are rows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SkuTotals {
    /// Rows that are sales.
    pub sales: u64,
    /// SKUs that are no sales, in these rows or under them.
    pub goods: u64,
    /// Units in held orders.
    pub held: u64,
    /// Units in confirmed orders.
    pub confirmed: u64,
    /// Units that buyers can still get, which leaves out ended rows; `null` if nothing limits them.
    pub left: Option<u64>,
}

/// A SKU or a whole sale. `state`, `opens_at` and `closes_at` are the strictest of it and the sales above it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SkuRow {
    /// Its own units.
    #[serde(flatten)]
    pub own: SkuOverview,
    /// Whether it is a sale.
    pub is_sale: bool,
    /// The sale directly above it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale: Option<String>,
    /// Number of goods under a sale; 1 for goods.
    pub goods: u32,
    /// When it stops selling.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closes_at: Option<Time>,
    /// Units that buyers can still get, given the sales above it and the goods under it; `null` if nothing limits them.
    pub left: Option<u64>,
    /// `held + confirmed + left`.
    pub total: Option<u64>,
    /// The name of a presale that runs now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presale: Option<String>,
    /// The order of its queue, if it has one that is not ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<LineOrder>,
    /// Its seats, if it has a plan itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seating: Option<Seating>,
    /// Set while it or a sale above it is paused or called off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub halt: Option<Halt>,
    /// How far its call-off is, while it or a sale above it is called off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_off: Option<CallOffState>,
}

impl SkuRow {
    /// The row of goods that lie in no sale, of which `left` units can be bought.
    pub fn new(own: SkuOverview, left: Option<u64>) -> Self {
        let total = left.map(|left| left.saturating_add(own.held).saturating_add(own.confirmed));
        Self {
            own,
            is_sale: false,
            sale: None,
            goods: 1,
            closes_at: None,
            left,
            total,
            presale: None,
            line: None,
            seating: None,
            halt: None,
            call_off: None,
        }
    }
}
