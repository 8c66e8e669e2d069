//! The commands of a [catch-up](crate::catch_up), and what it must know about the holds that the backup has.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::catch_up::{CatchUpCommand, Operated};
use crate::order::units_of;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::Phase;
use crate::state::{Inventory, Restores, Sku};
use crate::{
    AuditResult, CommandOutcome, EntryAt, OperatorCommand, Order, OrderLine, OrderOption, OrderRef, SeatPreference, Seated, SkuRefusal,
    Stamp, UpkeepDone, UpkeepRefusal, Who, seal,
};

impl Inventory {
    /// What the cluster remembers of the restores that it descends from.
    pub fn restores(&self) -> &Arc<Restores> {
        &self.restores
    }

    /// Whether no order is forgotten for now, because the steps that a catch-up has yet to repeat may give it a late payment.
    pub(in crate::state) fn keeps_orders_for_steps(&self) -> bool {
        self.restores.has_pending() && !self.fill_of_orders().is_full()
    }

    /// The id by which shops and buyers know the order.
    pub fn order_id(&self, order: OrderRef) -> String {
        seal(self.secret(), self.epoch, self.restores.public(order))
    }

    /// The holds that must expire so that a paid order gets these `lines` and named seats: those that have the seats, and then the oldest
    /// that have the missing units. The backup has them, but the lost time had ended them. Empty if even that would not be enough.
    pub fn holds_in_the_way(&self, lines: &[OrderLine], named: &[SeatPreference], except: Option<OrderRef>) -> Vec<OrderRef> {
        let holds = || self.ledger.held().records_from(Packed(0)).filter(|(at, _)| Some(at.order()) != except);
        let is_wanted = |seated: &Seated| {
            named.iter().any(|wanted| {
                let overlaps = wanted.journey.is_none_or(|journey| journey.from < seated.journey.to && seated.journey.from < journey.to);
                overlaps && self.path(wanted.sku).contains(&seated.map) && wanted.seats.iter().any(|seat| seated.seats.contains(seat))
            })
        };
        let has_seats = |at: Packed| self.ledger.held_seats().get(at).is_some_and(|seats| seats.iter().any(is_wanted));
        let mut chosen: BTreeSet<Packed> = holds().map(|(at, _)| *at).filter(|at| has_seats(*at)).collect();
        for line in self.with_implied(lines).iter() {
            let units = |at: Packed, order: &Order| match self.ledger.pending().get(at) {
                Some(pending) => u64::from(units_of(&pending.units, line.sku)),
                None => units_of(&self.with_implied(&order.lines), line.sku).into(),
            };
            let freed: u64 = chosen.iter().filter_map(|at| Some(units(*at, &self.ledger.held().get(*at)?.order))).sum();
            let mut missing = u64::from(line.units).saturating_sub(freed + self.skus.get(line.sku).map_or(0, Sku::available));
            for (at, hold) in holds() {
                if missing == 0 {
                    break;
                }
                let units = units(*at, &hold.order);
                if units > 0 && chosen.insert(*at) {
                    missing = missing.saturating_sub(units);
                }
            }
            if missing > 0 {
                return Vec::new();
            }
        }
        chosen.into_iter().map(Packed::order).collect()
    }

    pub(super) fn catch_up(&mut self, cx: &mut EntryContext, command: &CatchUpCommand) -> CommandOutcome {
        let Some(since) = self.restores.catching_up_since() else { return CommandOutcome::Upkeep(Err(UpkeepRefusal::NotCatchingUp)) };
        let changed = match *command {
            CatchUpCommand::Repeat { event, ref change } if !self.restores.has(event) => return self.repeat(cx, event, change, since),
            CatchUpCommand::Repeat { .. } => false,
            CatchUpCommand::Expire { order, event } => {
                let hold = Packed::try_new(order).filter(|at| self.ledger.held().get(*at).is_some());
                if let Some(at) = hold {
                    self.end_hold(cx, at, Phase::Expired);
                    cx.annotate(order, &OrderOption::Repeats(event).into());
                }
                hold.is_some()
            }
            CatchUpCommand::Extend { order, event, left } => {
                let changed = Packed::try_new(order).is_some_and(|at| self.hold_until(cx, at, since + left));
                if changed {
                    cx.annotate(order, &OrderOption::Repeats(Some(event)).into());
                }
                changed
            }
            CatchUpCommand::NotePayments { .. } => true,
            CatchUpCommand::Finish { digest } => Arc::make_mut(&mut self.restores).note_repeated(digest),
            CatchUpCommand::End { discard_later: false } if self.restores.has_pending() => {
                return CommandOutcome::Upkeep(Err(UpkeepRefusal::LaterEntriesPending));
            }
            CatchUpCommand::End { .. } => {
                Arc::make_mut(&mut self.restores).end(EntryAt { index: cx.index, stamp: cx.clock });
                true
            }
        };
        CommandOutcome::Upkeep(Ok(UpkeepDone { changed, ..UpkeepDone::default() }))
    }

    /// What the operator had read is outdated if a change was left out, and nodes have other slices now. Neither stops the command. It runs at
    /// its own time, because its draw or its opening may be past by now, but never before the backup's time, `since`.
    fn repeat(&mut self, cx: &mut EntryContext, event: OrderRef, change: &Operated, since: Stamp) -> CommandOutcome {
        let Some(mut command) = change.command(self.level).filter(|_| Packed::try_new(event).is_some() && !self.restores.is_full()) else {
            return CommandOutcome::Upkeep(Err(UpkeepRefusal::OutOfBounds));
        };
        match &mut command {
            OperatorCommand::CreateSku { .. } | OperatorCommand::CreateSkuWith { .. }
                if self.skus.numbers().checked_add(1) != Some(change.skus) =>
            {
                return CommandOutcome::Sku(Err(SkuRefusal::OutOfBounds));
            }
            OperatorCommand::PatchSku { patch, .. } | OperatorCommand::PatchSkuWith { patch, .. } => {
                patch.if_version = self.skus.get(patch.sku).map_or(patch.if_version, |sku| sku.version);
            }
            OperatorCommand::RemoveSku { if_version, .. }
            | OperatorCommand::RetireSku { if_version, .. }
            | OperatorCommand::Postpone { if_version, .. } => *if_version = None,
            OperatorCommand::SetStock(set) => set.if_stock = None,
            OperatorCommand::AdjustStock(adjust) if adjust.delta < 0 => self.pool_slices(cx, adjust.sku),
            _ => {}
        }
        let (now, then) = (self.clock, change.at.max(since).min(self.clock));
        (self.clock, cx.clock, cx.is_repeated) = (then, then, true);
        let outcome = self.by(cx, &Who::new("catch-up"), &command);
        (self.clock, cx.clock) = (now, now);
        planted!(CatchUpRepeatsTwice => return outcome);
        if AuditResult::of(&outcome, false).refusal().is_none() {
            Arc::make_mut(&mut self.restores).note_back(event, None);
        }
        outcome
    }
}
