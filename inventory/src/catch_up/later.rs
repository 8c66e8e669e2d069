//! Turns the entries after a restored point into [`Step`]s: one for each event that a reader of the feed knows by its own id, and one for
//! each change that an operator has made.

use serde::{Deserialize, Serialize};

use super::{Begun, CatchUpCommand, Change, Operated, Returned, Step};
use crate::history::{Ending, StockMove};
use crate::planted::planted;
use crate::{
    AdjustStock, Applied, AuditAction, AuditResult, BY_THE_LINE, Block, BuyerHash, Command, CommandOutcome, Entry, EntryAt, Erasure,
    EventKind, Halt, Inventory, Journey, LogIndex, Millis, OperatorCommand, Order, OrderLine, OrderOption, OrderOptions, OrderRef,
    RefundDue, RefundReason, Seated, Settled, SkuId, Status, Who,
};

/// What a backup has after the point that is restored.
#[derive(Default, Serialize, Deserialize)]
pub struct Later {
    /// What a catch-up repeats, in sequence.
    pub steps: Vec<Step>,
    /// The operators' changes among the steps.
    pub acts: Vec<LaterAct>,
    /// The restore repeats these itself.
    pub erasures: Vec<LaterErasure>,
    first: Option<LogIndex>,
}

/// An operator's change, as the audit log describes it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LaterAct {
    /// Its entry.
    pub at: EntryAt,
    /// Its author, if the entry has one.
    pub who: Option<Who>,
    /// What it did.
    pub action: AuditAction,
    /// False for a new SKU: the later ones would get other numbers than their orders name.
    pub may_be_left_out: bool,
    /// The entry of the call-off about which it decides.
    pub call_off: Option<LogIndex>,
}

/// The erasure of a buyer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LaterErasure {
    pub(crate) erasure: Erasure,
    /// The oldest form of the command lacks it.
    pub(crate) buyer: Option<BuyerHash>,
}

/// One entry, and the state that has just applied it.
#[derive(Clone, Copy)]
struct Source<'a> {
    applied: &'a Applied,
    state: &'a Inventory,
}

impl Later {
    /// Takes the next entry. `state` has just applied it. History has only the events of an entry, and no state but the restored one. Of an
    /// operator's changes it then yields only those of stock and seats.
    pub fn take(&mut self, entry: Option<&Entry<'_>>, applied: &Applied, state: &Inventory) {
        let source = Source { applied, state };
        self.first.get_or_insert(applied.index);
        let command = if let Some(Entry::Command(_, command)) = entry { operator_command(command) } else { None };
        // Holds expire before the command, and lines serve after it.
        let offers = applied.events.iter().position(|event| matches!(event.kind, EventKind::Accepted { .. }));
        let (before, all) = (offers.unwrap_or(applied.events.len()), applied.events.len());
        let is_own = |at: &usize| command.is_none() || !matches!(applied.events[*at].kind, EventKind::Adjusted { .. });
        (0..before).filter(is_own).for_each(|at| self.take_event(source, at));
        if let Some(command) = &command {
            self.take_command(source, command);
        }
        (before..all).for_each(|at| self.take_event(source, at));
    }

    /// Removes what `last`, the state after all entries, has erased. The orders of such a buyer come back under a name that says so.
    pub fn mask(&mut self, last: &Inventory) {
        let is_erased = |order: OrderRef| last.erased().contains(last.restores().current(order));
        let impersonal = |options: &mut OrderOptions| *options = options.only(|option| !option.is_personal());
        self.steps.retain_mut(|step| {
            match &mut step.change {
                Change::Begin(begun) if begun.buyer.is_empty() || is_erased(begun.order) => {
                    begun.buyer = format!("erased-{}-{}", begun.order.index.0, begun.order.position).into();
                    impersonal(&mut begun.options);
                }
                Change::Pay { order, options, .. } if is_erased(*order) => impersonal(options),
                Change::Return(returned) if is_erased(returned.order) => returned.settled = Some(Settled::All),
                Change::Record(refund) => return !is_erased(refund.order) && !refund.payments.iter().any(|paid| is_erased(paid.order)),
                _ => {}
            }
            true
        });
    }

    fn take_event(&mut self, source: Source<'_>, at: usize) {
        let (events, public) = (&source.applied.events, |order: &OrderRef| source.state.restores().public(*order));
        let mut options = events.get(at + 1).map_or_default(|next| next.kind.annotation());
        let ending = Ending::in_entry(events, at).map(|(_, ending)| ending);
        let returned = |order: &OrderRef, is_cancel, part| {
            Change::Return(Box::new(Returned {
                order: public(order),
                is_cancel,
                part,
                options: OrderOptions::NONE,
                settled: Some(Settled::All),
            }))
        };
        let change = match (&events[at].kind, ending) {
            (EventKind::Accepted { order, status }, _) => Change::Begin(Box::new(source.begun(at, order, *status, &options))),
            (EventKind::Changed { order, .. }, Some(Ending::Expired)) => Change::Expire(public(order)),
            (EventKind::Changed { order, .. }, Some(Ending::Released)) => returned(order, false, None),
            (EventKind::Changed { order, .. }, Some(Ending::Cancelled)) => returned(order, true, None),
            (EventKind::Changed { order, .. } | EventKind::Amended { order, .. }, Some(Ending::TakenBack)) => {
                Change::TakeBack(public(order))
            }
            (EventKind::Changed { order, status: Status::Held { until, .. }, .. }, _) => {
                Change::Extend { order: public(order), left: *until - source.applied.stamp }
            }
            (EventKind::Changed { order, status: Status::Confirmed, .. }, _) => paid(public(order), Status::Confirmed, &options),
            (EventKind::Amended { order, status, options: own }, _) => {
                options = own.clone();
                paid(public(order), *status, own)
            }
            (EventKind::Reduced { order, returned: lines, status, .. }, _) => {
                returned(order, *status == Status::Confirmed, Some((lines.clone(), options.seats_back().into())))
            }
            (EventKind::RefundDue(refund) | EventKind::RefundWithSums(refund), _) if !self.take_refund(source, refund) => {
                planted!(CatchUpDropsRefusals => return);
                Change::Record(refund.with_orders(|order| public(&order)).into())
            }
            (EventKind::Adjusted { .. }, _) => return self.take_stock(source, at),
            // The step of a replacement ends the old order too.
            _ => return,
        };
        let entry = source.applied.index;
        let event = options.repeats().flatten().unwrap_or(OrderRef { index: entry, position: events[at].position });
        let call_off = self.call_off_behind(source, &events[at].kind);
        self.steps.push(Step { event, entry, call_off, change });
    }

    /// The call-off that has caused an event. A cancel learns it from its record, if the cluster's level had records. Otherwise its event
    /// has no lines, but the entry has touched their SKUs.
    fn call_off_behind(&self, Source { applied, state }: Source<'_>, event: &EventKind) -> Option<LogIndex> {
        let of_lines = |lines: &[OrderLine]| lines.iter().find_map(|line| self.call_off_of(state, line.sku));
        match event {
            EventKind::Changed { status: Status::Released, content: Some(hold), .. } => of_lines(&hold.lines),
            EventKind::RefundDue(refund) | EventKind::RefundWithSums(refund)
                if refund.is_whole && refund.earlier.is_empty() && refund.reason == RefundReason::CallOff =>
            {
                of_lines(&refund.lines)
            }
            EventKind::Changed { status: Status::Cancelled, .. } | EventKind::Reduced { status: Status::Confirmed, .. }
                if state.refunds_begin().is_none() =>
            {
                applied.touched.iter().find_map(|sku| self.call_off_of(state, *sku))
            }
            _ => None,
        }
    }

    /// The entry that has called the SKU off. If that is restored, the entry that has decided about its orders.
    fn call_off_of(&self, state: &Inventory, sku: SkuId) -> Option<LogIndex> {
        let began = state.halt_of(sku).and_then(|(_, halt)| if let Halt::CalledOff(began) = halt { Some(began.index) } else { None });
        began.filter(|began| Some(*began) >= self.first).or_else(|| Some(state.decided(sku)?.index))
    }

    /// Notes a record with the cancel that has made it, whose repetition makes it again. Returns false for any other record.
    fn take_refund(&mut self, Source { applied, state }: Source<'_>, refund: &RefundDue) -> bool {
        let cause =
            refund.lines.iter().find_map(|line| self.call_off_of(state, line.sku)).filter(|_| refund.reason == RefundReason::CallOff);
        let Some(Step { change: Change::Return(returned), call_off, .. }) =
            self.steps.last_mut().filter(|step| step.entry == applied.index)
        else {
            return false;
        };
        let is_of_cancel = !refund.is_whole && refund.earlier.is_empty() && refund.reason != RefundReason::Exchange;
        if !is_of_cancel || !returned.is_cancel || returned.order != state.restores().public(refund.order) {
            return false;
        }
        *call_off = cause;
        returned.settled = refund.with_orders(|order| state.restores().public(order)).sums.and_then(|sums| sums.settled);
        true
    }

    /// A write-off belongs to the step before it. An operator's adjustment gets here only if its command is unknown.
    fn take_stock(&mut self, source: Source<'_>, at: usize) {
        let (events, entry) = (&source.applied.events, source.applied.index);
        let EventKind::Adjusted { sku, delta, reason, reference, .. } = events[at].kind.clone() else { return };
        let seats = match events.get(at + 1).map(|next| &next.kind) {
            Some(EventKind::Blocked { seats, blocked, .. }) => Some((seats.clone(), *blocked)),
            _ => None,
        };
        match StockMove::of(delta, &reason, reference.as_deref()) {
            StockMove::WriteOff => {
                let options = match self.steps.last_mut().filter(|step| step.entry == entry).map(|step| &mut step.change) {
                    Some(Change::Return(returned)) => &mut returned.options,
                    Some(Change::Begin(begun)) => &mut begun.options,
                    _ => return,
                };
                let off = seats.map(|(seats, _)| Seated { sku, map: sku, journey: Journey::HALL, seats: seats.into_iter().collect() });
                let off = off.map(|off| options.house_seats().iter().cloned().chain([off]).collect());
                options.set(off.map_or(OrderOption::WriteOff, OrderOption::HouseSeats));
            }
            StockMove::Adjustment | StockMove::AdjustmentLikeImport => {
                let key = format!("catch-up-{}", entry.0).into();
                let command = match seats {
                    Some((seats, blocked)) => OperatorCommand::Block(Block { sku, seats, blocked, reason, reference, key }),
                    None => OperatorCommand::AdjustStock(AdjustStock { sku, delta, reason, reference, key }),
                };
                self.take_command(source, &command);
            }
            StockMove::Import | StockMove::TakeBack | StockMove::HouseSale | StockMove::Removal => {}
        }
    }

    fn take_command(&mut self, Source { applied, state }: Source<'_>, command: &OperatorCommand) {
        let (entry, is_upkeep_done) = (applied.index, matches!(applied.outcome, CommandOutcome::Upkeep(Ok(_))));
        let (event, at, command) = match command {
            OperatorCommand::Erase(erasure) if is_upkeep_done => {
                return self.erasures.push(LaterErasure { erasure: erasure.clone(), buyer: None });
            }
            OperatorCommand::EraseBuyer(erasure) if is_upkeep_done => {
                return self.erasures.push(LaterErasure { erasure: erasure.erasure.clone(), buyer: Some(erasure.buyer) });
            }
            OperatorCommand::CatchUp(CatchUpCommand::Repeat { event, change }) => (*event, change.at, change.command(state.level())),
            command => (OrderRef { index: entry, position: u16::MAX }, applied.stamp, Some(command.clone())),
        };
        let act = applied.events.iter().find_map(|event| if let EventKind::Acted(act) = &event.kind { Some(act) } else { None });
        let result = act.map_or_else(|| AuditResult::of(&applied.outcome, false), |act| act.result);
        let Some(command) = command.filter(|_| result == AuditResult::Done) else { return };
        let Some(change) = Operated::new(&command, state.sku_numbers(), at) else { return };
        let call_off = if let OperatorCommand::DecideCallOff { sku, .. } = command { self.call_off_of(state, sku) } else { None };
        self.acts.push(LaterAct {
            at: EntryAt { index: entry, stamp: applied.stamp },
            who: act.map(|act| act.who.clone()),
            action: command.action(|sku| state.name_of(sku)),
            may_be_left_out: !matches!(command, OperatorCommand::CreateSku { .. } | OperatorCommand::CreateSkuWith { .. }),
            call_off,
        });
        self.steps.push(Step { event, entry, call_off, change: Change::Operate(change) });
    }
}

impl Source<'_> {
    /// The order that the event `at` accepts. `noted` is its annotation.
    fn begun(self, at: usize, order: &Order, status: Status, noted: &OrderOptions) -> Begun {
        use OrderOption::{Entered, Metadata, OfBoxOffice, Paid, PaidWith, Payment, Presale, Reference, Value};
        let mut options = noted.only(|option| {
            matches!(
                option,
                Reference(_) | Metadata(_) | Payment(_) | Entered(_) | Paid(_) | Value(_) | PaidWith(_) | OfBoxOffice | Presale(_)
            )
        });
        options.set_seat_preferences(noted.seats().iter().map(Seated::as_preference));
        if let Status::Held { until, .. } = status {
            options.set(OrderOption::HoldTtl((until - order.created).max(Millis(1))));
        }
        let mut before =
            self.applied.events[..at].iter().rev().map(|event| &event.kind).skip_while(|kind| matches!(kind, EventKind::Adjusted { .. }));
        let is_house = status == Status::Confirmed && matches!(before.next(), Some(EventKind::Blocked { blocked: false, .. }));
        options.extend(is_house.then_some(OrderOption::House));
        let replaces = noted.replaces().or(noted.pending());
        let is_served = order.node == BY_THE_LINE && replaces.is_none();
        planted!(CatchUpKeepsPlace => let is_served = false);
        options.extend(is_served.then_some(OrderOption::SettlesPlace));
        let public = |order| self.state.restores().public(order);
        Begun {
            order: public(order.at),
            buyer: (*order.buyer).into(),
            lines: order.lines.clone(),
            replaces: replaces.map(public),
            waits: noted.pending().is_some(),
            options,
        }
    }
}

fn paid(order: OrderRef, status: Status, noted: &OrderOptions) -> Change {
    let mut options = noted.only(|option| matches!(option, OrderOption::Payment(_) | OrderOption::Paid(_) | OrderOption::Honoured));
    options.set_seat_preferences(noted.seats().iter().filter(|_| noted.has(&OrderOption::Reseated)).map(Seated::as_preference));
    Change::Pay { order, options, is_of_chain: noted.replaces().is_some() || status == Status::Cancelled }
}

fn operator_command(command: &Command<'_>) -> Option<OperatorCommand> {
    match command {
        Command::By { command, .. } => Some((**command).clone()),
        command => command.to_operator_command().map(|(command, _)| command),
    }
}
