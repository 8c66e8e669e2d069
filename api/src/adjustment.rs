//! Adding, removing and setting stock, and blocking seats. The answer is the [`SkuInfo`](crate::SkuInfo).

use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::{KnownFormat, ObjectBuilder, Schema, SchemaFormat, Type};

use crate::limits::{MAX_BLOCK_SEATS, MAX_STOCK};
use crate::order::is_false;
use crate::{names, whole};

/// Body of `POST /v1/skus/{sku}/adjustments`, with exactly one of `delta`, `stock`, `block` and `unblock`. The call requires an `Idempotency-Key`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AdjustStock)]
#[non_exhaustive]
pub struct NewAdjustment {
    /// Units to add; negative to remove units. Never 0. Either all of them are applied or none. Not for a SKU with a plan.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(schema_with = delta)]
    pub delta: Option<i64>,
    /// The new stock, which includes the units of held and confirmed orders. Not for a SKU with a plan.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(nullable = false, maximum = 1_000_000_000_000_u64)]
    pub stock: Option<u64>,
    /// With `stock`: refuse the call unless this is the stock now. Selling never changes a stock.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(nullable = false)]
    pub if_stock: Option<u64>,
    /// With `stock`: if orders have more units than that, remove all free units and close the SKU, instead of refusing.
    #[serde(default, skip_serializing_if = "is_false")]
    pub close_if_short: bool,
    /// The full names of seats to take off sale, all or none. Each must be free on all legs.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "seats")]
    #[schema(value_type = Option<Vec<String>>, min_items = 1, max_items = 1000)]
    pub block: Vec<String>,
    /// The full names of blocked seats to put on sale again, all or none.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "seats")]
    #[schema(value_type = Option<Vec<String>>, min_items = 1, max_items = 1000)]
    pub unblock: Vec<String>,
    /// Why the stock changes: 1–200 characters, and not only blanks.
    #[schema(max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*[^\x00-\x20\x7f-\xa0][^\x00-\x1f\x7f-\x9f]*$")]
    pub reason: String,
    /// The operator's own reference, such as a delivery note: at most 200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub reference: Option<String>,
}

impl NewAdjustment {
    /// Adds `delta` units, or removes them if it is negative.
    pub fn by(delta: i64, reason: impl Into<String>) -> Self {
        Self { delta: Some(delta), reason: reason.into(), ..Self::default() }
    }

    /// Sets the stock to this number. Add `if_stock` unless nobody else changes it.
    pub fn set(stock: u64, reason: impl Into<String>) -> Self {
        Self { stock: Some(stock), reason: reason.into(), ..Self::default() }
    }

    /// Takes these seats off sale.
    pub fn block(seats: Vec<String>, reason: impl Into<String>) -> Self {
        Self { block: seats, reason: reason.into(), ..Self::default() }
    }

    /// Puts these blocked seats on sale again.
    pub fn unblock(seats: Vec<String>, reason: impl Into<String>) -> Self {
        Self { unblock: seats, reason: reason.into(), ..Self::default() }
    }
}

fn seats<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    names::deserialize(deserializer, MAX_BLOCK_SEATS)
}

/// One range, although 0 is refused: generators make a class of a union of two, and 32 bits of a number without a format.
fn delta() -> Schema {
    let most = i64::try_from(MAX_STOCK).unwrap_or(i64::MAX);
    let number = ObjectBuilder::new().schema_type(Type::Integer).format(Some(SchemaFormat::KnownFormat(KnownFormat::Int64)));
    number.minimum(Some(-most)).maximum(Some(most)).description(Some("Units to add; negative to remove units. Never 0.")).build().into()
}
