//! `CreateSku`: puts a SKU on sale, with all stock in the pool. A SKU starts pooled if it has little stock, is a sale, belongs to a sale,
//! or has a seating plan.

use super::patch_sku::{patched, settings_in_bounds};
use crate::state::entry::{EntryContext, Touched};
use crate::state::features::seats::Map;
use crate::state::{Inventory, Sku};
use crate::{CreateSku, LateConfirm, LogIndex, Mode, Settings, SkuDone, SkuId, SkuOptions, SkuRefusal};

impl Inventory {
    pub(in crate::state) fn create_sku(
        &mut self,
        cx: &mut EntryContext,
        create: &CreateSku,
        options: &SkuOptions,
    ) -> Result<SkuDone, SkuRefusal> {
        let (sku, map) = self.validate_create(cx.index, create, options)?;
        // Validation is done: change the state.
        let (id, sale) = (sku.id, sku.sale());
        let done = SkuDone { sku: id, version: sku.version, replayed: false, index: cx.index };
        let pushed = self.skus.push(sku);
        assert!(pushed, "the name and the number are new, as judged");
        self.note_in_sale(id, sale, true);
        if let Some(map) = map {
            self.maps.insert(id, map);
        }
        cx.touched.push(Touched { sku: id, available_before: None });
        Ok(done)
    }

    fn validate_create(&self, index: LogIndex, create: &CreateSku, options: &SkuOptions) -> Result<(Sku, Option<Map>), SkuRefusal> {
        if self.skus.id(create.name.as_str()).is_some() {
            return Err(SkuRefusal::Exists);
        }
        let params = self.params();
        let unset = Settings {
            title: None,
            opens_at: None,
            closes_at: None,
            per_buyer_limit: None,
            hold_ttl: params.default_hold_ttl,
            late_confirm: LateConfirm::default(),
            options: SkuOptions::NONE,
        };
        let settings = patched(&unset, &create.settings, options);
        // Removed SKUs count towards `max_skus`, because their records are kept.
        let id = self.skus.numbers();
        if id >= params.max_skus || create.stock > params.max_stock || !settings_in_bounds(self.level, params, &settings) {
            return Err(SkuRefusal::OutOfBounds);
        }
        self.validate_by_sales(None, &create.settings, &settings)?;
        let (map, stock) =
            self.validate_new_map(create.stock, &settings.options)?.map_or((None, create.stock), |(map, stock)| (Some(map), stock));
        let is_of_sale = settings.options.is_sale() || settings.options.sale().is_some();
        let few = params.pooled_below_per_node.saturating_mul(self.sellers().len().max(1) as u64);
        let mode = if stock < few || is_of_sale || map.is_some() { Mode::Pooled } else { Mode::Sliced };
        Ok((Sku::new(SkuId(id), create.name.clone(), settings, mode, stock, index), map))
    }
}
