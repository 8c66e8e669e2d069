//! The cluster's latest outage.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Time;

/// A time in which the cluster could take no request. Outages that are at most ten minutes apart are reported as one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Outage {
    /// How many outages this covers.
    pub count: u32,
    /// When the first began.
    pub began_at: Time,
    /// When the last ended.
    pub ended_at: Time,
    /// How long the cluster was away in all.
    pub away_ms: u64,
    /// The holds whose clocks stood still.
    pub holds: u64,
    /// The first openings, closings and draws that fell into it. None of them was moved.
    pub missed: Vec<MissedTime>,
    /// How many such times there were.
    pub missed_count: u64,
    /// All of this as a sentence. Its words may change.
    pub sentence: String,
}

/// A time of a sale that fell into an outage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MissedTime {
    /// The SKU that has the time.
    pub sku: String,
    /// `opening`, `closing` or `draw`. A presale's count too.
    pub kind: String,
    /// When it was due.
    pub at: Time,
}

impl MissedTime {
    /// The `kind` of time of `sku` that was due `at`.
    pub fn new(sku: String, kind: &str, at: Time) -> Self {
        Self { sku, kind: kind.to_owned(), at }
    }
}

impl fmt::Display for MissedTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} of {} at {}", self.kind, self.sku, self.at)
    }
}
