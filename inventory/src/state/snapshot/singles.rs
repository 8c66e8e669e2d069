//! The parts that occur only once in a snapshot.

use serde::{Deserialize, Serialize};

use crate::state::Session;
use crate::{EntryAt, Epoch, Level, LogIndex, NodeId, Params, Secret, Stamp};

/// How many shards each large hash map has, so that a reader can rebuild the same index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Shards {
    pub(in crate::state) keys: usize,
    pub(in crate::state) buyers: usize,
    pub(in crate::state) adjustments: usize,
}

/// The snapshot part with the fields that [`Level::L1_SHOPS`] added to the state. This type exists only in snapshots: a new field needs a
/// new kind of part.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Raised {
    pub(in crate::state) level: Level,
    pub(in crate::state) timeline: Vec<(Stamp, LogIndex)>,
    pub(in crate::state) return_keys: ReturnKeys,
}

/// The shard count and the checksum of the table of partial returns. The other hash maps have theirs in [`Shards`] and [`Sums`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct ReturnKeys {
    pub(in crate::state) shards: usize,
    pub(in crate::state) sum: u128,
}

/// The last erasure and the newest backup. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Latest {
    pub(in crate::state) erasure: Option<EntryAt>,
    pub(in crate::state) backup: Option<EntryAt>,
}

/// The first part of a snapshot: the state's small fields, as opposed to its tables. This type exists only in snapshots: a new field needs
/// a new kind of part.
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

/// The checksums at the end of a snapshot: the sums of the keyed hashes of all records, and the numbers of SKUs and deadlines. The loaded
/// state must reproduce them.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Sums {
    pub(in crate::state) skus: u64,
    pub(in crate::state) keys: u128,
    /// The checksum of the buyers, plus that of the waiting lines. Sharing this field keeps the bytes of a snapshot without lines the same
    /// as in older releases.
    pub(in crate::state) buyers: u128,
    pub(in crate::state) adjustments: u128,
    /// The checksum of the orders. It also covers the payments, the erased orders with their buyers, and the presales.
    pub(in crate::state) orders: u128,
    /// The checksum of the holds. It also covers seating plans, seat maps and the seats of holds.
    pub(in crate::state) held: u128,
    pub(in crate::state) deadlines: u64,
}
