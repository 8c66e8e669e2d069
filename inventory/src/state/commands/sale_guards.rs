//! Validates the commands that create, change and remove SKUs, or that set up a waiting line, against the rules for sales.

use crate::planted::planted;
use crate::state::{Inventory, Sku};
use crate::{Level, MAX_LINE_SKUS, MAX_PATH, MAX_SALE_SKUS, SaleRefusal, Settings, SettingsPatch, SkuId, SkuRefusal, Stamp};

impl Inventory {
    /// Validates the settings `after` a `patch` against the rules for sales. `before` is None for a new SKU.
    pub(in crate::state) fn validate_by_sales(
        &self,
        before: Option<&Sku>,
        patch: &SettingsPatch,
        after: &Settings,
    ) -> Result<(), SkuRefusal> {
        let (is_sale, sale) = (after.options.is_sale(), after.options.sale());
        if before.is_some_and(|sku| sku.is_sale() != is_sale) {
            return Err(SaleRefusal::KindFixed.into());
        }
        if is_sale && (patch.hold_ttl.is_some() || patch.late_confirm.is_some() || after.options.max_hold_ttl().is_some()) {
            return Err(SaleRefusal::HoldOfSale.into());
        }
        if sale != before.and_then(Sku::sale) {
            sale.map_or(Ok(()), |sale| self.validate_entry(before, is_sale, sale))?;
            before.map_or(Ok(()), |sku| self.validate_move(sku))?;
        }
        self.validate_presales(before, after)?;
        // Goods may have left the sale since an earlier command listed them.
        let listed = before.map_or_default(|sku| sku.settings.options.limited_presales());
        let mut changed = after.options.limited_presales().iter().filter(|goods| !listed.contains(goods));
        Ok(changed.try_for_each(|goods| self.validate_under(before.map(|sku| sku.id), &goods.skus))?)
    }

    /// Checks that all `skus` are under `sale`, which is None for a SKU that does not exist yet.
    pub(in crate::state) fn validate_under(&self, sale: Option<SkuId>, skus: &[SkuId]) -> Result<(), SaleRefusal> {
        let foreign = skus.iter().find(|sku| !self.upwards(**sku).skip(1).any(|above| Some(above.id) == sale));
        foreign.map_or(Ok(()), |&sku| Err(SaleRefusal::NotUnder { sku }))
    }

    /// The most SKUs under a sale with a running waiting line.
    pub(in crate::state) fn most_skus_with_line(&self) -> u16 {
        if self.level >= Level::LINES_OF_LARGE_SALES { MAX_SALE_SKUS } else { MAX_LINE_SKUS }
    }

    /// Checks that the rules for sales allow removing or retiring a SKU.
    pub(in crate::state) fn validate_removal_by_sales(&self, sku: &Sku) -> Result<(), SaleRefusal> {
        match self.count_under(sku.id) {
            0 if sku.sale().is_some() && self.has_running_line(self.top(sku.id)) => Err(SaleRefusal::LineRuns),
            0 => Ok(()),
            skus => Err(SaleRefusal::NotEmpty { skus }),
        }
    }

    /// The paid units whose buyers would get neither goods nor a refund if the SKU were retired.
    pub(in crate::state) fn units_owed(&self, sku: &Sku) -> u64 {
        if sku.is_sale() {
            // Retiring a sale ends its call-off, which may still be refunding retired goods.
            if sku.is_called_off() && self.level >= Level::CALL_OFFS_FINISH { self.call_off_units(sku.id).left } else { 0 }
        } else if self.is_called_off(sku.id) && self.decided(sku.id).is_none_or(|decided| decided.ruling.refunds()) {
            sku.confirmed
        } else {
            0
        }
    }

    /// Checks that the rules for sales allow a waiting line on this SKU. Below [`Level::L12_CHAINS`] no presale may be pending, because the
    /// line would refuse the presale's orders.
    pub(in crate::state) fn validate_line_by_sales(&self, sku: &Sku) -> Result<(), SaleRefusal> {
        if sku.sale().is_some() {
            return Err(SaleRefusal::LineInSale);
        }
        if self.count_under(sku.id) > self.most_skus_with_line() {
            return Err(SaleRefusal::TooManySkus { most: self.most_skus_with_line() });
        }
        let end = self.presales_end(&sku.settings).filter(|_| self.level < Level::PRESALES_BESIDE_LINES);
        end.map_or(Ok(()), |until| Err(SaleRefusal::PresaleBeforeLine { until }))
    }

    /// Checks that a SKU can be put into `sale`. `before` is None for a new SKU.
    fn validate_entry(&self, before: Option<&Sku>, is_sale: bool, sale: SkuId) -> Result<(), SkuRefusal> {
        if !self.skus.get(sale).ok_or(SkuRefusal::Unknown)?.is_sale() {
            return Err(SaleRefusal::NotASale { sku: sale }.into());
        }
        let (path, top) = (self.path(sale), self.top(sale));
        let most = if self.has_running_line(top) { self.most_skus_with_line() } else { MAX_SALE_SKUS };
        let is_new_there = before.is_none_or(|sku| self.top(sku.id) != top);
        Err(SkuRefusal::Sale(match before {
            Some(sku) if path.contains(&sku.id) => SaleRefusal::Circle,
            Some(_) if is_sale => SaleRefusal::SaleMoves,
            // A new sale counts as one level deeper, because the goods under it must also stay within the depth limit `MAX_PATH`.
            _ if path.len() + 1 + usize::from(is_sale) > MAX_PATH => SaleRefusal::TooDeep,
            _ if is_new_there && self.count_under(top) >= most => SaleRefusal::TooManySkus { most },
            _ => return Ok(()),
        }))
    }

    /// Checks that an existing SKU may leave its sale or move into one.
    fn validate_move(&self, sku: &Sku) -> Result<(), SkuRefusal> {
        if sku.is_sale() {
            return Err(SaleRefusal::SaleMoves.into());
        }
        let is_in_use = sku.held + sku.confirmed > 0;
        planted!(MoveSoldGoods => let is_in_use = false);
        if is_in_use {
            return Err(SkuRefusal::InUse { held: sku.held, confirmed: sku.confirmed });
        }
        match sku.sale() {
            _ if !self.has_running_line(self.top(sku.id)) => Ok(()),
            Some(_) => Err(SaleRefusal::LineRuns.into()),
            None => Err(SaleRefusal::HasLine.into()),
        }
    }

    fn validate_presales(&self, before: Option<&Sku>, after: &Settings) -> Result<(), SaleRefusal> {
        let presales = after.options.presales();
        if !presales.is_empty() && after.options.sale().is_some() {
            return Err(SaleRefusal::PresaleInSale);
        }
        if presales.iter().any(|presale| after.opens_at.is_none_or(|opening| opening <= presale.opens_at)) {
            return Err(SaleRefusal::PresaleWithoutOpening);
        }
        // Postponing the opening can revive a presale that has already ended.
        let revives = |sku: &Sku| self.presales_end(after) > self.presales_end(&sku.settings).max(self.presales_end_after_pause(sku));
        if before.is_some_and(|sku| self.fixes_end_of_presales(sku.id) && revives(sku)) {
            Err(SaleRefusal::PresaleWithLine)
        } else {
            Ok(())
        }
    }

    /// When the last presale ends, if that is still to come.
    fn presales_end(&self, settings: &Settings) -> Option<Stamp> {
        settings.options.presales().iter().map(|presale| presale.ends_at(settings.opens_at)).max().filter(|end| *end > self.clock)
    }

    fn count_under(&self, sale: SkuId) -> u16 {
        u16::try_from(self.under(sale).count()).unwrap_or(u16::MAX)
    }
}
