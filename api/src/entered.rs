//! Orders that staff enter: at the box office, or by an import.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::is_false;
use crate::{LineInfo, OrderInfo, PaymentMethod, Time};

/// The field `entered` of a confirmed order, for staff. Such an order never passes stock, capacity, a taken seat, a
/// pause or a call-off. It counts towards its buyer's limit, and the audit log has it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Entered {
    /// The rules of the sale that the order may pass.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 4)]
    pub pass: Vec<Rule>,
    /// The id of its payment: 1–255 visible ASCII characters. Except in an import, it is refused if another order of the buyer has it,
    /// or has a refund of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^[!-~]{1,255}$")]
    pub payment: Option<String>,
    /// How it was paid. Its refund records show that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid_with: Option<PaymentMethod>,
    /// When it was first placed, which must be in the past. It is only shown: lists and retention go by `created_at`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub placed_at: Option<Time>,
    /// Marks it as imported. If an order with this source and id was entered and not taken back, the answer is that order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub imported: Option<ImportId>,
    /// With `imported`: the stock does not include this order, so add its units to its SKUs and to the sales above them. Seats are not
    /// added: `house` takes those that are blocked. Not with `replaces`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub add_units: bool,
    /// If the buyer waits in a queue for goods of the same sale, the order ends her place. Default: it lowers the place by its own units of
    /// the goods that she waits for.
    #[serde(default, skip_serializing_if = "is_false")]
    pub settle_place: bool,
}

/// A rule of a sale that an entered order may pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Rule {
    /// The sale is not open yet, is over, or was closed.
    Hours,
    /// The buyer would have more units or orders than one buyer may.
    Limit,
    /// Only a presale runs. The order needs no entitlement, and ignores the presale's limits.
    Presale,
    /// Buyers wait in the queue, or the units are kept for a raffle. The queue's board counts the units that pass it.
    Line,
}

/// Where an imported order comes from. The cluster keeps only a keyed hash of it, until the order's SKUs are retired.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ImportId {
    /// The name of the other shop: 1–200 characters.
    #[schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub source: String,
    /// The order's id there: 1–200 characters.
    #[schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub id: String,
}

/// How staff have entered an order. Later releases may add values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Channel {
    /// One by one.
    BoxOffice,
    /// By an import.
    Import,
    /// A value of a later release. No node sends it.
    #[serde(other)]
    Unknown,
}

/// Body of `POST /v1/imports/lookup`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ImportLookup {
    /// The name of the other shop: 1–200 characters.
    #[schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub source: String,
    /// 1–1,000 ids of orders there.
    #[serde(deserialize_with = "crate::removal::listed")]
    #[schema(min_items = 1, max_items = 1000, min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub ids: Vec<String>,
}

/// Answer to `POST /v1/imports/lookup`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct KnownImports {
    /// The ids of the request that need no import, in the same order.
    pub known: Vec<KnownImport>,
}

/// An order that this cluster has or had.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct KnownImport {
    /// The id in the request.
    pub id: String,
    /// The order that was imported with it. Equal to `id` if that is the id of an order of this cluster.
    pub order: String,
}

/// Body of `POST /v1/orders/{id}/take-back`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct TakeBack {
    /// Change nothing, and show what would leave the stock.
    #[serde(default, skip_serializing_if = "is_false")]
    pub dry_run: bool,
    /// Also take the order back if some or all of its units were cancelled. Another import can then enter them again.
    #[serde(default, skip_serializing_if = "is_false")]
    pub cancelled_too: bool,
}

/// Answer to `POST /v1/orders/{id}/take-back`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TakenBack {
    /// The order.
    pub order: OrderInfo,
    /// The units that leave the stock of goods and sales, and the seats that are blocked again. Empty if the order was taken back before.
    pub removed: Vec<LineInfo>,
}

impl TakenBack {
    /// The take-back of `order` removes this stock.
    pub fn new(order: OrderInfo, removed: Vec<LineInfo>) -> Self {
        Self { order, removed }
    }
}

impl Entered {
    /// An order that may pass these rules.
    pub fn passing(rules: impl IntoIterator<Item = Rule>) -> Self {
        Self { pass: rules.into_iter().collect(), ..Self::default() }
    }
}

impl Rule {
    /// Every rule.
    pub const ALL: &[Self] = &[Self::Hours, Self::Limit, Self::Presale, Self::Line];
}

impl ImportId {
    /// The order `id` of the shop `source`.
    pub fn new(source: impl Into<String>, id: impl Into<String>) -> Self {
        Self { source: source.into(), id: id.into() }
    }
}

impl ImportLookup {
    /// Asks for these orders of the shop `source`.
    pub fn new(source: impl Into<String>, ids: Vec<String>) -> Self {
        Self { source: source.into(), ids }
    }
}

impl KnownImport {
    /// The order that `id` stands for.
    pub fn new(id: String, order: String) -> Self {
        Self { id, order }
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl fmt::Display for Channel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}
