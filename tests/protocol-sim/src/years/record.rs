//! An independent record of the settings and of all cancels. Every entry is compared with it.

use holdfast_inventory::{
    Applied, Command, CommandOutcome, EventKind, Inventory, LogIndex, Millis, MoreParams, MoreParamsPatch, OperatorCommand, OrderRef,
    Outcome, Params, ParamsPatch, Request, Status, UpkeepDone, UpkeepRefusal,
};

use super::room;
use crate::ledger::Ledger;
use crate::node;
use crate::payments::judged;
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

/// See the top of the file.
#[derive(Debug)]
pub(crate) struct Years {
    /// From each entry on that changed them.
    params: Vec<(LogIndex, Params)>,
    /// The further ones, as they are now.
    pub(super) more: MoreParams,
    /// Every cancel that returned units.
    pub(super) cancels: Vec<(LogIndex, OrderRef)>,
}

impl Years {
    pub(crate) fn new(head: &Inventory) -> Self {
        Self { params: vec![(LogIndex(0), head.params().clone())], more: MoreParams::default(), cancels: Vec::new() }
    }

    /// The settings after an entry.
    pub(crate) fn params_at(&self, index: LogIndex) -> &Params {
        &self.params[self.params.partition_point(|(at, _)| *at <= index) - 1].1
    }

    /// The shortest `cancel_window` up to an entry. No confirmed order is forgotten sooner.
    pub(crate) fn shortest_window(&self, index: LogIndex) -> Millis {
        self.params.iter().filter(|(at, _)| *at <= index).map(|(_, params)| params.cancel_window).min().unwrap_or_default()
    }

    /// The replacement of a confirmed order is a cancel too.
    pub(crate) fn note_replaced(&mut self, index: LogIndex, order: OrderRef) {
        self.cancels.push((index, order));
    }

    fn note_params(
        &mut self,
        (patch, more): (&ParamsPatch, MoreParamsPatch),
        result: Result<UpkeepDone, UpkeepRefusal>,
        index: LogIndex,
        tally: &mut Tally,
    ) -> Checked {
        let was = self.params_at(index);
        let now = Params {
            max_orders: patch.max_orders.unwrap_or(was.max_orders),
            max_orders_per_buyer: patch.max_orders_per_buyer.unwrap_or(was.max_orders_per_buyer),
            max_skus: patch.max_skus.unwrap_or(was.max_skus),
            cancel_window: patch.cancel_window.unwrap_or(was.cancel_window),
            default_hold_ttl: patch.default_hold_ttl.unwrap_or(was.default_hold_ttl),
            max_hold_ttl: patch.max_hold_ttl.unwrap_or(was.max_hold_ttl),
            ..was.clone()
        };
        let more = MoreParams {
            max_plans_bytes: more.max_plans_bytes.unwrap_or(self.more.max_plans_bytes),
            max_maps_bytes: more.max_maps_bytes.unwrap_or(self.more.max_maps_bytes),
            max_erased_orders: more.max_erased_orders.unwrap_or(self.more.max_erased_orders),
        };
        let is_allowed = (1..=now.max_orders).contains(&now.max_orders_per_buyer.into())
            && now.max_skus > 0
            && ![more.max_plans_bytes, more.max_maps_bytes, more.max_erased_orders].contains(&0)
            && now.default_hold_ttl <= now.max_hold_ttl
            && now.max_hold_ttl >= was.max_hold_ttl;
        let expected = is_allowed.then_some(now != *was || more != self.more);
        hold!(SettingsHold, result.ok().map(|done| done.changed) == expected, "{patch:?} comes to {result:?}, after {was:?}");
        tally.saw(if is_allowed { Seen::SettingsChanged } else { Seen::SettingsRefused });
        if is_allowed {
            self.params.push((index, now));
            if std::mem::replace(&mut self.more, more) != more {
                tally.saw(Seen::RoomChanged);
            }
        }
        Ok(())
    }
}

impl Ledger {
    /// Takes an entry whose events the ledger has.
    pub(crate) fn note_years(&mut self, command: Option<&Command<'_>>, applied: &Applied, head: &Inventory, tally: &mut Tally) -> Checked {
        for (request, outcome) in judged(command, applied) {
            if let (Request::Cancel(_) | Request::CancelPart(_), Outcome::Transitioned(step)) = (request.bare(), outcome) {
                self.note_cancel(request, (step.order, step.changed), applied, head, tally)?;
            }
        }
        if let Some(Command::Operate(command)) = command {
            match (&**command, &applied.outcome) {
                (OperatorCommand::SetParams(patch), CommandOutcome::Upkeep(result)) => {
                    self.years.note_params((patch, MoreParamsPatch::default()), *result, applied.index, tally)?;
                    if self.remembered(head) > head.params().max_orders {
                        tally.saw(Seen::CapacityBelowUse);
                    }
                }
                (OperatorCommand::SetParamsWith { patch, more }, CommandOutcome::Upkeep(result)) => {
                    self.years.note_params((patch, *more), *result, applied.index, tally)?;
                    room::decides(head, self.years.more)?;
                    if head.fills().maps.used > self.years.more.max_maps_bytes {
                        tally.saw(Seen::RoomBelowUse);
                    }
                }
                (OperatorCommand::EraseBuyer(buyer), CommandOutcome::Upkeep(result)) => {
                    self.note_erasure(&buyer.erasure, *result, head, tally)?;
                }
                _ => {}
            }
            if matches!(applied.outcome, CommandOutcome::Upkeep(Ok(UpkeepDone { changed: true, .. }))) {
                node::copy(head)?;
            }
        }
        let params = self.years.params_at(applied.index);
        hold!(SettingsHold, head.params() == params, "the state has {:?}, not {params:?}", head.params());
        hold!(SettingsHold, head.more_params() == self.years.more, "the state has {:?}, not {:?}", head.more_params(), self.years.more);
        let is_retired = |sku| head.sku_or_removed(sku).is_some_and(|sku| sku.retired);
        let notice = applied.events.iter().find(|event| matches!(event.kind, EventKind::Restocked { sku, .. } if is_retired(sku)));
        hold!(RetiredStays, notice.is_none(), "{notice:?} is of a retired SKU");
        Ok(())
    }

    fn note_cancel(
        &mut self,
        request: &Request<'_>,
        (order, changed): (OrderRef, bool),
        applied: &Applied,
        head: &Inventory,
        tally: &mut Tally,
    ) -> Checked {
        let (sold, is_whole) = (&self.orders[&order], matches!(request.bare(), Request::Cancel(_)));
        hold!(OneLife, !is_whole || sold.status() == Status::Cancelled, "{order} is told cancelled, and history has {:?}", sold.status());
        if !changed {
            if head.order(order).is_none() {
                tally.saw(Seen::OldCancelRepeated);
            }
            return Ok(());
        }
        self.years.cancels.push((applied.index, order));
        hold!(ErasedIsGone, is_whole || sold.erased_at.is_none(), "a part of {order} is returned, which is erased");
        let confirmed = sold.statuses.iter().find(|(_, status)| *status == Status::Confirmed).and_then(|(at, _)| self.stamp(*at));
        let is_old = confirmed.is_none_or(|since| since + head.params().cancel_window <= applied.stamp);
        hold!(LogTime, !is_old || request.options().forgotten().is_some(), "{order} of {confirmed:?} is cancelled at {}", applied.stamp);
        if head.order(order).is_some() {
            if is_old {
                tally.saw(Seen::CancelledAfterWindow);
            }
            return Ok(());
        }
        let shop = self.offers.at(applied.index);
        let seen = [
            (is_whole, Seen::OldCancelled),
            (!is_whole, Seen::OldPartCancelled),
            (sold.lines.len() > 1, Seen::OldBasketCancelled),
            (sold.lines.iter().any(|line| shop.top(line.sku) != line.sku), Seen::OldCancelledInSale),
            (sold.node == holdfast_inventory::BY_THE_LINE, Seen::OldOfferCancelled),
            (sold.lines_now().iter().any(|line| shop.get(line.sku).is_none()), Seen::CancelledOfRetired),
            (sold.erased_at.is_some(), Seen::ErasedCancelled),
        ];
        for (_, seen) in seen.into_iter().filter(|(is_so, _)| *is_so) {
            tally.saw(seen);
        }
        Ok(())
    }
}
