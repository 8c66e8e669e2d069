//! What a waiting line forbids: sales that would pass it, and settings of its SKU that conflict with its terms. The settings are checked
//! whenever they or the terms change.

use super::choices::Wanted;
use super::line::{Head, WaitingLine};
use super::phase::end_in;
use super::search::Search;
use crate::order::units_of;
use crate::planted::planted;
use crate::state::selling::{Caller, Reason, Selling};
use crate::state::{Inventory, Sku};
use crate::{Level, LineTerms, OrderLine, SaleRefusal, Settings, SkuId, SkuRefusal, Stamp};

impl Inventory {
    /// Whether the line keeps its units for an upcoming draw, or until it can be joined. That applies even if nobody has joined yet.
    pub(super) fn keeps_units(&self, line: &WaitingLine, clock: Stamp) -> bool {
        planted!(SellBeforeTheDraw => return false);
        let is_pending = line.turns.is_none() && self.level >= Level::DRAW_KEEPS_UNITS;
        !line.head.ended && (is_pending || line.phase.terms.joins_at > Some(clock))
    }

    /// The number of places that wait in the line of `presale`, or else in the SKU's own, if that line gives this reason not to sell free
    /// units at `clock`. With `taken`, only buyers who need those units count.
    pub(in crate::state) fn line_claims(
        &self,
        (sku, presale): (SkuId, Option<&str>),
        reason: Reason,
        clock: Stamp,
        taken: Option<&[OrderLine]>,
    ) -> Option<u32> {
        let line = self.lines.named(sku, presale)?;
        let anybody_waits = line.places.waiting() > 0;
        let claims = match reason {
            Reason::Draw => self.keeps_units(line, clock),
            Reason::HeldBack => anybody_waits && self.waits_for_pause(line),
            Reason::Queue => anybody_waits && !self.waits_only_for_goods_that_are_over(line, clock),
            // The line's stored time of work, `due`, would miss units that this entry has freed.
            Reason::Turn => anybody_waits && Search::new(self, line).work_at(self, line, clock).is_some(),
            Reason::LeftWaiting => anybody_waits,
            Reason::Ended | Reason::CalledOff | Reason::Paused | Reason::Shortfall | Reason::Closed | Reason::NotOpen => false,
        };
        (claims && taken.is_none_or(|taken| self.is_awaited(line, taken, reason == Reason::LeftWaiting))).then(|| line.places.waiting())
    }

    /// Whether a buyer in the line could miss the units `taken`, which include the implied lines. She could if she waits for
    /// the same goods or for a capacity above them, and too few are left for all who wait. Seats are never plenty, because each has its own
    /// place. Goods that will not sell again count only with `also_over`.
    pub(super) fn is_awaited(&self, line: &WaitingLine, taken: &[OrderLine], also_over: bool) -> bool {
        self.is_awaited_with(line, taken, also_over, |sku| units_of(taken, sku).into())
    }

    /// `to_take` gives those units of `taken` that a SKU still counts as free.
    pub(super) fn is_awaited_with(&self, line: &WaitingLine, taken: &[OrderLine], also_over: bool, to_take: impl Fn(SkuId) -> u64) -> bool {
        let mut wanted = self.wanted(line);
        wanted.retain(|(number, goods)| line.places.waiting_for(*number) > 0 && (also_over || !self.is_over_for(line, *goods)));
        // A capacity is of no use to a buyer whose own goods are sold out. Whatever brings those back frees their capacity too.
        let demand_on = |shared: SkuId, (number, goods): Wanted| {
            let below = self.upwards(goods).take_while(|sku| sku.id != shared).map(|sku| sku.pool);
            self.upwards(goods).any(|sku| sku.id == shared).then(|| below.fold(line.places.units_for(number), u64::min))
        };
        taken.iter().filter_map(|line| self.skus.get(line.sku)).any(|shared| {
            planted!(LateTakesSharedCapacity if shared.is_sale() => return false);
            let demand: u64 = wanted.iter().filter_map(|choice| demand_on(shared.id, *choice)).sum();
            let free = if shared.id == line.id.sku { shared.pool.min(self.ceiling(line).0) } else { shared.pool };
            demand > 0 && (shared.has_plan() || free.saturating_sub(to_take(shared.id)) < demand)
        })
    }

    /// Whether all places in a sale's waiting line wait only for goods that will not sell again, such as this morning's time slot.
    fn waits_only_for_goods_that_are_over(&self, line: &WaitingLine, clock: Stamp) -> bool {
        let passes_call_off = self.level >= Level::CALLED_OFF_BLOCKS_NOBODY;
        planted!(CalledOffBlocks => let passes_call_off = false);
        let blocks_nobody = |goods: SkuId| match self.selling(goods, Caller::Line, clock) {
            Selling::Over(Reason::CalledOff) => passes_call_off,
            Selling::Over(_) => true,
            Selling::Yes | Selling::Waiting(_) => !self.sells(line, goods),
        };
        let is_idle =
            |(number, choice): (u16, SkuId)| line.places.waiting_for(number) == 0 || self.goods_for(line, choice).all(blocks_nobody);
        self.level >= Level::ENDED_GOODS_BLOCK_NOBODY && !line.choices.is_empty() && line.numbered().all(is_idle)
    }

    /// Whether the SKU's own line forbids postponing the end of its presales. Buyers who have joined rely on how long presale orders
    /// may go ahead of them.
    pub(in crate::state) fn fixes_end_of_presales(&self, sku: SkuId) -> bool {
        let own = self.lines.named(sku, None).filter(|line| !line.head.ended);
        own.is_some_and(|line| self.level < Level::PRESALES_BESIDE_LINES || line.head.joined > 0)
    }

    /// Whether the SKU has any line that has not ended.
    pub(in crate::state) fn has_running_line(&self, sku: SkuId) -> bool {
        self.lines.of(sku).any(|line| !line.head.ended)
    }

    /// The places that wait in all lines of the SKU that are not past.
    pub fn waiting_in_all_phases(&self, sku: SkuId) -> u32 {
        self.live_lines(sku).map(|line| line.places.waiting()).sum()
    }

    /// Validates new settings of a SKU against the lines of the SKU itself or of its top sale.
    pub(in crate::state) fn validate_settings_by_line(&self, sku: &Sku, settings: &Settings) -> Result<(), SkuRefusal> {
        // Also after its end: nothing would list the line any more, and a new presale of that name would inherit its places.
        let is_removed = |name: &str| settings.options.presales().iter().all(|presale| *presale.name != *name);
        if self.lines.of(sku.id).any(|line| !line.head.ended && line.presale().is_some_and(is_removed)) {
            return Err(SaleRefusal::PresaleHasLine.into());
        }
        self.live_lines(self.top(sku.id)).try_for_each(|line| match line.presale() {
            _ if sku.sale().is_some() && sku.is_sale() => Ok(()),
            _ if sku.sale().is_some() => self.validate_offers(&line.head, &sku.settings, &line.head.terms, settings),
            presale => self.validate_together(sku, presale, &line.head.terms, settings),
        })
    }

    /// Checks that the `terms` of a SKU's line and that SKU's `settings` are compatible. Only changed values are refused, because an older
    /// level may have allowed the existing ones.
    pub(super) fn validate_together(
        &self,
        sku: &Sku,
        presale: Option<&str>,
        terms: &LineTerms,
        settings: &Settings,
    ) -> Result<(), SkuRefusal> {
        if self.level < Level::LINE_GUARDS_SETTINGS {
            return Ok(());
        }
        let head = self.lines.named(sku.id, presale).map(|line| &line.head).filter(|head| !head.ended && head.terms.order == terms.order);
        let closing = |settings: &Settings| settings.closes_at.into_iter().chain(presale.map(|name| end_in(settings, name))).min();
        let moves_a_time = head.is_none_or(|head| head.drawn.is_none() && closing(settings) != closing(&sku.settings));
        if let Some((draw_at, closes_at)) = terms.order.draw_at().zip(closing(settings))
            && moves_a_time
            && closes_at <= draw_at
        {
            return Err(SkuRefusal::DrawAfterClose { draw_at, closes_at });
        }
        let Some(head) = head else { return Ok(()) };
        self.goods_of(sku).try_for_each(|goods| {
            self.validate_offers(head, &goods.settings, terms, if goods.id == sku.id { settings } else { &goods.settings })
        })
    }

    /// Refuses a change that shortens the time for which winners' orders are held, once buyers have joined and the draw has closed. The old
    /// time follows from the SKU's settings `before` and the line's terms in `head`. The new time follows from the settings `after` and
    /// `terms`.
    fn validate_offers(&self, head: &Head, before: &Settings, terms: &LineTerms, after: &Settings) -> Result<(), SkuRefusal> {
        // An offer is the held order that a winner gets. With offers that expire after a millisecond, an operator could skip ahead to any
        // rank. For the same reason, a line that confirms its orders at once cannot switch to offers. The opposite switch is refused too,
        // because it could not be undone.
        let falls = match (head.terms.offer_time(before), terms.offer_time(after)) {
            (Some(before), Some(after)) => after < before,
            (before, after) => before != after,
        };
        // `frozen` is set once the draw has closed. Check it as well as the time, because a restore may set the clock back to before that.
        let has_closed = head.frozen.is_some() || head.freezes_at().is_some_and(|at| at <= self.clock);
        planted!(ShortenOffers => return Ok(()));
        if falls && head.joined > 0 && has_closed { Err(SkuRefusal::OfferShortened) } else { Ok(()) }
    }
}
