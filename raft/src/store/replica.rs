//! This node's copy of the state, with the stores that persist it and the observers of its changes.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, RwLock};

use holdfast_inventory::{Inventory, LogIndex};
use holdfast_storage::{OrderLog, Snapshots};
use tokio::sync::{Notify, watch};

use crate::health::alarm::Alarm;
use crate::interface::config::SnapshotPolicy;
use crate::members::{Levels, Roll};
use crate::store::cleanliness::Cleaning;
use crate::store::log::Log;
use crate::store::stores::Stores;
use crate::{Observer, SharedRestores, Trail};

/// The state, the stores and the observers of one node. Clones share everything.
#[derive(Clone)]
pub(crate) struct Replica {
    pub(crate) inventory: Arc<RwLock<Inventory>>,
    pub(crate) restores: SharedRestores,
    pub(crate) orders: OrderLog,
    pub(crate) snapshots: Snapshots,
    pub(crate) log: Log,
    pub(crate) trail: Trail,
    pub(crate) observer: Arc<dyn Observer>,
    /// Index of the last applied entry.
    pub(crate) progress: watch::Sender<LogIndex>,
    /// Notified when this node has made a snapshot.
    pub(crate) snapshot_made: Arc<Notify>,
    /// Whether a snapshot is due, and waits for this member's turn.
    pub(crate) awaits_turn: Arc<AtomicBool>,
    /// Notified when the state was loaded from a snapshot.
    pub(crate) snapshot_loaded: Arc<Notify>,
    pub(crate) cleaning: Arc<Cleaning>,
    pub(crate) levels: Arc<Levels>,
    pub(crate) roll: Arc<Roll>,
    pub(crate) alarm: Alarm,
    pub(crate) policy: SnapshotPolicy,
}

impl Replica {
    /// Creates a replica with an empty state, which openraft fills from the newest snapshot and the log.
    pub(crate) fn new(
        stores: &Stores,
        observer: Arc<dyn Observer>,
        levels: Arc<Levels>,
        roll: Arc<Roll>,
        alarm: Alarm,
        policy: SnapshotPolicy,
    ) -> Self {
        Self {
            inventory: Arc::new(RwLock::new(Inventory::new())),
            restores: SharedRestores::default(),
            orders: stores.orders.clone(),
            snapshots: stores.snapshots.clone(),
            log: Log::new(stores.log.clone()),
            trail: Trail::default(),
            observer,
            progress: watch::Sender::new(LogIndex(0)),
            snapshot_made: Arc::default(),
            awaits_turn: Arc::default(),
            snapshot_loaded: Arc::default(),
            cleaning: Arc::default(),
            levels,
            roll,
            alarm,
            policy,
        }
    }
}
