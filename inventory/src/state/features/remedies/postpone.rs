//! `Postpone`: moves a SKU's opening to a later time. Its closing time, its presales and the hours of the SKUs under it move by as much.
//!
//! The command names the new opening, so repeating it has no effect. A waiting line keeps its places, and a draw its time: the beacon is
//! published when it always was. Presales may end later although buyers have joined, because they get no more time than they had.
//!
//! From level 14 on, a sale that has opened is put off from now, and nothing that is over sells again. A running presale stops, and later
//! gets the time that it had left.

use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::limits::LAST_STAMP;
use crate::state::{Inventory, Sku};
use crate::{Level, Millis, Presale, SaleRefusal, Settings, SkuDone, SkuId, SkuOption, SkuRefusal, Stamp, Version};

impl Inventory {
    pub(in crate::state) fn postpone(
        &mut self,
        cx: &mut EntryContext,
        id: SkuId,
        opens_at: Stamp,
        if_version: Option<Version>,
    ) -> Result<SkuDone, SkuRefusal> {
        let version = self.sku_of_version(id, if_version)?.version;
        let all = self.postponement(id, opens_at, cx.clock)?;
        let replayed = all.is_empty();
        if let Some((_, own)) = all.last() {
            self.keep_offers(cx, id, self.offers_resume_at(id, own))?;
        }
        // Validation is done: change the state.
        for (id, settings) in all {
            self.touch(cx, id, |sku| sku.version = Version(sku.version.0 + 1));
            self.skus.set_settings(id, settings);
        }
        Ok(SkuDone { sku: id, version: Version(version.0 + u64::from(!replayed)), replayed, index: cx.index })
    }

    /// The SKUs that putting a sale off at `now` would change, with their new settings: its own come last. Changes nothing.
    pub fn postponement(&self, id: SkuId, opens_at: Stamp, now: Stamp) -> Result<Vec<(SkuId, Settings)>, SkuRefusal> {
        let sku = self.skus.get(id).ok_or(SkuRefusal::Unknown)?;
        if sku.settings.opens_at == Some(opens_at) {
            return Ok(Vec::new());
        }
        let opening = self.opening(sku).unwrap_or(now);
        if opens_at <= opening.max(now) {
            return Err(SaleRefusal::NotLater { than: opening.max(now) }.into());
        }
        let past = (self.level >= Level::POSTPONING_SPARES_PAST).then_some(now);
        planted!(PostponePast => let past = None);
        let by = opens_at - opening.max(past.unwrap_or_default());
        let under = self.under(id).map(|sku| (sku, moved(&sku.settings, by, past))).filter(|(sku, after)| *after != *sku.settings);
        let own = Settings { opens_at: Some(opens_at), ..moved(&sku.settings, by, past) };
        let all: Vec<(SkuId, Settings)> = under.map(|(sku, after)| (sku.id, after)).chain([(id, own)]).collect();
        if all.iter().all(|(_, settings)| has_valid_hours(settings)) { Ok(all) } else { Err(SkuRefusal::OutOfBounds) }
    }

    /// A SKU's own opening, or else the first one of its goods if all have one.
    fn opening(&self, sku: &Sku) -> Option<Stamp> {
        let of_goods = || self.goods_of(sku).map(|goods| self.upwards(goods.id).filter_map(|sku| sku.settings.opens_at).max()).min()?;
        sku.settings.opens_at.or_else(|| of_goods().filter(|_| sku.is_sale()))
    }
}

/// Times up to `past` stay.
fn moved(settings: &Settings, by: Millis, past: Option<Stamp>) -> Settings {
    let later = |at: Option<Stamp>| at.map(|at| if Some(at) <= past { at } else { at + by });
    let presale = |it: &Presale| match it.ends_at(settings.opens_at) {
        // It may have ended with the opening, which now moves.
        end if Some(end) <= past => Presale { closes_at: Some(end), ..it.clone() },
        _ => Presale { opens_at: it.opens_at.max(past.unwrap_or_default()) + by, closes_at: later(it.closes_at), ..it.clone() },
    };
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
