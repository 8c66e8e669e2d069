//! An independent record of the maps and of the seats of all orders, built from events. After every entry it is compared with the state.

use std::collections::BTreeMap;

use holdfast_inventory::{
    Applied, Block, Command, CommandOutcome, EventKind, Inventory, Journey, LogIndex, MapRefusal, Mode, OperatorCommand, Order, OrderLine,
    OrderRef, Seat, SeatList, SeatPreference, Seated, SkuDone, SkuId, SkuRefusal, Status, seats_behind,
};

use super::grid::{Grid, Owner};
use crate::history::History;
use crate::ledger::{Ledger, Makers};
use crate::node;
use crate::offers::Shop;
use crate::payments::judged;
use crate::sold::values_at;
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

/// See the top of the file.
#[derive(Debug)]
pub(crate) struct Maps {
    /// Every state that each map had, by the SKU that has the plan. That of a retired SKU goes on.
    grids: BTreeMap<SkuId, Vec<(LogIndex, Grid)>>,
    orders: BTreeMap<OrderRef, Life>,
}

#[derive(Debug)]
struct Life {
    owner: Owner,
    /// From each entry on that changed them.
    seats: Vec<(LogIndex, Vec<Seated>)>,
}

impl Maps {
    /// Begins with the state that the world was founded with. No later SKU has a plan.
    pub(crate) fn new(head: &Inventory) -> Self {
        let seatings = head.skus().filter(|sku| sku.has_plan()).filter_map(|sku| head.seating(sku.id));
        Self { grids: seatings.map(|seating| (seating.map, vec![(LogIndex(0), Grid::new(&seating))])).collect(), orders: BTreeMap::new() }
    }

    /// The seats of an order after an entry, or its last ones.
    pub(crate) fn seats_at(&self, order: OrderRef, index: LogIndex) -> &[Seated] {
        let Some(life) = self.orders.get(&order) else { return &[] };
        &life.seats[life.seats.partition_point(|(at, _)| *at <= index).max(1) - 1].1
    }

    pub(crate) fn skus(&self) -> impl Iterator<Item = SkuId> {
        self.grids.keys().copied()
    }

    /// The SKU on a path that has a plan.
    pub(crate) fn on_path(&self, shop: Shop<'_>, sku: SkuId) -> Option<SkuId> {
        shop.path(sku).find(|on| self.grids.contains_key(on))
    }

    /// Every state that a SKU's own map had. Empty without one.
    pub(super) fn states(&self, map: SkuId) -> &[(LogIndex, Grid)] {
        self.grids.get(&map).map_or(&[], Vec::as_slice)
    }

    /// Those at an entry: before, in and after it.
    pub(super) fn states_at(&self, map: SkuId, index: LogIndex) -> impl Iterator<Item = &Grid> {
        values_at(self.states(map), index, |(at, _)| *at).iter().map(|(_, grid)| grid)
    }

    pub(super) fn now(&self, map: SkuId) -> &Grid {
        let states = self.states(map);
        &states[states.len() - 1].1
    }

    pub(crate) fn route(&self, map: SkuId) -> Journey {
        self.now(map).route
    }

    pub(crate) fn is_train(&self, map: SkuId) -> bool {
        self.now(map).is_train
    }

    /// The most free seats side by side on a SKU's own map. None without one.
    pub(crate) fn together(&self, sku: SkuId) -> Option<u64> {
        self.states(sku).last().map(|(_, grid)| grid.together(grid.route) as u64)
    }

    fn pass(&mut self, index: LogIndex, seated: &Seated, (from, to): (Owner, Owner)) -> Checked {
        hold!(OwnSeats, self.grids.contains_key(&seated.map), "{seated:?} are of a SKU without a plan");
        let mut grid = self.now(seated.map).clone();
        let wrong = grid.pass(&seated.seats, seated.journey, (from, to));
        hold!(OneOwner, wrong.is_none(), "at {index} {seated:?} pass from {from:?} to {to:?}, who finds {wrong:?} in {grid:?}");
        self.grids.entry(seated.map).or_default().push((index, grid));
        Ok(())
    }

    fn accept(&mut self, (order, status): (&Order, Status), told: &[Seated], wishes: &[SeatPreference], shop: Shop<'_>) -> Checked {
        let (due, owner) = (self.due(shop, &order.lines, wishes), Owner::of(order.at, status));
        told.iter().try_for_each(|seated| self.pass(order.at.index, seated, (Owner::Nobody, owner)))?;
        hold!(BestSeats, due.as_deref() == Some(told), "{order:?} with {wishes:?} gets {told:?}, not {due:?}");
        self.orders.insert(order.at, Life { owner, seats: vec![(order.at.index, told.to_vec())] });
        Ok(())
    }

    fn change(&mut self, index: LogIndex, (order, status): (OrderRef, Status), told: &[Seated], tally: &mut Tally) -> Checked {
        let had = self.seats_at(order, index);
        hold!(OwnSeats, told == had, "{order} has {had:?}, and becomes {status:?} with {told:?}");
        let Some(life) = self.orders.get_mut(&order) else { return Ok(()) };
        let to = Owner::of(order, status);
        let from = std::mem::replace(&mut life.owner, to);
        if from == Owner::Nobody && !told.is_empty() {
            tally.saw(Seen::SeatsTakenAgain);
        }
        told.iter().try_for_each(|seated| self.pass(index, seated, (from, to)))
    }

    /// `told`: the seats that the order keeps and those that go back, by its event.
    fn reduce(
        &mut self,
        index: LogIndex,
        order: OrderRef,
        told: [&[Seated]; 2],
        (returned, wishes): (&[OrderLine], &[SeatPreference]),
    ) -> Checked {
        let Some(life) = self.orders.get_mut(&order) else { return Ok(()) };
        let (had, mut kept, mut back) = (&life.seats[life.seats.len() - 1].1, Vec::<Seated>::new(), Vec::<Seated>::new());
        for seated in had {
            let units = returned.iter().find(|line| line.sku == seated.sku).map_or(0, |line| line.units as usize);
            let named = wishes.iter().find(|wish| wish.sku == seated.sku && !wish.seats.is_empty());
            let named = named.map_or(&seated.seats[seated.seats.len().saturating_sub(units)..], |wish| &wish.seats[..]);
            let (going, staying): (SeatList, SeatList) = seated.seats.iter().copied().partition(|seat| named.contains(seat));
            hold!(
                OwnSeats,
                going.len() == units && named.len() == units,
                "{order} has {seated:?}, and returns {named:?} for {units} units"
            );
            let part = |seats: SeatList| (!seats.is_empty()).then_some(Seated { seats, ..*seated });
            kept.extend(part(staying));
            back.extend(part(going));
        }
        hold!(OwnSeats, told == [&kept[..], &back[..]], "{order} must keep {kept:?} and return {back:?}, and history has {told:?}");
        life.seats.push((index, kept));
        let owner = life.owner;
        back.iter().try_for_each(|seated| self.pass(index, seated, (owner, Owner::Nobody)))
    }

    fn block(&mut self, index: LogIndex, sku: SkuId, seats: &[Seat], blocked: bool) -> Checked {
        hold!(OneOwner, self.grids.contains_key(&sku), "{seats:?} of {sku} are blocked, which has no plan");
        let seated = Seated { sku, map: sku, journey: self.now(sku).route, seats: seats.into() };
        self.pass(index, &seated, if blocked { (Owner::Nobody, Owner::Blocked) } else { (Owner::Blocked, Owner::Nobody) })
    }

    /// A block does what it says, or is refused for a true reason.
    fn judge_block(&self, block: &Block, result: Result<SkuDone, SkuRefusal>, applied: &Applied) -> Checked {
        let Block { sku, ref seats, blocked, .. } = *block;
        let event = applied.events.iter().map(|event| &event.kind).find(|kind| matches!(kind, EventKind::Blocked { .. }));
        let due = result.is_ok_and(|done| !done.replayed).then(|| EventKind::Blocked { sku, seats: seats.clone(), blocked });
        hold!(OneOwner, event == due.as_ref(), "{block:?} comes to {result:?}, and history has {event:?}");
        let Err(SkuRefusal::Map(refusal)) = result else { return Ok(()) };
        let is_not = |seat: Seat, owner: Owner| {
            seats.contains(&seat) && self.states_at(sku, applied.index).any(|grid| !grid.is(seat, grid.route, owner))
        };
        let is_true = match refusal {
            MapRefusal::NoPlan => !self.grids.contains_key(&sku),
            MapRefusal::UnknownSeat(seat) => seats.contains(&seat) && !self.now(sku).seats().any(|known| known == seat),
            MapRefusal::SameSeat(seat) => seats.iter().filter(|named| **named == seat).count() > 1,
            MapRefusal::NotFree(seat) => blocked && is_not(seat, Owner::Nobody),
            MapRefusal::NotBlocked(seat) => !blocked && is_not(seat, Owner::Blocked),
            _ => false,
        };
        hold!(HonestRefusal, is_true, "{block:?} is refused as {refusal:?}");
        Ok(())
    }

    /// A state shows every seat as this record has it, on every leg. A removed or retired SKU has no map.
    fn compare(&self, state: &Inventory) -> Checked {
        for map in self.skus() {
            let (grid, sku) = (self.now(map), state.sku(map));
            hold!(TrueMap, sku.is_none_or(|sku| sku.mode == Mode::Pooled), "{sku:?} has a plan");
            for leg in grid.legs() {
                let shown = state.seat_map(map, leg);
                hold!(TrueMap, shown.is_some() == sku.is_some(), "{sku:?} has the map {shown:?}");
                let Some(shown) = shown else { break };
                let differs = |seat: &Seat| {
                    let owner = grid.owners(*seat, leg)[0];
                    let bits = (owner == Owner::Nobody, matches!(owner, Owner::Held(_)), owner == Owner::Blocked);
                    (shown.is_free(*seat), shown.is_held(*seat), shown.is_blocked(*seat)) != bits
                };
                let wrong = grid.seats().find(differs);
                let is_true = wrong.is_none() && shown.count as usize == grid.free(leg).len();
                hold!(TrueMap, is_true, "{leg:?} of {map} shows {shown:?}, wrongly for {wrong:?}: {grid:?}");
            }
        }
        Ok(())
    }

    /// Counts the ways in which a new order got its seats.
    fn see(&self, order: &Order, told: &[Seated], wishes: &[SeatPreference], tally: &mut Tally) {
        for seated in told {
            let (grid, seats) = (self.now(seated.map), &seated.seats);
            let is_chosen = wishes.iter().any(|wish| wish.sku == seated.sku && !wish.seats.is_empty());
            let has_gap = seats.windows(2).any(|pair| pair[0].0 + 1 != pair[1].0);
            let is_strangers = |owner: &Owner| matches!(owner, Owner::Held(other) | Owner::Sold(other) if *other != order.at);
            let seen = [
                (is_chosen, Seen::SeatsChosen),
                (!is_chosen && !has_gap && seats.len() > 1, Seen::SeatedTogether),
                (!is_chosen && has_gap, Seen::SeatedApart),
                (seats.iter().flat_map(|seat| grid.owners(*seat, grid.route)).any(is_strangers), Seen::SeatShared),
                (seated.map != seated.sku, Seen::SeatedBySale),
                (order.node == holdfast_inventory::BY_THE_LINE, Seen::SeatedByLine),
            ];
            for (_, seen) in seen.into_iter().filter(|(is_so, _)| *is_so) {
                tally.saw(seen);
            }
        }
    }
}

impl Ledger {
    /// Takes the event at this position, after the ledger has taken its units.
    pub(crate) fn note_seats(
        &mut self,
        at: usize,
        applied: &Applied,
        head: &Inventory,
        (history, makers): (&History, &Makers),
        tally: &mut Tally,
    ) -> Checked {
        if self.maps.grids.is_empty() {
            return Ok(());
        }
        let (shop, index) = (self.offers.at(applied.index), applied.index);
        let told = seats_behind(&applied.events, at).map_or(&[][..], |seats| &seats[..]);
        match &applied.events[at].kind {
            EventKind::Accepted { order, status } => {
                let wishes = history.attempts[self.orders[&order.at].attempt].wish.seats();
                let shown = applied.seats_of(order.at).map_or(&[][..], |seats| &seats[..]);
                hold!(Acknowledged, shown == told, "{order:?} has {told:?}, and its buyer is shown {shown:?}");
                self.maps.accept((order, *status), told, wishes, shop)?;
                self.maps.see(order, told, wishes, tally);
            }
            EventKind::Changed { order, status, .. } => {
                // Goods may move to or from a map between an expiry and a late confirm.
                let map_of = |line: &OrderLine| told.iter().find(|seated| seated.sku == line.sku).map(|seated| seated.map);
                let has_all = self.orders[order].lines_now().iter().all(|line| map_of(line) == self.maps.on_path(shop, line.sku));
                hold!(OwnSeats, has_all || !status.is_live(), "{order} becomes {status:?} with {told:?}, and lacks seats");
                self.maps.change(index, (*order, *status), told, tally)?;
                if !told.is_empty() && head.order(*order).is_none() && *status == Status::Cancelled {
                    tally.saw(Seen::OldSeatsCancelled);
                }
            }
            EventKind::Reduced { order, returned, .. } => {
                let earlier = applied.events[..at].iter().filter(|event| matches!(event.kind, EventKind::Reduced { .. })).count();
                let part = makers.parts.iter().filter(|(step, _)| step.status.is_live()).nth(earlier);
                let wishes = part.map_or(&[][..], |(_, attempt)| history.attempts[*attempt].wish.seats());
                let back = match applied.events.get(at + 1).map(|next| &next.kind) {
                    Some(EventKind::Annotated { options, .. }) => options.seats_back(),
                    _ => &[],
                };
                self.maps.reduce(index, *order, [told, back], (&returned[..], wishes))?;
                if !wishes.is_empty() {
                    tally.saw(Seen::NamedSeatsReturned);
                }
            }
            EventKind::Blocked { sku, seats, blocked } => {
                self.maps.block(index, *sku, seats, *blocked)?;
                tally.saw(Seen::SeatsBlocked);
            }
            _ => {}
        }
        Ok(())
    }

    /// Compares the maps after an entry. A refused change has moved seats and moved them back, without an event.
    pub(crate) fn compare_seats(&self, command: Option<&Command<'_>>, applied: &Applied, head: &Inventory) -> Checked {
        if let (Some(Command::Operate(command)), CommandOutcome::Sku(result)) = (command, &applied.outcome)
            && let OperatorCommand::Block(block) = &**command
        {
            self.maps.judge_block(block, *result, applied)?;
            self.maps.compare(&node::copy(head)?)?;
        }
        let has_change = judged(command, applied).any(|(request, _)| request.options().is_change());
        if applied.touched.is_empty() && applied.events.is_empty() && !has_change { Ok(()) } else { self.maps.compare(head) }
    }
}
