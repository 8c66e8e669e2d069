//! What a node tells a caller about itself: who it is, and what a buyer has.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{AccessMode, AccessRole, LinePlace, OrderInfo, role};

/// Answer to `GET /v1/me`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CallerInfo {
    /// Whether callers need a key.
    pub mode: AccessMode,
    /// The role of the request's key, if it has a valid one.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "role::if_known")]
    pub role: Option<AccessRole>,
    /// That key without its secret, as the audit log names it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The buyer of the request's token, if it has a valid one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub buyer: Option<String>,
    /// The ids of the operations that this listener serves to this caller.
    pub operations: Vec<String>,
}

/// Answer to `GET /v1/me/skus/{sku}`: what the buyer of a token has of a SKU, or of all goods under a sale.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Holdings {
    /// The buyer of the token.
    pub buyer: String,
    /// The SKU's name.
    pub sku: String,
    /// The presale that the token entitles to. The availability says whether the SKU has one of this name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presale: Option<String>,
    /// False if the SKU, or a sale above it, asks for a higher standing than the token has.
    pub has_standing: bool,
    /// The buyer's held and confirmed units, as the SKU's `per_buyer_limit` counts them. Without a limit old ones may be forgotten.
    pub units: u32,
    /// The buyer's held and confirmed orders, newest first: at most 20.
    pub orders: Vec<OrderInfo>,
    /// Whether the buyer may have further ones. `GET /v1/orders` lists all.
    pub more: bool,
    /// The buyer's latest place in the queue of the SKU, or of the sale above it. An offer is its `order`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<LinePlace>,
    /// The buyer's latest place in the queue of `presale`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presale_place: Option<LinePlace>,
    /// Log index at which `units` and the place's status were true. The orders are at least as new.
    pub index: u64,
}
