//! The model's cancels at any age, settings, retirements and erasures. The model keeps every order for ever, so unlike the real state it
//! never has to trust what a request says about a forgotten order.

use super::*;

#[derive(Default)]
pub(crate) struct Years {
    /// A real state with the same secret as the state under test. It is used only to compute which orders share a cancel slot.
    pub(crate) founded: Inventory,
    /// The index of the last entry before the cluster reached the level that allows cancels at any age.
    pub(super) before: LogIndex,
    cancels: Vec<(OrderRef, LogIndex)>,
    /// The `Forgotten` option of the current request: the index at which its node read the order, and the status that it read.
    pub(super) read: Option<(LogIndex, Status)>,
    pub(crate) erased: BTreeSet<OrderRef>,
    /// The orders that `OperatorCommand::Erase`, the erasure command of the older levels, has erased.
    dropped: BTreeSet<OrderRef>,
    /// Units that still count towards a buyer's limit, because the cancel of their erased order did not carry the buyer's name.
    pub(super) still_counted: BTreeMap<(Box<str>, SkuId), u64>,
    pub(crate) backup: Option<EntryAt>,
    pub(crate) more: MoreParams,
    /// The first entry whose history is kept. An operator has dropped the history before it.
    pub(crate) begin: LogIndex,
}

impl Model {
    /// Checks whether the cancel of a forgotten order may proceed, given what its node has read. If so, the order's true status and lines
    /// in the model then decide the outcome.
    pub(super) fn recall(&self, step: &Transition<'_>, (read_at, status): (LogIndex, Status)) -> Result<OrderRef, Refusal> {
        let Years { founded, before, cancels, .. } = &self.years;
        let shares_slot =
            |(order, index): &(OrderRef, LogIndex)| *index > read_at && founded.slot_of(*order) == founded.slot_of(step.order);
        if read_at < *before
            || step.order.index < self.years.begin
            || cancels.iter().any(shares_slot)
            || matches!(status, Status::Held { .. })
        {
            return Err(Refusal::OrderChanged);
        }
        // An order that was read as expired is refused, although a late confirm may have confirmed it since.
        if status == Status::Expired { Err(Refusal::OrderState { status }) } else { Ok(step.order) }
    }

    /// Records a cancel that had an effect, so that `recall` can detect stale reads of orders in the same cancel slot.
    pub(super) fn note_cancel(&mut self, index: LogIndex, step: &Transition<'_>) {
        self.years.cancels.push((step.order, index));
        if self.years.dropped.contains(&step.order) && step.content.as_ref().is_some_and(|content| content.buyer.is_empty()) {
            let Order { buyer, lines, .. } = self.orders[&step.order].order.clone();
            for (sku, line) in (0..).map(SkuId).take(self.skus.len()).flat_map(|sku| lines.iter().map(move |line| (sku, line))) {
                if self.lies_in(line.sku, sku) {
                    *self.years.still_counted.entry(((&*buyer).into(), sku)).or_default() += u64::from(line.units);
                }
            }
        }
    }

    pub(super) fn retire(&mut self, index: LogIndex, id: SkuId) -> Result<SkuDone, SkuRefusal> {
        if self.level < Level::L9_YEARS {
            return Err(SkuRefusal::OutOfBounds);
        }
        let is_closed = (0..).map(SkuId).take(self.skus.len()).any(|above| self.lies_in(id, above) && self.is_closed(above));
        let (held, skus) = (self.held(id), self.under(id).count().try_into().expect("few"));
        let sku = self.live(id)?;
        match (is_closed, held, skus) {
            (false, ..) => return Err(SkuRefusal::NotClosed),
            (_, 1.., _) => return Err(SkuRefusal::HasHolds { held }),
            (_, _, 1..) => return Err(SaleRefusal::NotEmpty { skus }.into()),
            _ => {}
        }
        (sku.removed, sku.retired) = (true, true);
        sku.slices.clear();
        Ok(SkuDone { sku: id, version: sku.version, replayed: false, index })
    }

    pub(super) fn is_closed(&self, id: SkuId) -> bool {
        let sku = &self.skus[id.0 as usize];
        sku.stopped || sku.settings.closes_at.is_some_and(|closes_at| closes_at <= self.clock)
    }

    pub(super) fn at_years(&mut self, command: impl FnOnce(&mut Self) -> Result<UpkeepDone, UpkeepRefusal>) -> CommandOutcome {
        CommandOutcome::Upkeep(if self.level < Level::L9_YEARS { Err(UpkeepRefusal::Level) } else { command(self) })
    }

    pub(super) fn set_params(&mut self, patch: &ParamsPatch) -> Result<UpkeepDone, UpkeepRefusal> {
        let mut new = self.params.clone();
        new.max_orders = patch.max_orders.unwrap_or(new.max_orders);
        new.max_orders_per_buyer = patch.max_orders_per_buyer.unwrap_or(new.max_orders_per_buyer);
        new.max_skus = patch.max_skus.unwrap_or(new.max_skus);
        new.cancel_window = patch.cancel_window.unwrap_or(new.cancel_window);
        new.default_hold_ttl = patch.default_hold_ttl.unwrap_or(new.default_hold_ttl);
        new.max_hold_ttl = patch.max_hold_ttl.unwrap_or(new.max_hold_ttl);
        if new.max_hold_ttl < self.params.max_hold_ttl {
            return Err(UpkeepRefusal::HoldLowered { now: self.params.max_hold_ttl });
        }
        if new.default_hold_ttl > new.max_hold_ttl || !(1..=new.max_orders).contains(&new.max_orders_per_buyer.into()) || new.max_skus == 0
        {
            return Err(UpkeepRefusal::Param(new.check().expect_err("a configuration could not have it either")));
        }
        Ok(UpkeepDone { changed: std::mem::replace(&mut self.params, new.clone()) != new, orders: 0, places: 0 })
    }

    pub(super) fn set_params_with(&mut self, patch: &ParamsPatch, more: &MoreParamsPatch) -> Result<UpkeepDone, UpkeepRefusal> {
        let (params, was) = (self.params.clone(), self.years.more);
        let done = self.set_params(patch)?;
        let new = MoreParams {
            max_plans_bytes: more.max_plans_bytes.unwrap_or(was.max_plans_bytes),
            max_maps_bytes: more.max_maps_bytes.unwrap_or(was.max_maps_bytes),
            max_erased_orders: more.max_erased_orders.unwrap_or(was.max_erased_orders),
        };
        if [new.max_plans_bytes, new.max_maps_bytes, new.max_erased_orders].contains(&0) {
            self.params = params;
            return Err(was.patched(more).expect_err("no capacity is zero"));
        }
        self.years.more = new;
        Ok(UpkeepDone { changed: done.changed || new != was, ..done })
    }

    pub(super) fn erase(&mut self, index: LogIndex, erasure: &Erasure, forgets: bool) -> Result<UpkeepDone, UpkeepRefusal> {
        assert!(erasure.orders.iter().all(|order| order.index < index));
        let kept = erasure.orders.iter().copied().filter(|order| order.index >= self.years.begin);
        let erasure = Erasure { orders: kept.collect(), places: Vec::new() };
        if let Some(&order) = erasure.orders.iter().find(|order| self.keys.values().any(|(keyed, _)| keyed == *order)) {
            return Err(UpkeepRefusal::BuyerActive { order });
        }
        let erased = self.years.erased.iter().chain(&erasure.orders).collect::<BTreeSet<_>>().len();
        if erased > self.years.erased.len() && erased as u64 > self.years.more.max_erased_orders {
            return Err(UpkeepRefusal::TooManyErased);
        }
        let mut orders = 0;
        for at in &erasure.orders {
            let is_new = self.years.erased.insert(*at);
            if is_new && forgets {
                let order = self.orders.get_mut(at).expect("known");
                (order.gone, order.gone_after) = (true, None);
                self.years.dropped.insert(*at);
            }
            orders += u32::from(is_new);
        }
        Ok(UpkeepDone { changed: true, orders, places: 0 })
    }

    pub(super) fn drop_history(&mut self, begin: LogIndex) -> Result<UpkeepDone, UpkeepRefusal> {
        if self.level < Level::L12_CHAINS {
            return Err(UpkeepRefusal::Level);
        }
        if self.orders.iter().any(|(at, order)| at.index < begin && !order.gone) {
            return Err(UpkeepRefusal::OrderRemembered);
        }
        let changed = begin > self.years.begin;
        self.years.begin = self.years.begin.max(begin);
        self.years.erased.retain(|order| order.index >= begin);
        Ok(UpkeepDone { changed, orders: 0, places: 0 })
    }

    pub(super) fn note_backup(&mut self, now: LogIndex, index: LogIndex) -> Result<UpkeepDone, UpkeepRefusal> {
        if index >= now {
            return Err(UpkeepRefusal::OutOfBounds);
        }
        let changed = self.years.backup.map(|last| last.index) < Some(index);
        if changed {
            self.years.backup = Some(EntryAt { index, stamp: self.clock });
        }
        Ok(UpkeepDone { changed, orders: 0, places: 0 })
    }
}
