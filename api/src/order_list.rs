//! Lists of orders and of SKUs: pages with a cursor.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::order::is_false;
use crate::{HistoryBegin, HistoryGap, LineInfo, OrderInfo, OrderStatus, Time, UnknownOrder, whole};

/// An [`OrderSearch`] without `q` and `facts`.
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

/// Query of `GET /v1/orders`. The api listener requires `buyer`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct OrderSearch {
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
    /// Only orders whose buyer, reference or payment contains this text, whose id ends with it, or that have a seat whose name ends with
    /// its words. A payment also finds the orders that replaced its own. Case and accents do not matter. One page looks at up to 20,000
    /// orders. Not with `key`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(min_length = 1, max_length = 255)]
    pub q: Option<String>,
    /// Adds the `facts` of the orders to the page.
    #[serde(default, skip_serializing_if = "is_false")]
    pub facts: bool,
}

impl From<OrderQuery> for OrderSearch {
    fn from(OrderQuery { sku, buyer, reference, key, status, cursor, limit }: OrderQuery) -> Self {
        Self { sku, buyer, reference, key, status, cursor, limit, q: None, facts: false }
    }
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
    /// On the last page: where history begins, if an operator has dropped its oldest part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history_begin: Option<HistoryBegin>,
    /// The orders of this page whose status is unknown because of these gaps. The parameter `status` does not filter them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<UnknownOrder>,
    /// With `q`: the number of orders that this page has looked at.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub searched: Option<u64>,
    /// With `q`: when the oldest of them was placed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub searched_back_to: Option<Time>,
    /// With `facts`: one for each of `orders`, in the same order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub facts: Vec<OrderFacts>,
}

/// What history adds to an order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OrderFacts {
    /// The order's id.
    pub id: String,
    /// When it was confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid_at: Option<Time>,
    /// When it was cancelled or released, or expired.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_at: Option<Time>,
    /// The presale that admitted it. In a cluster below level 12: those in whose hours it was placed, joined by ` or `.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presale: Option<String>,
    /// Its partial returns, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub returns: Vec<PartialReturn>,
    /// Whether it was cancelled during a call-off of any of its goods, so that a refund is due.
    #[serde(default, skip_serializing_if = "is_false")]
    pub in_call_off: bool,
}

/// Units that were returned from an order that went on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PartialReturn {
    /// Cluster time of the return.
    pub at: Time,
    /// `cancelled` if they were paid, otherwise `released`.
    pub status: OrderStatus,
    /// The units, with their seats.
    pub lines: Vec<LineInfo>,
    /// Whether they were cancelled during a call-off of any of them, so that a refund is due.
    #[serde(default, skip_serializing_if = "is_false")]
    pub in_call_off: bool,
}

impl PartialReturn {
    /// The return of these units.
    pub fn new(at: Time, status: OrderStatus, lines: Vec<LineInfo>) -> Self {
        Self { at, status, lines, in_call_off: false }
    }
}

/// Query of a list without filters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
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
