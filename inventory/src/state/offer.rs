//! What a buyer can get of a SKU: the fewest units and the strictest settings among the SKU and the sales above it.

use crate::state::{Inventory, Sku};
use crate::{SkuId, SkuView};

/// Which units of a SKU are counted.
#[derive(Clone, Copy)]
enum Units {
    Free,
    FreeOrHeld,
    All,
}

impl Units {
    fn of(self, sku: &Sku) -> u64 {
        match self {
            Self::Free => sku.pool,
            Self::FreeOrHeld => sku.pool + sku.held,
            Self::All => sku.stock,
        }
    }
}

/// How stopped SKUs affect the sale above them. Goods that are past their closing time are ignored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StoppedGoods {
    /// Whether stopped goods have free or held units, which come back on sale when they are opened.
    pub has_units: bool,
    /// Whether the sale has goods, and all are stopped.
    pub is_whole: bool,
}

impl Inventory {
    /// Reports whether an operator has stopped SKUs under a sale, whose units are then missing from what buyers can get of the sale (its
    /// [`offer`](Self::offer)).
    pub fn stopped_goods(&self, sale: &Sku) -> StoppedGoods {
        let (mut has_units, mut is_whole) = (false, None);
        for goods in self.under(sale.id).filter(|sku| !sku.is_sale()) {
            let between = self.upwards(goods.id).take_while(|sku| sku.id != sale.id);
            if between.clone().all(|sku| sku.settings.closes_at.is_none_or(|at| self.clock < at)) {
                let is_stopped = between.clone().any(Sku::is_stopped);
                has_units |= is_stopped && self.within_path(goods, Units::FreeOrHeld, &|_| true) > 0;
                is_whole = Some(is_stopped && is_whole.unwrap_or(true));
            }
        }
        StoppedGoods { has_units, is_whole: is_whole.unwrap_or(false) }
    }

    /// What a buyer can get of a SKU: its unit counts and settings, limited by the sales above it and the SKUs under it. For a SKU that is
    /// not a sale and not in one, this equals `Sku::view`. Under a sale, a SKU that is stopped or past its closing time counts as empty,
    /// and one that is not open yet counts with all its units. A train counts the seats that are free on any leg, so a sale is sold out
    /// only when no journey is left.
    ///
    /// In the result, `held` counts the units that could become available again, so a sell-out is final exactly if it is zero. `stock`
    /// equals the parameter `max_stock` exactly if nothing limits the SKU. `waiting` counts the places in the top sale's waiting line.
    pub fn offer(&self, id: SkuId) -> Option<SkuView> {
        let (sku, terms) = (self.skus.get(id)?, self.terms(id)?);
        if !terms.is_sale && terms.sale.is_none() {
            return Some(terms);
        }
        let [pool, with_holds, stock] = [Units::Free, Units::FreeOrHeld, Units::All].map(|units| self.within_path(sku, units, &|_| true));
        Some(SkuView { pool, held: with_holds - pool, stock, ..terms })
    }

    /// The SKU's own unit counts, with the strictest opening hours and per-buyer limit among the SKU and the sales above it, and the top
    /// sale's number of waiting places. Cheaper than [`offer`](Self::offer), which also limits the unit counts, because this reads no SKU
    /// under this one.
    pub fn terms(&self, id: SkuId) -> Option<SkuView> {
        let own = self.skus.get(id)?.view(None);
        if !own.is_sale && own.sale.is_none() {
            return Some(own);
        }
        let path = self.upwards(id);
        Some(SkuView {
            opens_at: path.clone().filter_map(|sku| sku.settings.opens_at).max(),
            closes_at: path.clone().filter_map(|sku| sku.settings.closes_at).min(),
            stopped: path.clone().any(Sku::is_stopped),
            is_halted: path.clone().any(|sku| sku.halt.is_some()),
            per_buyer_limit: path.clone().filter_map(|sku| sku.settings.per_buyer_limit).min(),
            waiting: path.last().and_then(|top| top.waiting).unwrap_or(0),
            ..own
        })
    }

    /// Like the `pool` of an [`offer`](Self::offer) and its sum with `held`, if only some goods count.
    pub fn units_among(&self, sku: &Sku, is_counted: &dyn Fn(SkuId) -> bool) -> (u64, u64) {
        (self.within_path(sku, Units::Free, is_counted), self.within_path(sku, Units::FreeOrHeld, is_counted))
    }

    fn within_path(&self, sku: &Sku, units: Units, is_counted: &dyn Fn(SkuId) -> bool) -> u64 {
        self.upwards(sku.id).map(|sku| units.of(sku)).fold(self.within_goods(sku, units, is_counted), u64::min)
    }

    /// Counts a SKU's units. For a sale, that is the lesser of its own units and the sum over the SKUs under it that are not closed.
    fn within_goods(&self, sku: &Sku, units: Units, is_counted: &dyn Fn(SkuId) -> bool) -> u64 {
        if !sku.is_sale() {
            return if is_counted(sku.id) { units.of(sku) } else { 0 };
        }
        let open = self.directly_under(sku.id).filter(|sku| sku.halt.is_none() && sku.closed_since(self.clock).is_none());
        open.map(|sku| self.within_goods(sku, units, is_counted).min(self.within_train(sku, units)))
            .fold(0, u64::saturating_add)
            .min(units.of(sku))
    }

    /// Counts a train's seats from its seat map, because a train's stock is unlimited. Returns `u64::MAX` for any other SKU.
    fn within_train(&self, sku: &Sku, units: Units) -> u64 {
        let Some(map) = self.maps.get(sku.id).filter(|map| map.is_train) else { return u64::MAX };
        match units {
            Units::Free => map.partly_free(false),
            Units::FreeOrHeld => map.partly_free(true),
            Units::All => map.on_sale(),
        }
    }
}
