//! Tests the waiting line of a sale against a slow model. The model has no queues, counts or schedule: it keeps one list of places, and
//! searches that list from its beginning for every order.

use holdfast_inventory::*;
use proptest::prelude::*;
use proptest::sample::{Index, subsequence};

use super::{ARRIVAL, NEVER};
use crate::world::{World, through_bytes};

/// For each SKU, its own number followed by the sales above it. SKU 0 is the top sale, and contains sale 1 and goods 2 and 3. Sale 1
/// contains goods 4, 5 and 6.
const PATHS: [&[usize]; 7] = [&[0], &[1, 0], &[2, 0], &[3, 0], &[4, 1, 0], &[5, 1, 0], &[6, 1, 0]];
const SALE: SkuId = SkuId(0);
const HOLD: u64 = 250;
const DRAW_AT: u64 = 1_500;

#[derive(Clone, Debug)]
enum Op {
    Join(u8, u32, Vec<usize>),
    Leave(Index),
    Lower(Index),
    Return(Index),
    Pay(Index),
    Restock(usize, u32),
    Open(usize, bool),
    Wait(u64),
    Restart,
}

struct Spot {
    buyer: u8,
    quantity: u32,
    choices: Vec<usize>,
    waits: bool,
    /// Once the place is served: the goods that it got, and the time until which its order holds them, exclusive.
    got: Option<(usize, u64)>,
}

struct Model {
    clock: u64,
    stock: [u32; 7],
    stopped: [bool; 7],
    spots: Vec<Spot>,
}

fn id(sku: usize) -> SkuId {
    SkuId(sku.try_into().expect("few"))
}

fn place(ticket: usize) -> PlaceRef {
    PlaceRef { sku: SALE, ticket: Ticket(ticket.try_into().expect("few")) }
}

impl Model {
    /// The units of `goods` that will be free at `time`, when the orders that end by then have returned theirs. This is the minimum over
    /// the goods and the sales above them.
    fn free_after(&self, goods: usize, time: u64) -> u32 {
        let has = |spot: &&Spot, sku: usize| spot.got.is_some_and(|(got, until)| until > time && PATHS[got].contains(&sku));
        let free = |&sku: &usize| self.stock[sku] - self.spots.iter().filter(|spot| has(spot, sku)).map(|spot| spot.quantity).sum::<u32>();
        PATHS[goods].iter().map(free).min().expect("a path")
    }

    fn best(&self, spot: &Spot) -> Option<usize> {
        let has_room =
            |goods: &usize| PATHS[*goods].iter().all(|sku| !self.stopped[*sku]) && self.free_after(*goods, self.clock) >= spot.quantity;
        spot.choices.iter().copied().find(has_room).filter(|_| spot.waits)
    }

    fn serve(&mut self, turns: &Shuffle) {
        let tickets: Vec<usize> = (0..).take(self.spots.len()).map(|rank| turns.ticket(Rank(rank)).0 as usize).collect();
        while let Some((ticket, goods)) = tickets.iter().find_map(|ticket| Some((*ticket, self.best(&self.spots[*ticket])?))) {
            (self.spots[ticket].waits, self.spots[ticket].got) = (false, Some((goods, self.clock + HOLD)));
        }
    }

    fn join(&mut self, world: &mut World, new: Spot) {
        let outcome = world.choose(SALE, &new.buyer.to_string(), new.quantity, &new.choices.iter().copied().map(id).collect::<Vec<_>>());
        let is_live = |spot: &Spot| spot.waits || spot.got.is_some_and(|(_, until)| until > self.clock);
        let Some(ticket) = self.spots.iter().position(|spot| spot.buyer == new.buyer && is_live(spot)) else {
            let Outcome::Placed { place, changed: true } = outcome else { panic!("{outcome:?}") };
            // A buyer who left may get the old ticket again. This model accepts either ticket; `lines/model.rs` checks which one is right.
            match self.spots.get_mut(place.ticket.0 as usize) {
                Some(left) => assert_eq!(std::mem::replace(left, new).got, None),
                None => self.spots.push(new),
            }
            return;
        };
        let (place, old) = (place(ticket), &self.spots[ticket]);
        let is_same = (old.quantity, &old.choices) == (new.quantity, &new.choices);
        assert_eq!(
            outcome,
            if is_same { Outcome::Placed { place, changed: false } } else { Outcome::Refused(Refusal::OtherPlace { place }) }
        );
    }

    fn step(&mut self, world: &mut World, op: Op) {
        let order = |world: &World, at: usize| world.state.place(place(at)).expect("given").order.map(|order| world.step(order, true));
        match op {
            Op::Join(buyer, quantity, choices) => self.join(world, Spot { buyer, quantity, choices, waits: true, got: None }),
            Op::Leave(_) | Op::Lower(_) | Op::Return(_) | Op::Pay(_) if self.spots.is_empty() => {}
            Op::Leave(which) => {
                let at = which.index(self.spots.len());
                world.request(1, Request::Leave { place: place(at), apply_before: NEVER });
                self.spots[at].waits = false;
            }
            Op::Lower(which) => {
                let at = which.index(self.spots.len());
                world
                    .request(1, Request::ChangePlace(ChangePlace { place: place(at), change: PlaceChange::Lower(1), apply_before: NEVER }));
                if self.spots[at].waits {
                    self.spots[at].quantity = 1;
                }
            }
            Op::Return(which) | Op::Pay(which) => {
                let (at, pays) = (which.index(self.spots.len()), matches!(op, Op::Pay(_)));
                if let Some((step, (_, until))) = order(world, at).zip(self.spots[at].got.as_mut().filter(|(_, until)| *until > self.clock))
                {
                    let end = if *until == u64::MAX { Request::Cancel } else { Request::Release };
                    world.request(1, if pays { Request::Confirm(step) } else { end(step) });
                    *until = if pays { u64::MAX } else { 0 };
                }
            }
            Op::Restock(sku, units) => {
                self.stock[sku] += units;
                let key = world.state.last_index().to_string().into();
                world.apply(Command::AdjustStock(AdjustStock {
                    sku: id(sku),
                    delta: units.into(),
                    reason: "found".into(),
                    reference: None,
                    key,
                }));
            }
            Op::Open(sku, open) => {
                self.stopped[sku] = !open;
                world.apply(Command::SetSale { sku: id(sku), open });
            }
            Op::Wait(tenths) => {
                self.clock += tenths * 100;
                world.clock = self.clock;
                world.apply(Command::Tick);
            }
            Op::Restart => world.state = through_bytes(&world.state),
        }
        world.state.turns(SALE).inspect(|turns| self.serve(turns));
    }

    fn compare(&self, world: &World) {
        let is_hopeless = |spot: &Spot, goods: usize| self.free_after(goods, u64::MAX - 1) < spot.quantity;
        for (ticket, spot) in self.spots.iter().enumerate() {
            let read = world.state.place(place(ticket)).expect("given");
            let ordered = read.order.map(|order| world.contents[&order].lines.to_vec());
            assert_eq!(ordered, spot.got.map(|(goods, _)| vec![OrderLine { sku: id(goods), units: spot.quantity }]), "{read:?}");
            assert_eq!((read.status.is_waiting(), read.goods), (spot.waits, spot.got.map(|(goods, _)| id(goods))), "{read:?}");
            assert!(read.choices.iter().copied().eq(spot.choices.iter().copied().map(id)), "{read:?}");
            assert_eq!(read.is_final, spot.waits && spot.choices.iter().all(|goods| is_hopeless(spot, *goods)), "{read:?}");
            assert_eq!(read.mark.fate == Some(Fate::Paid), spot.got.is_some_and(|(_, until)| until == u64::MAX), "{read:?}");
        }
        let (board, turns) = (world.state.board(SALE).expect("a line"), world.state.turns(SALE).unwrap_or_default());
        for (goods, choice) in (2..7).zip(&board.choices) {
            let waiting: Vec<_> = self.spots.iter().filter(|spot| spot.waits && spot.choices.contains(&goods)).collect();
            let served = (0..).zip(&self.spots).filter(|(_, spot)| spot.got.is_some_and(|(got, _)| got == goods));
            let (free, prospect) = (self.free_after(goods, self.clock), self.free_after(goods, u64::MAX - 1));
            let expected = ChoiceBoard {
                sku: id(goods),
                waiting: waiting.len().try_into().expect("few"),
                available: free.into(),
                held: (prospect - free).into(),
                is_final: prospect == 0 || !waiting.is_empty() && waiting.iter().all(|spot| is_hopeless(spot, goods)),
                served_to: served.map(|(ticket, _)| turns.rank(Ticket(ticket))).max(),
            };
            assert_eq!(*choice, expected);
        }
        assert_eq!(board.choices.len(), 5);
    }
}

fn op() -> impl Strategy<Value = Op> {
    prop_oneof![
        12 => (0..24_u8, 1..=3_u32, subsequence(vec![2, 3, 4, 5, 6], 1..=MAX_CHOICES).prop_shuffle())
            .prop_map(|(buyer, quantity, choices)| Op::Join(buyer, quantity, choices)),
        2 => any::<Index>().prop_map(Op::Leave),
        2 => any::<Index>().prop_map(Op::Lower),
        3 => any::<Index>().prop_map(Op::Return),
        5 => any::<Index>().prop_map(Op::Pay),
        2 => (0..7_usize, 1..4_u32).prop_map(|(sku, units)| Op::Restock(sku, units)),
        2 => (0..7_usize, prop::bool::weighted(0.7)).prop_map(|(sku, open)| Op::Open(sku, open)),
        2 => (1..3_u64).prop_map(Op::Wait),
        1 => Just(Op::Restart),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_line_of_a_sale_does_what_the_model_does(
        is_drawn: bool, capacities in (0..14_u32, 0..8_u32), sizes in prop::array::uniform5(0..5_u32), ops in prop::collection::vec(op(), 0..120),
    ) {
        let mut world = World::for_sales(Params::default());
        world.add_sale(capacities.0.into(), None).expect("a sale");
        world.add_sale(capacities.1.into(), Some(SALE)).expect("a sale");
        let mut stock = [capacities.0, capacities.1, 0, 0, 0, 0, 0];
        for (goods, units) in (2..).zip(sizes) {
            stock[goods] = units;
            world.add_goods(units.into(), id(PATHS[goods][1])).expect("goods");
        }
        let order = if is_drawn { LineOrder::Draw { at: Stamp(DRAW_AT), beacon: None } } else { LineOrder::Arrival };
        world.set_line(SALE, LineTerms { order, offer_ttl: Some(Millis(HOLD)), ..ARRIVAL }).expect("a line");
        let mut model = Model { clock: world.clock, stock, stopped: [false; 7], spots: Vec::new() };
        for op in ops {
            model.step(&mut world, op);
            model.compare(&world);
        }
    }
}
