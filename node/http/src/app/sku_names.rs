//! A cache that maps between the names and ids of SKUs.
//!
//! It lets an order find its SKU without locking the state, which would delay the next apply. An id always keeps its name, but the name of
//! a removed or retired SKU can pass to a new SKU. So the id of a name is trusted only until the next SKU is created. An order that races
//! with that creation is refused once, and asked to retry.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, Weak};

use holdfast_inventory::{Inventory, OrderLine, Plan, Seated, Seating, SkuId, Stops};

use crate::limits::MAX_KNOWN_NAMES;
use crate::port::Port;
use crate::request::text::normal;

/// The cached names and ids.
#[derive(Default)]
pub(crate) struct SkuNames {
    known: RwLock<Known>,
}

/// A read lock on the cache. Hold it for look-ups only.
pub(crate) struct Names<'a>(RwLockReadGuard<'a, Known>);

#[derive(Default)]
struct Known {
    /// The id for each SKU name, with the number of SKUs at which it was last checked. It has only SKUs that this node has sold.
    by_name: HashMap<Arc<str>, (SkuId, u32)>,
    by_id: HashMap<SkuId, Entry>,
}

struct Entry {
    name: Arc<str>,
    /// Whether this node has sold the SKU, and so also caches it in `by_name`.
    is_sold: bool,
    /// The SKU's own seating plan and stops, which never change. A plan that is inherited from a sale is not cached, because the SKU may
    /// move to another sale.
    ///
    /// The reference is weak, so that a removed plan is freed. The entry is then reloaded from the state.
    seating: Option<(Weak<Plan>, Stops)>,
}

impl Entry {
    fn is_current(&self) -> bool {
        self.seating.as_ref().is_none_or(|(plan, _)| plan.strong_count() > 0)
    }
}

impl SkuNames {
    /// The id of a SKU, from the cache or from the state.
    pub(crate) fn id(&self, name: &str, port: &impl Port) -> Option<SkuId> {
        let cached = self.read().0.by_name.get(name).copied();
        if let Some((id, _)) = cached.filter(|(_, numbers)| *numbers >= port.sku_numbers()) {
            return Some(id);
        }
        // The cache's lock is already released here, so it is never held while the state is locked.
        let (id, numbers) = {
            let inventory = port.inventory();
            (inventory.sku_id(&normal(name).ok()?)?, inventory.sku_numbers())
        };
        if cached.is_some()
            && let Some(known) = self.known.write().unwrap_or_else(PoisonError::into_inner).by_name.get_mut(name)
        {
            *known = (id, numbers);
        }
        Some(id)
    }

    /// Like [`id`](Self::id), but also finds a retired SKU. The Desk refuses new orders for it, but a retry must still get its existing
    /// order.
    pub(crate) fn ordered(&self, name: &str, port: &impl Port) -> Option<SkuId> {
        self.id(name, port).or_else(|| port.inventory().retired_sku_id(&normal(name).ok()?))
    }

    /// The plan and the stops of a SKU or of the sale above it, from the cache or from `inventory`.
    pub(crate) fn seating<'a>(&self, sku: SkuId, inventory: impl FnOnce() -> RwLockReadGuard<'a, Inventory>) -> Option<Seating> {
        let cached = self.read().seating(sku);
        cached.or_else(|| inventory().seating(sku))
    }

    /// Adds the SKUs that `lines` and `seats` refer to, and returns a read lock on the cache.
    pub(crate) fn covering<'a>(
        &self,
        lines: &[OrderLine],
        seats: &[Seated],
        inventory: impl FnOnce() -> RwLockReadGuard<'a, Inventory>,
    ) -> Names<'_> {
        self.with(lines, seats, false, inventory)
    }

    /// The name of one SKU, from the cache or from `inventory`.
    pub(crate) fn of<'a>(&self, sku: SkuId, inventory: impl FnOnce() -> RwLockReadGuard<'a, Inventory>) -> String {
        self.covering(&[OrderLine { sku, units: 1 }], &[], inventory).name(sku).to_owned()
    }

    /// Like [`covering`](Self::covering), for an order that this node has just accepted. Also caches its SKUs for look-ups by name.
    pub(crate) fn sold<'a>(
        &self,
        lines: &[OrderLine],
        seats: &[Seated],
        inventory: impl FnOnce() -> RwLockReadGuard<'a, Inventory>,
    ) -> Names<'_> {
        self.with(lines, seats, true, inventory)
    }

    /// Caches the SKUs of an order that this node has just accepted, so that later orders find them by name without locking the state.
    pub(crate) fn cache_sold<'a>(&self, lines: &[OrderLine], seats: &[Seated], inventory: impl FnOnce() -> RwLockReadGuard<'a, Inventory>) {
        drop(self.sold(lines, seats, inventory));
    }

    fn with<'a>(
        &self,
        lines: &[OrderLine],
        seats: &[Seated],
        is_sold: bool,
        inventory: impl FnOnce() -> RwLockReadGuard<'a, Inventory>,
    ) -> Names<'_> {
        // A SKU may be in both `seats` and `lines`. The later cache entry wins, so `lines` comes last: only its entries can set `is_sold`.
        let wanted = || seats.iter().map(|seated| (seated.map, false)).chain(lines.iter().map(|line| (line.sku, is_sold)));
        let names = self.read();
        if wanted().all(|(sku, is_sold)| names.0.by_id.get(&sku).is_some_and(|entry| (entry.is_sold || !is_sold) && entry.is_current())) {
            return names;
        }
        drop(names);
        let found: Vec<(SkuId, Entry)> = {
            let inventory = inventory();
            // Include removed SKUs, because old orders refer to them.
            let entry = |(sku, is_sold): (SkuId, bool)| {
                let name = inventory.sku_or_removed(sku)?.name.as_str().into();
                let seating = inventory.seating(sku).filter(|seating| seating.map == sku).map(|it| (Arc::downgrade(&it.plan), it.stops));
                Some((sku, Entry { name, is_sold: is_sold && inventory.sku(sku).is_some(), seating }))
            };
            wanted().filter_map(entry).collect()
        };
        self.remember(found);
        self.read()
    }

    /// Whether the SKU `id` was removed and a new SKU has its name. Also evicts the cached name, so that a retry finds the new SKU.
    pub(crate) fn is_replaced<'a>(&self, id: SkuId, inventory: impl FnOnce() -> RwLockReadGuard<'a, Inventory>) -> bool {
        let (name, now) = {
            let inventory = inventory();
            let Some(sku) = inventory.sku_or_removed(id) else { return false };
            (Arc::clone(&sku.name), inventory.sku_id(sku.name.as_str()))
        };
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        if known.by_name.get(name.as_str()).is_some_and(|(cached, _)| *cached == id) {
            known.by_name.remove(name.as_str());
        }
        now.is_some_and(|now| now != id)
    }

    fn read(&self) -> Names<'_> {
        Names(self.known.read().unwrap_or_else(PoisonError::into_inner))
    }

    fn remember(&self, found: Vec<(SkuId, Entry)>) {
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        if known.by_id.len() + found.len() > MAX_KNOWN_NAMES {
            *known = Known::default();
        }
        for (id, entry) in found {
            if entry.is_sold {
                known.by_name.insert(Arc::clone(&entry.name), (id, 0));
            }
            known.by_id.insert(id, entry);
        }
    }
}

impl Names<'_> {
    /// A SKU's name. An unknown id, which would be a defect elsewhere, has the name `?`.
    pub(crate) fn name(&self, id: SkuId) -> &str {
        self.0.by_id.get(&id).map_or("?", |entry| &entry.name)
    }

    /// The seating plan and stops of the SKU `map`. `None` if it has no plan of its own.
    pub(crate) fn seating(&self, map: SkuId) -> Option<Seating> {
        let (plan, stops) = self.0.by_id.get(&map)?.seating.as_ref()?;
        Some(Seating { map, plan: plan.upgrade()?, stops: Arc::clone(stops) })
    }
}
