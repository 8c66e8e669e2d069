//! Erasing a buyer: the sales stay, and the person goes.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::is_false;
use crate::{HistoryGap, Time};

/// Body of `POST /v1/erasures`. The name is in the body, because proxies log paths.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct EraseBuyer {
    /// The shop's identifier of the buyer: 1–255 visible ASCII characters.
    #[schema(example = "buyer-17", pattern = "^[!-~]{1,255}$")]
    pub buyer: String,
    /// Change nothing, and answer as the call would.
    #[serde(default, skip_serializing_if = "is_false")]
    pub dry_run: bool,
}

/// Answer to `POST /v1/erasures`. It counts what this call erased, so a repeated call counts nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Erasure {
    /// False for a dry run.
    pub applied: bool,
    /// Orders that lost their buyer, reference, payment and metadata.
    pub orders: u64,
    /// Places in queues that lost their buyer.
    pub places: u64,
    /// The ids of other buyers' orders that have replaced one of the buyer's, directly or not, and have a reference or metadata. Those may
    /// be copies of the buyer's, and are not erased. An erased order no longer leads to them, so ask with `dry_run` first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub later_orders: Vec<String>,
    /// The accepted gaps in history that the search passed. Orders in them are on no node, but may be in older backups.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<HistoryGap>,
    /// Whether the name is among the `refused_buyers` of `GET /v1/access`, where it stays.
    #[serde(default, skip_serializing_if = "is_false")]
    pub is_refused: bool,
    /// Log index up to which the buyer's orders and places were searched.
    pub index: u64,
}

/// The latest erasure of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LastErasure {
    /// Its log index.
    pub index: u64,
    /// Its cluster time.
    pub at: Time,
}

impl EraseBuyer {
    /// A request that erases this buyer.
    pub fn new(buyer: impl Into<String>) -> Self {
        Self { buyer: buyer.into(), dry_run: false }
    }
}

impl LastErasure {
    /// The erasure at this index and time.
    pub fn new(index: u64, at: Time) -> Self {
        Self { index, at }
    }
}
