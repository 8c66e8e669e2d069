//! What a waiting line forbids: sales that would pass it, and settings of its SKU that conflict with its terms. The settings are checked
//! whenever they or the terms change.

use super::line::Head;
use crate::order::units_of;
use crate::planted::planted;
use crate::state::selling::{Caller, Reason, Selling};
use crate::state::{Inventory, Sku};
use crate::{Level, LineTerms, OrderLine, Settings, SkuId, SkuRefusal, Stamp};

impl Inventory {
    /// Whether the SKU's units are reserved for an upcoming draw. That applies even if nobody has joined yet.
    pub(in crate::state::features) fn is_kept_for_draw(&self, sku: SkuId) -> bool {
        let is_pending = self.lines.running(sku).is_some_and(|line| line.turns.is_none());
        planted!(SellBeforeTheDraw => return false);
        is_pending && self.level >= Level::DRAW_KEEPS_UNITS
    }

    /// Whether the line of `sku` gives this reason not to sell its free units at `clock`.
    pub(in crate::state) fn line_claims(&self, sku: &Sku, reason: Reason, clock: Stamp) -> bool {
        let anybody_waits = sku.waiting > Some(0);
        match reason {
            Reason::Draw => self.is_kept_for_draw(sku.id),
            Reason::HeldBack => anybody_waits && self.waits_for_pause(sku.id),
            Reason::Queue => anybody_waits && !self.waits_only_for_goods_that_are_over(sku.id, clock),
            // The line's stored time of work, `due`, would miss units that this entry has freed.
            Reason::Turn => anybody_waits && self.work_at(sku.id, clock).is_some(),
            Reason::LeftWaiting => anybody_waits,
            Reason::Ended | Reason::CalledOff | Reason::Paused | Reason::Shortfall | Reason::Closed | Reason::NotOpen => false,
        }
    }

    /// Whether a buyer in the line of `sku` could miss the units `taken`, which include the implied lines. She could if she waits for
    /// the same goods or for a capacity above them, and too few are left for all who wait. Seats are never plenty, because each has its own
    /// place. Goods that will not sell again count only with `also_over`.
    pub(in crate::state) fn is_awaited(&self, sku: SkuId, taken: &[OrderLine], also_over: bool) -> bool {
        self.is_awaited_with(sku, taken, also_over, |sku| sku.pool.saturating_sub(units_of(taken, sku.id).into()))
    }

    /// `left` gives the free units of a SKU without `taken`.
    pub(super) fn is_awaited_with(&self, sku: SkuId, taken: &[OrderLine], also_over: bool, left: impl Fn(&Sku) -> u64) -> bool {
        let Some(line) = self.lines.get(sku) else { return false };
        let waited_for = |(_, goods): &(u8, SkuId)| also_over || !self.selling(*goods, Caller::Line, self.clock).is_over();
        // A capacity is of no use to a buyer whose own goods are sold out. Whatever brings those back frees their capacity too.
        let demand_on = |shared: SkuId, (number, goods): (u8, SkuId)| {
            let below = self.upwards(goods).take_while(|sku| sku.id != shared).map(|sku| sku.pool);
            self.upwards(goods).any(|sku| sku.id == shared).then(|| below.fold(line.places.units_for(number), u64::min))
        };
        taken.iter().filter_map(|line| self.skus.get(line.sku)).any(|shared| {
            planted!(LateTakesSharedCapacity if shared.is_sale() => return false);
            let demand: u64 = line.numbered(sku).filter(waited_for).filter_map(|choice| demand_on(shared.id, choice)).sum();
            demand > 0 && (shared.has_plan() || left(shared) < demand)
        })
    }

    /// Whether all places in a sale's waiting line wait only for goods that will not sell again, such as this morning's time slot.
    fn waits_only_for_goods_that_are_over(&self, sale: SkuId, clock: Stamp) -> bool {
        let passes_call_off = self.level >= Level::CALLED_OFF_BLOCKS_NOBODY;
        planted!(CalledOffBlocks => let passes_call_off = false);
        let blocks_nobody = |goods| match self.selling(goods, Caller::Line, clock) {
            Selling::Over(Reason::CalledOff) => passes_call_off,
            Selling::Over(_) => true,
            Selling::Yes | Selling::Waiting(_) => false,
        };
        let line = self.lines.get(sale).filter(|line| self.level >= Level::ENDED_GOODS_BLOCK_NOBODY && !line.choices.is_empty());
        line.is_some_and(|line| line.numbered(sale).all(|(number, goods)| line.places.waiting_for(number) == 0 || blocks_nobody(goods)))
    }

    /// Whether the SKU's waiting line forbids postponing the end of its presales. Buyers who have joined rely on how long presale orders
    /// may go ahead of them.
    pub(in crate::state) fn fixes_end_of_presales(&self, sku: SkuId) -> bool {
        self.lines.running(sku).is_some_and(|line| self.level < Level::PRESALES_BESIDE_LINES || line.head.joined > 0)
    }

    pub(in crate::state) fn has_running_line(&self, sku: SkuId) -> bool {
        self.lines.running(sku).is_some()
    }

    /// Validates new settings of a SKU against the running waiting line of the SKU itself or of its top sale.
    pub(in crate::state) fn validate_settings_by_line(&self, sku: &Sku, settings: &Settings) -> Result<(), SkuRefusal> {
        match self.lines.running(self.top(sku.id)).map(|line| &line.head) {
            None => Ok(()),
            Some(head) if sku.sale().is_none() => self.validate_together(sku, &head.terms, settings),
            Some(_) if sku.is_sale() => Ok(()),
            Some(head) => self.validate_offers(head, &sku.settings, &head.terms, settings),
        }
    }

    /// Checks that a line's `terms` and its SKU's `settings` are compatible. Only changed values are refused, because an older level may
    /// have allowed the existing ones.
    pub(super) fn validate_together(&self, sku: &Sku, terms: &LineTerms, settings: &Settings) -> Result<(), SkuRefusal> {
        if self.level < Level::LINE_GUARDS_SETTINGS {
            return Ok(());
        }
        let head = self.lines.running(sku.id).map(|line| &line.head).filter(|head| head.terms.order == terms.order);
        let moves_a_time = head.is_none_or(|head| head.drawn.is_none() && settings.closes_at != sku.settings.closes_at);
        if let Some((draw_at, closes_at)) = terms.order.draw_at().zip(settings.closes_at)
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
