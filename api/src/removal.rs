//! Removing many buyers from a line for good, and taking that back.

use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use crate::order::is_false;

/// Body of `POST /v1/skus/{sku}/line/removals`. It may be repeated.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct RemoveBuyers {
    /// 1–1,000 buyers. Each loses the place, and cannot join this queue again.
    #[serde(deserialize_with = "listed")]
    #[schema(min_items = 1, max_items = 1000, pattern = "^[!-~]{1,255}$")]
    pub buyers: Vec<String>,
    /// Take the removal of these buyers back.
    #[serde(default, skip_serializing_if = "is_false")]
    pub undo: bool,
    /// Only say what the request would do.
    #[serde(default, skip_serializing_if = "is_false")]
    pub dry_run: bool,
}

/// Answer to `POST /v1/skus/{sku}/line/removals`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Removals {
    /// False for a dry run.
    pub applied: bool,
    /// One result for each buyer of the request, in the same order.
    pub results: Vec<RemovalResult>,
    /// Whether a buyer with the result `served` cannot join again either. Always true.
    #[serde(default, skip_serializing_if = "is_false")]
    pub keeps_served_out: bool,
}

/// What a removal, or taking it back, does to one buyer. Later releases may add values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RemovalResult {
    /// The buyer is removed.
    Removed,
    /// The buyer has the place again.
    Restored,
    /// The place is lost, because its raffle has closed, its turn has passed, or the buyer had left it. The buyer may join again.
    MayJoin,
    /// The buyer is already removed or, with `undo`, is not removed.
    Unchanged,
    /// The place has got its order, which stays until you release or cancel it. See `keeps_served_out`.
    Served,
    /// The buyer has never joined this queue, and still may.
    NotInLine,
    /// A value of a later release. No node sends it.
    #[serde(other)]
    Unknown,
}

impl RemoveBuyers {
    /// Removes these buyers.
    pub fn new(buyers: Vec<String>) -> Self {
        Self { buyers, ..Self::default() }
    }
}

/// Reads at most as many names as one request may have.
pub(crate) fn listed<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    crate::names::deserialize(deserializer, crate::limits::MAX_LISTED_NAMES)
}
