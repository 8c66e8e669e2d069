//! A hall or a train against a slow model: a list of orders, searched seat by seat. It has no bits, words or counts.
//! `moves` adds replacements, house seats, write-offs and a line.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use holdfast_inventory::*;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;

use super::moves::{Move, any_move};
use super::{Venue, best, chosen, stops};

#[derive(Clone, Debug)]
pub(super) enum Op {
    /// Places an order. The fields are the units of its two lines, the two ends of its journey, how it chooses seats, and whether it is
    /// confirmed at once.
    Buy([u32; 2], [Index; 2], How, bool),
    Pay(Index),
    Return(Index),
    /// Returns one seat of an order. The fields pick the order, one of its two lines, and the seat. `None` returns the line's last seat.
    Part(Index, bool, Option<Index>),
    Block(Index),
    Move(Move),
    /// A cancel that keeps its seats off sale.
    WriteOff(Index),
    /// A party of this size joins the line.
    Join(u32),
    Expire,
    Forget,
    Restart,
}

#[derive(Clone, Debug)]
pub(super) enum How {
    Together,
    Apart,
    /// The order names its seats: every second seat, starting at this one.
    Chosen(Index),
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Life {
    Held,
    Confirmed,
    Expired,
    Over,
}

#[derive(Clone)]
pub(super) struct Placed {
    pub(super) order: OrderRef,
    pub(super) lines: [Vec<u32>; 2],
    pub(super) journey: Journey,
    pub(super) life: Life,
}

#[derive(Clone)]
pub(super) struct Model {
    pub(super) level: Level,
    pub(super) sku: SkuId,
    rows: Vec<Range<u32>>,
    /// The number of legs of the train's route, or zero for a hall.
    pub(super) train_legs: u8,
    pub(super) blocked: BTreeSet<u32>,
    pub(super) orders: Vec<Placed>,
    /// The buyers in line and the sizes of their parties, by rank.
    pub(super) waiting: Vec<(String, u32)>,
}

impl Placed {
    pub(super) fn is_live(&self) -> bool {
        matches!(self.life, Life::Held | Life::Confirmed)
    }
}

/// Splits a party's seats between its two order lines. The first line gets the first `first` seats.
pub(super) fn by_line(seats: &[u32], first: u32) -> [Vec<u32>; 2] {
    <[&[u32]; 2]>::from(seats.split_at(seats.len().min(first as usize))).map(<[u32]>::to_vec)
}

fn below(index: Index, end: u32) -> u32 {
    index.index(end as usize).try_into().unwrap()
}

impl Model {
    fn legs(&self) -> u8 {
        self.train_legs.max(1)
    }

    pub(super) fn route(&self) -> Journey {
        Journey { from: 0, to: self.legs() }
    }

    pub(super) fn journey(&self, ends: [Index; 2]) -> Journey {
        let [one, other] = ends.map(|end| u8::try_from(below(end, self.legs().into())).unwrap());
        Journey { from: one.min(other), to: one.max(other) + 1 }
    }

    pub(super) fn seats(&self) -> Range<u32> {
        0..self.rows.last().unwrap().end
    }

    /// Draws the model's seats as text, once for each leg, with the same letters as [`Venue::picture`].
    pub(super) fn pictures(&self) -> Vec<Vec<u8>> {
        let empty = self.seats().map(|seat| if self.blocked.contains(&seat) { b'x' } else { b'.' }).collect();
        let mut legs: Vec<Vec<u8>> = vec![empty; self.legs().into()];
        for placed in self.orders.iter().filter(|placed| placed.is_live()) {
            for (leg, seat) in placed.journey.legs().flat_map(|leg| placed.lines.iter().flatten().map(move |seat| (leg, *seat as usize))) {
                assert_eq!(legs[leg][seat], b'.', "seat {seat} has two uses on leg {leg}");
                legs[leg][seat] = if placed.life == Life::Held { b'h' } else { b'S' };
            }
        }
        legs
    }

    pub(super) fn free(&self, journey: Journey) -> Vec<u32> {
        let legs = self.pictures();
        self.seats().filter(|seat| journey.legs().all(|leg| legs[leg][*seat as usize] == b'.')).collect()
    }

    pub(super) fn best(&self, journey: Journey, length: u32) -> Option<Vec<u32>> {
        let (legs, free) = (self.pictures(), self.free(journey));
        let is_closed =
            |leg: Option<u8>, seat: u32| leg.and_then(|leg| legs.get(usize::from(leg))).is_none_or(|leg| leg[seat as usize] != b'.');
        let open_sides = |seat| u8::from(!is_closed(journey.from.checked_sub(1), seat)) + u8::from(!is_closed(Some(journey.to), seat));
        let is_free = |seat: &u32| free.binary_search(seat).is_ok();
        let runs = self.rows.iter().flat_map(|row| row.clone().map(move |first| (row, first..first + length)));
        let ranked = runs.filter(|(row, run)| run.end <= row.end && run.clone().all(|seat| is_free(&seat))).min_by_key(|(row, run)| {
            let beside = [(row.start..run.start).rev().take_while(is_free).count(), (run.end..row.end).take_while(is_free).count()];
            let off_middle = if self.train_legs > 0 { 0 } else { (run.start + run.end).abs_diff(row.start + row.end) };
            (run.clone().map(open_sides).max(), beside.contains(&1), row.start, off_middle, run.start)
        });
        ranked.map(|(_, run)| run.collect())
    }

    /// Finds the `units` free seats that are closest together, by brute force: tries each distance between the first and the last seat,
    /// from the smallest on, starting at every free seat.
    fn closest(&self, free: &[u32], units: u32) -> Vec<u32> {
        let within = |first: u32, span| free.iter().copied().filter(|seat| (first..=first + span).contains(seat)).collect::<Vec<_>>();
        let begins_piece = |seats: &[u32], seat: u32| self.rows.iter().any(|row| row.start == seat) || !seats.contains(&(seat - 1));
        let pieces = |seats: &Vec<u32>| seats.iter().filter(|seat| begins_piece(seats, **seat)).count();
        let best = |span| free.iter().map(|first| within(*first, span)).filter(|seats| seats.len() == units as usize).min_by_key(pieces);
        self.seats().find_map(best).unwrap()
    }

    pub(super) fn in_line(&self) -> Refusal {
        Refusal::InLine { sku: self.sku, waiting: self.waiting.len().try_into().unwrap() }
    }

    pub(super) fn seat(&self, journey: Journey, units: u32, named: &[u32], apart: bool) -> Result<Vec<u32>, Refusal> {
        let (sku, free) = (self.sku, self.free(journey));
        if free.is_empty() {
            return Err(Refusal::SoldOut { sku, is_final: !self.pictures()[journey.legs()].concat().contains(&b'h') });
        }
        if free.len() < units as usize {
            return Err(Refusal::InsufficientStock { sku, available: free.len() as u64 });
        }
        let why = match (named.iter().find(|seat| !free.contains(seat)), self.best(journey, units)) {
            (Some(taken), _) => SeatRefusal::Taken(Seat(*taken)),
            _ if !named.is_empty() => return Ok(named.to_vec()),
            (_, Some(run)) => return Ok(run),
            _ if apart && self.level >= Level::L11_CHANGES => return Ok(self.closest(&free, units)),
            _ if apart => return Ok(free[..units as usize].to_vec()),
            _ => SeatRefusal::NotTogether { most: (1..units).rfind(|length| self.best(journey, *length).is_some()).unwrap() },
        };
        Err(Refusal::Seats { sku, why })
    }

    fn end(&mut self, from: Life, to: Life) {
        self.orders.iter_mut().filter(|placed| placed.life == from).for_each(|placed| placed.life = to);
    }
}

pub(super) struct Run {
    pub(super) venue: Venue,
    pub(super) goods: [SkuId; 2],
    pub(super) model: Model,
    /// How many replacements (`Op::Move`) had each outcome, and how many places the waiting line has served.
    pub(super) counts: BTreeMap<String, usize>,
}

impl Run {
    pub(super) fn new(lengths: &[usize], train_legs: u8, level: Level) -> Self {
        let options: Vec<_> = (train_legs > 0).then(|| stops(train_legs)).into_iter().chain([SkuOption::IsSale]).collect();
        let (mut venue, sku) = Venue::with(lengths, &options);
        let rows =
            lengths.iter().scan(0, |end, length| Some(std::mem::replace(end, *end + u32::try_from(*length).unwrap())..*end)).collect();
        venue.apply(Command::RaiseLevel { to: level });
        let model = Model { level, sku, rows, train_legs, blocked: BTreeSet::new(), orders: Vec::new(), waiting: Vec::new() };
        Self { goods: venue.tickets(sku), venue, model, counts: BTreeMap::new() }
    }

    /// Builds the order lines of a party, and the seat preference of each line.
    pub(super) fn wanted(&self, units: [u32; 2], journey: Journey, named: &[u32], apart: bool) -> (Vec<(SkuId, u32)>, Vec<SeatPreference>) {
        let lines = self.goods.into_iter().zip(units).zip(by_line(named, units[0])).filter(|((_, units), _)| *units > 0);
        lines.map(|(line, seats)| (line, SeatPreference { journey: Some(journey), apart, ..chosen(line.0, &seats) })).unzip()
    }

    fn buy(&mut self, units: [u32; 2], ends: [Index; 2], how: &How, confirm: bool) {
        let (journey, all) = (self.model.journey(ends), units[0] + units[1]);
        let named: Vec<u32> = match how {
            How::Chosen(first) => self.model.seats().skip(first.index(self.model.seats().len())).step_by(2).take(all as usize).collect(),
            How::Together | How::Apart => Vec::new(),
        };
        let (named, apart) = (if named.len() == all as usize { named } else { Vec::new() }, matches!(how, How::Apart));
        let (lines, preferences) = self.wanted(units, journey, &named, apart);
        let order = if confirm { self.venue.sell(&lines, &preferences) } else { self.venue.hold(&lines, &preferences) };
        let expected = if self.model.waiting.is_empty() { self.model.seat(journey, all, &named, apart) } else { Err(self.model.in_line()) };
        assert_eq!(order.map(|order| self.venue.seats_of(order)), expected);
        if let Ok(order) = order {
            let life = if confirm { Life::Confirmed } else { Life::Held };
            self.model.orders.push(Placed { order, lines: by_line(&self.venue.seats_of(order), units[0]), journey, life });
        }
    }

    fn pay(&mut self, at: usize) {
        let Placed { order, ref lines, journey, life } = self.model.orders[at];
        let free = self.model.free(journey);
        let is_paid = life == Life::Held || self.model.waiting.is_empty() && lines.iter().flatten().all(|seat| free.contains(seat));
        if matches!(life, Life::Held | Life::Expired) {
            let expected = if is_paid { Ok(()) } else { Err(Refusal::HoldExpired { refund_required: true }) };
            assert_eq!(self.venue.take_step(order, Request::Confirm), expected);
            self.model.orders[at].life = if is_paid { Life::Confirmed } else { life };
        }
    }

    fn give_back(&mut self, at: usize, part: Option<(usize, Option<Index>)>) {
        let placed = &mut self.model.orders[at];
        match (placed.life, part) {
            (Life::Expired | Life::Over, _) => return,
            (Life::Held, None) => self.venue.take_step(placed.order, Request::Release).unwrap(),
            (Life::Confirmed, None) => self.venue.take_step(placed.order, Request::Cancel).unwrap(),
            (_, Some((line, _))) if placed.lines[line].is_empty() => return,
            (_, Some((line, named))) => {
                let (sku, seats) = (self.goods[line], &mut placed.lines[line]);
                let seat = seats.remove(named.map_or(seats.len() - 1, |named| named.index(seats.len())));
                self.venue.give_back(placed.order, 1, if named.is_some() { chosen(sku, &[seat]) } else { best(sku) }).unwrap();
                if !placed.lines.concat().is_empty() {
                    return assert_eq!(self.venue.seats_of(placed.order), placed.lines.concat());
                }
            }
        }
        placed.life = Life::Over;
    }

    fn block(&mut self, seat: u32) {
        let (sku, is_free) = (self.model.sku, self.model.free(self.model.route()).contains(&seat));
        if self.model.blocked.remove(&seat) {
            self.venue.block(sku, &[seat], false).unwrap();
        } else {
            assert_eq!(self.venue.block(sku, &[seat], true).err(), (!is_free).then_some(MapRefusal::NotFree(Seat(seat)).into()));
            self.model.blocked.extend(is_free.then_some(seat));
        }
    }

    pub(super) fn run(&mut self, op: Op) {
        let (orders, before) = (self.model.orders.len(), self.venue.state().last_index());
        match op {
            Op::Buy(units, ends, how, confirm) => self.buy(units, ends, &how, confirm),
            Op::Pay(_) | Op::Return(_) | Op::Part(..) | Op::WriteOff(_) if orders == 0 => {}
            Op::Move(_) | Op::WriteOff(_) if self.model.level < Level::L11_CHANGES => {}
            Op::Move(wanted) => self.make_move(&wanted),
            Op::WriteOff(at) => self.write_off(at.index(orders)),
            Op::Join(quantity) => self.join(quantity),
            Op::Pay(at) => self.pay(at.index(orders)),
            Op::Return(at) => self.give_back(at.index(orders), None),
            Op::Part(at, line, named) => self.give_back(at.index(orders), Some((line.into(), named))),
            Op::Block(seat) => self.block(below(seat, self.model.seats().end)),
            Op::Expire => {
                self.venue.expire_all();
                self.model.end(Life::Held, Life::Expired);
            }
            Op::Forget => {
                self.venue.forget_all();
                self.model.end(Life::Held, Life::Over);
                self.model.end(Life::Expired, Life::Over);
            }
            Op::Restart => self.venue.restart(),
        }
        self.serve(before);
        for (leg, picture) in (0..).zip(self.model.pictures()) {
            assert_eq!(self.venue.picture(self.model.sku, leg), String::from_utf8(picture).unwrap(), "leg {leg}");
        }
        let route = self.model.route();
        assert_eq!(self.venue.state().journey_offer(self.goods[0], route).unwrap().pool, self.model.free(route).len() as u64);
    }
}

pub(super) fn op() -> impl Strategy<Value = Op> {
    let index = any::<Index>;
    let how = prop_oneof![4 => Just(How::Together), 1 => Just(How::Apart), 2 => index().prop_map(How::Chosen)];
    let units = prop_oneof![6 => [1_u32..4, 0_u32..2], 1 => [1_u32..9, 0_u32..9]];
    prop_oneof![
        24 => (units, any::<[Index; 2]>(), how, any::<bool>()).prop_map(|(units, ends, how, confirm)| Op::Buy(units, ends, how, confirm)),
        5 => index().prop_map(Op::Pay),
        3 => index().prop_map(Op::Return),
        5 => any::<(Index, bool, Option<Index>)>().prop_map(|(at, line, named)| Op::Part(at, line, named)),
        3 => index().prop_map(Op::Block),
        14 => any_move().prop_map(Op::Move),
        1 => index().prop_map(Op::WriteOff),
        1 => (1_u32..5).prop_map(Op::Join),
        2 => Just(Op::Expire),
        1 => Just(Op::Forget),
        1 => Just(Op::Restart),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_party_gets_the_seats_of_the_slow_model(
        lengths in vec(prop_oneof![5 => 1_usize..9, 2 => 1_usize..65, 1 => Just(64)], 1..6),
        train_legs in prop_oneof![2 => Just(0), 3 => 1_u8..6],
        level in prop_oneof![1 => Just(Level::L10_SEATS), 2 => Just(Level::L11_CHANGES)],
        ops in vec(op(), 1..120),
    ) {
        let mut run = Run::new(&lengths, train_legs, level);
        for op in ops {
            run.run(op);
        }
    }
}
