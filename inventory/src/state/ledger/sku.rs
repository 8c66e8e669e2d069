//! One SKU: its unit counts, and the only functions that move units between those counts. Only the ledger can call them.
//!
//! A [`Sku`] is written to snapshots as `SkuV1`.

use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use crate::codec::{self, written_as};
use crate::planted::planted;
use crate::state::hashing::{Keyed, StateHash};
use crate::{EntryAt, Halt, LogIndex, Mode, SessionId, Settings, SkuId, SkuName, SkuView, Stamp, Version};

/// Units of a SKU that one session may sell. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slice {
    /// The session that may sell these units.
    pub session: SessionId,
    /// Number of units; never zero.
    pub units: u64,
}

/// Where the units of a SKU are. The serialized layout is frozen: never add a field.
///
/// Always: `stock = pool + Σ slice + held + confirmed`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitCounts {
    /// All units, whether free, held or confirmed.
    pub stock: u64,
    /// Free units that are in no node's slice.
    pub pool: u64,
    /// Units of held orders.
    pub held: u64,
    /// Units of confirmed orders.
    pub confirmed: u64,
    /// The slices of nodes, ascending by session.
    pub slices: SmallVec<Slice, 4>,
}

/// A SKU with its settings and unit counts, as of one applied log index.
///
/// It dereferences to its [`UnitCounts`], but never mutably. So `sku.pool` can be read anywhere, and written only in this file:
///
/// ```compile_fail,E0594
/// let oversell = |sku: &mut holdfast_inventory::Sku| sku.pool += 1;
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sku {
    /// The SKU's id. Ids are assigned in order of creation and never reused.
    pub id: SkuId,
    /// The name by which callers refer to the SKU. It can be reused after the SKU is removed or retired.
    pub name: Arc<SkuName>,
    /// The settings that an operator may change, such as opening hours and limits.
    pub settings: Arc<Settings>,
    /// The version of the settings. It starts at 1 and increases with each change.
    pub version: Version,
    /// Whether orders take their units from the nodes' slices or from the pool.
    pub mode: Mode,
    /// When an operator stopped the selling of this SKU. None if it is not stopped.
    pub stopped: Option<Stamp>,
    /// Set while the SKU itself is paused or called off.
    pub halt: Option<Halt>,
    /// Whether the SKU was stopped because its orders have more units than a warehouse has reported. Its free units may then not exist.
    pub is_short: bool,
    counts: UnitCounts,
    /// Last entry that changed the SKU.
    pub changed_at: LogIndex,
    /// Whether the SKU was removed or retired. Its record is then kept so that history can resolve its id to a name.
    pub removed: bool,
    /// Whether the SKU was retired. A retired SKU keeps its units, and its orders can still be cancelled. Any other removed SKU has no
    /// units.
    pub retired: bool,
    /// How many places wait in the SKU's own line. None if it never had any line. Cached here, so that an order need not look up the line.
    pub waiting: Option<u32>,
    /// The sum of all slices, cached so that orders need not add them up.
    sliced: u64,
}

impl Deref for Sku {
    type Target = UnitCounts;

    #[inline]
    fn deref(&self) -> &UnitCounts {
        &self.counts
    }
}

/// The serialized form of [`Sku`]. From [`Level::L1_SHOPS`](crate::Level::L1_SHOPS) on, snapshots store the flag `removed` after it.
/// Separate snapshot parts list the SKUs that are retired, halted or have a shortfall (`is_short`).
#[derive(Serialize, Deserialize)]
#[serde(remote = "Sku")]
struct SkuV1 {
    id: SkuId,
    name: Arc<SkuName>,
    settings: Arc<Settings>,
    version: Version,
    mode: Mode,
    stopped: Option<Stamp>,
    #[serde(skip)]
    halt: Option<Halt>,
    #[serde(skip)]
    is_short: bool,
    counts: UnitCounts,
    changed_at: LogIndex,
    #[serde(skip)]
    removed: bool,
    #[serde(skip)]
    retired: bool,
    #[serde(skip)]
    waiting: Option<u32>,
    sliced: u64,
}

written_as!(Sku, SkuV1);

impl StateHash for Sku {
    /// Hashes the unit counts, flags and version. The digest adds the settings separately.
    ///
    /// A new field that can change what a draw offers also belongs in `hash_terms` (`lines/watch.rs`).
    fn hash_into(&self, hash: &mut Keyed) {
        let Self {
            id,
            name: _,
            settings: _,
            version,
            mode,
            stopped,
            halt,
            is_short,
            counts: UnitCounts { stock, pool, held, confirmed, slices },
            changed_at: _,
            removed,
            retired,
            waiting: _,
            sliced,
        } = self;
        let flags =
            u64::from(*mode == Mode::Pooled) | u64::from(stopped.is_some()) << 1 | u64::from(*removed) << 2 | u64::from(*retired) << 3;
        hash.u64(u64::from(id.0) << 32 | u64::from(*is_short) << 4 | flags)
            .u64(version.0)
            .u64(*stock)
            .u64(*pool)
            .u64(*sliced)
            .u64(*held)
            .u64(*confirmed);
        for Slice { session, units } in slices {
            hash.u64(session.0).u64(*units);
        }
        if let Some(halt) = halt {
            hash.bytes(&codec::encode(halt));
        }
    }
}

/// Whether an order's units count as held or as confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) enum Taken {
    Held,
    Confirmed,
}

/// What a seat is used for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state) enum Use {
    Free,
    Held,
    Confirmed,
    /// Taken off sale by an operator. A seat is always blocked on all legs.
    Blocked,
}

impl From<Taken> for Use {
    fn from(taken: Taken) -> Self {
        match taken {
            Taken::Held => Self::Held,
            Taken::Confirmed => Self::Confirmed,
        }
    }
}

impl Sku {
    /// A new SKU with all its stock in the pool, created by the entry at `index`.
    pub(in crate::state) fn new(id: SkuId, name: SkuName, settings: Settings, mode: Mode, stock: u64, index: LogIndex) -> Self {
        Self {
            id,
            name: Arc::new(name),
            settings: Arc::new(settings),
            version: Version(1),
            mode,
            stopped: None,
            halt: None,
            is_short: false,
            counts: UnitCounts { stock, pool: stock, held: 0, confirmed: 0, slices: SmallVec::new() },
            changed_at: index,
            removed: false,
            retired: false,
            waiting: None,
            sliced: 0,
        }
    }

    /// Units for sale: pool and all slices.
    pub fn available(&self) -> u64 {
        self.pool + self.sliced
    }

    /// Units in all slices together.
    pub fn sliced(&self) -> u64 {
        self.sliced
    }

    /// Units in the slice of a session.
    pub fn slice(&self, session: SessionId) -> u64 {
        self.slices.iter().find(|slice| slice.session == session).map_or(0, |slice| slice.units)
    }

    /// A copy of the SKU's unit counts and main settings, including the slice of `session`.
    #[inline]
    pub fn view(&self, session: Option<SessionId>) -> SkuView {
        SkuView {
            sku: self.id,
            mode: self.mode,
            stock: self.stock,
            pool: self.pool,
            slice: session.map_or(0, |session| self.slice(session)),
            slices: self.sliced,
            held: self.held,
            confirmed: self.confirmed,
            opens_at: self.settings.opens_at,
            closes_at: self.settings.closes_at,
            stopped: self.is_stopped(),
            is_halted: self.halt.is_some(),
            per_buyer_limit: self.settings.per_buyer_limit,
            hold_ttl: self.settings.hold_ttl,
            late_confirm: self.settings.late_confirm,
            version: self.version,
            waiting: self.waiting.unwrap_or(0),
            is_sale: self.is_sale(),
            sale: self.sale(),
            has_presales: !self.settings.options.presales().is_empty(),
            has_plan: self.has_plan(),
        }
    }

    /// Whether an operator has stopped, paused or called off this SKU itself.
    #[inline]
    pub fn is_stopped(&self) -> bool {
        self.stopped.is_some() || self.halt.is_some()
    }

    /// Whether this SKU itself is called off.
    pub fn is_called_off(&self) -> bool {
        matches!(self.halt, Some(Halt::CalledOff(_)))
    }

    /// The entry that paused this SKU itself, while the pause lasts.
    pub(in crate::state) fn paused_at(&self) -> Option<EntryAt> {
        self.halt.filter(|_| !self.is_called_off()).map(Halt::began)
    }

    /// Whether this SKU is a sale, which has other SKUs under it, as opposed to goods.
    #[inline]
    pub fn is_sale(&self) -> bool {
        self.settings.options.is_sale()
    }

    /// The sale directly above this SKU, if any.
    #[inline]
    pub fn sale(&self) -> Option<SkuId> {
        self.settings.options.sale()
    }

    /// Whether this SKU has its own seating plan. A plan of a sale above it does not count.
    #[inline]
    pub fn has_plan(&self) -> bool {
        self.settings.options.plan().is_some()
    }

    /// Whether this SKU has its own list of stops, so that its seats are sold per leg.
    pub fn is_train(&self) -> bool {
        !self.settings.options.stops().is_empty()
    }

    /// Whether this SKU can never get slices: it has had a waiting line, has a seating plan, is a sale, or belongs to one.
    pub fn stays_pooled(&self) -> bool {
        self.waiting.is_some() || self.has_plan() || self.is_sale() || self.sale().is_some()
    }

    /// Whether `stock = pool + Σ slice + held + confirmed`. Recomputes the sum of the slices instead of trusting the cached one.
    pub fn is_conserved(&self) -> bool {
        let sliced = self.slices.iter().try_fold(0_u64, |sum, slice| sum.checked_add(slice.units));
        let sold = self.held.checked_add(self.confirmed);
        let total = self.pool.checked_add(self.sliced).zip(sold).and_then(|(free, sold)| free.checked_add(sold));
        sliced == Some(self.sliced) && total == Some(self.stock) && self.slices.iter().all(|slice| slice.units > 0)
    }

    /// When the SKU stopped selling, at its closing time or by an operator's stop. None if neither has happened by `clock`. A pause
    /// does not count.
    pub(in crate::state) fn closed_since(&self, clock: Stamp) -> Option<Stamp> {
        let by_hours = self.settings.closes_at.filter(|&closes_at| closes_at <= clock);
        [by_hours, self.stopped].into_iter().flatten().min()
    }

    /// Takes the units of an order line: from the session's slice first, then from the pool.
    ///
    /// # Panics
    /// If slice and pool together have too few units. The request was then validated wrongly, and continuing would oversell.
    pub(super) fn take(&mut self, session: SessionId, units: u64, to: Taken) {
        planted!(SellWhatIsNotThere => let units = units.min(self.slice(session) + self.counts.pool));
        let from_slice = self.slice(session).min(units);
        if from_slice > 0 {
            self.shrink_slice(session, from_slice);
        }
        self.counts.pool = less(self.counts.pool, units - from_slice);
        match to {
            Taken::Held => self.counts.held = more(self.counts.held, units),
            Taken::Confirmed => self.counts.confirmed = more(self.counts.confirmed, units),
        }
    }

    /// Turns held units into confirmed ones.
    pub(super) fn confirm(&mut self, units: u64) {
        self.counts.held = less(self.counts.held, units);
        self.counts.confirmed = more(self.counts.confirmed, units);
    }

    /// Returns the units of an ended order to the pool.
    pub(super) fn put_back(&mut self, units: u64, from: Taken) {
        match from {
            Taken::Held => self.counts.held = less(self.counts.held, units),
            Taken::Confirmed => self.counts.confirmed = less(self.counts.confirmed, units),
        }
        self.counts.pool = more(self.counts.pool, units);
        planted!(ReturnStockTwice => self.adjust(units.cast_signed()));
        planted!(ReturnUnitTooMany => self.counts.pool = more(self.counts.pool, 1));
    }

    /// Adds units to the stock and the pool, or removes them from both.
    pub(super) fn adjust(&mut self, delta: i64) {
        self.counts.pool = self.counts.pool.saturating_add_signed(delta);
        self.counts.stock = self.counts.stock.saturating_add_signed(delta);
    }

    /// Moves units from the pool into a slice.
    pub(super) fn grant(&mut self, session: SessionId, units: u64) {
        self.counts.pool = less(self.counts.pool, units);
        self.sliced = more(self.sliced, units);
        match self.counts.slices.binary_search_by_key(&session, |slice| slice.session) {
            Ok(at) => self.counts.slices[at].units = more(self.counts.slices[at].units, units),
            Err(at) => self.counts.slices.insert(at, Slice { session, units }),
        }
    }

    /// Moves up to `units` from a slice back to the pool, and returns their number.
    pub(super) fn give_back(&mut self, session: SessionId, units: u64) -> u64 {
        let given = self.slice(session).min(units);
        if given > 0 {
            self.shrink_slice(session, given);
            self.counts.pool = more(self.counts.pool, given);
        }
        given
    }

    /// Moves all slices back to the pool.
    pub(super) fn pool_all(&mut self) {
        self.counts.pool = more(self.counts.pool, self.sliced);
        self.sliced = 0;
        self.counts.slices.clear();
    }

    /// Removes the units of the pool from the stock.
    pub(super) fn clear(&mut self) {
        self.counts.stock = less(self.counts.stock, self.counts.pool);
        self.counts.pool = 0;
    }

    fn shrink_slice(&mut self, session: SessionId, units: u64) {
        self.sliced = less(self.sliced, units);
        if let Ok(at) = self.counts.slices.binary_search_by_key(&session, |slice| slice.session) {
            self.counts.slices[at].units = less(self.counts.slices[at].units, units);
            if self.counts.slices[at].units == 0 {
                self.counts.slices.remove(at);
            }
        }
    }
}

#[allow(clippy::expect_used)] // A count that wraps would oversell.
fn less(from: u64, units: u64) -> u64 {
    from.checked_sub(units).expect("a count of units is never negative")
}

#[allow(clippy::expect_used)] // See `less`.
fn more(to: u64, units: u64) -> u64 {
    to.checked_add(units).expect("a count of units fits 64 bits")
}
