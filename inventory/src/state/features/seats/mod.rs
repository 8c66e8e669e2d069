//! Seating plans, seat maps, and their rules. A map is either a *train*, whose seats are sold per leg, or a *hall*.
//!
//! Promises:
//!
//! * On each leg a seat has at most one live order, and none if it is blocked. Each flip of a bit asserts its old value.
//! * A held or confirmed order has one seat for each unit of an order line whose SKU has a map. It returns exactly those seats.
//! * A hall's free seats equal its pool. That is asserted after each entry that changes its SKU. A train's stock is the parameter
//!   `max_stock`, so its map alone decides what can be sold.
//! * An entry that changes a map also marks the map's SKU as changed (*touches* it).
//!
//! A failed assertion would stop every replica, and again at every replay of the log. So all seats of a request are validated before any
//! bit changes.
//!
//! | file | holds |
//! |---|---|
//! | `map` | the bitmaps of one map |
//! | `search` | finding the best available seats; counting the free seats of a journey |
//! | `party` | the seats of a new order |
//! | `house` | blocked seats that an order takes, and seats that a return blocks |
//! | `steps` | seats in confirms, cancels and partial returns |
//! | `guards` | validating operator commands against the rules for maps |
//! | `add_plan`, `remove_plan`, `block` | operator commands |
//! | `read`, `excerpt` | read access; reading without the lock |
//! | `stored` | snapshots, digest and restore |

mod add_plan;
mod block;
mod excerpt;
mod guards;
mod house;
mod map;
mod party;
mod read;
mod remove_plan;
mod search;
pub(super) mod steps;
pub(in crate::state) mod stored;

use std::collections::BTreeMap;
use std::sync::Arc;

pub(in crate::state) use map::Map;
pub(crate) use party::SeatParty;
pub(crate) use search::Room;

use crate::state::{Inventory, Sku};
use crate::{Plan, PlanId, SkuId};

/// All seating plans and seat maps. Clones of the state share each one until it changes.
#[derive(Clone, Default)]
pub(in crate::state) struct Maps {
    plans: Arc<BTreeMap<PlanId, Arc<Plan>>>,
    /// Placeholders for removed plans that a removed or retired SKU used. They are kept because that SKU's orders may still be cancelled.
    /// Empty below [`Level::L11_CHANGES`](crate::Level::L11_CHANGES).
    removed: Arc<BTreeMap<PlanId, Arc<Plan>>>,
    /// The seat map of each SKU that has a plan and is neither removed nor retired.
    by_sku: Arc<BTreeMap<SkuId, Arc<Map>>>,

    plans_bytes: usize,
    bits_bytes: usize,
    /// For the digest: the sum of the ids in `plans`, minus the ids in `removed`.
    plans_sum: u128,
}

impl Maps {
    /// Whether the cluster has no plan, not even a removed one. Then no order has ever had seats.
    #[inline]
    pub(in crate::state) fn is_empty(&self) -> bool {
        self.plans.is_empty() && self.removed.is_empty()
    }

    /// How many seating plans and how many seat maps there are.
    pub(in crate::state) fn counts(&self) -> (u64, u64) {
        (self.plans.len() as u64, self.by_sku.len() as u64)
    }

    pub(in crate::state) fn plans_bytes(&self) -> u64 {
        self.plans_bytes as u64
    }

    pub(in crate::state) fn bits_bytes(&self) -> u64 {
        self.bits_bytes as u64
    }

    pub(in crate::state) fn get(&self, sku: SkuId) -> Option<&Map> {
        self.by_sku.get(&sku).map(Arc::as_ref)
    }

    fn get_mut(&mut self, sku: SkuId) -> Option<&mut Map> {
        Arc::make_mut(&mut self.by_sku).get_mut(&sku).map(Arc::make_mut)
    }

    /// Registers a plan. Returns false if the plan is already known.
    fn add_plan(&mut self, plan: Plan) -> bool {
        let is_new = !self.plans.contains_key(&plan.id());
        if is_new {
            if self.removed.contains_key(&plan.id()) {
                Arc::make_mut(&mut self.removed).remove(&plan.id());
                self.plans_sum = self.plans_sum.wrapping_add(u128::from_le_bytes(plan.id().0));
            }
            self.plans_bytes += plan.bytes();
            self.plans_sum = self.plans_sum.wrapping_add(u128::from_le_bytes(plan.id().0));
            Arc::make_mut(&mut self.plans).insert(plan.id(), Arc::new(plan));
        }
        is_new
    }

    /// Removes a plan. No seat map may still use it.
    fn remove_plan(&mut self, id: PlanId) {
        if let Some(plan) = Arc::make_mut(&mut self.plans).remove(&id) {
            self.plans_bytes -= plan.bytes();
            self.plans_sum = self.plans_sum.wrapping_sub(u128::from_le_bytes(id.0));
        }
    }

    /// Keeps a placeholder with the id of a removed plan. Returns false if a plan or a placeholder with this id already exists.
    fn note_removed(&mut self, id: PlanId) -> bool {
        let is_new = self.plan_or_removed(id).is_none();
        if is_new {
            self.plans_sum = self.plans_sum.wrapping_sub(u128::from_le_bytes(id.0));
            Arc::make_mut(&mut self.removed).insert(id, Arc::new(Plan::removed(id)));
        }
        is_new
    }

    fn plan_or_removed(&self, id: PlanId) -> Option<&Arc<Plan>> {
        self.plans.get(&id).or_else(|| self.removed.get(&id))
    }

    pub(in crate::state) fn insert(&mut self, sku: SkuId, map: Map) {
        self.bits_bytes += map.bytes();
        Arc::make_mut(&mut self.by_sku).insert(sku, Arc::new(map));
    }

    pub(in crate::state) fn remove(&mut self, sku: SkuId) {
        if let Some(bytes) = self.get(sku).map(Map::bytes) {
            self.bits_bytes -= bytes;
            Arc::make_mut(&mut self.by_sku).remove(&sku);
        }
    }

    /// Recounts the free seats of a hall (a seat map that is not a train) and checks that they equal its pool. Always true for other SKUs.
    pub(in crate::state) fn adds_up(&self, sku: &Sku) -> bool {
        self.get(sku.id).is_none_or(|map| map.is_train || u64::from(map.count_free_bits()) == sku.pool)
    }
}

impl Inventory {
    /// Finds the SKU that has a seating plan: `sku` itself or a sale above it. That SKU may be removed or retired, and then has no map.
    fn with_plan(&self, sku: SkuId) -> Option<&Sku> {
        std::iter::successors(self.skus.record(sku), |sku| self.skus.record(sku.sale()?)).find(|sku| sku.has_plan())
    }

    /// The seat map of `sku` or of a sale above it, together with the id of the SKU that owns the map.
    fn map_of(&self, sku: SkuId) -> Option<(SkuId, &Map)> {
        let id = self.with_plan(sku)?.id;
        Some((id, self.maps.get(id)?))
    }
}
