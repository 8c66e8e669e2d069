//! What a buyer can get of a SKU: the least units and the strictest settings on its path.

use crate::state::{Inventory, Sku};
use crate::{SkuId, SkuView};

impl Inventory {
    /// The view of a SKU as far as the sales above it and the SKUs under it allow. For any other SKU it is the ordinary view.
    /// A SKU under it that is stopped or past its closing time counts as empty. One that is still to open counts in full.
    ///
    /// `held` has the units that could come back to it, so a sell-out is final exactly if that is zero. `stock` is `max_stock` exactly if
    /// nothing limits it. `waiting` is that of the top sale's line.
    pub fn offer(&self, id: SkuId) -> Option<SkuView> {
        let sku = self.skus.get(id)?;
        let own = sku.view(None);
        if !own.is_sale && own.sale.is_none() {
            return Some(own);
        }
        let (path, pool) = (self.upwards(id), self.within_path(sku, |sku| sku.pool));
        Some(SkuView {
            pool,
            held: self.within_path(sku, |sku| sku.pool + sku.held) - pool,
            stock: self.within_path(sku, |sku| sku.stock),
            opens_at: path.clone().filter_map(|sku| sku.settings.opens_at).max(),
            closes_at: path.clone().filter_map(|sku| sku.settings.closes_at).min(),
            stopped: path.clone().any(|sku| sku.stopped.is_some()),
            per_buyer_limit: path.clone().filter_map(|sku| sku.settings.per_buyer_limit).min(),
            waiting: path.last().and_then(|top| top.waiting).unwrap_or(0),
            ..own
        })
    }

    fn within_path(&self, sku: &Sku, units: fn(&Sku) -> u64) -> u64 {
        self.upwards(sku.id).map(units).fold(self.within_goods(sku, units), u64::min)
    }

    /// A sale has the lesser of its own units and the sum of those under it that are not closed.
    fn within_goods(&self, sku: &Sku, units: fn(&Sku) -> u64) -> u64 {
        if !sku.is_sale() {
            return units(sku);
        }
        let open = self.directly_under(sku.id).filter(|sku| sku.closed_since(self.clock).is_none());
        open.map(|sku| self.within_goods(sku, units)).fold(0, u64::saturating_add).min(units(sku))
    }
}
