//! The reports that this node has worked on lately. The next request for one goes on where the last has stopped.

use std::collections::BTreeMap;
use std::sync::Arc;

use holdfast_inventory::{LogIndex, OrderRef, Settings, SkuId, Stamp};
use holdfast_node_export::report::Tally;
use holdfast_storage::{LogPosition, Missing};
use tokio::sync::Mutex;
use tokio::time::Instant;

/// The last used one is last. Its lock lets one request at a time read history for a report.
pub(crate) type Reports = Arc<Mutex<Vec<Job>>>;

/// What a tally depends on besides history. If that changes, the count begins anew.
#[derive(PartialEq)]
pub(crate) struct Subject {
    pub(crate) sku: SkuId,
    /// That SKU and all under it, ascending.
    pub(crate) skus: Vec<SkuId>,
    /// For each of the goods, ascending: itself and the sales above it.
    pub(crate) paths: Vec<Vec<SkuId>>,
    /// For each of the goods, whether it has no stock.
    pub(crate) is_unstocked: Vec<bool>,
    /// Those of the top sale, if it has presales that history does not name.
    pub(crate) presales: Option<Arc<Settings>>,
    pub(crate) lost: Vec<Missing>,
    /// The first entry that is not dropped.
    pub(crate) begin: LogIndex,
}

/// A count of history up to `next`.
pub(crate) struct Job {
    pub(crate) subject: Subject,
    pub(crate) tally: Tally,
    /// The SKUs on the paths that have no free units at `next`.
    pub(crate) out: Vec<SkuId>,
    pub(crate) recent: Recent,
    pub(crate) next: LogPosition,
    /// The last entry to count, with its time. It stays while somebody waits for the report, which could otherwise chase new orders for ever.
    pub(crate) goal: (LogIndex, Stamp),
    pub(crate) asked: Instant,
}

/// What later events of an order do not repeat.
#[derive(Default)]
pub(crate) struct Recent {
    /// The presale of each open hold that has one.
    pub(crate) presales: BTreeMap<OrderRef, Arc<str>>,
    /// The last entry that expired holds of the sale, and those holds. A late confirm in the same entry looks like a punctual one.
    pub(crate) expired: (LogIndex, Vec<OrderRef>),
    /// The order of the sale that was cancelled last. Its replacement, if any, follows at once.
    pub(crate) cancelled: Option<OrderRef>,
}
