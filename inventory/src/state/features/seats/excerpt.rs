//! A partial copy of the state, with only what is needed to compute one SKU's *offers*: what a buyer can get of it (`Inventory::offer`).
//! For a large sale that computation scans hundreds of seat maps, which takes too long to hold the state's lock.
//!
//! A clone of the whole state would share all copy-on-write shards and pages, so `apply` would have to copy each one that it changes
//! meanwhile. An excerpt shares only the SKUs, and the seat maps that it needs.

use std::sync::Arc;

use super::Maps;
use crate::SkuId;
use crate::state::Inventory;

impl Inventory {
    /// Returns a partial state in which `path`, `seating` and `offer` give the same results for this SKU and the SKUs above and under it.
    /// It has no orders, waiting lines or members, so never apply an entry to it.
    #[must_use]
    pub fn excerpt(&self, sku: SkuId) -> Self {
        let related = self.upwards(sku).chain(self.under(sku));
        let by_sku = related.filter_map(|sku| Some((sku.id, Arc::clone(self.maps.by_sku.get(&sku.id)?)))).collect();
        let empty = Self::founded((*self.founding).clone());
        Self {
            last_index: self.last_index,
            clock: self.clock,
            level: self.level,
            skus: self.skus.clone(),
            sales: self.sales.clone(),
            maps: Maps {
                plans: Arc::clone(&self.maps.plans),
                removed: Arc::clone(&self.maps.removed),
                by_sku: Arc::new(by_sku),
                ..empty.maps
            },
            ..empty
        }
    }
}
