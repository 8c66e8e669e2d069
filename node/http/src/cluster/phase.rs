//! What a SKU is doing now, and where that puts it in the table of sales.

use holdfast_api::SkuPhase;
use holdfast_inventory::{Halt, Inventory, Sku, SkuId, Stamp};

use crate::limits::JUST_ENDED;

/// The least of these among a sale's goods is that of the sale.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Timing {
    pub(super) phase: SkuPhase,
    /// The time since the pause or the end, or until the closing or the opening.
    distance_ms: u64,
}

impl Timing {
    /// The timing of `sku`, given the sales above it.
    pub(super) fn of(inventory: &Inventory, sku: SkuId, now: Stamp) -> Self {
        let timing = |phase, at: Stamp| Self { phase, distance_ms: at.0.abs_diff(now.0) };
        match inventory.halt_of(sku) {
            Some((_, Halt::Paused(at))) => return timing(SkuPhase::Paused, at.stamp),
            Some((_, Halt::CalledOff(at))) => return timing(SkuPhase::Ended, at.stamp),
            None => {}
        }
        let ids = inventory.path(sku);
        let path = || ids.iter().filter_map(|id| inventory.sku(*id));
        let closing = path().filter_map(|sku| sku.settings.closes_at).min();
        if let Some(end) = path().filter_map(|sku| sku.stopped).chain(closing.filter(|at| *at <= now)).min() {
            return timing(SkuPhase::Ended, end);
        }
        match path().filter(|sku| presale(sku, now).is_none()).filter_map(|sku| sku.settings.opens_at).max() {
            Some(opening) if now < opening => timing(SkuPhase::Upcoming, opening),
            _ => timing(SkuPhase::Running, closing.unwrap_or(Stamp(u64::MAX))),
        }
    }

    /// The default order of the table. A sale that has just ended stays near the top: staff may reopen it, or sell at its door.
    pub(super) fn rank(self) -> [u64; 2] {
        let group = match self.phase {
            SkuPhase::Paused => 0,
            SkuPhase::Running => 1,
            SkuPhase::Ended if self.distance_ms < JUST_ENDED.0 => 2,
            SkuPhase::Upcoming => 3,
            _ => 4,
        };
        [group, self.distance_ms]
    }
}

/// The name of the first of its own presales that is running.
pub(super) fn presale(sku: &Sku, now: Stamp) -> Option<&str> {
    let mut presales = sku.settings.options.presales().iter();
    presales.find(|presale| presale.opens_at <= now && now < presale.ends_at(sku.settings.opens_at)).map(|presale| &*presale.name)
}
