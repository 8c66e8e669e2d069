//! The record of a refund, which responses, the feed and the list of refunds all show alike.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::order::is_false;
use crate::{HistoryBegin, HistoryGap, LineInfo, PaymentMethod, Separator, Time, whole};

/// Money that the shop owes a buyer. Refund each record once, by its `id`. One with `check` needs a person instead. Otherwise pay
/// its `parts` if it has an `amount`, and move no money if it has no `payments`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RefundRecord {
    /// Your idempotency key at the payment provider. A cause that is repeated after a restore has the same id.
    #[schema(example = "rf-5e0c1c6f0a3d4b7e9f2a8c41d7b3e6a0")]
    pub id: String,
    /// The order that was cancelled, or that the payment was made for.
    pub order: String,
    /// Why the refund is due.
    pub reason: RefundReason,
    /// The payments to refund from, newest first. For a cancel they are those of the order and of the orders that it has replaced.
    pub payments: Vec<String>,
    /// Whether the whole payment is due, because it has bought nothing. Otherwise the price of `lines` is due.
    pub whole_payment: bool,
    /// The units to refund. Empty with `whole_payment`.
    pub lines: Vec<LineInfo>,
    /// The money that is due, if the payments were confirmed with `paid`. It is the sum of `parts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<u64>,
    /// What to refund from each payment, newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<RefundPart>,
    /// Whether nothing is due, because the money had left already.
    #[serde(default, skip_serializing_if = "is_false")]
    pub settled: bool,
    /// The money that had left already, by payment.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub settled_parts: Vec<SettledPart>,
    /// The buyer of `order`, unless she is erased or the order unreadable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub buyer: Option<String>,
    /// The shop's own number of `order`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// How staff were paid for the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid_with: Option<PaymentMethod>,
    /// The ids of earlier records without a payment, for which this one pays.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<String>,
    /// What Holdfast cannot know, and a person must check. Its words may change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check: Option<String>,
    /// The SKUs of `lines` that were retired or removed by now, so that their names may belong to other SKUs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retired: Vec<String>,
    /// Cluster time at which it became due.
    pub at: Time,
    /// The log index at which it became due.
    pub index: u64,
    /// Set if history lacks the record, so that only this response has it: the order does not exist, or has too many refused payments.
    #[serde(default, skip_serializing_if = "is_false")]
    pub only_here: bool,
}

/// One refund at the payment provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RefundPart {
    /// The payment to refund from. Absent only in a record with `check`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<String>,
    /// The amount, which is never 0. You may pay less, for example to keep a charge.
    pub amount: u64,
    /// Your idempotency key at the provider.
    #[schema(example = "rf-5e0c1c6f0a3d4b7e9f2a8c41d7b3e6a0")]
    pub key: String,
}

/// Money that had left before its record was made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SettledPart {
    /// The payment that it has left, if Holdfast has its id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<String>,
    /// The amount, if the payment was confirmed with `paid`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<u64>,
}

/// Why a refund is due. Later releases may add values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RefundReason {
    /// The payment came after its order had ended.
    LatePayment,
    /// Another payment had bought the order.
    SecondPayment,
    /// The payment was made for other units than the order has.
    MismatchedPayment,
    /// The order was cancelled.
    Cancel,
    /// A part of the order was cancelled.
    PartialReturn,
    /// The goods were called off.
    CallOff,
    /// The order was exchanged for less, or its surcharge came after its goods were given up.
    Exchange,
    /// A value of a later release. No node sends it.
    #[default]
    #[serde(other)]
    Unknown,
}

/// Query of `GET /v1/refunds`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct RefundSearch {
    /// Only refunds that became due at this time or later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Time>,
    /// Only refunds that became due before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Time>,
    /// Only refunds from this log index on.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub from: Option<u64>,
    /// Only refunds of this order, and of the other orders in its chain of replacements.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-7][0-9a-hjkmnp-tv-z]{25}$")]
    pub order: Option<String>,
    /// Only refunds for this SKU, or for any goods under this sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: Option<String>,
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-9]{1,14}-[0-9]{1,4}$")]
    pub cursor: Option<String>,
}

/// Query of `GET /v1/exports/refund-records`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct RefundRecordExportQuery {
    /// Only refunds that became due at this time or later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Time>,
    /// Only refunds that became due before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Time>,
    /// Only refunds for this SKU, or for any goods under this sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: Option<String>,
    /// Between the cells. Default: `comma`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub separator: Option<Separator>,
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-9]{1,14}-[0-9]{1,4}$")]
    pub cursor: Option<String>,
}

/// A page of refunds, newest first. It is linearizable.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RefundRecords {
    /// The refunds of this page. A page may be empty although a next one exists.
    pub refunds: Vec<RefundRecord>,
    /// Cursor of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The first log index that can have a record. Earlier cancels and refused payments have none.
    pub first_index: u64,
    /// The first log index that was still to come. A shop that switches to records can do so at this position.
    pub next_index: u64,
    /// The accepted gaps in history that may have taken refunds of this page.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<HistoryGap>,
    /// On the last page: where history begins, if an operator has dropped its oldest part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history_begin: Option<HistoryBegin>,
}

impl RefundRecord {
    /// The field `refund` of a response's JSON body. [`Problem`](crate::Problem) cannot gain a field, so it is read this way.
    pub fn in_response(body: &[u8]) -> Option<Self> {
        #[derive(Deserialize)]
        struct Body {
            refund: RefundRecord,
        }
        serde_json::from_slice::<Body>(body).ok().map(|body| body.refund)
    }
}

impl RefundPart {
    /// A refund of `amount` from `payment`.
    pub fn new(payment: Option<String>, amount: u64, key: String) -> Self {
        Self { payment, amount, key }
    }
}

impl SettledPart {
    /// `amount` has left `payment`.
    pub fn new(payment: Option<String>, amount: Option<u64>) -> Self {
        Self { payment, amount }
    }
}

impl fmt::Display for RefundReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}
