//! Lists of orders and of SKUs: pages with a cursor.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{HistoryGap, OrderInfo, OrderStatus, UnknownOrder, whole};

/// Query of `GET /v1/orders`. The api listener requires `buyer`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct OrderQuery {
    /// Only orders with a line of this SKU, or of any goods that are now under this sale or were retired there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: Option<String>,
    /// Only this buyer's orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[!-~]{1,255}$")]
    pub buyer: Option<String>,
    /// Only orders with this number of the shop.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(min_length = 1, max_length = 200)]
    pub reference: Option<String>,
    /// Only the order that this Idempotency-Key made. Requires `buyer`, because each buyer has keys of its own. An order is found as long as
    /// its key is kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[!-~]{1,255}$")]
    pub key: Option<String>,
    /// Only orders that now have this status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<OrderStatus>,
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-7][0-9a-hjkmnp-tv-z]{25}$")]
    pub cursor: Option<String>,
    /// Maximum number of orders on the page: 1–1,000. Default: 100.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    #[param(minimum = 1, maximum = 1000)]
    pub limit: Option<u32>,
}

/// A page of orders.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = OrderList)]
#[non_exhaustive]
pub struct OrderPage {
    /// The orders of this page. A page may be empty although a next one exists.
    pub orders: Vec<OrderInfo>,
    /// Cursor of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The accepted gaps in history that may have taken orders of this page, or changes of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<HistoryGap>,
    /// The orders of this page whose status is unknown because of these gaps. The parameter `status` does not filter them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<UnknownOrder>,
}

/// Query of a list without filters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PageQuery {
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-9]{1,9}$")]
    pub cursor: Option<String>,
    /// Maximum number of entries on the page: 1–1,000. Default: 100.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    #[param(minimum = 1, maximum = 1000)]
    pub limit: Option<u32>,
}
