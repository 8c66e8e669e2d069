//! How much callers may order, and how operators change that.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::sku::{present, value};
use crate::whole;

/// A token bucket: `orders` at once, and as many again in each period of `seconds`, one by one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct OrderRate {
    /// Orders in one period.
    #[serde(deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 1_000_000)]
    pub orders: u32,
    /// Length of the period.
    #[serde(deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 86_400)]
    pub seconds: u32,
}

/// Answer to `GET /v1/limits`, and to changes of it. A limit that is `null` is off.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Limits {
    /// New orders of each buyer.
    pub buyer: Option<OrderRate>,
    /// New orders from each IPv4 address or IPv6 /64 network. Orders with a key do not count.
    pub address: Option<OrderRate>,
    /// New orders with each key. Orders with a buyer's token do not count.
    pub key: Option<OrderRate>,
    /// Whether a node refuses a buyer's order while it works on another one of that buyer.
    pub one_at_a_time: bool,
    /// Difficulty of the puzzle whose solution takes one order past the limits of buyer and address.
    pub puzzle_bits: Option<u32>,
    /// By SKU: the least `standing` that a buyer's token must have.
    pub standing: BTreeMap<String, u32>,
}

/// Body of `PATCH /v1/limits`. An absent field stays as it is, and `null` switches a limit off.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct PatchLimits {
    /// New orders of each buyer.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<OrderRate>)]
    pub buyer: Option<Option<OrderRate>>,
    /// New orders from each address.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<OrderRate>)]
    pub address: Option<Option<OrderRate>>,
    /// New orders with each key.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<OrderRate>)]
    pub key: Option<Option<OrderRate>>,
    /// Whether a node refuses a buyer's order while it works on another one of that buyer.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "value")]
    #[schema(value_type = bool)]
    pub one_at_a_time: Option<bool>,
    /// Difficulty of the puzzle. Each bit doubles the work.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::present")]
    #[schema(value_type = Option<u32>, minimum = 1, maximum = 32)]
    pub puzzle_bits: Option<Option<u32>>,
    /// By SKU: the least `standing` that a buyer's token must have. With `null` or 0 it needs none. Other SKUs stay as they are.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub standing: BTreeMap<String, Option<u32>>,
}

/// Work that takes one order past a rate limit. Find a number for which the SHA-256 of `challenge`, followed by the number's decimal digits,
/// begins with `bits` zero bits. Repeat the order within a minute, with the number in the header `Holdfast-Solution`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Puzzle {
    /// Belongs to one buyer and one idempotency key.
    pub challenge: String,
    /// Zero bits at the start of the hash.
    pub bits: u32,
}

/// As the command line takes it: `10/60s`.
impl fmt::Display for OrderRate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}s", self.orders, self.seconds)
    }
}
