//! What the state remembers so that no remedy does harm: a call-off, its end, a close during a halt, or an import. `postpone` is the one
//! remedy that needs no memory. `call_offs` has what a call-off does with its orders.
//!
//! History has the cancels. Whether one belongs to a call-off depends on the halts and on the sale of its goods at that log index, so the
//! state keeps the call-offs that have ended and the moves of goods. A restore keeps log indexes in order.
//!
//! A move is kept only if a SKU on its old or new path was ever called off. Any other move cannot change what a cancel belongs to.

mod call_offs;
mod postpone;
mod stored;

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::sync::Arc;

pub(in crate::state) use stored::RemedyPart;

use crate::planted::planted;
use crate::state::Inventory;
use crate::{Fingerprint, Halt, Level, LogIndex, MAX_CALL_OFFS, MAX_PATH, OrderLine, OrderOptions, SkuId};

/// The entries that began and ended a call-off.
type Span = (LogIndex, LogIndex);

/// The entry that moved goods, and the sale that they were in before.
type Move = (LogIndex, Option<SkuId>);

#[derive(Clone, Default)]
pub(in crate::state) struct Remedies {
    /// The call-offs that have ended, oldest first.
    call_offs: Arc<BTreeMap<SkuId, Vec<Span>>>,
    /// Oldest first.
    moves: Arc<BTreeMap<SkuId, Vec<Move>>>,
    /// The halted SKUs that were closed during their halt.
    closed_later: Arc<BTreeSet<SkuId>>,
    /// For halted SKUs, the key of the last opening that has ended only a close.
    openings: Arc<BTreeMap<SkuId, Fingerprint>>,
    /// The SKUs that have had only entered orders since an import.
    unsold: Arc<BTreeSet<SkuId>>,
    decisions: call_offs::Decisions,
}

impl Remedies {
    pub(in crate::state) fn set_closed_later(&mut self, sku: SkuId, is_so: bool) {
        set(&mut self.closed_later, sku, is_so);
    }

    pub(in crate::state) fn note_opening(&mut self, sku: SkuId, key: Fingerprint) {
        Arc::make_mut(&mut self.openings).insert(sku, key);
    }

    pub(in crate::state) fn was_opened_by(&self, sku: SkuId, key: Fingerprint) -> bool {
        self.openings.get(&sku) == Some(&key)
    }

    pub(in crate::state) fn is_unsold(&self, sku: SkuId) -> bool {
        planted!(ForgetImportedCounts => return false);
        self.unsold.contains(&sku)
    }

    pub(in crate::state) fn note_removed(&mut self, sku: SkuId) {
        set(&mut self.unsold, sku, false);
    }
}

impl Inventory {
    /// Whether the SKU was closed during its own pause or call-off. Opening it then ends only that close.
    pub fn is_closed_since_halt(&self, sku: SkuId) -> bool {
        self.remedies.closed_later.contains(&sku)
    }

    /// The goods and the sales that were above them at `index`, as far as call-offs are concerned.
    pub fn path_at(&self, goods: SkuId, index: LogIndex) -> impl Iterator<Item = SkuId> {
        let above = move |sku: &SkuId| {
            let next_move = self.remedies.moves.get(sku).into_iter().flatten().find(|(at, _)| index < *at);
            next_move.map_or_else(|| self.skus.record(*sku)?.sale(), |(_, sale)| *sale)
        };
        successors(Some(goods), above).take(MAX_PATH)
    }

    /// Whether a cancel of `goods` at `index` belongs to a call-off of `list` or of a sale above it. `list` must then have been the goods
    /// or one of their sales.
    pub fn is_in_call_off(&self, list: SkuId, goods: SkuId, index: LogIndex) -> bool {
        let mut spans = self.path_at(goods, index).skip_while(|sku| *sku != list).flat_map(|sku| self.call_offs_of(sku));
        spans.any(|(began, ended)| began < index && index < ended)
    }

    /// The last entry that began or ended a call-off of the goods or of a sale above them, or that moved them since one.
    pub fn last_call_off_entry(&self, goods: SkuId) -> Option<LogIndex> {
        let last_end = |sku: SkuId| self.remedies.call_offs.get(&sku)?.last().map(|(_, ended)| *ended);
        let last_move = self.remedies.moves.get(&goods).and_then(|moves| moves.last()).map(|(at, _)| *at);
        self.upwards(goods).filter_map(|sku| self.called_off_at(sku.id).or_else(|| last_end(sku.id))).chain(last_move).max()
    }

    /// The goods that were once under `sale`, and have moved since a call-off.
    pub fn moved_from(&self, sale: SkuId) -> Vec<SkuId> {
        let was_under = |(at, from): &Move| from.is_some_and(|from| self.path_at(from, *at).any(|sku| sku == sale));
        self.remedies.moves.iter().filter(|(_, moves)| moves.iter().any(was_under)).map(|(goods, _)| *goods).collect()
    }

    /// The newest SKU of this name whose call-off has ended, also if it is retired or removed.
    pub fn once_called_off(&self, name: &str) -> Option<SkuId> {
        self.remedies.call_offs.keys().copied().rfind(|sku| self.skus.record(*sku).is_some_and(|sku| sku.name.as_str() == name))
    }

    /// Call it before the SKU's halt is taken away.
    pub(super) fn note_end_of_halt(&mut self, sku: SkuId, index: LogIndex) {
        self.remedies.set_closed_later(sku, false);
        Arc::make_mut(&mut self.remedies.openings).remove(&sku);
        planted!(ForgetCallOff => return);
        if let Some(began) = self.called_off_at(sku).filter(|_| self.level >= Level::CALL_OFFS_ARE_REMEMBERED) {
            push_bounded(&mut self.remedies.call_offs, sku, (began, index));
        }
    }

    /// Call it before the goods move.
    pub(in crate::state) fn note_move(&mut self, goods: SkuId, (from, to): (Option<SkuId>, Option<SkuId>), index: LogIndex) {
        self.forget_decision(goods);
        planted!(ForgetMove => return);
        let has_call_off = |sku| self.upwards(sku).any(|sku| self.call_offs_of(sku.id).next().is_some());
        if self.level >= Level::CALL_OFFS_ARE_REMEMBERED && (has_call_off(goods) || to.is_some_and(has_call_off)) {
            push_bounded(&mut self.remedies.moves, goods, (index, from));
        }
    }

    /// Notes whether a new order is an import or an ordinary one. `lines` must include the implied lines.
    #[inline]
    pub(in crate::state) fn note_selling(&mut self, lines: &[OrderLine], options: &OrderOptions) {
        let is_import = options.is_import() && self.level >= Level::IMPORTS_KEEP_COUNTS;
        if is_import || !self.remedies.unsold.is_empty() && options.entered().is_none() {
            for line in lines {
                set(&mut self.remedies.unsold, line.sku, is_import);
            }
        }
    }

    fn called_off_at(&self, sku: SkuId) -> Option<LogIndex> {
        if let Halt::CalledOff(began) = self.skus.get(sku)?.halt? { Some(began.index) } else { None }
    }

    fn call_offs_of(&self, sku: SkuId) -> impl Iterator<Item = Span> {
        let running = self.called_off_at(sku).map(|began| (began, LogIndex(u64::MAX)));
        self.remedies.call_offs.get(&sku).into_iter().flatten().copied().chain(running)
    }
}

/// Copies a set that a snapshot shares only if it changes.
fn set(skus: &mut Arc<BTreeSet<SkuId>>, sku: SkuId, is_in: bool) {
    match (skus.contains(&sku), is_in) {
        (false, true) => _ = Arc::make_mut(skus).insert(sku),
        (true, false) => _ = Arc::make_mut(skus).remove(&sku),
        _ => {}
    }
}

/// A full list loses its oldest item, because a remedy must never be refused for want of room.
fn push_bounded<T: Clone>(lists: &mut Arc<BTreeMap<SkuId, Vec<T>>>, sku: SkuId, item: T) {
    let list = Arc::make_mut(lists).entry(sku).or_default();
    if list.len() >= MAX_CALL_OFFS {
        list.remove(0);
    }
    list.push(item);
}
