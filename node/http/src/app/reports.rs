//! The sale reports that this node has worked on recently. The next request for a report resumes where the previous one stopped.

use std::collections::BTreeMap;
use std::sync::Arc;

use holdfast_inventory::{LogIndex, OrderRef, SkuId, Stamp};
use holdfast_node_export::report::Tally;
use holdfast_storage::{LogPosition, Missing};
use tokio::sync::Mutex;
use tokio::time::Instant;

/// The cached reports, the most recently used last. The lock lets only one request at a time read history for a report.
pub(crate) type Reports = Arc<Mutex<Vec<Job>>>;

/// What a sale's report is computed from, apart from the events of history. If any of it changes, the cached sums are discarded.
#[derive(PartialEq)]
pub(crate) struct Subject {
    pub(crate) sku: SkuId,
    /// The report's SKU and all SKUs under it, sorted by id.
    pub(crate) skus: Vec<SkuId>,
    /// For each SKU in `skus` that is not a sale: its id, followed by the ids of the sales above it.
    pub(crate) paths: Vec<Vec<SkuId>>,
    /// For each entry of `paths`, whether its first SKU has a stock of zero.
    pub(crate) is_unstocked: Vec<bool>,
    pub(crate) lost: Vec<Missing>,
    /// The log index at which history begins. All earlier history was dropped.
    pub(crate) begin: LogIndex,
}

/// A report in progress. History before `next` is counted.
pub(crate) struct Job {
    pub(crate) subject: Subject,
    pub(crate) tally: Tally,
    /// The SKUs of `subject.paths` that are sold out at the position `next`.
    pub(crate) out: Vec<SkuId>,
    pub(crate) recent: Recent,
    pub(crate) next: LogPosition,
    /// The index and time of the last log entry to count. They stay fixed while a caller waits for the report, because the count might
    /// otherwise never catch up with new orders.
    pub(crate) goal: (LogIndex, Stamp),
    pub(crate) asked: Instant,
}

/// Facts from earlier events that are needed to count an order's later events.
#[derive(Default)]
pub(crate) struct Recent {
    /// For each order that was placed in a presale and is still held, the name of that presale.
    pub(crate) presales: BTreeMap<OrderRef, Arc<str>>,
    /// The index of the latest log entry in which holds of the sale expired, and those holds. If the same entry also confirms one of them,
    /// this is how the report recognizes the confirm as late.
    pub(crate) expired: (LogIndex, Vec<OrderRef>),
    /// The sale's most recently cancelled order. Replacing a paid order cancels it just before the new order appears in history. So this
    /// tells whether a replacement takes the place of an order of the same sale.
    pub(crate) cancelled: Option<OrderRef>,
}
