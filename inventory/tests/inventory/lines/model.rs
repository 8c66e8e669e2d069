//! A line against a slow model: one list, searched from its beginning for every unit. It has no queues, index or schedule.

use holdfast_inventory::*;
use proptest::prelude::*;

use super::{ARRIVAL, NEVER, SECRET, SKU, draw, join, place};
use crate::world::{World, order};

const LIMIT: u32 = 3;
/// Times are whole tenths of a second, so a hold of this length is swept by the first entry after its end.
const HOLD: u64 = 250;
const DRAW_AT: u64 = 1_500;

#[derive(Clone, Copy, Debug)]
enum Op {
    Join {
        buyer: u8,
        quantity: u32,
        confirm: bool,
    },
    Leave(u32),
    /// Releases or cancels an order.
    Return(prop::sample::Index),
    Buy(u8),
    Restock(u32),
    Open(bool),
    Limit(u32),
    Wait(u64),
    Restart,
}

#[derive(Clone, Copy)]
struct Spot {
    buyer: u8,
    quantity: u32,
    confirm: bool,
    status: PlaceStatus,
    sale: Option<usize>,
}

struct Sale {
    buyer: u8,
    quantity: u32,
    /// It has its units before this time.
    until: u64,
}

#[derive(Default)]
struct Model {
    clock: u64,
    stock: u32,
    limit: u32,
    stopped: bool,
    /// Tickets by rank, once they are known.
    ranks: Option<Vec<usize>>,
    spots: Vec<Spot>,
    sales: Vec<Sale>,
}

impl Model {
    fn sold(&self, to: Option<u8>) -> u32 {
        self.sales.iter().filter(|sale| sale.until > self.clock && to.is_none_or(|to| to == sale.buyer)).map(|sale| sale.quantity).sum()
    }

    fn waiting(&self) -> u32 {
        self.spots.iter().map(|spot| u32::from(spot.status.is_waiting())).sum()
    }

    fn allows(&self, buyer: u8, quantity: u32) -> Result<(), Refusal> {
        let bought = self.sold(Some(buyer));
        if bought + quantity > self.limit { Err(Refusal::BuyerLimit { sku: SKU, limit: self.limit, bought }) } else { Ok(()) }
    }

    fn join(&mut self, new: Spot) -> Result<Outcome, Refusal> {
        let latest = (0..).zip(self.spots.iter().copied()).filter(|(_, spot)| spot.buyer == new.buyer).last();
        let is_live = |spot: &Spot| spot.status.is_waiting() || spot.sale.is_some_and(|sale| self.sales[sale].until > self.clock);
        if let Some((ticket, old)) = latest.filter(|(_, spot)| is_live(spot)) {
            let (place, is_same) = (place(ticket), (old.quantity, old.confirm) == (new.quantity, new.confirm));
            return if is_same { Ok(Outcome::Placed { place, changed: false }) } else { Err(Refusal::OtherPlace { place }) };
        }
        self.allows(new.buyer, new.quantity)?;
        if let Some((ticket, Spot { status: PlaceStatus::Left, .. })) = latest {
            self.spots[ticket as usize] = new;
            return Ok(Outcome::Placed { place: place(ticket), changed: true });
        }
        let ticket = self.spots.len();
        self.spots.push(new);
        self.ranks.iter_mut().for_each(|ranks| ranks.push(ticket));
        Ok(Outcome::Placed { place: place(ticket.try_into().expect("few")), changed: true })
    }

    fn leave(&mut self, place: PlaceRef) -> Result<Outcome, Refusal> {
        let spot = self.spots.get_mut(place.ticket.0 as usize).ok_or(Refusal::UnknownPlace)?;
        let changed = spot.status.is_waiting();
        match spot.status {
            PlaceStatus::Served => return Err(Refusal::PlaceServed { place }),
            PlaceStatus::Waiting => spot.status = PlaceStatus::Left,
            PlaceStatus::Aside => spot.status = PlaceStatus::Gone,
            _ => {}
        }
        Ok(Outcome::Placed { place, changed })
    }

    fn draw(&mut self, hashes: Hashes) {
        let receipts = (0..).zip(&self.spots).map(|(ticket, spot)| hashes.receipt(place(ticket), &spot.buyer.to_string()));
        let roll = receipts.fold(EMPTY_ROLL, |roll, receipt| next_roll(&roll, receipt));
        let count = self.spots.len().try_into().expect("few");
        let (shuffle, mut ranks) = (Shuffle::new(draw_seed(&SECRET.0, &roll, ""), count), vec![0; self.spots.len()]);
        (0..count).for_each(|ticket| ranks[shuffle.rank(Ticket(ticket)).0 as usize] = ticket as usize);
        self.ranks = Some(ranks);
    }

    fn serve(&mut self) {
        let Some(ranks) = self.ranks.clone().filter(|_| !self.stopped) else { return };
        let fits = |model: &Self, spot: Spot| spot.status.is_waiting() && model.sold(None) + spot.quantity <= model.stock;
        while let Some(rank) = ranks.iter().position(|ticket| fits(self, self.spots[*ticket])) {
            for passed in &ranks[..rank] {
                self.spots[*passed].status = match self.spots[*passed].status {
                    PlaceStatus::Waiting => PlaceStatus::Aside,
                    PlaceStatus::Left => PlaceStatus::Gone,
                    other => other,
                };
            }
            let spot @ Spot { buyer, quantity, confirm, .. } = self.spots[ranks[rank]];
            self.spots[ranks[rank]] = if self.allows(buyer, quantity).is_ok() {
                self.sales.push(Sale { buyer, quantity, until: if confirm { u64::MAX } else { self.clock + HOLD } });
                Spot { status: PlaceStatus::Served, sale: Some(self.sales.len() - 1), ..spot }
            } else {
                Spot { status: PlaceStatus::OverLimit, ..spot }
            };
        }
    }

    /// Does the same to the state and to itself.
    fn step(&mut self, world: &mut World, op: Op) {
        match op {
            Op::Join { buyer, quantity, confirm } => {
                let outcome = world.request(1, Request::Join(Join { confirm, ..join(SKU, &buyer.to_string(), quantity) }));
                let spot = Spot { buyer, quantity, confirm, status: PlaceStatus::Waiting, sale: None };
                assert_eq!(outcome, self.join(spot).unwrap_or_else(Outcome::Refused));
            }
            Op::Leave(ticket) => {
                let outcome = world.request(2, Request::Leave { place: place(ticket), apply_before: NEVER });
                assert_eq!(outcome, self.leave(place(ticket)).unwrap_or_else(Outcome::Refused));
            }
            Op::Return(_) if self.sales.is_empty() => {}
            Op::Return(which) => {
                let at = which.index(self.sales.len());
                let step = world.step(*world.contents.keys().nth(at).expect("as many orders"), true);
                let was_confirmed = std::mem::take(&mut self.sales[at].until) == u64::MAX;
                world.request(1, if was_confirmed { Request::Cancel(step) } else { Request::Release(step) });
            }
            Op::Buy(buyer) => {
                let outcome = world.request(1, Request::Order(order(&buyer.to_string(), &self.sales.len().to_string(), &[(SKU, 1)])));
                match self.waiting() {
                    _ if self.stopped || self.allows(buyer, 1).is_err() => {}
                    0 => self.sales.extend((self.sold(None) < self.stock).then_some(Sale { buyer, quantity: 1, until: self.clock + HOLD })),
                    waiting => assert_eq!(outcome, Outcome::Refused(Refusal::InLine { sku: SKU, waiting })),
                }
            }
            Op::Restock(units) => {
                self.stock += units;
                world.restock(units.into());
            }
            Op::Open(open) => {
                self.stopped = !open;
                world.apply(Command::SetSale { sku: SKU, open });
            }
            Op::Limit(limit) => {
                self.limit = limit;
                let if_version = world.state.sku(SKU).expect("on sale").version;
                world.apply(Command::PatchSku(PatchSku { sku: SKU, if_version, settings: settings(limit) }));
            }
            Op::Wait(tenths) => {
                self.clock += tenths * 100;
                world.tick_at(self.clock);
                if self.ranks.is_none() && self.clock >= DRAW_AT {
                    self.draw(Hashes::new(*world.state.secret()));
                }
            }
            Op::Restart => world.restart(),
        }
        self.serve();
    }

    fn compare(&self, world: &World) {
        let (board, orders) = (world.board(), world.contents.values().collect::<Vec<_>>());
        assert_eq!((board.waiting, board.available), (self.waiting(), u64::from(self.stock - self.sold(None))));
        assert_eq!(board.aside as usize, self.spots.iter().filter(|spot| spot.status == PlaceStatus::Aside).count());
        let sales = self.sales.iter().map(|sale| (sale.buyer.to_string(), sale.quantity));
        assert!(sales.eq(orders.iter().map(|order| (order.buyer.to_string(), order.lines[0].units))), "{orders:?}");
        for (ticket, spot) in (0..).zip(&self.spots) {
            let read = world.state.place(place(ticket)).expect("given");
            assert_eq!((read.status, read.order), (spot.status, spot.sale.map(|sale| orders[sale].at)), "{read:?}");
        }
    }
}

fn settings(limit: u32) -> SettingsPatch {
    SettingsPatch { per_buyer_limit: Some(Some(limit)), hold_ttl: Some(Millis(HOLD)), ..SettingsPatch::default() }
}

fn op() -> impl Strategy<Value = Op> {
    prop_oneof![
        12 => (0..14_u8, 1..=3_u32, prop::bool::weighted(0.2)).prop_map(|(buyer, quantity, confirm)| Op::Join { buyer, quantity, confirm }),
        4 => (0..20_u32).prop_map(Op::Leave),
        3 => any::<prop::sample::Index>().prop_map(Op::Return),
        2 => (0..14_u8).prop_map(Op::Buy),
        1 => (1..4_u32).prop_map(Op::Restock),
        1 => prop::bool::weighted(0.7).prop_map(Op::Open),
        1 => (1..6_u32).prop_map(Op::Limit),
        3 => (1..4_u64).prop_map(Op::Wait),
        1 => Just(Op::Restart),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_line_does_what_the_model_does(is_drawn: bool, stock in 0..6_u32, ops in prop::collection::vec(op(), 0..150)) {
        let terms = if is_drawn { draw(DRAW_AT, None) } else { ARRIVAL };
        let mut world = World::with_line(Params::default(), stock.into(), settings(LIMIT), terms);
        let mut model = Model { clock: world.clock, stock, limit: LIMIT, ranks: (!is_drawn).then(Vec::new), ..Model::default() };
        for op in ops {
            model.step(&mut world, op);
            model.compare(&world);
        }
    }
}
