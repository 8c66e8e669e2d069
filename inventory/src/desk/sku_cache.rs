//! The Desk's data for one SKU: a cached view of the SKU's numbers, its provisional units and its waiting requests.
//!
//! A node may sell one eighth of a sliced SKU's pool without asking the leader, and the whole pool to a request that waited in vain for
//! a refill. So the last units sell without a round trip to the leader, and nodes do not race for them. `apply` checks each order that
//! takes from the pool, and a request that loses waits again.

use std::collections::VecDeque;

use crate::desk::Records;
use crate::desk::limits::{LOW_WATER, POOL_SHARE, REFILL_LASTS};
use crate::desk::pending::Pending;
use crate::desk::rate::Rate;
use crate::planted::planted;
use crate::{LogIndex, Mode, MonotonicTime, SkuId, SkuView, Stamp};

/// The value of `CachedSku::generation` that marks a cached view as invalid. No Desk's own counter ever reaches it.
const OUTDATED: u64 = u64::MAX;

/// The Desk's cached view, provisional units and waiting requests for one SKU.
pub(super) struct CachedSku<W> {
    /// The SKU's numbers after the last applied entry that changed them.
    pub(super) view: SkuView,
    /// An applied index, and its stamp, at which `view` is true.
    pub(super) read_at: (LogIndex, Stamp),
    /// The value of the Desk's counter `generation` when `view` was read. That counter rises at each change of session and each installed
    /// snapshot, which makes `view` outdated.
    pub(super) generation: u64,
    /// Units that this node has admitted in orders, or is returning to the pool, in requests that have no outcome yet.
    pub(super) provisional: u64,
    pub(super) rate: Rate,
    /// When the last refill was requested, until its units arrive.
    pub(super) refill_asked: Option<MonotonicTime>,
    /// Units that this node has told the leader it needs, and that have not arrived yet.
    pub(super) reported_need: u64,
    /// Requests that wait for units of this SKU, or for a read index to confirm that there are none, in order of arrival.
    pub(super) waiting: VecDeque<Pending<W>>,
    /// Whether the SKU is in the Desk's set `active`, which lists the SKUs for the next report to the leader.
    pub(super) active: bool,
}

impl<W> CachedSku<W> {
    fn new(view: SkuView, read_at: (LogIndex, Stamp), generation: u64) -> Self {
        Self {
            view,
            read_at,
            generation,
            provisional: 0,
            rate: Rate::default(),
            refill_asked: None,
            reported_need: 0,
            waiting: VecDeque::new(),
            active: false,
        }
    }

    pub(super) fn refresh(&mut self, view: SkuView, read_at: (LogIndex, Stamp), generation: u64) {
        if view.slice > self.view.slice {
            self.refill_asked = None;
            self.reported_need = self.reported_need.saturating_sub(view.slice - self.view.slice);
        }
        self.view = view;
        self.read_at = read_at;
        self.generation = generation;
    }

    /// Marks the SKU as removed: the view shows no units and is invalid, so the next access reads the state and finds no such SKU.
    pub(super) fn sku_is_gone(&mut self) {
        self.view = SkuView { stock: 0, pool: 0, slice: 0, slices: 0, ..self.view };
        self.generation = OUTDATED;
    }

    /// Units that may be admitted now. A `patient` request, which waited in vain for a refill, may draw on the whole pool.
    pub(super) fn sellable(&self, patient: bool) -> u64 {
        let pool = match self.view.mode {
            Mode::Sliced if !patient => self.view.pool / POOL_SHARE,
            Mode::Sliced | Mode::Pooled => self.view.pool,
        };
        let most = self.view.slice.saturating_add(pool);
        planted!(AdmitBeyondSlice => let most = most + 1);
        most.saturating_sub(self.provisional)
    }

    /// Units of the slice that are not provisional.
    pub(super) fn unpromised(&self) -> u64 {
        self.view.slice.saturating_sub(self.provisional)
    }

    /// Whether a refill can bring units: the SKU is sliced, and the pool or other nodes have some.
    pub(super) fn may_refill(&self) -> bool {
        self.view.mode == Mode::Sliced && self.view.available() > self.view.slice
    }

    /// Whether the slice will be empty before a refill arrives.
    pub(super) fn is_low(&self) -> bool {
        let low = self.rate.last().saturating_mul(LOW_WATER.0) / 1000;
        self.may_refill() && self.unpromised() < low
    }

    /// The units that this node would sell in [`REFILL_LASTS`] at its current rate.
    pub(super) fn appetite(&self) -> u64 {
        self.rate.last().saturating_mul(REFILL_LASTS.0) / 1000
    }

    pub(super) fn waiting_units(&self, sku: SkuId) -> u64 {
        self.waiting.iter().filter(|pending| !pending.waits_for_read_index).map(|pending| pending.units_of(sku)).sum()
    }
}

/// The Desk's data for all SKUs, indexed by SKU id. A vector suffices, because ids have no gaps.
pub(super) struct SkuCache<W>(Vec<Option<Box<CachedSku<W>>>>);

impl<W> SkuCache<W> {
    pub(super) fn new() -> Self {
        Self(Vec::new())
    }

    pub(super) fn get(&self, sku: SkuId) -> Option<&CachedSku<W>> {
        self.0.get(sku.0 as usize)?.as_deref()
    }

    pub(super) fn get_mut(&mut self, sku: SkuId) -> Option<&mut CachedSku<W>> {
        self.0.get_mut(sku.0 as usize)?.as_deref_mut()
    }

    /// Returns the data of `sku`, after reading its view from `records` if that is missing or outdated. `None` if there is no such SKU.
    pub(super) fn load(&mut self, sku: SkuId, generation: u64, records: &impl Records) -> Option<&mut CachedSku<W>> {
        let at = sku.0 as usize;
        let is_current = self.get(sku).is_some_and(|cached| cached.generation == generation);
        if !is_current {
            // Grow the vector only for a SKU that exists, so that an arbitrary id in a request cannot allocate memory.
            let view = records.view(sku)?;
            let read_at = records.applied();
            if self.0.len() <= at {
                self.0.resize_with(at + 1, || None);
            }
            match &mut self.0[at] {
                Some(cached) => cached.refresh(view, read_at, generation),
                empty => *empty = Some(Box::new(CachedSku::new(view, read_at, generation))),
            }
        }
        self.get_mut(sku)
    }

    /// Iterates over the data of all cached SKUs, in order of id.
    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = &mut CachedSku<W>> {
        self.0.iter_mut().filter_map(Option::as_deref_mut)
    }
}
