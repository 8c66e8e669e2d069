//! Keeps the turns of those who wait for paused goods, from level 14 on.
//!
//! While only a pause keeps a line from serving some goods, the line also *holds back* all goods that compete with them: those that a waiting
//! place has chosen beside them, and those under the same capacity or seat map. A capacity that suffices for everybody who waits does not
//! count. Other goods are served on, because no order of serving them changes who gets the goods that are held back.
//!
//! A place that is held back at its turn is set aside, and so keeps its rank.

use std::collections::BTreeMap;

use super::choices::Wanted;
use super::line::WaitingLine;
use super::picks::Numbers;
use crate::planted::planted;
use crate::state::{Inventory, Sku};
use crate::{Level, SkuId, Stamp};

/// The choices that a line does not serve because of a pause.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct HeldBack {
    numbers: Numbers,
    /// When the oldest of these pauses began.
    since: Option<Stamp>,
}

impl HeldBack {
    pub(super) fn has(&self, number: u16) -> bool {
        self.numbers.has(number)
    }
}

impl Inventory {
    pub(super) fn is_any_paused(&self, wanted: &[Wanted]) -> bool {
        self.may_hold_back() && wanted.iter().any(|(_, goods)| self.paused_since(*goods).is_some())
    }

    /// `wanted` is all that the line's places want. Time alone never makes the result smaller, so the line needs no timer for it.
    pub(super) fn held_back(&self, line: &WaitingLine, wanted: &[Wanted]) -> HeldBack {
        let mut held = HeldBack::default();
        planted!(PausedIsSoldOut => return held);
        if !self.is_any_paused(wanted) {
            return held;
        }
        let fits = |&(number, goods): &Wanted| !self.is_called_off(goods) && line.places.any_fits(number, self.reach(line, goods).free);
        let mut wanted: Vec<Wanted> = wanted.iter().copied().filter(fits).collect();
        for &(number, goods) in &wanted {
            let would_sell = |since: &Stamp| {
                let was_past = self.presale_end(line).is_some_and(|end| end <= *since);
                self.reach(line, goods).opens_at <= self.clock && !was_past && !self.was_shut(goods, *since)
            };
            if let Some(since) = self.paused_since(goods).filter(would_sell) {
                held.numbers.set(number, true);
                held.since = held.since.into_iter().chain([since]).min();
            }
        }
        let Some(since) = held.since else { return held };
        wanted.retain(|&(number, goods)| held.has(number) || !self.has_closed_by(goods, since));
        let (mut all, rivals) = (Numbers::default(), self.rivals(line, &wanted));
        for (number, _) in &wanted {
            all.set(*number, true);
        }
        loop {
            let beside = wanted.iter().filter(|(number, _)| held.has(*number)).map(|(number, _)| line.places.chosen_beside(*number));
            let sharing = rivals.iter().copied().filter(|group| !(*group & held.numbers).is_empty());
            let grown = beside.chain(sharing).fold(held.numbers, |grown, more| grown | (more & all));
            if std::mem::replace(&mut held.numbers, grown) == grown {
                return held;
            }
        }
    }

    /// Whether the line would serve somebody but for a pause.
    pub(super) fn waits_for_pause(&self, line: &WaitingLine) -> bool {
        self.held_back_goods(line).1.is_some()
    }

    /// The goods that the SKU's lines hold back.
    pub(in crate::state::features) fn goods_held_back(&self, sku: SkuId) -> Vec<SkuId> {
        self.lines.of(sku).flat_map(|line| self.held_back_goods(line).0).map(|(_, goods)| goods).collect()
    }

    /// When the oldest pause began for which a line holds these goods back. None if none does.
    pub(in crate::state) fn held_back_since(&self, goods: SkuId) -> Option<Stamp> {
        let of_lines = self.lines.of(self.top(goods)).map(|line| self.held_back_goods(line));
        of_lines.filter(|(all, _)| all.iter().any(|(_, other)| *other == goods)).filter_map(|(_, since)| since).min()
    }

    /// What the line holds back, and since when.
    pub(super) fn held_back_goods(&self, line: &WaitingLine) -> (Vec<Wanted>, Option<Stamp>) {
        let mut wanted = if self.may_hold_back() { self.wanted(line) } else { Vec::new() };
        let held = self.held_back(line, &wanted);
        wanted.retain(|(number, _)| held.has(*number));
        (wanted, held.since)
    }

    fn may_hold_back(&self) -> bool {
        !self.pauses.is_empty() && self.level >= Level::LINES_HOLD_BACK
    }

    /// Whether the goods had stopped selling before the pause that began at `since`.
    fn was_shut(&self, goods: SkuId, since: Stamp) -> bool {
        let was_stopped = |sku: &Sku| sku.stopped.is_some_and(|at| at < since);
        self.has_closed_by(goods, since) || self.upwards(goods).any(was_stopped)
    }

    /// For each SKU whose seats or units are too few for all, the choices among `wanted` that compete for them.
    fn rivals(&self, line: &WaitingLine, wanted: &[Wanted]) -> Vec<Numbers> {
        let mut by_sku = BTreeMap::<SkuId, (&Sku, Numbers, u64)>::new();
        for &(number, goods) in wanted {
            let most = self.upwards(goods).map(|sku| sku.pool).fold(line.places.units_for(number), u64::min);
            for sku in self.upwards(goods) {
                let (_, numbers, demand) = by_sku.entry(sku.id).or_insert((sku, Numbers::default(), 0));
                numbers.set(number, true);
                *demand += most;
            }
        }
        let free = |sku: &Sku| if sku.id == line.id.sku { sku.pool.min(self.ceiling(line).0) } else { sku.pool };
        by_sku.into_values().filter(|(sku, _, demand)| sku.has_plan() || *demand > free(sku)).map(|(_, numbers, _)| numbers).collect()
    }
}
