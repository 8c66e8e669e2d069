//! The hours that end during a pause, and the later hours that would give buyers their time back.
//!
//! The state never moves them by itself: only the merchant knows whether a closing time is the start of a show.

use crate::state::limits::OVERRUN_SLACK;
use crate::state::{Inventory, Sku};
use crate::{Presale, Settings, SkuId, SkuOption, Stamp};

impl Inventory {
    /// The SKUs whose closing time or presale has ended during this SKU's own pause, each with hours that are later by the pause's length.
    /// They are above or under the SKU, or their line waits for it.
    pub fn overrun(&self, paused: &Sku, now: Stamp) -> Vec<(SkuId, Settings)> {
        let Some(began) = paused.paused_at() else { return Vec::new() };
        let (top, path) = (self.top(paused.id), self.path(paused.id));
        let held_back = self.goods_held_back(top);
        let is_affected = |sku: &&Sku| {
            let is_waiting = || held_back.iter().any(|goods| self.path(*goods).contains(&sku.id));
            !self.is_called_off(sku.id) && (path.contains(&sku.id) || self.path(sku.id).contains(&paused.id) || is_waiting())
        };
        let affected = self.skus.get(top).into_iter().chain(self.under(top)).filter(is_affected);
        affected.filter_map(|sku| Some((sku.id, extended(&sku.settings, began.stamp, now)?))).collect()
    }

    /// The latest end that the presales of a SKU may get, if one of them has ended during a running pause in it.
    pub(in crate::state) fn presales_end_after_pause(&self, sku: &Sku) -> Option<Stamp> {
        let since = self.goods_of(sku).filter_map(|goods| self.paused_since(goods.id)).min()?;
        let ends = sku.settings.options.presales().iter().map(|presale| presale.ends_at(sku.settings.opens_at));
        let is_cut = ends.clone().any(|end| since < end && end <= self.clock + OVERRUN_SLACK);
        ends.max().filter(|_| is_cut).map(|end| end + (self.clock - since) + OVERRUN_SLACK)
    }
}

/// None if nothing has ended between `since` and `now`.
fn extended(settings: &Settings, since: Stamp, now: Stamp) -> Option<Settings> {
    let has_passed = |at: Stamp| since < at && at <= now;
    let later = |at: Stamp| if since < at { at + (now - since) } else { at };
    let is_cut = |presale: &Presale| has_passed(presale.ends_at(settings.opens_at));
    let mut after = settings.clone();
    if settings.options.presales().iter().any(is_cut) {
        // A presale ends with the opening at the latest, so the rest of the schedule moves with it.
        let moved = |it: &Presale| Presale { opens_at: later(it.opens_at), closes_at: it.closes_at.map(later), ..it.clone() };
        after.options.set(SkuOption::Presales(settings.options.presales().iter().map(moved).collect()));
        after.opens_at = settings.opens_at.map(later);
    } else if !settings.closes_at.is_some_and(has_passed) {
        return None;
    }
    after.closes_at = settings.closes_at.map(later);
    Some(after)
}
