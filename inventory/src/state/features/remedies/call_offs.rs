//! `DecideCallOff`, `NoteCallOffStuck`, and the steps by which the leader carries a decision out.
//!
//! The state lacks the content of paid orders, so it cannot cancel them itself. It keeps the decision for each of the goods, and their unit
//! counts say how much is left. The leader reads the orders from history and proposes ordinary cancels, so a new leader needs no cursor.
//! Each such step names its decision, and is refused once that has been replaced or the call-off has ended.
//!
//! Goods lose their decision with the call-off that made it. If another call-off still covers them, they are undecided again.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::sync::Arc;

use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::tables::records::Phase;
use crate::state::{Inventory, Sku};
use crate::{
    CallOffUnits, Decided, Decision, Level, LogIndex, MAX_STUCK_ORDERS, OrderLine, OrderOptions, Outcome, Refusal, Request, Ruling,
    SaleRefusal, SkuDone, SkuId, SkuRefusal, Stamp, Stuck, Transition, UpkeepDone, UpkeepRefusal,
};

#[derive(Clone, Default)]
pub(super) struct Decisions {
    /// By the id of the goods. Goods that had no units at the decision have none.
    pub(super) of_goods: Arc<BTreeMap<SkuId, Decided>>,
    /// When the last decision was made, or the last order was taken back.
    pub(super) active_at: Option<Stamp>,
    /// The SKUs that are called off themselves. It is derived from their halts, so snapshots do not store it.
    called_off: Arc<BTreeSet<SkuId>>,
}

impl Inventory {
    /// The SKUs that are called off themselves, ascending.
    pub fn called_off_skus(&self) -> impl Iterator<Item = &Sku> {
        self.remedies.decisions.called_off.iter().filter_map(|sku| self.skus.get(*sku))
    }

    /// The goods that a call-off of the SKU concerns, retired ones first.
    pub fn goods_with_retired(&self, sku: SkuId) -> impl Iterator<Item = &Sku> {
        let ids = [self.retired_under(sku), self.skus_under(sku), vec![sku]].concat();
        ids.into_iter().filter_map(|id| self.skus.kept(id)).filter(|sku| !sku.is_sale())
    }

    /// The latest decision on goods that are called off.
    pub fn decided(&self, goods: SkuId) -> Option<&Decided> {
        self.remedies.decisions.of_goods.get(&goods)
    }

    /// The decision on the goods, if a call-off strictly under `sale` has made it.
    pub fn decided_under(&self, sale: SkuId, goods: SkuId) -> Option<&Decided> {
        let above = |sku: &SkuId| self.skus.record(*sku)?.sale();
        self.decided(goods).filter(|decided| successors(above(&decided.by), above).any(|sku| sku == sale))
    }

    /// The ruling on the goods, while that of the decision at `index` is their latest.
    pub fn ruling_of(&self, goods: SkuId, index: LogIndex) -> Option<Ruling> {
        self.decided(goods).filter(|decided| decided.index == index).map(|decided| decided.ruling)
    }

    /// When a call-off last made progress. One leader works on all of them in turns.
    pub fn call_offs_active_at(&self) -> Option<Stamp> {
        self.remedies.decisions.active_at
    }

    /// What the leader has to do: for the entry of each decision, the goods that have units to take back, ascending.
    pub fn call_off_work(&self) -> BTreeMap<LogIndex, Vec<SkuId>> {
        let mut work: BTreeMap<LogIndex, Vec<SkuId>> = BTreeMap::new();
        for (goods, decided) in self.remedies.decisions.of_goods.iter() {
            if decided.stuck.is_none() && self.units_to_take(*goods, decided) > 0 {
                work.entry(decided.index).or_default().push(*goods);
            }
        }
        work
    }

    /// How far the call-offs of the SKU's goods are.
    pub fn call_off_units(&self, sku: SkuId) -> CallOffUnits {
        let mut units = CallOffUnits::default();
        for goods in self.goods_with_retired(sku) {
            let is_called_off = self.is_under_call_off(goods.id);
            match self.decided(goods.id) {
                Some(decided) => {
                    let left = decided.ruling.units_left(goods);
                    *(if decided.stuck.is_some() { &mut units.stuck } else { &mut units.running }) += left;
                    units.left += left;
                    units.total += decided.units.max(left);
                    units.spared += if decided.ruling.refunds() { 0 } else { goods.confirmed };
                }
                // Before decisions were stored, goods were spared by retiring them.
                None if goods.retired && (!is_called_off || self.level < Level::CALL_OFFS_FINISH) => units.spared += goods.confirmed,
                None => {
                    units.left += goods.held + goods.confirmed;
                    units.total += goods.held + goods.confirmed;
                    units.undecided += if is_called_off { goods.confirmed } else { 0 };
                }
            }
        }
        units
    }

    /// A repeated decision has no effect, unless the leader has given up on it.
    pub(in crate::state) fn decide_call_off(&mut self, cx: &EntryContext, id: SkuId, decision: &Decision) -> Result<SkuDone, SkuRefusal> {
        let sku = self.skus.get(id).ok_or(SkuRefusal::Unknown)?;
        if !sku.is_called_off() {
            return Err(SaleRefusal::NotCalledOff.into());
        }
        // Keeping the orders of a sale does not stop the refunds of an item that was called off by itself.
        let is_meant = |goods: &&Sku| *decision != Decision::Keep || self.decided_under(id, goods.id).is_none();
        let decide = |goods: &Sku| {
            let ruling = decision.ruling(goods.id);
            planted!(RefundSpared if ruling == Ruling::Spare => let ruling = Ruling::Refund);
            (goods.id, Decided { by: id, index: cx.index, ruling, units: ruling.units_left(goods), stuck: None })
        };
        let with_units = self.goods_with_retired(id).filter(|goods| goods.held + goods.confirmed > 0);
        let new: Vec<(SkuId, Decided)> = with_units.filter(is_meant).map(decide).collect();
        let is_known = |(goods, new): &(SkuId, Decided)| {
            self.decided(*goods).is_some_and(|old| old.by == id && old.ruling == new.ruling && old.stuck.is_none())
        };
        let done = SkuDone { sku: id, version: sku.version, replayed: new.iter().all(is_known), index: cx.index };
        // Validation is done: change the state.
        if !done.replayed {
            Arc::make_mut(&mut self.remedies.decisions.of_goods).extend(new);
            self.remedies.decisions.active_at = Some(cx.clock);
        }
        Ok(done)
    }

    pub(in crate::state) fn note_call_off_stuck(&mut self, index: LogIndex, stuck: &Stuck) -> Result<UpkeepDone, UpkeepRefusal> {
        if stuck.orders.len() > MAX_STUCK_ORDERS {
            return Err(UpkeepRefusal::OutOfBounds);
        }
        let goods = self.call_off_work().remove(&index).unwrap_or_default();
        for id in &goods {
            Arc::make_mut(&mut self.remedies.decisions.of_goods).entry(*id).and_modify(|decided| decided.stuck = Some(stuck.clone()));
        }
        Ok(UpkeepDone { changed: !goods.is_empty(), ..UpkeepDone::default() })
    }

    /// Applies a release or a cancel that carries out the decision at `index`. `request` is bare.
    pub(in crate::state) fn step_of_call_off(
        &mut self,
        cx: &mut EntryContext,
        request: &Request<'_>,
        index: LogIndex,
        options: &OrderOptions,
    ) -> Outcome {
        let ends_holds = |line: &OrderLine| self.ruling_of(line.sku, index).is_some_and(|ruling| ruling != Ruling::Keep);
        let refunds = |line: &OrderLine| self.ruling_of(line.sku, index).is_some_and(Ruling::refunds);
        let (step, is_due) = match request {
            Request::Release(step) => (step, lines_of(step).iter().any(ends_holds)),
            Request::Cancel(step) => (step, lines_of(step).iter().any(refunds)),
            Request::CancelPart(part) => (&part.step, part.lines.iter().all(refunds)),
            _ => unreachable!("no other request may have the option"),
        };
        planted!(CancelAfterCallOff => let is_due = true);
        self.note_texts_of_erased(cx, step);
        let outcome = match request {
            _ if !is_due => Outcome::Refused(Refusal::OrderChanged),
            Request::Release(_) => self.release(cx, step, options),
            Request::CancelPart(part) => self.return_part(cx, part, Phase::Confirmed, options),
            _ if !options.house_seats().is_empty() => self.cancel_and_write_off(cx, step, options),
            _ => self.cancel(cx, step, options),
        };
        if matches!(outcome, Outcome::Transitioned(step) if step.changed) {
            self.remedies.decisions.active_at = Some(cx.clock);
        }
        outcome
    }

    /// Call it after the SKU's halt has changed.
    pub(in crate::state) fn note_halt(&mut self, id: SkuId) {
        let Some((is_called_off, is_retired)) = self.skus.record(id).map(|sku| (sku.is_called_off(), sku.retired)) else { return };
        let has_ended = !is_called_off && self.remedies.decisions.called_off.contains(&id);
        super::set(&mut self.remedies.decisions.called_off, id, is_called_off);
        planted!(DecisionOutlastsCallOff => return);
        if has_ended {
            let mut of_goods = std::mem::take(&mut self.remedies.decisions.of_goods);
            // Goods that were kept and then retired stay kept for the call-off of their sale.
            Arc::make_mut(&mut of_goods).retain(|goods, decided| (decided.by != id || is_retired) && self.is_under_call_off(*goods));
            self.remedies.decisions.of_goods = of_goods;
        }
    }

    /// Goods that move may sell again, and their new orders are not those of the decision.
    pub(super) fn forget_decision(&mut self, goods: SkuId) {
        planted!(DecisionMovesAlong => return);
        if self.decided(goods).is_some() {
            Arc::make_mut(&mut self.remedies.decisions.of_goods).remove(&goods);
        }
    }

    /// Called by the raise of the level. A call-off of a lower level is finished if only its retired goods have paid units.
    pub(in crate::state) fn begin_decisions(&mut self) {
        let is_finished = |sku: &SkuId| self.goods_with_retired(*sku).all(|goods| goods.retired || goods.confirmed == 0);
        let spare = |by: SkuId| {
            let decided = Decided { by, index: self.last_index, ruling: Ruling::Spare, units: 0, stuck: None };
            self.goods_with_retired(by).filter(|goods| goods.confirmed > 0).map(move |goods| (goods.id, decided.clone()))
        };
        let spared = self.called_off_skus().map(|sku| sku.id).filter(is_finished).flat_map(spare).collect();
        self.remedies.decisions.of_goods = Arc::new(spared);
    }

    fn units_to_take(&self, goods: SkuId, decided: &Decided) -> u64 {
        self.skus.kept(goods).map_or(0, |goods| decided.ruling.units_left(goods))
    }
}

fn lines_of<'a>(step: &'a Transition<'_>) -> &'a [OrderLine] {
    step.content.as_ref().map_or(&[], |content| &content.lines)
}
