//! What the state reports about the cluster's last outages. The rules are in `state/features/pauses/outage.rs`.

use serde::{Deserialize, Serialize};

use crate::{Millis, SkuId, Stamp};

/// A longer gap between the stamps of two entries is an outage. The leader logs an entry each second while a hold exists, and a
/// failover takes a few seconds.
pub const OUTAGE_GAP: Millis = Millis(12_000);

/// The most time that outages add to a hold beyond their own length. Payment providers back off, so a notice comes late after an outage.
pub const MAX_OUTAGE_BONUS: Millis = Millis(600_000);

/// The latest outage, together with those that came shortly before it. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutageReport {
    /// How many outages it covers.
    pub count: u32,
    /// The last stamp before the first of them.
    pub began: Stamp,
    /// The first stamp after the last of them.
    pub ended: Stamp,
    /// The sum of their lengths.
    pub away: Millis,
    /// The most holds that one of them has kept.
    pub holds: u64,
    /// The first times that fell into them.
    pub missed: Vec<MissedTime>,
    /// How many such times there were in all.
    pub missed_count: u64,
}

/// A time of a sale that fell into an outage. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct MissedTime {
    /// When it was due.
    pub at: Stamp,
    /// The SKU that has the time.
    pub sku: SkuId,
    /// What was due.
    pub kind: MissedKind,
}

/// What was due during an outage. The serialized layout is frozen: append variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MissedKind {
    /// The SKU or one of its presales opened.
    Opening,
    /// The SKU or one of its presales closed.
    Closing,
    /// Its draw closed.
    Draw,
}
