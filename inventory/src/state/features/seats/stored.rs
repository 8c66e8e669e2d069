//! Seats in snapshots, in the digest and in a restore. In a snapshot they come after the SKUs, and a plan comes before its maps.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::map::Map;
use super::search::ones;
use crate::planted::planted;
use crate::state::hashing::Keyed;
use crate::state::ledger::sku::Use;
use crate::state::tables::pages::Packed;
use crate::state::{Inventory, Sku};
use crate::{Label, Level, MAX_MAP_WORDS, Plan, PlanId, Row, Seat, Seated, Seats, SkuId};

/// A part of a snapshot with data about seats. The serialized layout is frozen: append variants, but never add fields.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) enum SeatPart {
    Plan(Arc<[Row]>),
    Map { sku: SkuId, free: Vec<u64>, blocked: Vec<u64> },
    Holds { first: u64, seats: Vec<(u64, Seats)> },
    RemovedPlan(PlanId),
    LabelledPlan(Arc<[Row]>, Arc<[Label]>),
}

/// Identifies a snapshot part that is still to be written, without holding its data.
pub(in crate::state) enum PendingSeatPart {
    Plan(PlanId),
    Map(SkuId),
    Holds(Packed),
}

impl Inventory {
    pub(in crate::state) fn pending_seat_parts(&self) -> impl Iterator<Item = PendingSeatPart> {
        let (plans, maps) = (
            self.maps.plans.keys().chain(self.maps.removed.keys()).copied().map(PendingSeatPart::Plan),
            self.maps.by_sku.keys().copied().map(PendingSeatPart::Map),
        );
        plans.chain(maps).chain(self.ledger.held_seats().page_keys().map(PendingSeatPart::Holds))
    }

    pub(in crate::state) fn seat_part(&self, next_part: &PendingSeatPart) -> Option<SeatPart> {
        Some(match *next_part {
            PendingSeatPart::Plan(id) if self.maps.removed.contains_key(&id) => SeatPart::RemovedPlan(id),
            PendingSeatPart::Plan(id) => match self.maps.plans.get(&id)? {
                plan if plan.labels().is_empty() => SeatPart::Plan(Arc::clone(plan.rows())),
                plan => SeatPart::LabelledPlan(Arc::clone(plan.rows()), Arc::clone(plan.labels())),
            },
            PendingSeatPart::Map(sku) => {
                self.maps.get(sku).map(|map| SeatPart::Map { sku, free: map.free.clone(), blocked: map.blocked.clone() })?
            }
            PendingSeatPart::Holds(first) => SeatPart::Holds {
                first: first.0,
                seats: self.ledger.held_seats().page(first)?.iter().map(|(at, seats)| (at.0, seats.clone())).collect(),
            },
        })
    }

    /// A checksum of all plans, maps and held seats. Zero while there is no plan.
    pub(in crate::state) fn seats_sum(&self) -> u128 {
        let maps = self.maps.by_sku.iter().map(|(sku, map)| u128::from(map.sum()) * (u128::from(sku.0) + 1));
        maps.fold(self.maps.plans_sum.wrapping_add(self.ledger.held_seats().sum()), u128::wrapping_add)
    }

    /// Adds the plans and the held seats to the hash. A state without plans leaves the hash unchanged.
    pub(in crate::state) fn hash_seats(&self, hash: &mut Keyed) {
        if !self.maps.is_empty() {
            hash.u128(self.maps.plans_sum).u128(self.ledger.held_seats().sum());
        }
    }

    /// Adds the SKU's own seat map to the hash, if it has one.
    pub(in crate::state) fn hash_map(&self, sku: SkuId, hash: &mut Keyed) {
        if let Some(map) = self.maps.get(sku) {
            hash.u64(map.sum());
        }
    }

    /// Loads a snapshot part into the state. Returns false if the part is invalid or out of order.
    pub(in crate::state) fn fill_seats(&mut self, part: SeatPart) -> bool {
        match part {
            _ if self.level < Level::SEATS => false,
            SeatPart::Plan(rows) => Plan::new(rows).is_ok_and(|plan| self.maps.add_plan(plan)),
            SeatPart::LabelledPlan(rows, labels) => {
                self.level >= Level::PLAN_UPKEEP && Plan::labelled(rows, labels).is_ok_and(|plan| self.maps.add_plan(plan))
            }
            SeatPart::RemovedPlan(id) => self.level >= Level::PLAN_UPKEEP && self.maps.note_removed(id),
            SeatPart::Map { sku, free, blocked } => {
                let is_new = self.maps.get(sku).is_none() && free.len() <= MAX_MAP_WORDS;
                let options = self.skus.get(sku).map(|sku| &sku.settings.options).filter(|options| is_new && options.is_well_formed());
                let map = options.and_then(|options| {
                    Some(Map::of_bits(Arc::clone(self.plan(options.plan()?)?), options.stops().len(), free, blocked)).filter(Map::is_sound)
                });
                map.map(|map| self.maps.insert(sku, map)).is_some()
            }
            SeatPart::Holds { first, seats } => {
                self.ledger.fill_held_seats(Packed(first), seats.into_iter().map(|(at, seats)| (Packed(at), seats)).collect())
            }
        }
    }

    /// Rebuilds the bitmaps of held seats after a snapshot was loaded. Returns false if the maps violate an invariant that `apply` relies
    /// on.
    pub(in crate::state) fn note_maps(&mut self) -> bool {
        if !self.skus.records().filter(|sku| sku.has_plan()).all(|sku| self.is_sound_with_plan(sku)) {
            return false;
        }
        let (held, holds) = (self.ledger.held().clone(), self.ledger.held_seats().clone());
        let mut seated = 0;
        for (at, hold) in held.page_keys().filter_map(|first| held.page(first)).flat_map(|page| page.iter()) {
            let seats = holds.get(*at).map_or(&[][..], |seats| seats);
            let pending = self.ledger.pending().get(*at).cloned();
            let taken = pending.as_ref().map_or(seats, |pending| &pending.seats);
            // The goods of a pending exchange may have moved since, if it holds no unit of theirs.
            let is_in_map = |seated: &Seated| {
                let has_seats = |map: &Map| map.has_journey(seated.journey) && map.unknown(&seated.seats).is_none();
                seated.seats.is_sorted_by(|one, next| one < next) && self.maps.get(seated.map).is_some_and(has_seats)
            };
            let is_sound = if pending.is_some() { taken.iter().all(is_in_map) } else { self.could_have(&hold.order.lines, seats) };
            if !is_sound || self.validate_use(taken, Use::Confirmed).is_err() {
                return false;
            }
            self.flip_seats(taken, Use::Confirmed, Use::Held);
            seated += usize::from(!seats.is_empty());
        }
        planted!(SnapshotForgetsBlocks
            => Arc::make_mut(&mut self.maps.by_sku).values_mut().map(Arc::make_mut).for_each(Map::forget_blocks));
        seated == holds.len()
    }

    fn is_sound_with_plan(&self, sku: &Sku) -> bool {
        let has_stock = |map: &Map| map.is_train || sku.stock == u64::from(map.plan.seat_count() - self.blocked_seats(sku.id));
        let is_alone = || sku.sale().is_none_or(|sale| self.with_plan(sale).is_none());
        sku.settings.options.plan().and_then(|id| self.maps.plan_or_removed(id)).is_some()
            && (sku.removed || self.maps.get(sku.id).is_some_and(has_stock) && self.maps.adds_up(sku) && is_alone())
    }
}

impl Map {
    /// A planted bug, which the tests must detect: loading a snapshot frees all blocked seats.
    fn forget_blocks(&mut self) {
        let words = self.plan.words().iter().zip(&self.blocked);
        let seats: Vec<Seat> = words.flat_map(|(word, blocked)| ones(*blocked).map(|bit| Seat(word.first + bit))).collect();
        self.flip(&seats, self.route, Use::Blocked, Use::Free);
    }
}
