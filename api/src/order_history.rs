//! The events of one order.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::is_false;
use crate::{AmountPaid, LineAmount, LineInfo, Time};

/// Answer to `GET /v1/orders/{id}/history`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OrderHistory {
    /// Oldest first. Extending a hold is no event.
    pub events: Vec<HistoryEvent>,
    /// False if events may be lacking, as after a loss of history.
    pub complete: bool,
}

/// One event of an order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct HistoryEvent {
    /// As in the change feed: `order-held`, `order-confirmed`, `order-released`, `order-expired`, `order-cancelled`, `order-reduced` or
    /// `order-amended`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Cluster time of the event.
    pub at: Time,
    /// Log index.
    pub index: u64,
    /// The units that `order-reduced` returned. Otherwise those that the order had.
    pub lines: Vec<LineInfo>,
    /// The payment that the order got by this event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<String>,
    /// Of the first event: the id of the order that this one has replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// Of the last event: the id of the order that has replaced this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<String>,
    /// The key of the operator or merchant who sold or returned the units, as in the audit log. History does not name shops and buyers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// Whether a queue made the order, when the buyer's turn came.
    #[serde(default, skip_serializing_if = "is_false")]
    pub by_line: bool,
    /// Of the first event: the seats that were blocked until the order took them as house seats.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub house_seats: Vec<String>,
    /// How many of the returned units were kept off sale, if any were.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub written_off: Option<u64>,
    /// The amounts that the order got with this event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid: Option<AmountPaid>,
    /// What the lines of an exchange cost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub value: Vec<LineAmount>,
    /// The money that this cancel, return or exchange has made due, if its record has amounts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_amount: Option<u64>,
    /// Whether the money of this cancel or return had left already.
    #[serde(default, skip_serializing_if = "is_false")]
    pub settled: bool,
}

impl HistoryEvent {
    /// An event without its optional fields.
    pub fn new(kind: String, at: Time, index: u64, lines: Vec<LineInfo>) -> Self {
        Self {
            kind,
            at,
            index,
            lines,
            payment: None,
            replaces: None,
            replaced_by: None,
            by: None,
            by_line: false,
            house_seats: Vec::new(),
            written_off: None,
            paid: None,
            value: Vec::new(),
            refund_amount: None,
            settled: false,
        }
    }
}
