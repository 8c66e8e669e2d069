//! Tests a waiting line against a slow model. The model has no queues, index or schedule: it keeps one list of places, and searches that
//! list from its beginning for every unit.

use std::collections::BTreeSet;

use holdfast_inventory::*;
use proptest::prelude::*;

use super::{ARRIVAL, NEVER, SECRET, SKU, change, draw, join, place, signed};
use crate::world::{World, order};

const LIMIT: u32 = 3;
/// The hold time in milliseconds. The test's clock moves in whole tenths of a second, so the first entry after the end of such a hold
/// expires it.
const HOLD: u64 = 250;
const DRAW_AT: u64 = 1_500;
const MAX_PLACES: u32 = 300;
/// The most tickets that one buyer may get in a line of `MAX_PLACES` places.
const SHARE: u32 = 3;

#[derive(Clone, Copy, Debug)]
enum Op {
    Join {
        buyer: u8,
        quantity: u32,
        confirm: bool,
    },
    Leave(u32, Party),
    Change(u32, PlaceChange, Party),
    /// Releases or cancels an order.
    Return(prop::sample::Index, Party),
    Pay(prop::sample::Index),
    /// Refuses a buyer, or accepts a refused one.
    Refuse(u8),
    Raise,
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
    mark: Mark,
}

struct Sale {
    buyer: u8,
    quantity: u32,
    /// The order holds its units until this time, exclusive.
    until: u64,
}

#[derive(Default)]
struct Model {
    clock: u64,
    stock: u32,
    limit: u32,
    stopped: bool,
    /// Whether the level is [`Level::L6_SAFEGUARDS`].
    is_guarded: bool,
    refused: BTreeSet<u8>,
    /// Tickets by rank, once they are known.
    ranks: Option<Vec<usize>>,
    spots: Vec<Spot>,
    sales: Vec<Sale>,
}

impl Spot {
    fn end(&mut self, fate: Fate, by: Option<Party>) {
        (self.mark.fate, self.mark.by) = (Some(fate), by);
    }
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
        if let Some((ticket, old @ Spot { status: PlaceStatus::Left, .. })) = latest {
            let changer = old.mark.by.filter(|by| *by != Party::Buyer && (old.quantity, old.confirm) != (new.quantity, new.confirm));
            self.spots[ticket as usize] = Spot { mark: Mark { changed_by: old.mark.changed_by.max(changer), ..Mark::default() }, ..new };
            return Ok(Outcome::Placed { place: place(ticket), changed: true });
        }
        if self.is_guarded && self.spots.iter().filter(|spot| spot.buyer == new.buyer).count() >= SHARE as usize {
            return Err(Refusal::TicketsUsed { sku: SKU, most: SHARE });
        }
        let ticket = self.spots.len();
        self.spots.push(new);
        self.ranks.iter_mut().for_each(|ranks| ranks.push(ticket));
        Ok(Outcome::Placed { place: place(ticket.try_into().expect("few")), changed: true })
    }

    fn leave(&mut self, place: PlaceRef, by: Party) -> Result<Outcome, Refusal> {
        let spot = self.spots.get_mut(place.ticket.0 as usize).ok_or(Refusal::UnknownPlace)?;
        let changed = spot.status.is_waiting();
        match spot.status {
            PlaceStatus::Served => return Err(Refusal::PlaceServed { place }),
            PlaceStatus::Waiting => spot.status = PlaceStatus::Left,
            PlaceStatus::Aside => spot.status = PlaceStatus::Gone,
            _ => {}
        }
        if changed && self.is_guarded {
            spot.end(Fate::Left, Some(by));
        }
        Ok(Outcome::Placed { place, changed })
    }

    fn change(&mut self, place: PlaceRef, change: PlaceChange, by: Party) -> Result<Outcome, Refusal> {
        if !self.is_guarded {
            return Err(Refusal::UnknownOrder);
        }
        let spot = self.spots.get_mut(place.ticket.0 as usize).ok_or(Refusal::UnknownPlace)?;
        let before = (spot.status, spot.quantity);
        match (change, spot.status) {
            (PlaceChange::Choose | PlaceChange::Finish, _) => unreachable!("these have models of their own"),
            (_, PlaceStatus::Served) => return Err(Refusal::PlaceServed { place }),
            (PlaceChange::Remove, PlaceStatus::Gone | PlaceStatus::OverLimit) => {}
            (PlaceChange::Remove, _) => {
                spot.status = PlaceStatus::Gone;
                spot.end(Fate::Removed, Some(by));
            }
            (PlaceChange::Lower(_), status) if !status.is_waiting() => return Err(Refusal::PlaceOver { place }),
            (PlaceChange::Lower(to), _) if to == 0 || to > spot.quantity => {
                return Err(Refusal::TooManyUnits { sku: SKU, most: spot.quantity });
            }
            (PlaceChange::Lower(to), _) => {
                spot.mark.changed_by = spot.mark.changed_by.max((to < spot.quantity && by != Party::Buyer).then_some(by));
                spot.quantity = to;
            }
        }
        Ok(Outcome::Placed { place, changed: before != (spot.status, spot.quantity) })
    }

    /// Records the fate of the ticket that got the order `sale`. Does nothing unless that ticket is recorded as held or paid, which
    /// requires that it was served at a level that records fates.
    fn note(&mut self, sale: usize, fate: Fate, by: Option<Party>) {
        let recorded =
            self.spots.iter_mut().filter(|spot| spot.sale == Some(sale) && matches!(spot.mark.fate, Some(Fate::Held | Fate::Paid)));
        recorded.for_each(|spot| spot.end(fate, by));
    }

    /// Ends a place whose turn has come, if its buyer is refused.
    fn passes_over(&mut self, ticket: usize) -> bool {
        let spot = &mut self.spots[ticket];
        let is_refused = self.is_guarded && self.refused.contains(&spot.buyer);
        if is_refused {
            spot.status = PlaceStatus::Gone;
            spot.end(Fate::Refused, None);
        }
        is_refused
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
                let status = self.spots[*passed].status;
                self.spots[*passed].status = match status {
                    PlaceStatus::Waiting if self.passes_over(*passed) => PlaceStatus::Gone,
                    PlaceStatus::Waiting => PlaceStatus::Aside,
                    PlaceStatus::Left => PlaceStatus::Gone,
                    other => other,
                };
            }
            if self.passes_over(ranks[rank]) {
                continue;
            }
            let spot @ Spot { buyer, quantity, confirm, .. } = self.spots[ranks[rank]];
            self.spots[ranks[rank]] = if self.allows(buyer, quantity).is_ok() {
                self.sales.push(Sale { buyer, quantity, until: if confirm { u64::MAX } else { self.clock + HOLD } });
                let mark = Mark { fate: self.is_guarded.then_some(if confirm { Fate::Paid } else { Fate::Held }), ..spot.mark };
                Spot { status: PlaceStatus::Served, sale: Some(self.sales.len() - 1), mark, ..spot }
            } else {
                Spot { status: PlaceStatus::OverLimit, ..spot }
            };
        }
    }

    /// Applies `op` to both the real state and the model.
    fn step(&mut self, world: &mut World, op: Op) {
        // Below `L6_SAFEGUARDS`, requests cannot name their author.
        let is_guarded = self.is_guarded;
        let signed = |request, by| if is_guarded { signed(request, by) } else { request };
        match op {
            Op::Join { buyer, quantity, confirm } => {
                let outcome = world.request(1, Request::Join(Join { confirm, ..join(SKU, &buyer.to_string(), quantity) }));
                let spot = Spot { buyer, quantity, confirm, status: PlaceStatus::Waiting, sale: None, mark: Mark::default() };
                assert_eq!(outcome, self.join(spot).unwrap_or_else(Outcome::Refused));
            }
            Op::Leave(ticket, by) => {
                let outcome = world.request(2, signed(Request::Leave { place: place(ticket), apply_before: NEVER }, by));
                assert_eq!(outcome, self.leave(place(ticket), by).unwrap_or_else(Outcome::Refused));
            }
            Op::Change(ticket, how, by) => {
                let outcome = world.request(2, signed(change(ticket, how), by));
                assert_eq!(outcome, self.change(place(ticket), how, by).unwrap_or_else(Outcome::Refused));
            }
            Op::Return(..) | Op::Pay(_) if self.sales.is_empty() => {}
            Op::Pay(which) => {
                let at = which.index(self.sales.len());
                world.request(1, Request::Confirm(world.step(*world.contents.keys().nth(at).expect("as many orders"), true)));
                if self.sales[at].until > self.clock {
                    self.sales[at].until = u64::MAX;
                    self.note(at, Fate::Paid, None);
                }
            }
            Op::Refuse(buyer) => {
                self.refused = &self.refused ^ &BTreeSet::from([buyer]);
                world.refuse(&self.refused.iter().map(u8::to_string).collect::<Vec<_>>());
            }
            Op::Raise => {
                self.is_guarded = true;
                world.raise(Level::L6_SAFEGUARDS);
            }
            Op::Return(which, by) => {
                let at = which.index(self.sales.len());
                let step = world.step(*world.contents.keys().nth(at).expect("as many orders"), true);
                let was_confirmed = std::mem::take(&mut self.sales[at].until) == u64::MAX;
                world.request(1, signed(if was_confirmed { Request::Cancel(step) } else { Request::Release(step) }, by));
                self.note(at, Fate::Returned, Some(by));
            }
            Op::Buy(buyer) => {
                let outcome = world.request(1, Request::Order(order(&buyer.to_string(), &self.sales.len().to_string(), &[(SKU, 1)])));
                match self.waiting() {
                    _ if self.stopped || self.allows(buyer, 1).is_err() => {}
                    0 if !self.is_guarded || self.ranks.is_some() => {
                        self.sales.extend((self.sold(None) < self.stock).then_some(Sale { buyer, quantity: 1, until: self.clock + HOLD }));
                    }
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
                for at in 0..self.sales.len() {
                    if self.sales[at].until <= self.clock {
                        self.note(at, Fate::Expired, None);
                    }
                }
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
            assert_eq!((read.quantity, read.mark), (spot.quantity, spot.mark), "{read:?}");
        }
    }
}

fn settings(limit: u32) -> SettingsPatch {
    SettingsPatch { per_buyer_limit: Some(Some(limit)), hold_ttl: Some(Millis(HOLD)), ..SettingsPatch::default() }
}

fn op() -> impl Strategy<Value = Op> {
    let by = || prop::sample::select(vec![Party::Buyer, Party::Shop, Party::Operator]);
    prop_oneof![
        12 => (0..14_u8, 1..=3_u32, prop::bool::weighted(0.2)).prop_map(|(buyer, quantity, confirm)| Op::Join { buyer, quantity, confirm }),
        4 => (0..20_u32, by()).prop_map(|(ticket, by)| Op::Leave(ticket, by)),
        1 => (0..20_u32, by()).prop_map(|(ticket, by)| Op::Change(ticket, PlaceChange::Remove, by)),
        4 => (0..20_u32, 0..4_u32, by()).prop_map(|(ticket, to, by)| Op::Change(ticket, PlaceChange::Lower(to), by)),
        3 => (any::<prop::sample::Index>(), by()).prop_map(|(which, by)| Op::Return(which, by)),
        1 => any::<prop::sample::Index>().prop_map(Op::Pay),
        1 => (0..14_u8).prop_map(Op::Refuse),
        1 => Just(Op::Raise),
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
        let terms = LineTerms { max_places: MAX_PLACES, ..if is_drawn { draw(DRAW_AT, None) } else { ARRIVAL } };
        let mut world = World::with_line(Params::default(), stock.into(), settings(LIMIT), terms);
        let mut model = Model { clock: world.clock, stock, limit: LIMIT, ranks: (!is_drawn).then(Vec::new), ..Model::default() };
        for op in ops {
            model.step(&mut world, op);
            model.compare(&world);
        }
    }
}
