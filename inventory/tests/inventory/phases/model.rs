//! Tests two presales, the public sale and its waiting list against a slow model, which searches all places of a line for every offer.

use holdfast_inventory::*;
use proptest::prelude::*;
use proptest::sample::{Index, subsequence};

use super::{FANS, drawn_at, finish, joining, only, operate, pay, placed, presale, schedule};
use crate::changes::{adding, cart};
use crate::seats::Venue;

/// For each SKU, its own number followed by the sales above it. 0 and 1 are sales.
const PATHS: [&[usize]; 7] = [&[0], &[1, 0], &[2, 0], &[3, 0], &[4, 1, 0], &[5, 1, 0], &[6, 1, 0]];
/// The goods, best first. The ranking leaves 3 out.
const RANKED: [usize; 4] = [4, 5, 6, 2];
const NAMES: [Option<&str>; 3] = [None, FANS, Some("club")];
const HOURS: [(u64, u64); 3] = [(1_900, u64::MAX), (1_200, 1_600), (1_700, 1_900)];
const LIST_AT: u64 = 2_200;
const HOLD: u64 = 250;
/// The presale `fans` sells at most so many units, in all and to one buyer, and not the goods 3.
const FANS_UP_TO: u32 = 6;
const FANS_LIMIT: u32 = 3;

#[derive(Clone, Debug)]
enum Op {
    Join { phase: usize, buyer: u8, quantity: u32, choices: Vec<usize>, stays: bool },
    Rejoin(Index),
    Pay(Index),
    Release(Index),
    Finish(Index),
    Buy,
    Restock(usize, u32),
    Wait,
    Restart,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum State {
    Waits,
    Lapsed,
    OverLimit,
    /// The goods, and the time until which its order has them.
    Got(usize, u64),
}

#[derive(Clone, Debug)]
struct Spot {
    at: PlaceRef,
    phase: usize,
    buyer: u8,
    quantity: u32,
    choices: Vec<usize>,
    state: State,
    stays: bool,
    is_finished: bool,
}

struct Model {
    venue: Venue,
    lines: [LineId; 3],
    stock: [u32; 7],
    spots: Vec<Spot>,
    has_list: bool,
}

fn id(sku: usize) -> SkuId {
    SkuId(sku.try_into().unwrap())
}

impl Model {
    fn now(&self) -> u64 {
        self.venue.world.clock
    }

    fn sold(&self, counts: impl Fn(&Spot, usize) -> bool) -> u32 {
        let has = |spot: &&Spot| matches!(spot.state, State::Got(goods, until) if until > self.now() && counts(spot, goods));
        self.spots.iter().filter(has).map(|spot| spot.quantity).sum()
    }

    fn free(&self, goods: usize) -> u32 {
        PATHS[goods].iter().map(|sku| self.stock[*sku] - self.sold(|_, got| PATHS[got].contains(sku))).min().unwrap()
    }

    fn running(&self) -> Option<usize> {
        HOURS.iter().position(|(from, to)| (*from..*to).contains(&self.now()))
    }

    fn waiting(&self, phase: usize) -> u32 {
        self.spots.iter().map(|spot| u32::from(spot.phase == phase && spot.state == State::Waits)).sum()
    }

    fn allows(&self, phase: usize, buyer: u8, quantity: u32) -> Result<(), Refusal> {
        let bought = self.sold(|spot, _| spot.buyer == buyer);
        if phase == 1 && bought + quantity > FANS_LIMIT {
            Err(Refusal::BuyerLimit { sku: id(0), limit: FANS_LIMIT, bought })
        } else {
            Ok(())
        }
    }

    fn best(&self, spot: &Spot) -> Option<usize> {
        let of_choice = |&choice: &usize| {
            if choice > 1 { vec![choice] } else { RANKED.into_iter().filter(|goods| PATHS[*goods].contains(&choice)).collect() }
        };
        let is_within = spot.phase != 1 || self.sold(|_, _| true) + spot.quantity <= FANS_UP_TO;
        spot.choices.iter().flat_map(of_choice).find(|goods| spot.state == State::Waits && is_within && self.free(*goods) >= spot.quantity)
    }

    fn serve(&mut self) {
        let Some(phase) = self.running() else { return };
        let turns = self.venue.state().turns(self.lines[phase]).expect("each draw is due by its opening");
        let mut ranked: Vec<usize> = (0..self.spots.len()).filter(|at| self.spots[*at].phase == phase).collect();
        ranked.sort_by_cached_key(|at| turns.rank(self.spots[*at].at.in_line()));
        while let Some((at, goods)) = ranked.iter().find_map(|at| Some((*at, self.best(&self.spots[*at])?))) {
            let is_allowed = self.allows(phase, self.spots[at].buyer, self.spots[at].quantity).is_ok();
            self.spots[at].state = if is_allowed { State::Got(goods, self.now() + HOLD) } else { State::OverLimit };
        }
        if !self.has_list && self.now() >= LIST_AT && (self.waiting(0) > 0 || (2..7).all(|goods| self.free(goods) == 0)) {
            self.has_list = true;
            for spot in self.spots.iter_mut().filter(|spot| spot.phase == 0 && spot.state == State::Waits && !spot.stays) {
                spot.state = State::Lapsed;
            }
        }
    }

    fn join(&mut self, phase: usize, buyer: u8, quantity: u32, choices: Vec<usize>, stays: bool) -> Result<PlaceRef, Refusal> {
        let (now, stays) = (self.now(), stays || phase == 0 && self.now() >= LIST_AT);
        let latest = self.spots.iter().rposition(|spot| (spot.phase, spot.buyer) == (phase, buyer));
        let is_live =
            |spot: &&mut Spot| spot.state == State::Waits || matches!(spot.state, State::Got(_, until) if until > now && !spot.is_finished);
        if let Some(spot) = latest.and_then(|at| self.spots.get_mut(at)).filter(is_live) {
            if (spot.quantity, &spot.choices) != (quantity, &choices) {
                return Err(Refusal::OtherPlace { place: spot.at });
            }
            spot.stays |= stays && spot.state == State::Waits;
            return Ok(spot.at);
        }
        if now >= HOURS[phase].1 {
            return Err(Refusal::Closed { sku: id(0) });
        }
        if phase == 1 && choices.contains(&3) {
            return Err(Refusal::NotOpen { sku: id(3), opens_at: Stamp(HOURS[0].0) });
        }
        self.allows(phase, buyer, quantity)?;
        let ticket = Ticket(self.spots.iter().map(|spot| u32::from(spot.phase == phase)).sum());
        let new =
            Spot { at: self.lines[phase].place(ticket), phase, buyer, quantity, choices, state: State::Waits, stays, is_finished: false };
        if let Some(at) = latest.filter(|at| self.spots[*at].state == State::Lapsed) {
            self.spots[at] = Spot { at: self.spots[at].at, ..new };
            return Ok(self.spots[at].at);
        }
        self.spots.push(new);
        Ok(self.lines[phase].place(ticket))
    }

    fn step(&mut self, op: Op) {
        match op {
            Op::Join { phase, buyer, quantity, choices, stays } => {
                let goods: Vec<_> = choices.iter().copied().map(id).collect();
                let request = joining(&self.venue, self.lines[phase], &buyer.to_string(), quantity, &goods);
                let outcome = placed(&mut self.venue, if stays { adding(request, OrderOption::Stay) } else { request });
                assert_eq!(outcome, self.join(phase, buyer, quantity, choices, stays));
            }
            Op::Rejoin(_) | Op::Pay(_) | Op::Release(_) | Op::Finish(_) if self.spots.is_empty() => {}
            Op::Rejoin(which) => {
                let Spot { phase, buyer, quantity, choices, .. } = which.get(&self.spots).clone();
                self.step(Op::Join { phase, buyer, quantity, choices, stays: true });
            }
            Op::Pay(which) | Op::Release(which) => self.end_offer(which.index(self.spots.len()), matches!(op, Op::Pay(_))),
            Op::Finish(which) => {
                let spot = which.get_mut(&mut self.spots);
                spot.is_finished = matches!(spot.state, State::Got(_, u64::MAX));
                assert_eq!(finish(&mut self.venue, spot.at).is_ok(), spot.is_finished);
            }
            Op::Buy => {
                if let Some(phase) = self.running().filter(|phase| self.waiting(*phase) > 0) {
                    let draft = cart("outsider", &[(id(2), 1)]).with(OrderOption::Presale(NAMES[phase].unwrap_or("fans").into()));
                    assert_eq!(self.venue.buy(draft), Err(Refusal::InLine { sku: id(0), waiting: self.waiting(phase) }));
                }
            }
            Op::Restock(sku, units) => {
                self.stock[sku] += units;
                self.venue.set_stock(self.venue.count(id(sku), self.stock[sku].into())).unwrap();
            }
            Op::Wait => self.venue.pass(100),
            Op::Restart => self.venue.restart(),
        }
        self.serve();
    }

    fn end_offer(&mut self, at: usize, pays: bool) {
        let Spot { at: place, state: State::Got(goods, until), .. } = self.spots[at] else { return };
        if until > self.now() && until < u64::MAX {
            if pays {
                pay(&mut self.venue, place);
            } else {
                self.venue.take_step(self.venue.offer(place).unwrap(), Request::Release).unwrap();
            }
            self.spots[at].state = State::Got(goods, if pays { u64::MAX } else { 0 });
        }
    }

    fn compare(&self) {
        for spot in &self.spots {
            let read = self.venue.state().place(spot.at).unwrap();
            let goods = if let State::Got(goods, _) = spot.state { Some(id(goods)) } else { None };
            let flags = PlaceFlags { stays: spot.stays, has_lapsed: spot.state == State::Lapsed, is_finished: spot.is_finished };
            assert_eq!((read.status.is_waiting(), read.goods, read.flags), (spot.state == State::Waits, goods, flags), "{spot:?}");
        }
        assert_eq!(self.venue.state().board(id(0)).unwrap().list_began.is_some(), self.has_list);
    }
}

fn model(is_drawn: bool, stock: [u32; 7]) -> Model {
    let mut venue = Venue::new();
    venue.apply(Command::RaiseLevel { to: Level::L16_DEFAULTS });
    for (sku, path) in PATHS.into_iter().enumerate() {
        let options: Vec<_> =
            (sku < 2).then_some(SkuOption::IsSale).into_iter().chain([SkuOption::InSale(path.get(1).copied().map(id))]).collect();
        venue.create(&format!("sku-{sku}"), stock[sku].into(), &options).unwrap();
    }
    let [fans, club] = [1, 2].map(|phase| presale(NAMES[phase].unwrap(), HOURS[phase].0, HOURS[phase].1));
    schedule(
        &mut venue,
        id(0),
        HOURS[0].0,
        vec![Presale { up_to: Some(FANS_UP_TO.into()), per_buyer_limit: Some(FANS_LIMIT), ..fans }, club],
    );
    venue.change(id(0), only(&[id(1), id(2)])).unwrap();
    let lines = [0, 1, 2].map(|phase| {
        let order = if is_drawn { drawn_at(HOURS[phase].0) } else { LineOrder::Arrival };
        let terms = LineTerms { order, offer_ttl: Some(Millis(HOLD)), per_second: None, max_quantity: 3, max_places: 100_000 };
        let waiting_list = (phase == 0).then_some(ListTerms { opens_at: Some(Stamp(LIST_AT)), offer_ttl: None });
        let more = Box::new(MoreTerms { joins_at: None, ranking: vec![id(1), id(2)], waiting_list });
        operate(&mut venue, id(0), NAMES[phase], PhaseChange::Set { terms, more, secret: DrawSecret([8; 32]) }).unwrap()
    });
    Model { venue, lines, stock, spots: Vec::new(), has_list: false }
}

fn op() -> impl Strategy<Value = Op> {
    let choices = subsequence((0..7).collect::<Vec<usize>>(), 1..=3).prop_shuffle();
    prop_oneof![
        12 => (0..3_usize, 0..12_u8, 1..=3_u32, choices, prop::bool::weighted(0.2))
            .prop_map(|(phase, buyer, quantity, choices, stays)| Op::Join { phase, buyer, quantity, choices, stays }),
        2 => any::<Index>().prop_map(Op::Rejoin),
        5 => any::<Index>().prop_map(Op::Pay),
        2 => any::<Index>().prop_map(Op::Release),
        2 => any::<Index>().prop_map(Op::Finish),
        1 => Just(Op::Buy),
        2 => (0..7_usize, 1..4_u32).prop_map(|(sku, units)| Op::Restock(sku, units)),
        6 => Just(Op::Wait),
        1 => Just(Op::Restart),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_phases_of_a_sale_do_what_the_model_does(
        is_drawn: bool, capacity in 0..20_u32, more in prop::array::uniform6(0..7_u32), ops in prop::collection::vec(op(), 0..140),
    ) {
        let mut model = model(is_drawn, std::array::from_fn(|sku| sku.checked_sub(1).map_or(capacity, |at| more[at])));
        for op in ops {
            model.step(op);
            model.compare();
        }
    }
}
