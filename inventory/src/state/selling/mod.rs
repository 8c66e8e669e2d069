//! Whether goods sell. [`Inventory::stop`] finds the reason why a SKU does not, and `table` says which reason stops which caller.
//!
//! Too few units are no such reason. Every caller that takes units counts them itself, and a retired SKU is unknown to all. The Desk and
//! the API have a short copy of the first column, [`SkuView::sale_state`](crate::SkuView::sale_state), which a test compares.

mod reference;
mod table;

pub use reference::selling_reference;
pub(super) use table::{Caller, Exception, Reason};

use super::sales::presales;
use super::{Inventory, Sku, hooks};
use crate::planted::planted;
use crate::{Level, OrderLine, Refusal, SkuId, Stamp};
use table::{Cell, cell};

/// Whether goods sell to a caller, and if not why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Selling {
    Yes,
    /// They may sell again, so a buyer has reason to wait.
    Waiting(Reason),
    /// They will not sell again, unless an operator takes that back.
    Over(Reason),
}

/// When a SKU sells to a caller, if only time passes.
pub(super) struct OpeningHours {
    pub(super) opens_at: Option<Stamp>,
    /// Zero if something other than the time stops the caller.
    pub(super) closes_at: Option<Stamp>,
}

impl Selling {
    pub(super) fn is_over(self) -> bool {
        matches!(self, Self::Over(_))
    }
}

impl Inventory {
    /// The first reason for which this SKU itself does not sell to `caller` at `clock`. `is_met` says which exceptions the request has.
    #[inline]
    pub(super) fn stop(&self, sku: &Sku, caller: Caller, clock: Stamp, is_met: impl Fn(Exception) -> bool) -> Option<Reason> {
        let stops = |reason: &Reason| sku.has(*reason, clock) && self.stops(*reason, caller, sku, clock, &is_met);
        Reason::OF_SKU.into_iter().find(stops).or_else(|| self.stop_by_line(sku, caller, clock, is_met))
    }

    /// Like [`stop`](Self::stop), but only for the reasons that a waiting line gives.
    #[inline]
    pub(super) fn stop_by_line(&self, sku: &Sku, caller: Caller, clock: Stamp, is_met: impl Fn(Exception) -> bool) -> Option<Reason> {
        planted!(SwapPastLine if caller == Caller::Exchange => return None);
        planted!(SellPastTheLine if caller != Caller::Exchange => return None);
        sku.waiting?;
        // The cell comes first, because asking the line costs more.
        let claims = |reason: Reason| hooks::line_claims(self, (sku.id, None), reason, clock, None).is_some();
        Reason::OF_LINE.into_iter().find(|reason| self.stops(*reason, caller, sku, clock, &is_met) && claims(*reason))
    }

    /// The refusal that the line of a running presale gives, by the same table as the SKU's own line after the presales. With a `name`,
    /// only that presale counts. With `taken`, only buyers who need those units do.
    #[inline]
    pub(super) fn refusal_by_presale_line(
        &self,
        (sku, name): (&Sku, Option<&str>),
        caller: Caller,
        clock: Stamp,
        taken: Option<&[OrderLine]>,
        is_met: impl Fn(Exception) -> bool,
    ) -> Option<Refusal> {
        planted!(SellPastPresaleLine => return None);
        sku.waiting?;
        let mut running =
            presales::all_running(sku, clock).map(|presale| &*presale.name).filter(|own| name.is_none_or(|name| name == *own));
        let waiting = running.find_map(|name| {
            let mut reasons = Reason::OF_LINE.into_iter().filter(|reason| self.is_stop(cell(*reason, caller, self.level), sku, &is_met));
            reasons
                .find_map(|reason| hooks::line_claims(self, (sku.id, Some(name)), reason, clock, taken.filter(|_| reason != Reason::Draw)))
        })?;
        Some(Refusal::InLine { sku: sku.id, waiting })
    }

    /// Whether a late confirm or an entered order passes this reason of a line, because no waiting buyer needs the units that it takes.
    /// `taken` must include the implied lines.
    pub(super) fn passes_by_goods(&self, sku: &Sku, reason: Reason, taken: &[OrderLine]) -> bool {
        self.level >= Level::LINES_JUDGE_BY_GOODS
            && reason.is_of_line()
            && reason != Reason::Draw
            && hooks::line_claims(self, (sku.id, None), reason, self.clock, Some(taken)).is_none()
    }

    /// Whether goods sell to a caller who has no exception, considering the sales above them too.
    ///
    /// If the closing time passes during a pause, the merchant may still move it. So such goods are over only when the pause has ended.
    #[inline]
    pub(super) fn selling(&self, goods: SkuId, caller: Caller, clock: Stamp) -> Selling {
        let stops = self.upwards(goods).filter_map(|sku| self.stop(sku, caller, clock, |_| false));
        let Some(first) = stops.min() else { return Selling::Yes };
        let paused_since = || self.paused_since(goods).or_else(|| hooks::held_back_since(self, goods));
        if first == Reason::Ended && paused_since().is_none_or(|since| self.has_closed_by(goods, since)) {
            Selling::Over(Reason::Ended)
        } else if self.is_called_off(goods) && cell(Reason::CalledOff, caller, self.level) == Cell::Stops {
            Selling::Over(Reason::CalledOff)
        } else {
            Selling::Waiting(first)
        }
    }

    /// Whether the SKU or a sale above it is called off.
    pub fn is_called_off(&self, sku: SkuId) -> bool {
        self.upwards(sku).any(Sku::is_called_off)
    }

    /// The same for the goods of an order, which may be retired. Those still belong to their sale.
    pub fn is_under_call_off(&self, goods: SkuId) -> bool {
        std::iter::successors(self.skus.kept(goods), |sku| self.skus.kept(sku.sale()?)).any(Sku::is_called_off)
    }

    /// Whether the closing time of the goods or of a sale above them has passed by `at`.
    pub(super) fn has_closed_by(&self, goods: SkuId, at: Stamp) -> bool {
        self.upwards(goods).any(|sku| sku.has(Reason::Ended, at))
    }

    /// When the oldest running pause of the SKU or of a sale above it began. None below the level whose rules ask for it.
    pub(super) fn paused_since(&self, sku: SkuId) -> Option<Stamp> {
        self.upwards(sku).filter_map(Sku::paused_at).map(|began| began.stamp).min().filter(|_| self.level >= Level::PAUSES_STOP_CLOSING)
    }

    #[inline]
    fn stops(&self, reason: Reason, caller: Caller, sku: &Sku, clock: Stamp, is_met: &impl Fn(Exception) -> bool) -> bool {
        match cell(reason, caller, self.level) {
            Cell::During { after_presales: true, .. } if presales::any_to_end(sku, clock) => false,
            cell => self.is_stop(cell, sku, is_met),
        }
    }

    #[inline]
    fn is_stop(&self, cell: Cell, sku: &Sku, is_met: &impl Fn(Exception) -> bool) -> bool {
        match cell {
            Cell::Stops => true,
            Cell::Passes | Cell::ByRank => false,
            Cell::Unless(exceptions) => !exceptions.iter().copied().any(is_met),
            Cell::During { until_closed, .. } => !until_closed || sku.closed_since(self.clock).is_none(),
        }
    }
}

impl Sku {
    /// For a caller who plans ahead, as a waiting line does.
    pub(super) fn hours_for(&self, caller: Caller, level: Level) -> OpeningHours {
        let stops = |reason| cell(reason, caller, level) == Cell::Stops;
        let is_stopped = Reason::LASTING.into_iter().any(|reason| stops(reason) && self.has(reason, Stamp(0)));
        OpeningHours {
            opens_at: self.settings.opens_at.filter(|_| stops(Reason::NotOpen)),
            closes_at: is_stopped.then_some(Stamp(0)).or(self.settings.closes_at.filter(|_| stops(Reason::Ended))),
        }
    }

    /// Whether the SKU itself has this reason at `clock`. Those of its line are for the line to say.
    #[inline]
    fn has(&self, reason: Reason, clock: Stamp) -> bool {
        let is_early = || self.settings.opens_at.is_some_and(|opens_at| clock < opens_at);
        planted!(PresaleIgnoresStop if reason == Reason::Closed && is_early() => return false);
        match reason {
            Reason::Ended => self.settings.closes_at.is_some_and(|closes_at| closes_at <= clock),
            Reason::CalledOff => self.is_called_off(),
            Reason::Paused => self.paused_at().is_some(),
            Reason::Shortfall => self.is_short,
            Reason::Closed => self.stopped.is_some(),
            Reason::NotOpen => is_early(),
            Reason::Draw | Reason::HeldBack | Reason::Queue | Reason::Turn | Reason::LeftWaiting => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{EntryAt, Halt, LogIndex, SaleState};

    #[test]
    fn the_view_of_the_desk_agrees_with_the_column_of_a_new_order() {
        let state = crate::fuzz::sold();
        let mut sku = state.skus.get(SkuId(0)).unwrap().clone();
        let began = EntryAt { index: LogIndex(1), stamp: Stamp(1) };
        Arc::make_mut(&mut sku.settings).opens_at = Some(Stamp(100));
        Arc::make_mut(&mut sku.settings).closes_at = Some(Stamp(200));
        for halt in [None, Some(Halt::Paused(began)), Some(Halt::CalledOff(began))] {
            for (stopped, is_short) in [(None, false), (Some(Stamp(1)), false), (Some(Stamp(1)), true)] {
                (sku.stopped, sku.halt, sku.is_short) = (stopped, halt, is_short);
                for clock in [99, 100, 199, 200].map(Stamp) {
                    let sells = state.stop(&sku, Caller::Order, clock, |_| false).is_none();
                    assert_eq!(sells, sku.view(None).sale_state(clock) == SaleState::Open, "{sku:?} at {clock:?}");
                }
            }
        }
    }
}
