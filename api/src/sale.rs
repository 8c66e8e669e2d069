//! Sales, which have other SKUs under them, and presales.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::limits::MAX_PRESALE_NAME_BYTES;
use crate::{SaleState, Time, whole};

/// What a SKU is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum SkuKind {
    /// Buyers order it.
    #[default]
    Goods,
    /// Other SKUs are under it. Each order of them also takes units of the sale, and counts towards its limit.
    Sale,
}

/// An earlier opening for entitled buyers. It ends when the SKU opens for everybody, at the latest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Presale {
    /// The name that entitles an order or a token: 1–64 letters, digits, `.`, `_` and `-`.
    #[schema(example = "fans", pattern = "^[a-zA-Z0-9._-]{1,64}$")]
    pub name: String,
    /// The presale opens at this time, which is before the SKU's `opens_at`.
    pub opens_at: Time,
    /// The presale closes at this time. Default: the SKU's `opens_at`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closes_at: Option<Time>,
    /// Most held and confirmed units of the SKU after an order of this presale. Those of other presales count too. Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 1_000_000_000_000_u64)]
    pub up_to: Option<u64>,
    /// Most units that a buyer has of the SKU after an order of this presale. The SKU's own limit applies too.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 4_294_967_295_u64)]
    pub per_buyer_limit: Option<u32>,
    /// The only goods, or sales with their goods, that the presale sells. An empty list means all. Default: what the presale of this name
    /// sells now, or all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_items = 256)]
    pub goods: Option<Vec<String>>,
}

/// A presale as it was set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PresaleInfo {
    /// The name that entitles an order or a token.
    pub name: String,
    /// The presale opens at this time.
    pub opens_at: Time,
    /// The presale closes at this time, or at the SKU's `opens_at` if that is earlier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closes_at: Option<Time>,
    /// Most held and confirmed units of the SKU after an order of this presale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub up_to: Option<u64>,
    /// Most units that a buyer has of the SKU after an order of this presale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_buyer_limit: Option<u32>,
    /// The only goods, or sales with their goods, that it sells. Absent if it sells all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub goods: Vec<String>,
}

/// What an entitled buyer can get in a presale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PresaleAvailability {
    /// The name that entitles an order or a token.
    pub name: String,
    /// Whether it sells. It is `closed` while an operator has closed the SKU.
    pub state: SaleState,
    /// When it starts or started.
    pub opens_at: Time,
    /// When it ends or ended.
    pub closes_at: Time,
    /// The presale's own limit per buyer, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_buyer_limit: Option<u32>,
    /// Units that can be sold in it.
    pub available: u64,
    /// The only goods, or sales with their goods, that it sells. Absent if it sells all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub goods: Vec<String>,
    /// Places that wait in its queue; absent if it has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u32>,
}

/// Whether a presale can have this name.
pub fn is_presale_name(name: &str) -> bool {
    (1..=MAX_PRESALE_NAME_BYTES).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

impl SkuKind {
    /// Whether buyers order it.
    pub fn is_goods(&self) -> bool {
        *self == Self::Goods
    }
}

impl Presale {
    /// A presale without bounds of its own, which lasts until the SKU opens.
    pub fn new(name: impl Into<String>, opens_at: Time) -> Self {
        Self { name: name.into(), opens_at, closes_at: None, up_to: None, per_buyer_limit: None, goods: None }
    }
}

impl PresaleAvailability {
    /// A presale without a limit per buyer.
    pub fn new(name: String, state: SaleState, opens_at: Time, closes_at: Time, available: u64) -> Self {
        Self { name, state, opens_at, closes_at, per_buyer_limit: None, available, goods: Vec::new(), waiting: None }
    }
}

impl From<PresaleInfo> for Presale {
    fn from(PresaleInfo { name, opens_at, closes_at, up_to, per_buyer_limit, .. }: PresaleInfo) -> Self {
        Self { name, opens_at, closes_at, up_to, per_buyer_limit, goods: None }
    }
}

impl From<Presale> for PresaleInfo {
    fn from(Presale { name, opens_at, closes_at, up_to, per_buyer_limit, goods }: Presale) -> Self {
        Self { name, opens_at, closes_at, up_to, per_buyer_limit, goods: goods.unwrap_or_default() }
    }
}

impl fmt::Display for SkuKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Goods => "goods",
            Self::Sale => "sale",
        })
    }
}
