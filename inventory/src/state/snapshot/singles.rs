//! The parts of which a snapshot has one.

use serde::{Deserialize, Serialize};

use crate::state::Session;
use crate::{EntryAt, Epoch, Level, LogIndex, NodeId, Params, Secret, Stamp};

/// Numbers of shards of the maps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Shards {
    pub(in crate::state) keys: usize,
    pub(in crate::state) buyers: usize,
    pub(in crate::state) adjustments: usize,
}

/// What a state has from [`Level::SHOPS`] on. Exists only in snapshots: a new field needs a new kind of part.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Raised {
    pub(in crate::state) level: Level,
    pub(in crate::state) timeline: Vec<(Stamp, LogIndex)>,
    pub(in crate::state) return_keys: ReturnKeys,
}

/// The number of shards and the sum of the keys of partial returns, like those of the other maps in [`Shards`] and [`Sums`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct ReturnKeys {
    pub(in crate::state) shards: usize,
    pub(in crate::state) sum: u128,
}

/// The last erasure and the newest backup. Written and hashed as it is: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Latest {
    pub(in crate::state) erasure: Option<EntryAt>,
    pub(in crate::state) backup: Option<EntryAt>,
}

/// Everything of which a state has one. Exists only in snapshots: a new field needs a new kind of part.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Head {
    pub(in crate::state) last_index: LogIndex,
    pub(in crate::state) clock: Stamp,
    pub(in crate::state) digest: u128,
    pub(in crate::state) epoch: Epoch,
    pub(in crate::state) is_bootstrapped: bool,
    pub(in crate::state) params: Params,
    pub(in crate::state) secret: Secret,
    pub(in crate::state) members: Vec<NodeId>,
    pub(in crate::state) sessions: Vec<Session>,
    pub(in crate::state) keyless: u64,
    pub(in crate::state) buyer_cursor: usize,
}

/// Sums of the keyed hashes of all records, and numbers of SKUs and deadlines. The state that was read must have the same.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Sums {
    pub(in crate::state) skus: u64,
    pub(in crate::state) keys: u128,
    /// Includes the lines, so that a state without one ends as it always did.
    pub(in crate::state) buyers: u128,
    pub(in crate::state) adjustments: u128,
    /// Includes the payments and the erased orders.
    pub(in crate::state) orders: u128,
    /// Includes plans, maps and the seats of holds.
    pub(in crate::state) held: u128,
    pub(in crate::state) deadlines: u64,
}
