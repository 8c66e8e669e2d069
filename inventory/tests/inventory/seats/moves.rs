//! Extends the slow model of seats with changes of orders: replacements (here called moves) with other seats or another buyer, house seats,
//! write-offs, and a waiting line that gets the seats that they free.

use holdfast_inventory::*;
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::model::{How, Life, Model, Op, Placed, Run, by_line, op};
use super::refused;
use crate::changes::{cart, paid, word, writing_off};

/// A random replacement of an order. Where a field is `None`, the new order keeps the old order's value.
#[derive(Clone, Debug)]
pub(super) struct Move {
    old: Old,
    to: To,
    units: Option<[u32; 2]>,
    ends: Option<[Index; 2]>,
    transfers: bool,
    writes_off: bool,
    /// Picks an order that is released or cancelled just before the replacement, in the same entry. Its seats are then free, but the
    /// waiting line has not been served with them yet.
    after_return: Option<Index>,
}

#[derive(Clone, Copy, Debug)]
enum Old {
    Live(Index),
    Any(Index),
    /// No order is replaced. An order for house seats can be a new one.
    None,
}

/// How a replacement chooses its new seats. An `Index` picks the first of the seats that it names.
#[derive(Clone, Copy, Debug)]
enum To {
    Same,
    Best,
    Apart,
    FreeOrOwn(Index),
    Any(Index),
    BlockedOrOwn(Index),
    AnyAsHouse(Index),
}

/// What a `Move` asks for, after its random choices were resolved to a concrete order and seats.
struct Asked {
    old: Option<usize>,
    units: [u32; 2],
    journey: Journey,
    named: Vec<u32>,
    apart: bool,
    is_house: bool,
    writes_off: bool,
}

pub(super) fn any_move() -> impl Strategy<Value = Move> {
    let index = any::<Index>;
    let old = prop_oneof![20 => index().prop_map(Old::Live), 1 => index().prop_map(Old::Any), 1 => Just(Old::None)];
    let to = prop_oneof![
        4 => Just(To::Same),
        2 => Just(To::Best),
        3 => Just(To::Apart),
        8 => index().prop_map(To::FreeOrOwn),
        2 => index().prop_map(To::Any),
        3 => index().prop_map(To::BlockedOrOwn),
        1 => index().prop_map(To::AnyAsHouse),
    ];
    let (units, ends) = (prop::option::weighted(0.2, [1_u32..4, 0_u32..2]), prop::option::weighted(0.3, any::<[Index; 2]>()));
    (old, to, units, ends, prop::bool::weighted(0.4), prop::bool::weighted(0.06), prop::option::weighted(0.08, index())).prop_map(
        |(old, to, units, ends, transfers, writes_off, after_return)| Move { old, to, units, ends, transfers, writes_off, after_return },
    )
}

impl Model {
    fn own(&self, old: Option<usize>) -> Vec<u32> {
        old.map_or_default(|at| self.orders[at].lines.concat())
    }

    fn asked(&self, wanted: &Move, old: Option<usize>) -> Asked {
        let (placed, own) = (old.map(|at| &self.orders[at]), self.own(old));
        let had = placed.map(|placed| placed.lines.each_ref().map(|seats| u32::try_from(seats.len()).unwrap()));
        let units = wanted.units.or(had.filter(|_| !own.is_empty())).unwrap_or([1, 0]);
        let journey = wanted.ends.map(|ends| self.journey(ends)).or(placed.map(|placed| placed.journey)).unwrap_or(self.route());
        let (free, all) = (self.free(journey), (units[0] + units[1]) as usize);
        let is_candidate = |seat: &u32| match wanted.to {
            To::Best | To::Apart => false,
            To::Same => own.contains(seat),
            To::FreeOrOwn(_) => own.contains(seat) || free.contains(seat),
            To::BlockedOrOwn(_) => own.contains(seat) || self.blocked.contains(seat),
            To::Any(_) | To::AnyAsHouse(_) => true,
        };
        let mut named: Vec<u32> = self.seats().filter(is_candidate).collect();
        if let To::FreeOrOwn(first) | To::Any(first) | To::BlockedOrOwn(first) | To::AnyAsHouse(first) = wanted.to {
            let by = first.index(named.len().max(1));
            named.rotate_left(by);
        }
        named.truncate(if named.len() < all { 0 } else { all });
        named.sort_unstable();
        let is_paid = placed.is_none_or(|placed| placed.life == Life::Confirmed);
        let is_house = is_paid && (old.is_none() || matches!(wanted.to, To::BlockedOrOwn(_) | To::AnyAsHouse(_)));
        let writes_off = wanted.writes_off && is_paid && old.is_some();
        Asked { old, units, journey, named, apart: matches!(wanted.to, To::Apart), is_house, writes_off }
    }

    /// The earliest party in line that the free seats could serve, and its seats.
    fn next_served(&self) -> Option<(usize, Vec<u32>)> {
        self.waiting.iter().enumerate().find_map(|(rank, (_, quantity))| Some((rank, self.best(self.route(), *quantity)?)))
    }

    /// Returns the blocked (house) seats that the request takes, or the reason why it cannot have them.
    fn house(&self, asked: &Asked) -> Result<Vec<u32>, Refusal> {
        let own = self.own(asked.old);
        let house: Vec<u32> = asked.named.iter().copied().filter(|seat| !own.contains(seat)).collect();
        match house.iter().find(|seat| !self.blocked.contains(seat)) {
            _ if !asked.is_house => Ok(Vec::new()),
            _ if self.train_legs > 0 => refused(self.sku, SeatRefusal::HouseOnTrain),
            _ if asked.named.is_empty() => refused(self.sku, SeatRefusal::NotNamed),
            Some(seat) => refused(self.sku, SeatRefusal::NotBlocked(Seat(*seat))),
            None => Ok(house),
        }
    }

    /// Predicts the result of a replacement: the seats that it gets, and a copy of the model in which the old order has ended.
    fn judge(&self, asked: &Asked, goods: [SkuId; 2]) -> Result<(Vec<u32>, Self), Refusal> {
        let (house, all) = (self.house(asked)?, asked.units[0] + asked.units[1]);
        let added = all.saturating_sub((self.own(asked.old).len() + house.len()).try_into().unwrap());
        if self.next_served().is_some() || added > 0 && !self.waiting.is_empty() {
            return Err(self.in_line());
        }
        if self.train_legs == 0 && added > 0 {
            self.seat(asked.journey, added, &[], true)?;
        }
        let mut after = self.clone();
        after.blocked.retain(|seat| !house.contains(seat));
        if let Some(at) = asked.old {
            after.orders[at].life = Life::Over;
        }
        let seats = after.seat(asked.journey, all, &asked.named, asked.apart)?;
        if let Some(mut given_up) = asked.old.filter(|_| asked.writes_off).map(|at| self.orders[at].clone()) {
            let is_same_journey = given_up.journey == asked.journey;
            given_up.lines.iter_mut().for_each(|line| line.retain(|seat| !is_same_journey || !seats.contains(seat)));
            after.keep_off_sale(&given_up.lines, goods)?;
        }
        Ok((seats, after))
    }

    fn keep_off_sale(&mut self, lines: &[Vec<u32>; 2], goods: [SkuId; 2]) -> Result<(), Refusal> {
        let first = lines.iter().position(|seats| !seats.is_empty()).ok_or(Refusal::NothingGivenUp)?;
        if self.train_legs > 0 {
            return Err(Refusal::NoWriteOff { sku: goods[first] });
        }
        self.blocked.extend(lines.concat());
        Ok(())
    }
}

impl Run {
    pub(super) fn make_move(&mut self, wanted: &Move) {
        let live: Vec<usize> = (0..self.model.orders.len()).filter(|at| self.model.orders[*at].is_live()).collect();
        let old = match wanted.old {
            _ if live.is_empty() => return,
            Old::Live(at) => Some(*at.get(&live)),
            Old::Any(at) => Some(at.index(self.model.orders.len())),
            Old::None => None,
        };
        // Do not return an order that shares the replaced order's cancel slot. If the state has forgotten the replaced order, that cancel
        // would make the replacement's read of it stale.
        let slot = |at: usize| self.venue.state().slot_of(self.model.orders[at].order);
        let returned = wanted.after_return.map(|at| *at.get(&live)).filter(|at| Some(slot(*at)) != old.map(slot));
        let mut requests = Vec::from_iter(returned.map(|at| self.end(at)));
        let asked = self.model.asked(wanted, old);
        requests.push(self.request(&asked, wanted.transfers));
        let outcome = match self.venue.batch(requests).pop().unwrap() {
            Outcome::Accepted { order, .. } => Ok(order),
            Outcome::Refused(refusal) => Err(refusal),
            other => panic!("no answer to an order: {other:?}"),
        };
        let name = match outcome {
            Ok(_) => "accepted".into(),
            Err(Refusal::Seats { why, .. }) => word(&why),
            Err(refusal) => word(&refusal),
        };
        *self.counts.entry(name).or_default() += 1;
        self.compare(&asked, outcome);
    }

    /// The release or the cancel of a live order.
    fn end(&mut self, at: usize) -> Request<'static> {
        let was = std::mem::replace(&mut self.model.orders[at].life, Life::Over);
        self.venue.step(self.model.orders[at].order, if was == Life::Held { Request::Release } else { Request::Cancel })
    }

    fn request(&self, asked: &Asked, transfers: bool) -> Request<'static> {
        let (old, (lines, preferences)) =
            (asked.old.map(|at| &self.model.orders[at]), self.wanted(asked.units, asked.journey, &asked.named, asked.apart));
        let same = old.filter(|_| !transfers).map(|old| self.venue.world.contents[&old.order].buyer.to_string());
        let buyer = same.unwrap_or_else(|| format!("friend-{}", self.venue.state().last_index().0 % 50));
        let draft = if old.is_some_and(|old| old.life == Life::Held) { cart(&buyer, &lines) } else { paid(&buyer, &lines) };
        let more = [asked.is_house.then_some(OrderOption::House), asked.writes_off.then_some(OrderOption::WriteOff)];
        let draft = more.into_iter().flatten().fold(draft.with(OrderOption::SeatPreferences(preferences)), crate::changes::Draft::with);
        match old {
            Some(old) => self.venue.replacement(old.order, draft),
            None => self.venue.request(draft),
        }
    }

    fn compare(&mut self, asked: &Asked, outcome: Result<OrderRef, Refusal>) {
        let old = asked.old.map(|at| self.model.orders[at].clone());
        if old.as_ref().is_some_and(|old| !old.is_live()) {
            let has_ended = matches!(outcome, Err(Refusal::Replaced | Refusal::OrderState { .. } | Refusal::HoldExpired { .. }));
            return assert!(has_ended, "an ended order got {outcome:?}");
        }
        let judged = self.model.judge(asked, self.goods);
        let expected = judged.as_ref().map(|(seats, _)| seats.clone()).map_err(|refusal| *refusal);
        assert_eq!(outcome.map(|order| self.venue.seats_of(order)), expected, "a move differs from the model");
        if let Some(old) = &old {
            let status = self.venue.state().order(old.order).map_or(self.venue.statuses[&old.order], |now| now.status.status);
            assert_eq!((status.is_live(), self.venue.successors.get(&old.order).copied()), (outcome.is_err(), outcome.ok()));
        }
        if let (Ok(order), Ok((seats, after))) = (outcome, judged) {
            let life = old.map_or(Life::Confirmed, |old| old.life);
            self.model = after;
            self.model.orders.push(Placed { order, lines: by_line(&seats, asked.units[0]), journey: asked.journey, life });
        }
    }

    pub(super) fn write_off(&mut self, at: usize) {
        let placed = self.model.orders[at].clone();
        if placed.life == Life::Confirmed {
            let expected = self.model.keep_off_sale(&placed.lines, self.goods);
            assert_eq!(self.venue.ask(writing_off(self.venue.step(placed.order, Request::Cancel))).map(drop), expected);
            self.model.orders[at].life = if expected.is_ok() { Life::Over } else { Life::Confirmed };
        }
    }

    /// Lets a party join the waiting line, and opens the line first if necessary. Does nothing for a train, which cannot have a line.
    pub(super) fn join(&mut self, quantity: u32) {
        if self.model.train_legs > 0 {
            return;
        }
        if !self.venue.state().has_open_line(self.model.sku) {
            self.venue.open_line(self.model.sku, LineOrder::Arrival, None);
        }
        let buyer = format!("fan-{}", self.venue.key());
        self.venue.join(self.model.sku, &buyer, (self.goods[0], quantity), true);
        self.model.waiting.push((buyer, quantity));
    }

    /// Lets the model serve every waiting party that it can, by rank. Checks that the real line has created the same orders since the entry
    /// `before`.
    pub(super) fn serve(&mut self, before: LogIndex) {
        let new = self.venue.world.contents.range(OrderRef { index: LogIndex(before.0 + 1), position: 0 }..);
        let mut offers = new.map(|(_, order)| order).filter(|order| order.node == BY_THE_LINE);
        while let Some((rank, seats)) = self.model.next_served() {
            let (buyer, _) = self.model.waiting.remove(rank);
            let offer = offers.next().unwrap_or_else(|| panic!("{buyer} could be served, and is passed"));
            assert_eq!((offer.buyer.to_string(), &self.venue.seats_of(offer.at)), (buyer, &seats));
            let journey = self.model.route();
            self.model.orders.push(Placed { order: offer.at, lines: [seats, Vec::new()], journey, life: Life::Confirmed });
            *self.counts.entry("served".into()).or_default() += 1;
        }
        assert_eq!(offers.next(), None);
    }
}

/// Checks 10,000 random replacements against the model, while other buyers keep the seat map nearly full. Each of the `outcomes` must occur
/// often.
fn move_a_crowd(lengths: &[usize], train_legs: u8, outcomes: &[&str]) {
    const MOVES: usize = 10_000;
    let (mut run, mut runner) = (Run::new(lengths, train_legs, Level::L11_CHANGES), TestRunner::deterministic());
    let ops = prop_oneof![2 => any_move().prop_map(Op::Move), 3 => op()];
    let (mut free, mut all) = (0, 0);
    while run.counts.iter().filter(|(name, _)| *name != "served").map(|(_, count)| count).sum::<usize>() < MOVES {
        match ops.new_tree(&mut runner).unwrap().current() {
            Op::Join(_) => {}
            // While buyers wait in line, ordinary orders are refused, so join the line instead. Parties of two or three leave single seats
            // free.
            Op::Buy(units, ..) if train_legs == 0 && run.model.waiting.len() < 6 => run.run(Op::Join(2 + units[0] % 2)),
            // Skip most restarts, because a snapshot is slow once the test has created many orders.
            Op::Restart if run.venue.state().last_index().0 % 16 > 0 => {}
            op => run.run(op),
        }
        let cells = run.model.pictures().concat();
        let open = cells.iter().map(|cell| usize::from(*cell == b'.')).sum::<usize>();
        (free, all) = (free + open, all + cells.len());
        // Sell one more seat whenever over a sixth is free: replacements and returns empty a train faster than random parties fill it.
        if train_legs > 0 && 6 * open > cells.len() {
            run.run(Op::Buy([1, 0], any::<[Index; 2]>().new_tree(&mut runner).unwrap().current(), How::Together, true));
        }
        // The model needs only a few of the orders that have ended.
        let mut too_many = run.model.orders.iter().filter(|placed| !placed.is_live()).count().saturating_sub(10);
        run.model.orders.retain(|placed| {
            let goes = too_many > 0 && !placed.is_live();
            too_many -= usize::from(goes);
            !goes
        });
    }
    println!("{train_legs} legs, {} % free: {:?}", 100 * free / all, run.counts);
    assert!(3 * free < all, "{free} of {all} were free");
    assert!(run.counts["accepted"] > MOVES / 3 && outcomes.iter().all(|name| run.counts.get(*name) >= Some(&20)), "{:?}", run.counts);
    run.venue.restart();
}

#[test]
pub(super) fn moves_in_a_full_hall_give_no_seat_twice_and_pass_nobody_in_line() {
    move_a_crowd(&[12, 12, 9, 14, 14, 20], 0, &["served", "InLine", "Taken", "NotTogether", "NotBlocked", "NothingGivenUp", "Replaced"]);
}

#[test]
fn moves_in_a_full_train_give_no_seat_twice_on_any_leg() {
    move_a_crowd(&[4, 4, 4, 4, 4], 4, &["Taken", "NotTogether", "SoldOut", "InsufficientStock", "HouseOnTrain", "NoWriteOff", "Replaced"]);
}
