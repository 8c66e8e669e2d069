//! The plans, the maps of seats, and their rules.
//!
//! Promises:
//!
//! * On each leg a seat has at most one live order, and none if it is blocked. Each flip of a bit asserts its old value.
//! * A live order has one seat for each unit of a line with a map, and returns exactly its own.
//! * A hall's free seats equal its pool. That is asserted after each entry that touches it. A train's stock is `max_stock`, and its map
//!   alone decides.
//! * An entry that changes a map touches its SKU.
//!
//! A failed assertion stops every replica, at every replay. So all seats of a request are judged before any bit flips.
//!
//! | file | holds |
//! |---|---|
//! | `map` | the bits of one map |
//! | `search` | best available; how much room a journey has |
//! | `party` | the seats of a new order |
//! | `house` | blocked seats that an order takes, or a return leaves |
//! | `steps` | seats in the later life of an order |
//! | `guards` | what maps demand of operators' commands |
//! | `read`, `excerpt`, `written` | read access, also without a lock; maps in snapshots |

mod excerpt;
mod guards;
mod house;
mod map;
mod party;
mod read;
mod search;
pub(super) mod steps;
pub(super) mod written;

use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) use map::{Map, Use};
pub(crate) use party::SeatParty;
pub(crate) use search::Room;

use super::hashing::{Keyed, StateHash};
use super::tables::pages::Pages;
use super::{Inventory, Sku};
use crate::{Plan, PlanId, Seats, Secret, SkuId};

/// All plans and maps. Clones share each until it changes.
#[derive(Clone)]
pub(super) struct Maps {
    plans: Arc<BTreeMap<PlanId, Arc<Plan>>>,
    /// What is left of the removed plans that a removed or retired SKU had. Its orders may still be cancelled. Empty below
    /// [`Level::CHANGES`](crate::Level::CHANGES).
    removed: Arc<BTreeMap<PlanId, Arc<Plan>>>,
    /// Of the SKUs with a plan that are neither removed nor retired.
    by_sku: Arc<BTreeMap<SkuId, Arc<Map>>>,
    /// The seats of each hold that has any. The state keeps only a fingerprint of those of other orders.
    pub(super) holds: Pages<Seats>,
    plans_bytes: usize,
    bits_bytes: usize,
    /// Sum of the ids of the plans, less those of the `removed` ones.
    plans_sum: u128,
}

impl Maps {
    pub(super) fn new(secret: Secret) -> Self {
        Self {
            plans: Arc::default(),
            removed: Arc::default(),
            by_sku: Arc::default(),
            holds: Pages::new(secret),
            plans_bytes: 0,
            bits_bytes: 0,
            plans_sum: 0,
        }
    }

    /// Whether the cluster has no plan, not even a removed one. Then no order has ever had seats.
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.plans.is_empty() && self.removed.is_empty()
    }

    /// The numbers of plans and of maps.
    pub(super) fn counts(&self) -> (u64, u64) {
        (self.plans.len() as u64, self.by_sku.len() as u64)
    }

    pub(super) fn plans_bytes(&self) -> u64 {
        self.plans_bytes as u64
    }

    pub(super) fn bits_bytes(&self) -> u64 {
        self.bits_bytes as u64
    }

    pub(super) fn get(&self, sku: SkuId) -> Option<&Map> {
        self.by_sku.get(&sku).map(Arc::as_ref)
    }

    pub(super) fn get_mut(&mut self, sku: SkuId) -> Option<&mut Map> {
        Arc::make_mut(&mut self.by_sku).get_mut(&sku).map(Arc::make_mut)
    }

    /// False if the plan is known already.
    pub(super) fn add_plan(&mut self, plan: Plan) -> bool {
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

    /// Removes a plan that no map has.
    pub(super) fn remove_plan(&mut self, id: PlanId) {
        if let Some(plan) = Arc::make_mut(&mut self.plans).remove(&id) {
            self.plans_bytes -= plan.bytes();
            self.plans_sum = self.plans_sum.wrapping_sub(u128::from_le_bytes(id.0));
        }
    }

    /// Keeps the id of a removed plan. False if the id is known already.
    pub(super) fn note_removed(&mut self, id: PlanId) -> bool {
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

    pub(super) fn insert(&mut self, sku: SkuId, map: Map) {
        self.bits_bytes += map.bytes();
        Arc::make_mut(&mut self.by_sku).insert(sku, Arc::new(map));
    }

    pub(super) fn remove(&mut self, sku: SkuId) {
        if let Some(bytes) = self.get(sku).map(Map::bytes) {
            self.bits_bytes -= bytes;
            Arc::make_mut(&mut self.by_sku).remove(&sku);
        }
    }

    /// Whether a hall's free seats are its pool. Counts them anew. True of all other SKUs.
    pub(super) fn adds_up(&self, sku: &Sku) -> bool {
        self.get(sku.id).is_none_or(|map| map.is_train || u64::from(map.count_free_bits()) == sku.pool)
    }

    /// Adds nothing while there is no plan. The digest gets each map when its SKU is touched.
    pub(super) fn hash_into(&self, hash: &mut Keyed) {
        if !self.is_empty() {
            hash.u128(self.plans_sum).u128(self.holds.sum());
        }
    }
}

impl StateHash for Seats {
    fn hash_into(&self, hash: &mut Keyed) {
        hash.seats(self);
    }
}

impl Inventory {
    /// The SKU on the path that has a plan. It may be removed or retired, and then has no map.
    fn with_plan(&self, sku: SkuId) -> Option<&Sku> {
        std::iter::successors(self.skus.record(sku), |sku| self.skus.record(sku.sale()?)).find(|sku| sku.has_plan())
    }

    /// The map on a SKU's path, with the SKU that has it.
    fn map_of(&self, sku: SkuId) -> Option<(SkuId, &Map)> {
        let id = self.with_plan(sku)?.id;
        Some((id, self.maps.get(id)?))
    }

    /// Stops the sale of every SKU with a map. Only for a restore: no entry records it.
    pub(super) fn stop_maps(&mut self) {
        for id in self.maps.by_sku.keys() {
            if let Some(sku) = self.skus.get_mut(*id) {
                sku.stopped.get_or_insert(self.clock);
            }
        }
    }
}
