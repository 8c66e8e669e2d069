//! Random joins, new choices, late payments and outages in a sale with a line, against a model that counts units and walks a list.
//!
//! The sale has a capacity and three kinds of goods. The last kind has one row of single seats, and its parties are of one buyer.

use holdfast_inventory::*;
use proptest::prelude::*;
use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};

use super::{MINUTE, REFUND};
use crate::seats::Venue;

const STOCK: [u64; 3] = [3, 5, 4];
const SEATED: usize = 2;

#[derive(Clone, Debug)]
enum Op {
    Join { goods: usize, units: u32 },
    Append { place: usize, goods: usize },
    Pay { place: usize, reseats: bool },
    Cancel { place: usize },
    Wait(u64),
    Outage(u64),
    Restart,
}

/// Time passes in steps of 7 s, so that no hold is due and not yet swept.
fn op() -> impl Strategy<Value = Op> {
    prop_oneof![
        5 => (0..3_usize, 1..4_u32).prop_map(|(goods, units)| Op::Join { goods, units: if goods == SEATED { 1 } else { units } }),
        3 => (0..99_usize, 0..3_usize).prop_map(|(place, goods)| Op::Append { place, goods }),
        6 => (0..99_usize, any::<bool>()).prop_map(|(place, reseats)| Op::Pay { place, reseats }),
        2 => (0..99_usize).prop_map(|place| Op::Cancel { place }),
        3 => (1..17_u64).prop_map(|steps| Op::Wait(steps * 7_000)),
        1 => (2..50_u64).prop_map(|steps| Op::Outage(steps * 7_000)),
        1 => Just(Op::Restart),
    ]
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Waits,
    Holds { left: u64, bonus: u64 },
    Expired,
    Refunded,
    Paid,
    Cancelled,
}

#[derive(Debug)]
struct Buyer {
    place: PlaceRef,
    choices: Vec<usize>,
    units: u64,
    got: Option<usize>,
    stage: Stage,
}

struct Run {
    venue: Venue,
    sale: SkuId,
    goods: [SkuId; 3],
    capacity: u64,
    buyers: Vec<Buyer>,
}

impl Run {
    fn new(capacity: u64) -> Self {
        let year = Millis(365 * 24 * 60 * MINUTE);
        let mut venue = Venue::of(Params { idempotency_ttl: year, idempotency_after_end: year, ..Params::default() }).with_payments();
        let (plan, sale) = (venue.add_plan(&[4]), venue.create("sale", capacity, &[SkuOption::IsSale]).unwrap());
        let inside = SkuOption::InSale(Some(sale));
        let goods = [0, 1, 2].map(|kind| match kind {
            SEATED => venue.create("seated", 0, &[inside.clone(), plan.clone()]).unwrap(),
            _ => venue.create(&format!("kind-{kind}"), STOCK[kind], std::slice::from_ref(&inside)).unwrap(),
        });
        for kind in goods {
            venue.set_hold(kind, MINUTE);
        }
        venue.open_line(sale, LineOrder::Arrival, None);
        Self { venue, sale, goods, capacity, buyers: Vec::new() }
    }

    /// The free units of one kind, or of the sale.
    fn free(&self, kind: Option<usize>) -> u64 {
        let has = |buyer: &&Buyer| matches!(buyer.stage, Stage::Holds { .. } | Stage::Paid) && (kind.is_none() || buyer.got == kind);
        kind.map_or(self.capacity, |kind| STOCK[kind]) - self.buyers.iter().filter(has).map(|buyer| buyer.units).sum::<u64>()
    }

    fn fits(&self, kind: usize, units: u64) -> bool {
        units <= self.free(Some(kind)).min(self.free(None))
    }

    /// The units that waiting buyers want of one kind.
    fn demand(&self, kind: usize) -> u64 {
        self.buyers.iter().filter(|buyer| buyer.stage == Stage::Waits && buyer.choices.contains(&kind)).map(|buyer| buyer.units).sum()
    }

    fn serve(&mut self) {
        for at in 0..self.buyers.len() {
            let buyer = &self.buyers[at];
            let got = buyer.choices.iter().copied().find(|kind| buyer.stage == Stage::Waits && self.fits(*kind, buyer.units));
            if got.is_some() {
                (self.buyers[at].got, self.buyers[at].stage) = (got, Stage::Holds { left: MINUTE, bonus: 10 * MINUTE });
            }
        }
    }

    /// The conditions of a late payment: its units are free, nobody waits for them or for the capacity, and it can be seated.
    fn may_pay_late(&self, buyer: &Buyer, order: OrderRef, reseats: bool) -> bool {
        let (kind, units) = (buyer.got.unwrap(), buyer.units);
        if !self.fits(kind, units) {
            return false;
        }
        let spares_goods = self.demand(kind) == 0 || kind != SEATED && self.free(Some(kind)) - units >= self.demand(kind);
        let spares_capacity = self.free(None) - units >= (0..3).map(|kind| self.demand(kind).min(self.free(Some(kind)))).sum();
        let map = self.venue.picture(self.goods[SEATED], 0);
        let has_seats = reseats || self.venue.seats_of(order).iter().all(|seat| map.as_bytes()[*seat as usize] == b'.');
        spares_goods && spares_capacity && has_seats
    }

    fn pay(&mut self, at: usize, order: OrderRef, reseats: bool) {
        let buyer = &self.buyers[at];
        let is_taken = match buyer.stage {
            Stage::Holds { .. } | Stage::Paid => true,
            Stage::Expired => self.may_pay_late(buyer, order, reseats),
            Stage::Refunded => false,
            Stage::Waits | Stage::Cancelled => return,
        };
        let result = self.venue.pay(order, "p", &Vec::from_iter(reseats.then_some(OrderOption::Reseat)));
        assert_eq!(result, if is_taken { Ok(order) } else { REFUND }, "a late payment of {buyer:?}");
        self.buyers[at].stage = if is_taken { Stage::Paid } else { Stage::Refunded };
    }

    /// One of the buyers for whom `wanted` holds.
    fn pick(&self, pick: usize, wanted: impl Fn(&Buyer) -> bool) -> Option<usize> {
        let all: Vec<usize> = (0..self.buyers.len()).filter(|at| wanted(&self.buyers[*at])).collect();
        all.get(pick.checked_rem(all.len())?).copied()
    }

    fn change_holds(&mut self, change: impl Fn(u64, u64) -> Stage) {
        for buyer in &mut self.buyers {
            if let Stage::Holds { left, bonus } = buyer.stage {
                buyer.stage = change(left, bonus);
            }
        }
    }

    fn act(&mut self, op: &Op) -> Option<()> {
        match *op {
            Op::Join { goods, units } => {
                let place = self.venue.join(self.sale, &self.buyers.len().to_string(), (self.goods[goods], units), false);
                self.buyers.push(Buyer { place, choices: vec![goods], units: units.into(), got: None, stage: Stage::Waits });
            }
            Op::Append { place, goods } => {
                let may =
                    |buyer: &Buyer| buyer.stage == Stage::Waits && !buyer.choices.contains(&goods) && (goods != SEATED || buyer.units == 1);
                let at = self.pick(place, may)?;
                self.buyers[at].choices.push(goods);
                let choices: Vec<SkuId> = self.buyers[at].choices.iter().map(|kind| self.goods[*kind]).collect();
                assert_eq!(self.venue.choose(self.buyers[at].place, &choices), Ok(true));
            }
            Op::Pay { place, reseats } => {
                let at = self.pick(place, |buyer| buyer.got.is_some())?;
                self.pay(at, self.venue.offer(self.buyers[at].place).unwrap(), reseats);
            }
            Op::Cancel { place } => {
                let at = self.pick(place, |buyer| buyer.stage == Stage::Paid)?;
                self.venue.take_step(self.venue.offer(self.buyers[at].place).unwrap(), Request::Cancel).unwrap();
                self.buyers[at].stage = Stage::Cancelled;
            }
            Op::Wait(millis) => {
                self.venue.wait(millis);
                self.change_holds(|left, bonus| if left > millis { Stage::Holds { left: left - millis, bonus } } else { Stage::Expired });
            }
            Op::Outage(millis) => {
                self.venue.pass(millis);
                self.change_holds(|left, bonus| Stage::Holds { left: left + millis.min(bonus), bonus: bonus.saturating_sub(millis) });
            }
            Op::Restart => self.venue.restart(),
        }
        Some(())
    }

    fn compare(&self) {
        for buyer in &self.buyers {
            let place = self.venue.state().place(buyer.place).unwrap();
            assert_eq!(place.goods.filter(|_| place.order.is_some()), buyer.got.map(|kind| self.goods[kind]), "the winners: {buyer:?}");
            let left = if let Stage::Holds { left, .. } = buyer.stage { Some(left) } else { None };
            assert_eq!(place.order.and_then(|order| self.venue.left(order)), left, "the time of {buyer:?}");
        }
        assert_eq!(self.goods.map(|goods| self.venue.numbers(goods)[1]), [0, 1, 2].map(|kind| self.free(Some(kind))));
    }
}

#[test]
pub(super) fn late_payments_and_new_choices_overtake_nobody() {
    let config = ProptestConfig { cases: 600, failure_persistence: None, max_shrink_iters: 500, ..ProptestConfig::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let result = runner.run(&(4..14_u64, prop::collection::vec(op(), 1..70)), |(capacity, ops)| {
        let mut run = Run::new(capacity);
        for op in &ops {
            run.act(op);
            run.serve();
            run.compare();
        }
        Ok(())
    });
    result.unwrap();
}
