//! The report of a sale: what its history adds up to.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::is_false;
use crate::{HistoryBegin, HistoryGap, Time};

/// Answer to `GET /v1/skus/{sku}/report`. Each call reads a further part of history: repeat it at the same node until it has the report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReportProgress {
    /// How much of history has been read: 0–100.
    pub percent: u32,
    /// The report. Absent until all is read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub report: Option<SaleReport>,
}

/// How a sale went. All but `turned_away` is equal on every node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SaleReport {
    /// The name of the sale, or of single goods.
    pub sku: String,
    /// Its title, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The last log index that is counted.
    pub index: u64,
    /// Cluster time at that index.
    pub as_of: Time,
    /// All items together. They are sold out when each one is.
    pub total: ReportItem,
    /// All goods, also stopped and retired ones, in order of creation.
    pub items: Vec<ReportItem>,
    /// The length of a step of the timelines, in milliseconds. It is the shortest that gives at most 200 steps with a change.
    pub step_ms: u64,
    /// The busiest time, in finer steps than those of a long sale. Absent if nothing was sold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rush: Option<Rush>,
    /// What became of the holds.
    pub holds: HoldCounts,
    /// The time from a hold to its payment. Absent if no hold was paid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<PaymentTimes>,
    /// The ways in which paid orders came. Their units, less `total.returned` and plus `total.changed`, are `total.sold`.
    pub channels: Vec<SalesChannel>,
    /// The queue, if there is or was one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<LineCounts>,
    /// The newest 200 changes of stock, oldest first.
    pub adjustments: Vec<StockChange>,
    /// The number of older ones.
    pub adjustments_left_out: u64,
    /// The orders that the answering node has refused.
    pub turned_away: TurnedAway,
    /// The accepted gaps in history. The report lacks what happened in them.
    pub gaps: Vec<HistoryGap>,
    /// Where history begins, if an operator has dropped its oldest part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history_begin: Option<HistoryBegin>,
    /// Why numbers may be too low, for people.
    pub notes: Vec<String>,
}

/// The units of one item.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ReportItem {
    /// The SKU's name.
    pub sku: String,
    /// Its title, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Whether it was retired, so that another SKU may have its name.
    #[serde(default, skip_serializing_if = "is_false")]
    pub retired: bool,
    /// Units in confirmed orders.
    pub sold: u64,
    /// Units in held orders.
    pub held: u64,
    /// Units that were confirmed and then cancelled. A replacement is no return.
    pub returned: u64,
    /// Units that it gained by replacements of confirmed orders; negative if it lost some. Orders of the channel `moved` are no gain.
    #[serde(default)]
    pub changed: i64,
    /// When it first had no free units, by its own stock or by that of a sale above it. Held units are not free.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sold_out_at: Option<Time>,
    /// When it last sold out, if it did so again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_sold_out_at: Option<Time>,
    /// The steps in which units were confirmed or cancelled, oldest first.
    pub timeline: Vec<SoldBy>,
}

/// One step of a timeline.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SoldBy {
    /// When the step begins.
    pub at: Time,
    /// Units in confirmed orders at its end.
    pub sold: u64,
}

/// The busiest part of a sale's busiest hour, for all items together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Rush {
    /// The length of a step, in milliseconds.
    pub step_ms: u64,
    /// Units in confirmed orders when it began.
    pub sold_before: u64,
    /// At most 200 steps in which units were confirmed or cancelled, oldest first.
    pub timeline: Vec<SoldBy>,
}

/// Numbers of held orders. `placed` is the sum of `paid`, `expired`, `released`, `replaced` and `open`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct HoldCounts {
    /// All holds.
    pub placed: u64,
    /// Those that were confirmed.
    pub paid: u64,
    /// The part of `paid` that had expired before.
    pub paid_late: u64,
    /// Those that expired, and were never confirmed.
    pub expired: u64,
    /// Those that were released.
    pub released: u64,
    /// Those that another hold has replaced, as after a change of the cart.
    pub replaced: u64,
    /// Those that are still held.
    pub open: u64,
}

/// How long buyers took from the hold to its confirm.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PaymentTimes {
    /// Half of them took at most this, in milliseconds. Rounded up to two digits.
    pub median_ms: u64,
    /// The same for nine in ten.
    pub p90_ms: u64,
    /// The longest time.
    pub longest_ms: u64,
    /// The orders by their time, shortest first.
    pub spread: Vec<PaymentBar>,
}

/// The orders that took longer than those of the bar before, and at most `up_to_ms`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PaymentBar {
    /// In milliseconds. Absent in the last bar.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub up_to_ms: Option<u64>,
    /// Their number.
    pub orders: u64,
}

/// The orders that came in one way, as they were when they were confirmed. Later returns and replacements do not count.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SalesChannel {
    /// `presale`, `line`, `public`, `box_office`, `import`, or `moved` for orders that replaced one of another sale.
    pub channel: String,
    /// Their presale. In a cluster below level 12: those in whose hours they were placed, joined by ` or `.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presale: Option<String>,
    /// Their number.
    pub orders: u64,
    /// Their units.
    pub units: u64,
}

/// The numbers of a queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LineCounts {
    /// Tickets given out. 0 once the SKU is retired.
    pub joined: u64,
    /// Places that still wait.
    pub waiting: u64,
    /// Tickets in the raffle, once it is drawn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drawn: Option<u64>,
    /// When that was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drawn_at: Option<Time>,
    /// Places that got an order.
    pub served: u64,
    /// Those whose order was confirmed.
    pub paid: u64,
    /// Those whose offer expired, and was never confirmed.
    pub expired: u64,
    /// Those whose offer was released.
    pub released: u64,
}

/// A change of stock, or of blocked seats.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct StockChange {
    /// Cluster time of the change.
    pub at: Time,
    /// The SKU's name.
    pub sku: String,
    /// Units added; negative if units were removed.
    pub delta: i64,
    /// Stock after the change.
    pub stock: u64,
    /// The reason that was given.
    pub reason: String,
    /// The reference that was given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
}

/// Refusals are not in history. Each node counts its own, in memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TurnedAway {
    /// The node.
    pub node: u64,
    /// When it started.
    pub since: Time,
    /// By item and reason.
    pub counts: Vec<RefusalCount>,
}

/// The refusals of one item for one reason.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RefusalCount {
    /// The item that was ordered. A sale, if that refused an order of several items.
    pub sku: String,
    /// The problem type, such as `sold-out`.
    pub reason: String,
    /// The number of requests. A buyer who tries again counts again.
    pub requests: u64,
}
