//! The sale reports that this node has worked on recently. The next request for a report resumes where the previous one stopped.

use std::collections::BTreeMap;
use std::sync::Arc;

use holdfast_inventory::{LogIndex, OrderRef, Settings, SkuId, Stamp};
use holdfast_node_export::report::Tally;
use holdfast_storage::{LogPosition, Missing};
use tokio::sync::Mutex;
use tokio::time::Instant;

/// The cached reports, the most recently used last. The lock lets only one request at a time read history for a report.
pub(crate) type Reports = Arc<Mutex<Vec<Job>>>;

/// The inputs of a report other than history. If they change, counting starts again.
#[derive(PartialEq)]
pub(crate) struct Subject {
    pub(crate) sku: SkuId,
    /// The report's SKU and all SKUs under it, sorted by id.
    pub(crate) skus: Vec<SkuId>,
    /// The path of each of the goods, sorted by the goods' id.
    pub(crate) paths: Vec<Vec<SkuId>>,
    /// For each of the goods, whether it has no stock.
    pub(crate) is_unstocked: Vec<bool>,
    /// The top sale's settings, if it has presales and history does not record the presale of each order.
    pub(crate) presales: Option<Arc<Settings>>,
    pub(crate) lost: Vec<Missing>,
    /// The first entry that is not dropped.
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
    /// The presale of each open hold that has one.
    pub(crate) presales: BTreeMap<OrderRef, Arc<str>>,
    /// The latest log entry in which holds of the sale expired, and those holds. Without this, a late confirm in the same entry would seem
    /// to be on time.
    pub(crate) expired: (LogIndex, Vec<OrderRef>),
    /// The sale's most recently cancelled order. If it was replaced, the replacement directly follows the cancel in history.
    pub(crate) cancelled: Option<OrderRef>,
}
