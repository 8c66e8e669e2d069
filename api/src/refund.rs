//! The refunds of a sale: its paid units that were cancelled.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::order::is_false;
use crate::{Halt, HistoryBegin, HistoryGap, LineInfo, Time};

/// Query of `GET /v1/skus/{sku}/refunds`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct RefundQuery {
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-7][0-9a-hjkmnp-tv-z]{25}$")]
    pub cursor: Option<String>,
}

/// A page of refunds, by their orders, newest first. It is linearizable.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = RefundList)]
#[non_exhaustive]
pub struct RefundPage {
    /// The refunds of this page. A page may be empty although a next one exists.
    pub refunds: Vec<Refund>,
    /// The present call-off of the SKU or of a sale above it; of several, the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_off: Option<Halt>,
    /// The units that held and confirmed orders still have, without those that stay sold. A call-off is finished when it is 0.
    pub units_left: u64,
    /// Cursor of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The accepted gaps in history that may have taken refunds of this page.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<HistoryGap>,
    /// On the last page: where history begins, if an operator has dropped its oldest part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history_begin: Option<HistoryBegin>,
}

/// One cancel of a paid order, or of a part of it. A replacement is none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Refund {
    /// The id of the [record](crate::RefundRecord) that pays it. Rows with the same id are one refund. Absent for a cancel before level 15.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// The order's id.
    pub order: String,
    /// The shop's identifier of the buyer. Empty if the buyer was erased.
    pub buyer: String,
    /// The shop's own number of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The known payments of the order and of those that it has replaced, newest first.
    pub payments: Vec<String>,
    /// The money that is due, if its record has amounts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<u64>,
    /// Whether nothing is due, because the money had left already. The row then has no `payments`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub settled: bool,
    /// The cancelled units, with those of other sales that the same cancel returned.
    pub lines: Vec<LineInfo>,
    /// The SKUs of these lines that were retired or removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retired: Vec<String>,
    /// Cluster time of the cancel. Absent if history is lost: then the order may or may not be cancelled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancelled_at: Option<Time>,
    /// Log index of the cancel. Absent if `cancelled_at` is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// Whether the cancel came during a call-off of the SKU or of a sale above it, also one that has ended.
    pub in_call_off: bool,
    /// Whether the order went on with other units.
    #[serde(default, skip_serializing_if = "is_false")]
    pub partial: bool,
    /// The id of the order that this one has replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// The orders of the chain that are erased, dropped or lost, so that `payments` may lack theirs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread: Vec<String>,
    /// What a person must know to make the refund. Its words may change.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
}
