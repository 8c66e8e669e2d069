//! Read access to seating plans and seat maps. A call scans at most one map, so it is fast enough to make while holding the state's lock.

use std::sync::Arc;

use super::map::Map;
use crate::state::Inventory;
use crate::{Journey, Plan, PlanId, SeatMap, Seating, SkuId, SkuOption, SkuView};

impl Inventory {
    /// Looks up a seating plan by its id. None if it is unknown or was removed.
    pub fn plan(&self, id: PlanId) -> Option<&Arc<Plan>> {
        self.maps.plans.get(&id)
    }

    /// All seating plans, in ascending order of id.
    pub fn plans(&self) -> impl Iterator<Item = &Arc<Plan>> {
        self.maps.plans.values()
    }

    /// The seating plan and the stops of a SKU or of a sale above it. Also works for a removed or retired SKU. Goods may have moved to
    /// another sale since an order got its seats, so for an order pass its [`Seated::map`](crate::Seated::map). The plan may [be
    /// removed](Plan::is_removed).
    pub fn seating(&self, sku: SkuId) -> Option<Seating> {
        let sku = self.with_plan(sku)?;
        let options = &sku.settings.options;
        let stops = options.iter().find_map(|option| if let SkuOption::Stops(stops) = option { Some(Arc::clone(stops)) } else { None });
        Some(Seating { map: sku.id, plan: Arc::clone(self.maps.plan_or_removed(options.plan()?)?), stops: stops.unwrap_or_default() })
    }

    /// The seating plan that is shown as the overview of a SKU's venue: the SKU's own picture, or else the picture of the nearest sale
    /// above it that has one.
    pub fn picture(&self, sku: SkuId) -> Option<PlanId> {
        std::iter::successors(self.skus.get(sku), |sku| self.skus.get(sku.sale()?)).find_map(|sku| sku.settings.options.picture())
    }

    /// The free, held and blocked seats for one journey, in the map of a SKU or of a sale above it. None if there is no such map or
    /// journey.
    pub fn seat_map(&self, sku: SkuId, journey: Journey) -> Option<SeatMap> {
        let (_, map) = self.map_of(sku).filter(|(_, map)| map.has_journey(journey))?;
        Some(SeatMap {
            free: map.by_seat(|word| map.open(word, journey)),
            held: map.by_seat(|word| map.held[map.cells(word, journey)].iter().fold(0, |held, leg| held | leg)),
            blocked: map.by_seat(|word| map.blocked[word]),
            count: map.room(journey).free,
        })
    }

    /// The number of blocked seats in the seat map of a SKU or of a sale above it. Zero if there is no such map.
    pub fn blocked_seats(&self, sku: SkuId) -> u32 {
        self.map_of(sku).map_or(0, |(_, map)| map.blocked.iter().map(|bits| bits.count_ones()).sum())
    }

    /// What a buyer can get of a SKU (its [`offer`](Self::offer)) for one journey, in the seat map of the SKU or of a sale above it. In the
    /// result, `pool` is at most the number of seats that are free for the whole journey. A sell-out is final exactly if `held` is zero.
    /// None if there is no such map or journey.
    pub fn journey_offer(&self, sku: SkuId, journey: Journey) -> Option<SkuView> {
        let (_, map) = self.map_of(sku).filter(|(_, map)| map.has_journey(journey))?;
        let (offer, room) = (self.offer(sku)?, map.room(journey));
        let pool = offer.pool.min(room.free.into());
        let prospect = offer.pool.saturating_add(offer.held).min((room.free + room.held).into());
        Some(SkuView { pool, held: prospect - pool, ..offer })
    }

    /// The most adjacent free seats, up to the largest party size, that a waiting line could assign from the map of a SKU or of a sale
    /// above it. None without a map.
    pub fn side_by_side(&self, sku: SkuId) -> Option<u64> {
        self.together(self.with_plan(sku)?.id)
    }

    /// The most adjacent seats that one place in a waiting line could get from a SKU's own map. None without a map. Zero for a train,
    /// because a train cannot have a waiting line.
    pub(in crate::state::features) fn together(&self, sku: SkuId) -> Option<u64> {
        self.maps.get(sku).map(|map| if map.is_train { 0 } else { map.room(map.route).together.into() })
    }
}

impl Map {
    /// Builds a bitmap indexed by seat number. `bits` returns the bits for each 64-bit word of the plan. Bits that stand for no seat are
    /// left out.
    fn by_seat(&self, bits: impl Fn(usize) -> u64) -> Vec<u8> {
        let mut bytes = vec![0; self.plan.seat_count().div_ceil(8) as usize];
        for (at, word) in self.plan.words().iter().enumerate() {
            let shifted = (u128::from(bits(at)) << (word.first % 8)).to_le_bytes();
            bytes[word.first as usize / 8..].iter_mut().zip(shifted).for_each(|(byte, more)| *byte |= more);
        }
        bytes
    }
}
