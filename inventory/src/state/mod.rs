//! The replicated state. Each command and each request has its own file, and runs in two phases: validate, then change the state.
//!
//! Promises:
//!
//! * [`Inventory::apply`] is deterministic and has an outcome for every entry. Time is the entry's stamp and never goes back. An order's id
//!   is the log index of its entry and its position among that entry's events. Every number that decides an outcome is in the replicated
//!   [`Params`](crate::Params) and [`MoreParams`], or is a constant that changes only together with a [`Level`].
//! * No iteration order of a hash map reaches state, snapshot or digest.
//! * `stock = pool + Σ slice + held + confirmed` is asserted after each entry for each SKU that the entry *touched* (changed), also in
//!   release builds.
//!
//! *Architecture invariant:* the state lives in memory, in copy-on-write shards and pages. A clone copies one pointer for each of them, a
//! few thousand in all, and a later write copies only the shard or page that it touches. So a snapshot is a clone that is taken under the
//! lock and then written without the lock, while `apply` continues.
//!
//! The state has three parts. The *core* holds, confirms and expires orders:
//!
//! | module | holds |
//! |---|---|
//! | `apply`, `entry` | what every entry does: clock, sweep, command, notices, digest |
//! | `ledger` | unit counts and orders, and all code that can change them: the requests of a batch, and the sweep |
//! | `selling` | whether goods sell, and which reason stops which caller |
//! | `hooks` | all that the core asks of the features, and tells them |
//! | `sales` | SKUs above others, and presales |
//! | `holds`, `read` | read access |
//! | `tables`, `prefetch` | the records, and the collections that hold them; fetching their memory early |
//! | `hashes`, `batch_hashes`, `hashing`, `sip` | keyed hashes |
//!
//! The `features` each have a folder. They call the core and each other. The rest concerns the whole state, and may name both:
//!
//! | module | holds |
//! |---|---|
//! | `commands` | one file for each command of a node or an operator |
//! | `snapshot`, `digest` | writing and reading snapshots; the digest by which replicas are compared |
//! | `restore` | the first state of a cluster that is made from a backup |
//! | `fills`, `offer` | how full the tables are; what a buyer can get of a SKU |
//!
//! The compiler keeps features and commands from writing what the ledger owns. `tests/tidy/src/state_core.rs` guards the other direction:
//! it lists the files that may name a feature, and fails if any other does.

mod apply;
mod batch_hashes;
mod commands;
mod digest;
mod entry;
mod features;
mod fills;
mod hashes;
mod hashing;
mod holds;
mod hooks;
mod ledger;
mod limits;
mod offer;
mod prefetch;
mod read;
mod restore;
mod sales;
mod selling;
mod sip;
mod snapshot;
mod tables;

use std::sync::Arc;

pub use features::lines::arrivals::TaggedPlaces;
pub use features::lines::forecast::Forecast;
pub use features::lines::phase::LineName;
pub(crate) use features::seats::{Room, SeatParty};
pub use fills::{Fill, Fills, Gauges};
pub use hashes::{Hashes, reference_hash};
pub use holds::LiveHold;
pub use ledger::sku::{Sku, Slice, UnitCounts};
pub use limits::MAX_PARTS_OF_BUYER;
pub use offer::StoppedGoods;
pub use read::{HoldMarks, OrderNow};
pub use selling::selling_reference;
pub use snapshot::check::{CheckedChunks, SnapshotCheck};
pub use snapshot::reader::{SnapshotError, SnapshotJob, SnapshotReader};
pub use snapshot::writer::SnapshotChunks;
pub use tables::erased::ErasedOrders;
pub use tables::records::{HoldNotes, MissingNotes};
pub use tables::restores::Restores;
pub use tables::session::Session;

use crate::{
    AcceptedGaps, Epoch, HistoryBegin, KeyHash, Level, LogIndex, MemberRecords, Monitor, MoreParams, NodeId, Params, Policy, Secret, Stamp,
};
use features::imports::Imports;
use features::lines::LineTable;
use features::pauses::Pauses;
use features::remedies::Remedies;
use features::seats::Maps;
use ledger::Ledger;
use limits::KEEP_GRANULE;
use sales::Sales;
use snapshot::singles::Latest;
use tables::deadlines::Deadlines;
use tables::gradual_map::GradualMap;
use tables::records::Adjustment;
use tables::session::Sessions;
use tables::sku_table::SkuTable;
use tables::slots::Slots;
use tables::timeline::Timeline;

/// The secret and the parameters that the bootstrap set, including later changes to the parameters.
#[derive(Clone, Debug)]
struct Founding {
    params: Params,
    secret: Secret,
}

/// The replicated state at one log index: equal on all nodes.
#[derive(Clone)]
pub struct Inventory {
    last_index: LogIndex,
    clock: Stamp,
    digest: u128,
    epoch: Epoch,
    is_bootstrapped: bool,
    founding: Arc<Founding>,
    members: Arc<[NodeId]>,
    sessions: Sessions,
    skus: SkuTable,
    ledger: Ledger,
    adjustments: GradualMap<KeyHash, Adjustment>,
    adjustment_deadlines: Deadlines<KeyHash>,
    level: Level,
    /// Maps cluster time to log indexes. Empty below [`Level::FORGETS_QUIET_BUYERS`].
    timeline: Timeline,
    /// The member record of each member id. Empty below [`Level::MEMBER_RECORDS`].
    member_records: Arc<MemberRecords>,
    /// The encoded access policy. Empty below [`Level::ACCESS_POLICY`].
    policy: Policy,
    /// Ranges of history that an operator has accepted as lost. Empty below [`Level::ACCEPTED_GAPS`].
    gaps: Arc<AcceptedGaps>,
    /// Which SKUs belong to each sale. Empty below [`Level::SALES`].
    sales: Sales,
    /// The cancel slots: an upper bound on when each order was last cancelled, for validating cancels of forgotten orders. Empty below
    /// [`Level::CANCEL_AT_ANY_AGE`], like the next two fields.
    slots: Slots,
    erased: ErasedOrders,
    latest: Latest,
    /// The last entry before [`Level::REFUND_RECORDS`]. None below that level.
    refunds_begin: Option<LogIndex>,
    /// Parameters that were added after the first release. They have their defaults below [`Level::MORE_PARAMS`].
    more_params: MoreParams,
    /// Where history begins, if an operator has dropped its older part. None below [`Level::DROP_HISTORY`].
    history_begin: Option<HistoryBegin>,
    /// Sorted by kind and name. Empty below [`Level::MONITORS`].
    monitors: Arc<[Monitor]>,
    restores: Arc<Restores>,

    // The state of the features. The fields of each type are private to its folder.
    lines: LineTable,
    maps: Maps,
    pauses: Pauses,
    remedies: Remedies,
    imports: Imports,
}

impl Default for Inventory {
    fn default() -> Self {
        Self::new()
    }
}

impl Inventory {
    /// The state before the first entry. Until the bootstrap only the members can be set.
    pub fn new() -> Self {
        Self::founded(Founding { params: Params::default(), secret: Secret([0; 16]) })
    }

    fn founded(founding: Founding) -> Self {
        let secret = founding.secret;
        Self {
            last_index: LogIndex(0),
            clock: Stamp(0),
            digest: 0,
            epoch: Epoch(0),
            is_bootstrapped: false,
            founding: Arc::new(founding),
            members: Arc::new([]),
            sessions: Sessions::default(),
            skus: SkuTable::new(secret),
            ledger: Ledger::new(secret),
            adjustments: GradualMap::new(secret),
            adjustment_deadlines: Deadlines::new(KEEP_GRANULE),
            level: Level::L0_FIRST_RELEASE,
            timeline: Timeline::default(),
            member_records: Arc::default(),
            policy: Policy::default(),
            lines: LineTable::default(),
            gaps: Arc::default(),
            sales: Sales::default(),
            slots: Slots::default(),
            erased: ErasedOrders::default(),
            latest: Latest::default(),
            maps: Maps::default(),
            refunds_begin: None,
            more_params: MoreParams::default(),
            history_begin: None,
            monitors: Arc::default(),
            restores: Arc::default(),
            pauses: Pauses::default(),
            remedies: Remedies::default(),
            imports: Imports::new(secret),
        }
    }
}
