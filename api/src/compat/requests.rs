//! The released requests of buyers: orders without a presale, and joins without choices.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::order_line::each;
use crate::order::{is_false, metadata};
use crate::place::one;
use crate::{CreateLine, Metadata, NewKeyedOrder, NewOrder, NewOrders, NewPlace, whole};

/// Body of `POST /v1/orders`, without the presale of [`NewOrder`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CreateOrder<'a> {
    /// The shop's identifier of the buyer: 1–255 visible ASCII characters.
    #[serde(borrow)]
    #[schema(value_type = String, example = "buyer-17", pattern = "^[!-~]{1,255}$")]
    pub buyer: Cow<'a, str>,
    /// 1–16 lines. Either all of them are accepted or none. Lines with the same SKU are added up, to at most 1,000 units.
    #[serde(borrow)]
    #[schema(min_items = 1, max_items = 16)]
    pub lines: Vec<CreateLine<'a>>,
    /// Confirm the order immediately instead of holding the units.
    #[serde(default, skip_serializing_if = "is_false")]
    pub confirm: bool,
    /// How long this order is held, in milliseconds; at most the `max_hold_ttl_ms` of each of its SKUs. With 0, it is confirmed immediately.
    /// Not together with `confirm`. Default: the settings of its SKUs.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    pub hold_ttl_ms: Option<u64>,
    /// The shop's own number of the order, by which `GET /v1/orders` finds it: 1–200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub reference: Option<Cow<'a, str>>,
    /// Whatever the shop wants to find on the order again: a JSON object of at most 1 KiB without spaces, and at most 124 levels deep.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "metadata::optional")]
    #[schema(value_type = Option<Object>)]
    pub metadata: Option<Metadata>,
}

/// Body of `POST /v1/orders/batch`, without the presales of [`NewOrders`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CreateOrders<'a> {
    /// 1–8,192 orders. Each is accepted or refused by itself.
    #[serde(borrow)]
    #[schema(min_items = 1, max_items = 8192)]
    pub orders: Vec<KeyedOrder<'a>>,
}

/// One order of a batch: a [`CreateOrder`] with its own key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct KeyedOrder<'a> {
    /// The order is created at most once per key: 1–255 visible ASCII characters.
    #[serde(borrow)]
    #[schema(value_type = String, pattern = "^[!-~]{1,255}$")]
    pub idempotency_key: Cow<'a, str>,
    /// The shop's identifier of the buyer: 1–255 visible ASCII characters.
    #[serde(borrow)]
    #[schema(value_type = String, pattern = "^[!-~]{1,255}$")]
    pub buyer: Cow<'a, str>,
    /// 1–16 lines. Either all of them are accepted or none. Lines with the same SKU are added up, to at most 1,000 units.
    #[serde(borrow)]
    #[schema(min_items = 1, max_items = 16)]
    pub lines: Vec<CreateLine<'a>>,
    /// Confirm the order immediately instead of holding the units.
    #[serde(default, skip_serializing_if = "is_false")]
    pub confirm: bool,
    /// How long this order is held, in milliseconds; at most the `max_hold_ttl_ms` of each of its SKUs. With 0, it is confirmed immediately.
    /// Not together with `confirm`. Default: the settings of its SKUs.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    pub hold_ttl_ms: Option<u64>,
    /// The shop's own number of the order, by which `GET /v1/orders` finds it: 1–200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub reference: Option<Cow<'a, str>>,
    /// Whatever the shop wants to find on the order again: a JSON object of at most 1 KiB without spaces, and at most 124 levels deep.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "metadata::optional")]
    #[schema(value_type = Option<Object>)]
    pub metadata: Option<Metadata>,
}

/// Body of `POST /v1/skus/{sku}/line`, without the choices of [`NewPlace`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinLine {
    /// The shop's identifier of the buyer: 1–255 visible ASCII characters.
    #[schema(example = "buyer-17", pattern = "^[!-~]{1,255}$")]
    pub buyer: String,
    /// Number of units, which are served together: at most the line's `max_quantity`. Default: 1.
    #[serde(default = "one", deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 16)]
    pub quantity: u32,
    /// Confirm the order when the turn comes, instead of holding the units. Not for a buyer's token.
    #[serde(default, skip_serializing_if = "is_false")]
    pub confirm: bool,
}

impl JoinLine {
    /// One unit, to be held.
    pub fn new(buyer: impl Into<String>) -> Self {
        Self { buyer: buyer.into(), quantity: one(), confirm: false }
    }
}

impl<'a> From<CreateOrder<'a>> for NewOrder<'a> {
    fn from(CreateOrder { buyer, lines, confirm, hold_ttl_ms, reference, metadata }: CreateOrder<'a>) -> Self {
        Self { confirm, hold_ttl_ms, reference, metadata, ..Self::new(buyer, each(lines)) }
    }
}

impl<'a> From<KeyedOrder<'a>> for NewKeyedOrder<'a> {
    fn from(KeyedOrder { idempotency_key, buyer, lines, confirm, hold_ttl_ms, reference, metadata }: KeyedOrder<'a>) -> Self {
        NewOrder::from(CreateOrder { buyer, lines, confirm, hold_ttl_ms, reference, metadata }).keyed(idempotency_key)
    }
}

impl<'a> From<CreateOrders<'a>> for NewOrders<'a> {
    fn from(batch: CreateOrders<'a>) -> Self {
        Self::new(batch.orders.into_iter().map(Into::into).collect())
    }
}

impl From<JoinLine> for NewPlace {
    fn from(JoinLine { buyer, quantity, confirm }: JoinLine) -> Self {
        Self { buyer, quantity, confirm, choices: Vec::new(), tag: None }
    }
}
