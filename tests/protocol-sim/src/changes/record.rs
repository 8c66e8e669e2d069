//! Derives from the requests of an entry and their outcomes which orders must end, and which units and seats must leave or enter the
//! stock. History must have exactly that. So a buyer has the old order or the new one, and a refusal or a repetition changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use holdfast_inventory::{
    Applied, BY_THE_LINE, Command, CommandOutcome, EventKind, Inventory, LogIndex, MAX_CHANGES, Millis, OperatorCommand, OrderLine,
    OrderRef, Outcome, PlanId, Request, Seat, Seated, SetStock, SkuId, Stamp, Status,
};

use super::credit::units_of;
use crate::history::{Attempt, History, Wish};
use crate::ledger::Ledger;
use crate::payments::judged;
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

/// What the ledger keeps of changes.
#[derive(Debug, Default)]
pub(crate) struct Changes {
    /// The order that has replaced each one.
    pub(super) successors: BTreeMap<OrderRef, OrderRef>,
    /// The last command under each key that has set a stock.
    pub(super) set: BTreeMap<Box<str>, (SetStock, Stamp)>,
    pub(super) plans: BTreeSet<PlanId>,
    /// The plan of all maps.
    pub(super) used_plan: Option<PlanId>,
}

impl Changes {
    pub(crate) fn new(head: &Inventory) -> Self {
        let used_plan = head.plans().next().map(|plan| plan.id());
        Self { plans: used_plan.into_iter().collect(), used_plan, ..Self::default() }
    }

    /// The last order of a chain after an entry.
    pub(crate) fn newest(&self, order: OrderRef, index: LogIndex) -> OrderRef {
        self.successors.get(&order).filter(|next| next.index <= index).map_or(order, |next| self.newest(*next, index))
    }
}

/// What the requests of an entry do, or what its events say.
#[derive(Debug, Default)]
struct Effects {
    /// The orders that are released or cancelled.
    ended: Vec<OrderRef>,
    /// Old and new order, as each of the two tells it.
    links: [Vec<(OrderRef, OrderRef)>; 2],
    /// The units that enter a stock, and those that leave it.
    stock: BTreeMap<(SkuId, bool), u64>,
    /// The seats that are blocked or unblocked.
    seats: Vec<(SkuId, Seat, bool)>,
}

impl Effects {
    fn told(applied: &Applied) -> Self {
        let mut told = Self::default();
        for event in &applied.events {
            match &event.kind {
                EventKind::Changed { order, status: Status::Released | Status::Cancelled, .. } => told.ended.push(*order),
                EventKind::Annotated { order, options } => {
                    told.links[0].extend(options.replaced_by().map(|new| (*order, new)));
                    told.links[1].extend(options.replaces().map(|old| (old, *order)));
                }
                EventKind::Adjusted { sku, delta, .. } => *told.stock.entry((*sku, *delta < 0)).or_default() += delta.unsigned_abs(),
                EventKind::Blocked { sku, seats, blocked } => told.seats.extend(seats.iter().map(|seat| (*sku, *seat, *blocked))),
                _ => {}
            }
        }
        told.seats.sort_unstable();
        told
    }

    fn block(&mut self, seated: &Seated, blocked: bool) {
        *self.stock.entry((seated.map, blocked)).or_default() += seated.seats.len() as u64;
        self.seats.extend(seated.seats.iter().map(|seat| (seated.map, *seat, blocked)));
    }
}

impl Ledger {
    /// Takes an entry whose events the ledger has.
    pub(crate) fn note_changes(
        &mut self,
        command: Option<&Command<'_>>,
        applied: &Applied,
        (head, history): (&Inventory, &History),
        tally: &mut Tally,
    ) -> Checked {
        match (command, &applied.outcome) {
            (Some(Command::Operate(command)), outcome) => match (&**command, outcome) {
                (OperatorCommand::SetStock(set), CommandOutcome::Sku(result)) => self.note_set_stock(set, *result, applied, head, tally),
                (command, CommandOutcome::Upkeep(result)) => self.note_plans(command, *result, head, tally),
                _ => Ok(()),
            },
            (_, CommandOutcome::Batch(_)) => self.note_batch(command, applied, (head, history), tally),
            _ => Ok(()),
        }
    }

    fn note_batch(
        &mut self,
        command: Option<&Command<'_>>,
        applied: &Applied,
        (head, history): (&Inventory, &History),
        tally: &mut Tally,
    ) -> Checked {
        let (index, mut due) = (applied.index, Effects::default());
        let changes = judged(command, applied).filter(|(request, _)| request.options().is_change()).count();
        hold!(Bounded, changes <= MAX_CHANGES, "entry {index} has {changes} changes");
        if changes == MAX_CHANGES {
            tally.saw(Seen::FullOfChanges);
        }
        for (request, outcome) in judged(command, applied) {
            let Some(attempt) = history.attempt_of(request).map(|attempt| &history.attempts[attempt]) else { continue };
            match *outcome {
                Outcome::Accepted { order, .. } if attempt.is_change() => self.note_new(order, attempt, head, &mut due, tally)?,
                Outcome::Transitioned(step) if step.changed => {
                    due.ended.extend((!step.status.is_live()).then_some(step.order));
                    self.write_off(attempt, &returned_by(attempt), head, &mut due, tally)?;
                }
                Outcome::Transitioned(step) if matches!(request.bare(), Request::Cancel(_)) => {
                    // Of a forgotten order the node has read the link itself, together with the status.
                    let has_read = matches!(attempt.options.forgotten(), Some((_, Status::Cancelled))) && head.order(step.order).is_none();
                    let successor = self.changes.successors.get(&step.order);
                    hold!(
                        OneSuccessor,
                        successor.is_none() || has_read,
                        "{} is told cancelled, and {successor:?} has its goods",
                        step.order
                    );
                }
                _ => {}
            }
            if let Some(old) = request.options().replaces().filter(|old| head.erased().contains(*old)) {
                let has_name = request.options().former().is_some_and(|former| !former.buyer.is_empty());
                let is_cleaned = head.last_erasure().is_some_and(|last| last.index == index);
                hold!(ErasedIsGone, !has_name || is_cleaned, "entry {index} has the buyer of the erased {old}, and no node will clean it");
            }
        }
        let told = Effects::told(applied);
        due.seats.sort_unstable();
        hold!(OldOrNew, (&told.ended, &told.links) == (&due.ended, &due.links), "entry {index} must have {due:?}, and has {told:?}");
        hold!(ExactStock, (&told.stock, &told.seats) == (&due.stock, &due.seats), "entry {index} must have {due:?}, and has {told:?}");
        judged(command, applied).filter_map(|(request, _)| request.options().replaces()).try_for_each(|old| self.compare_old(old, head))
    }

    /// After any attempt to replace an order, the state has it as history does.
    fn compare_old(&self, old: OrderRef, head: &Inventory) -> Checked {
        let Some(now) = head.order(old).map(|now| now.status.status) else { return Ok(()) };
        let (status, successor) = (self.orders[&old].status(), self.changes.successors.get(&old));
        // A hold reads as expired from its deadline on, also before the sweep.
        let status = if matches!(status, Status::Held { until, .. } if until <= head.clock()) { Status::Expired } else { status };
        hold!(OldOrNew, now == status, "{old} is {now:?}, and history tells {status:?}");
        hold!(OneSuccessor, head.is_replaced(old) == successor.is_some(), "the state is wrong about the successor of {old}: {successor:?}");
        Ok(())
    }

    /// Takes an accepted replacement or order for house seats.
    fn note_new(&mut self, new: OrderRef, attempt: &Attempt, head: &Inventory, due: &mut Effects, tally: &mut Tally) -> Checked {
        let seats = self.maps.seats_at(new, new.index).to_vec();
        if attempt.wish.terms().is_some_and(|terms| terms.options.is_house()) {
            let is_named = |seated: &Seated| attempt.wish.seats().iter().any(|wish| wish.sku == seated.sku && wish.seats == seated.seats);
            let is_allowed = !seats.is_empty() && seats.iter().all(|seated| is_named(seated) && !self.maps.is_train(seated.map));
            hold!(OwnSeats, is_allowed, "{:?} gets {seats:?} as house seats", attempt.wish);
        }
        for seated in &self.credit(attempt, new.index).house {
            due.block(seated, false);
            tally.saw(Seen::HouseSold);
        }
        let Some(old) = attempt.wish.order() else { return Ok(()) };
        let earlier = self.changes.successors.insert(old, new);
        hold!(OneSuccessor, earlier.is_none(), "{old} is replaced by {earlier:?} and by {new}");
        due.ended.push(old);
        due.links.iter_mut().for_each(|links| links.push((old, new)));
        self.could_replace((old, new), attempt, head, tally)?;

        let kept = |own: &Seated, seat: &Seat| {
            seats.iter().any(|seated| (seated.map, seated.journey) == (own.map, own.journey) && seated.seats.contains(seat))
        };
        let mut given_up = Vec::new();
        for line in self.orders[&old].lines_now() {
            let own = attempt.options.seats().iter().find(|own| own.sku == line.sku);
            let own = own.map(|own| Seated { seats: own.seats.iter().copied().filter(|seat| !kept(own, seat)).collect(), ..*own });
            let fewer = u64::from(line.units).saturating_sub(units_of(&self.orders[&new].lines, line.sku));
            let units = own.as_ref().map_or(fewer, |own| own.seats.len() as u64);
            given_up.extend((units > 0).then_some((line.sku, units, own)));
        }
        hold!(ExactStock, !attempt.writes_off() || !given_up.is_empty(), "{new} is to keep off sale what {old} gives up, which is nothing");
        self.write_off(attempt, &given_up, head, due, tally)
    }

    /// The old order was live and as its node had read it. The new one is paid like it, or held no longer.
    fn could_replace(&mut self, (old, new): (OrderRef, OrderRef), attempt: &Attempt, head: &Inventory, tally: &mut Tally) -> Checked {
        let (was, now) = (&self.orders[&old], &self.orders[&new]);
        let is_as_read =
            attempt.content == Some(was.content_at(new.index)) && attempt.options.seats() == self.maps.seats_at(old, new.index);
        hold!(OldOrNew, is_as_read && was.erased_at.is_none(), "{new} replaces {was:?}, which was read as {:?}", attempt.content);
        match (&was.statuses[..], now.statuses[0].1) {
            ([.., (_, Status::Held { until, extended }), (_, Status::Released)], status) if was.node != BY_THE_LINE => {
                let shop = self.offers.at(new.index);
                let added = now.lines.iter().filter(|line| units_of(was.lines_now(), line.sku) == 0);
                let shortest = added.filter_map(|line| Some(shop.get(line.sku)?.settings.hold_ttl)).filter(|ttl| *ttl > Millis(0)).min();
                let ttl = attempt.wish.terms().and_then(|terms| terms.options.hold_ttl()).or(shortest);
                // A time that is asked for may end later than the old hold, but not later than the first order could have.
                let longest = now.lines.iter().filter_map(|line| Some(shop.get(line.sku)?.settings.longest_hold())).min();
                let latest = attempt.options.cart_began().zip(longest).map_or(*until, |(began, longest)| (began + longest).max(*until));
                let due = Status::Held { until: ttl.map_or(*until, |ttl| (now.created + ttl).min(latest)), extended: *extended };
                if attempt.options.cart_began().is_some() {
                    hold!(NoRenewal, ttl.is_some_and(|ttl| now.created + ttl <= latest), "{new} asks for {ttl:?}, past {latest}");
                    tally.saw(Seen::HoldGranted);
                }
                hold!(NoRenewal, status == due, "{new} must be {due:?}, and is {status:?} after {was:?}");
                tally.saw(Seen::HoldReplaced);
            }
            ([.., (_, offer @ Status::Held { .. }), (_, Status::Released)], status) => {
                hold!(NoRenewal, status == *offer && was.buyer == now.buyer, "the offer {was:?} becomes {now:?}");
            }
            ([.., (at, Status::Confirmed), (_, Status::Cancelled)], Status::Confirmed) => {
                let is_old = self.stamp(*at).is_none_or(|since| since + head.params().cancel_window <= now.created);
                hold!(LogTime, !is_old || attempt.options.forgotten().is_some(), "{old} is replaced after its window, at {}", now.created);
                tally.saw(if head.order(old).is_some() { Seen::PaidReplaced } else { Seen::OldReplaced });
            }
            _ => hold!(OldOrNew, false, "{now:?} replaces {was:?}"),
        }
        if was.buyer != now.buyer {
            tally.saw(Seen::Transferred);
        }
        if was.status() == Status::Cancelled {
            self.years.note_replaced(new.index, old);
        }
        Ok(())
    }

    /// Notes what stays off sale, if the attempt asks for that. Retired SKUs are skipped.
    fn write_off(&self, attempt: &Attempt, back: &[Back], head: &Inventory, due: &mut Effects, tally: &mut Tally) -> Checked {
        let index = head.last_index();
        for (sku, units, seats) in back.iter().filter(|_| attempt.writes_off()) {
            hold!(ExactStock, !self.has_no_write_off(*sku, attempt, index), "{:?} writes off units of {sku}", attempt.wish);
            match seats {
                _ if self.offers.at(index).get(seats.as_ref().map_or(*sku, |seated| seated.map)).is_none() => {}
                Some(seated) => {
                    due.block(seated, true);
                    tally.saw(Seen::SeatsWrittenOff);
                }
                None => {
                    *due.stock.entry((*sku, true)).or_default() += units;
                    tally.saw(Seen::UnitsWrittenOff);
                }
            }
        }
        Ok(())
    }

    /// Whether a line of the order that an attempt carries is for a train, or for seatless goods without a limit.
    pub(super) fn has_no_write_off(&self, sku: SkuId, attempt: &Attempt, index: LogIndex) -> bool {
        let shop = self.offers.at(index);
        if let Some(seated) = attempt.options.seats().iter().find(|seated| seated.sku == sku) {
            return self.maps.is_train(seated.map) && shop.get(seated.map).is_some();
        }
        let is_unlimited = self.numbers_at(sku, index)[0].stock == self.years.params_at(index).max_stock;
        is_unlimited && shop.get(sku).is_some_and(|offer| offer.sale().is_some())
    }
}

/// Units of a line that go back, with their seats.
type Back = (SkuId, u64, Option<Seated>);

/// What a cancel returns. A part without named seats returns the last ones.
fn returned_by(attempt: &Attempt) -> Vec<Back> {
    let lines: &[OrderLine] = match (&attempt.wish, &attempt.content) {
        (Wish::Part { lines, .. }, _) => lines,
        (_, content) => content.as_ref().map_or(&[], |content| &content.lines),
    };
    let back = |line: &OrderLine| {
        let named = attempt.wish.seats().iter().find(|wish| wish.sku == line.sku && !wish.seats.is_empty());
        let seats = attempt.options.seats().iter().find(|own| own.sku == line.sku).map(|own| {
            let last = &own.seats[own.seats.len().saturating_sub(line.units as usize)..];
            Seated { seats: named.map_or(last, |wish| &wish.seats).into(), ..*own }
        });
        (line.sku, line.units.into(), seats)
    };
    lines.iter().map(back).collect()
}
