//! The reports that this node has worked on lately. The next request for one goes on where the last has stopped.

use std::sync::Arc;

use holdfast_inventory::{LogIndex, Settings, SkuId, Stamp};
use holdfast_node_export::report::Tally;
use holdfast_storage::{Missing, Place};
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
    /// The SKUs on those paths that have no stock. One that never had any has no event that says so.
    pub(crate) empty: Vec<SkuId>,
    /// Those of the top sale, if it has presales.
    pub(crate) presales: Option<Arc<Settings>>,
    pub(crate) lost: Vec<Missing>,
}

/// A count of history up to `next`.
pub(crate) struct Job {
    pub(crate) subject: Subject,
    pub(crate) tally: Tally,
    /// The SKUs on the paths that have no free units at `next`.
    pub(crate) out: Vec<SkuId>,
    pub(crate) next: Place,
    /// The last entry to count, with its time. It stays while somebody waits for the report, which could otherwise chase new orders for ever.
    pub(crate) goal: (LogIndex, Stamp),
    pub(crate) asked: Instant,
}
