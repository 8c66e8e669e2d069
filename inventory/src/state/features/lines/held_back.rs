//! Keeps the turns of those who wait for paused goods, from level 14 on.
//!
//! While only a pause keeps a line from serving some goods, the line also *holds back* all goods that compete with them: those that a waiting
//! place has chosen beside them, and those under the same capacity or seat map. A capacity that suffices for everybody who waits does not
//! count. Other goods are served on, because no order of serving them changes who gets the goods that are held back.
//!
//! A place that is held back at its turn is set aside, and so keeps its rank.

use super::line::WaitingLine;
use crate::planted::planted;
use crate::state::{Inventory, Sku};
use crate::{Level, MAX_LINE_SKUS, SkuId, Stamp};

const _: () = assert!(MAX_LINE_SKUS < 128);

/// The goods that a line does not serve because of a pause.
#[derive(Clone, Copy, Default)]
pub(super) struct HeldBack {
    /// One bit for each number that the line has given to goods.
    numbers: u128,
    /// When the oldest of these pauses began.
    since: Option<Stamp>,
}

impl HeldBack {
    pub(super) fn has(self, number: u8) -> bool {
        self.numbers & (1 << number) != 0
    }
}

impl Inventory {
    /// Time alone never makes the result smaller, so the line needs no timer for it.
    pub(super) fn held_back(&self, sku: SkuId) -> HeldBack {
        let mut held = HeldBack::default();
        planted!(PausedIsSoldOut => return held);
        let has_pauses = !self.pauses.is_empty() && self.level >= Level::LINES_HOLD_BACK;
        let is_paused = |line: &&WaitingLine| has_pauses && line.numbered(sku).any(|(_, goods)| self.paused_since(goods).is_some());
        let Some(line) = self.lines.get(sku).filter(is_paused) else { return held };
        let fits = |&(number, goods): &(u8, SkuId)| !self.is_called_off(goods) && line.places.any_fits(number, self.reach(goods).free);
        let mut wanted: Vec<(u8, SkuId)> = line.numbered(sku).filter(fits).collect();
        for &(number, goods) in &wanted {
            let would_sell = |since: &Stamp| self.reach(goods).opens_at <= self.clock && !self.was_shut(goods, *since);
            if let Some(since) = self.paused_since(goods).filter(would_sell) {
                held = HeldBack { numbers: held.numbers | (1 << number), since: held.since.into_iter().chain([since]).min() };
            }
        }
        let Some(since) = held.since else { return held };
        wanted.retain(|&(number, goods)| held.has(number) || !self.has_closed_by(goods, since));
        let sales = self.skus.get(sku).into_iter().chain(self.under(sku)).filter(|sale| sale.is_sale());
        let (all, mut rivals) = (bits(wanted.iter()), line.places.chosen_together().collect::<Vec<_>>());
        rivals.extend(sales.filter_map(|sale| self.rivals_in(sale, line, &wanted)));
        loop {
            let grown = rivals.iter().fold(held.numbers, |held, group| if held & group == 0 { held } else { held | (group & all) });
            if std::mem::replace(&mut held.numbers, grown) == grown {
                return held;
            }
        }
    }

    /// Whether the SKU's line would serve somebody but for a pause.
    pub(super) fn waits_for_pause(&self, sku: SkuId) -> bool {
        self.held_back(sku).since.is_some()
    }

    pub(in crate::state::features) fn goods_held_back(&self, sku: SkuId) -> Vec<SkuId> {
        let (held, all) = (self.held_back(sku), self.lines.get(sku).into_iter().flat_map(|line| line.numbered(sku)));
        all.filter(|(number, _)| held.has(*number)).map(|(_, goods)| goods).collect()
    }

    /// When the oldest pause began for which the line holds these goods back. None if it does not.
    pub(in crate::state) fn held_back_since(&self, goods: SkuId) -> Option<Stamp> {
        let top = self.top(goods);
        let (number, _) = self.lines.get(top)?.numbered(top).find(|(_, sku)| *sku == goods)?;
        let held = self.held_back(top);
        held.since.filter(|_| held.has(number))
    }

    /// Whether the goods had stopped selling before the pause that began at `since`.
    fn was_shut(&self, goods: SkuId, since: Stamp) -> bool {
        let was_stopped = |sku: &Sku| sku.stopped.is_some_and(|at| at < since);
        self.has_closed_by(goods, since) || self.upwards(goods).any(was_stopped)
    }

    /// The goods among `wanted` that compete for the capacity or the seats of `sale`.
    fn rivals_in(&self, sale: &Sku, line: &WaitingLine, wanted: &[(u8, SkuId)]) -> Option<u128> {
        let under = wanted.iter().filter(|(_, goods)| self.upwards(*goods).any(|above| above.id == sale.id));
        let most = |&(number, goods): &(u8, SkuId)| self.upwards(goods).map(|sku| sku.pool).fold(line.places.units_for(number), u64::min);
        (sale.has_plan() || under.clone().map(most).sum::<u64>() > sale.pool).then(|| bits(under))
    }
}

fn bits<'a>(goods: impl Iterator<Item = &'a (u8, SkuId)>) -> u128 {
    goods.fold(0, |bits, (number, _)| bits | (1 << number))
}
