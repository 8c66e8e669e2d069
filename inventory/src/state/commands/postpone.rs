//! `Postpone`: moves a SKU's opening to a later time. Its closing time, its presales and the hours of the SKUs under it move by as much.
//!
//! The command names the new opening, so repeating it has no effect. A waiting line keeps its places, and a draw its time: the beacon is
//! published when it always was. Presales may end later although buyers have joined, because they get no more time than they had.

use std::sync::Arc;

use crate::state::entry::EntryContext;
use crate::state::limits::LAST_STAMP;
use crate::state::{Inventory, Sku};
use crate::{Millis, Presale, SaleRefusal, Settings, SkuDone, SkuId, SkuOption, SkuRefusal, Stamp, Version};

impl Inventory {
    pub(in crate::state) fn postpone(
        &mut self,
        cx: &mut EntryContext,
        id: SkuId,
        opens_at: Stamp,
        if_version: Option<Version>,
    ) -> Result<SkuDone, SkuRefusal> {
        let sku = self.sku_of_version(id, if_version)?;
        if sku.settings.opens_at == Some(opens_at) {
            return Ok(SkuDone { sku: id, version: sku.version, replayed: true, index: cx.index });
        }
        let (version, opening) = (Version(sku.version.0 + 1), self.opening(sku));
        if opens_at <= opening.max(cx.clock) {
            return Err(SaleRefusal::NotLater { than: opening.max(cx.clock) }.into());
        }
        let by = opens_at - opening;
        let under = self.under(id).map(|sku| (sku, moved(&sku.settings, by))).filter(|(sku, after)| *after != *sku.settings);
        let own = Settings { opens_at: Some(opens_at), ..moved(&sku.settings, by) };
        let all: Vec<(SkuId, Settings)> = under.map(|(sku, after)| (sku.id, after)).chain([(id, own)]).collect();
        if !all.iter().all(|(_, settings)| has_valid_hours(settings)) {
            return Err(SkuRefusal::OutOfBounds);
        }
        // Validation is done: change the state.
        for (id, settings) in all {
            self.touch(cx, id, |sku| (sku.settings, sku.version) = (Arc::new(settings), Version(sku.version.0 + 1)));
        }
        Ok(SkuDone { sku: id, version, replayed: false, index: cx.index })
    }

    /// The time from which a SKU is put off: its own opening, or else the first one of its goods if all have one, or else now.
    fn opening(&self, sku: &Sku) -> Stamp {
        let of_goods = || self.goods_of(sku).map(|goods| self.upwards(goods.id).filter_map(|sku| sku.settings.opens_at).max()).min()?;
        sku.settings.opens_at.or_else(|| of_goods().filter(|_| sku.is_sale())).unwrap_or(self.clock)
    }
}

fn moved(settings: &Settings, by: Millis) -> Settings {
    let later = |at: Option<Stamp>| at.map(|at| at + by);
    let presale = |it: &Presale| Presale { opens_at: it.opens_at + by, closes_at: later(it.closes_at), ..it.clone() };
    let mut options = settings.options.clone();
    if !options.presales().is_empty() {
        options.set(SkuOption::Presales(settings.options.presales().iter().map(presale).collect()));
    }
    Settings { opens_at: later(settings.opens_at), closes_at: later(settings.closes_at), options, ..settings.clone() }
}

fn has_valid_hours(Settings { opens_at, closes_at, options, .. }: &Settings) -> bool {
    let mut times = [*opens_at, *closes_at].into_iter().chain(options.presales().iter().map(|presale| presale.closes_at)).flatten();
    times.all(|at| at <= LAST_STAMP) && opens_at.zip(*closes_at).is_none_or(|(opens_at, closes_at)| opens_at < closes_at)
}
