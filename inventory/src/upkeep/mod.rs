//! The upkeep of a cluster that lives for years: parameters that change, erased buyers, recorded backups, dropped history.
//!
//! All of this exists from [`Level::YEARS`](crate::Level::YEARS) on. The rules are in `state/commands`.
//!
//! | file | holds |
//! |---|---|
//! | `patch` | a change of the parameters |
//! | `more` | further parameters, and their changes |
//! | `bounds` | the values that parameters may have |
//! | `erasure` | the command that erases a buyer |
//! | `mask` | what history shows of an erased order |
//! | `limits` | the bounds of erasures |

mod bounds;
mod erasure;
mod limits;
mod mask;
mod more;
mod patch;

use serde::{Deserialize, Serialize};
use thiserror::Error;

pub use bounds::*;
pub use erasure::*;
pub use limits::*;
pub use mask::*;
pub use more::*;
pub use patch::*;

use crate::{LogIndex, Millis, OrderRef, SkuId, Stamp};

/// Outcome of a command of upkeep that was not refused. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpkeepDone {
    /// False if all was so before. Never for an erasure, which also makes the nodes clean their disks.
    pub changed: bool,
    /// Orders that it erased, without those that were erased before.
    pub orders: u32,
    /// Places that it erased, without those that were erased before.
    pub places: u32,
}

/// Why a command of upkeep was refused. It had no effect. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum UpkeepRefusal {
    /// The cluster's level does not have the command.
    #[error("this cluster cannot do that until its level is raised")]
    Level,
    /// A parameter would be out of bounds.
    #[error("{} {}", .0.name(), .0)]
    Param(ParamFlaw),
    /// The longest hold would fall. SKUs and lines rely on it, and a snapshot with a line above it cannot be read.
    #[error("max_hold_ttl_ms can only rise; it is {} now", .now.0)]
    HoldLowered {
        /// Its current value.
        now: Millis,
    },
    /// An order still has its key, so a retry or a late confirm may still come.
    #[error("the buyer has an order whose idempotency key is still remembered")]
    BuyerActive {
        /// The order.
        order: OrderRef,
    },
    /// More than [`MoreParams::max_erased_orders`] would be erased.
    #[error("the cluster has no room for more erased orders")]
    TooManyErased,
    /// The command is too long, or names an entry that is still to come.
    #[error("the command is too long, or names an entry that does not exist yet")]
    OutOfBounds,
    /// The rows are no plan. [`Plan::new`](crate::Plan::new) says why.
    #[error("the plan is not valid")]
    BadPlan,
    /// All plans together would exceed [`MoreParams::max_plans_bytes`].
    #[error("the cluster has no room for another plan")]
    PlansFull,
    /// Units of an order were returned after the node had read it.
    #[error("an order of the buyer has changed meanwhile")]
    OrderChanged,
    /// The plan to remove is not there.
    #[error("there is no such plan")]
    UnknownPlan,
    /// A SKU that is neither removed nor retired has the plan to remove.
    #[error("a SKU has the plan")]
    PlanInUse {
        /// The first such SKU.
        sku: SkuId,
    },
    /// A removed or retired SKU had the plan, so history needs it to name seats.
    #[error("the plan has the names of the seats of old orders")]
    PlanHasNames {
        /// The first such SKU.
        sku: SkuId,
    },
    /// The history to drop has an order that the state still remembers.
    #[error("an order of that history can still change")]
    OrderRemembered,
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

/// An index and a stamp. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryAt {
    /// The index.
    pub index: LogIndex,
    /// The cluster time.
    pub stamp: Stamp,
}
