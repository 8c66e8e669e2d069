//! What a shop says was paid. Amounts are whole numbers of its smallest unit of money, such as cents. Holdfast knows no currency.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::whole;

/// What a payment was, and what it was made for. Refund records then have amounts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Paid {
    /// The whole payment. What it has beyond its lines is a fee, which is refunded when the buyer has nothing left.
    #[serde(deserialize_with = "whole::number")]
    #[schema(example = 11750, maximum = 9_999_999_999_999_u64)]
    pub amount: u64,
    /// All lines that were paid for. If the order has others, the payment is refused. Leave them out only for the surcharge of an exchange.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 16)]
    pub lines: Vec<PaidLine>,
}

/// What the units of one SKU cost. Lines with the same SKU are added up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PaidLine {
    /// The SKU's name.
    #[schema(example = "tee-m", max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: String,
    /// Number of units: 1–1,000.
    #[serde(deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 1000)]
    pub quantity: u32,
    /// The price of all these units, after discounts.
    #[serde(deserialize_with = "whole::number")]
    #[schema(example = 9000, maximum = 9_999_999_999_999_u64)]
    pub amount: u64,
}

/// What was paid for an order. Later returns do not change it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AmountPaid {
    /// The whole payment.
    pub amount: u64,
    /// The lines that it was made for. Absent for a surcharge.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<LineAmount>,
}

/// The units of one SKU, with their price.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LineAmount {
    /// The SKU's name.
    pub sku: String,
    /// Number of units.
    pub quantity: u32,
    /// The price of all these units.
    pub amount: u64,
}

/// How staff were paid for an order. Later releases may add values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PaymentMethod {
    /// In cash.
    Cash,
    /// At a card terminal.
    Card,
    /// By a bank transfer.
    Transfer,
    /// In another way.
    Other,
    /// A value of a later release. No node sends or accepts it.
    #[serde(other)]
    Unknown,
}

impl Paid {
    /// A payment of `amount` for these lines.
    pub fn new(amount: u64, lines: Vec<PaidLine>) -> Self {
        Self { amount, lines }
    }
}

impl PaidLine {
    /// So many units, which together cost `amount`.
    pub fn new(sku: impl Into<String>, quantity: u32, amount: u64) -> Self {
        Self { sku: sku.into(), quantity, amount }
    }
}

impl AmountPaid {
    /// A payment of `amount` for these lines.
    pub fn new(amount: u64, lines: Vec<LineAmount>) -> Self {
        Self { amount, lines }
    }
}

impl LineAmount {
    /// So many units, which together cost `amount`.
    pub fn new(sku: impl Into<String>, quantity: u32, amount: u64) -> Self {
        Self { sku: sku.into(), quantity, amount }
    }
}

impl fmt::Display for PaymentMethod {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}
