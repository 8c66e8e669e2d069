//! Validates the commands that create and change SKUs, or that set up a waiting line, against the rules for seat maps.

use std::sync::Arc;

use super::map::Map;
use crate::state::{Inventory, Sku};
use crate::{Journey, MAX_MAP_WORDS, MapRefusal, SkuOptions};

impl Inventory {
    /// Validates the seating options of a new SKU, and returns its seat map and its stock. None if the SKU has no seating plan.
    pub(in crate::state) fn validate_new_map(&self, stock: u64, options: &SkuOptions) -> Result<Option<(Map, u64)>, MapRefusal> {
        self.validate_picture(options)?;
        let stops = options.stops().len();
        let Some(id) = options.plan() else { return if stops > 0 { Err(MapRefusal::StopsWithoutPlan) } else { Ok(None) } };
        let plan = self.plan(id).ok_or(MapRefusal::UnknownPlan)?;
        if stock > 0 {
            return Err(MapRefusal::StockWithPlan);
        }
        self.validate_path(options)?;
        let (legs, most) = (Journey::route(stops).to, self.params().max_stock);
        let tickets = u64::from(plan.seat_count()) * u64::from(legs);
        if plan.word_count() * usize::from(legs) > MAX_MAP_WORDS || tickets > most {
            return Err(MapRefusal::TooLarge);
        }
        let map = Map::new(Arc::clone(plan), stops);
        if self.maps.bits_bytes() + map.bytes() as u64 > self.more_params.max_maps_bytes {
            return Err(MapRefusal::Full);
        }
        Ok(Some((map, if stops > 0 { most } else { tickets })))
    }

    /// Validates a SKU's options `after` a change. The seating plan and the stops can never change.
    pub(in crate::state) fn validate_change_by_maps(&self, sku: &Sku, after: &SkuOptions) -> Result<(), MapRefusal> {
        let before = &sku.settings.options;
        if (before.plan(), before.stops()) != (after.plan(), after.stops()) {
            return Err(MapRefusal::Fixed);
        }
        self.validate_picture(after)?;
        if sku.has_plan() { self.validate_path(after) } else { Ok(()) }
    }

    /// Checks that a SKU may have a waiting line: neither it nor a SKU under it may be a train.
    pub(in crate::state::features) fn validate_line_by_maps(&self, sku: &Sku) -> Result<(), MapRefusal> {
        if sku.is_train() || self.under(sku.id).any(Sku::is_train) { Err(MapRefusal::LineOnTrain) } else { Ok(()) }
    }

    fn validate_picture(&self, options: &SkuOptions) -> Result<(), MapRefusal> {
        options.picture().map_or(Ok(()), |id| self.plan(id).map(drop).ok_or(MapRefusal::UnknownPlan))
    }

    /// Checks that a SKU with a seating plan may be in its sale: no sale above it has a plan too, and a train is not put under a running
    /// waiting line. Only the sales above need checking, because a SKU that is new or moves has no SKUs under it.
    fn validate_path(&self, options: &SkuOptions) -> Result<(), MapRefusal> {
        match options.sale() {
            Some(sale) if self.with_plan(sale).is_some() => Err(MapRefusal::TwoMaps),
            Some(sale) if !options.stops().is_empty() && self.has_running_line(self.top(sale)) => Err(MapRefusal::LineOnTrain),
            _ => Ok(()),
        }
    }
}
