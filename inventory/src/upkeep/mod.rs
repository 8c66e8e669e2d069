//! Maintenance of a cluster that runs for years: changing parameters, erasing buyers, recording backups and dropping history.
//!
//! All of this exists from [`Level::L9_YEARS`](crate::Level::L9_YEARS) on. The rules are in `state/commands`.
//!
//! | file | holds |
//! |---|---|
//! | `patch` | a change of the parameters |
//! | `more` | further parameters, and their changes |
//! | `bounds` | the values that parameters may have |
//! | `erasure` | the command that erases a buyer |
//! | `mask` | what history shows of an erased order |
//! | `monitor` | what backups and webhook senders have reported |
//! | `limits` | the bounds of erasures and monitors |

mod bounds;
mod erasure;
mod limits;
mod mask;
mod monitor;
mod more;
mod patch;

use serde::{Deserialize, Serialize};
use thiserror::Error;

pub use bounds::*;
pub use erasure::*;
pub use limits::*;
pub use mask::*;
pub use monitor::*;
pub use more::*;
pub use patch::*;

use crate::{LogIndex, Millis, OrderRef, SkuId, Stamp};

/// Outcome of a maintenance command that was not refused. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpkeepDone {
    /// False if the state was already as requested. Always true for an erasure, which also makes the nodes scrub their disks.
    pub changed: bool,
    /// Number of orders that the command erased, not counting those erased earlier.
    pub orders: u32,
    /// Number of places that the command erased, not counting those erased earlier.
    pub places: u32,
}

/// Why a maintenance command was refused. The command had no effect. The serialized layout is frozen: append variants, but never add a
/// field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum UpkeepRefusal {
    /// The cluster's level does not have the command.
    #[error("this cluster cannot do that until its level is raised")]
    Level,
    /// A parameter would be out of bounds.
    #[error("{} {}", .0.name(), .0)]
    Param(ParamFlaw),
    /// The command would lower the maximum hold time. SKUs and waiting lines rely on that maximum, and a snapshot with a line that
    /// exceeds it cannot be read.
    #[error("max_hold_ttl_ms can only rise; it is {} now", .now.0)]
    HoldLowered {
        /// The current maximum hold time.
        now: Millis,
    },
    /// The state still remembers the idempotency key of one of the buyer's orders, so a retry or a late confirm may still arrive.
    #[error("the buyer has an order whose idempotency key is still remembered")]
    BuyerActive {
        /// The order whose key is still remembered.
        order: OrderRef,
    },
    /// More than [`MoreParams::max_erased_orders`] would be erased.
    #[error("the cluster has no room for more erased orders")]
    TooManyErased,
    /// The command is too long, or names a log index that does not exist yet.
    #[error("the command is too long, or names an entry that does not exist yet")]
    OutOfBounds,
    /// The rows are not a valid seat plan. [`Plan::new`](crate::Plan::new) gives the reason.
    #[error("the plan is not valid")]
    BadPlan,
    /// All plans together would exceed [`MoreParams::max_plans_bytes`].
    #[error("the cluster has no room for another plan")]
    PlansFull,
    /// An erasure is outdated: units of one of the buyer's orders were returned after the node had read that order.
    #[error("an order of the buyer has changed meanwhile")]
    OrderChanged,
    /// The seat plan to remove does not exist.
    #[error("there is no such plan")]
    UnknownPlan,
    /// The seat plan cannot be removed, because a SKU that is neither removed nor retired uses it.
    #[error("a SKU has the plan")]
    PlanInUse {
        /// The first SKU that uses the plan.
        sku: SkuId,
    },
    /// A removed or retired SKU had the plan, so history needs it to name seats.
    #[error("the plan has the names of the seats of old orders")]
    PlanHasNames {
        /// The first removed or retired SKU that used the plan.
        sku: SkuId,
    },
    /// The history to drop has an order that the state still remembers.
    #[error("an order of that history can still change")]
    OrderRemembered,
    /// The command belongs to a catch-up.
    #[error("the cluster is not catching up")]
    NotCatchingUp,
    /// The catch-up would end without the entries that its backup has after the restored point.
    #[error("the later entries of the backup are not repeated yet")]
    LaterEntriesPending,
}

/// Where history begins, after an operator has dropped its oldest part. The serialized layout is frozen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryBegin {
    /// The first entry that is kept.
    pub index: LogIndex,
    /// Every event from this cluster time on is kept.
    pub at: Stamp,
    /// The cluster time of the drop.
    pub dropped_at: Stamp,
}

/// A log index together with a cluster time. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryAt {
    /// The index of a log entry.
    pub index: LogIndex,
    /// The cluster time.
    pub stamp: Stamp,
}
