//! A hold that replaces a paid order once it is confirmed: case by case, and in random sequences.

use holdfast_inventory::*;
use proptest::collection::vec;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

use crate::changes::{Draft, cart, paid, seated};
use crate::seats::{Venue, best, chosen};

const RELEASED: Result<OrderRef, Refusal> = Err(Refusal::OrderState { status: Status::Released });

impl Venue {
    fn with_pending_exchanges(mut self) -> Self {
        self.apply(Command::RaiseLevel { to: Level::PENDING_EXCHANGES });
        self
    }

    fn hold_for(&mut self, old: OrderRef, draft: Draft) -> Result<OrderRef, Refusal> {
        self.replace(old, draft.with(OrderOption::Pending(old)))
    }

    fn pay_surcharge(&mut self, hold: OrderRef, old: OrderRef) -> Result<OrderRef, Refusal> {
        let books = ExchangeBooks { payments: ChainPayments::default(), refund: None };
        self.pay(hold, "surcharge", &[OrderOption::Pending(old), self.former(old, true), OrderOption::Exchange(books.into())])
    }

    fn line_of(&self, order: OrderRef) -> OrderLine {
        self.world.contents[&order].lines[0]
    }
}

fn shoes(pairs: u64) -> (Venue, [SkuId; 3]) {
    let (venue, skus) = crate::paying::shoes(pairs);
    (venue.with_pending_exchanges(), skus)
}

#[test]
fn an_upgrade_in_a_full_house_stays_within_her_limit() {
    let mut venue = Venue::new().with_pending_exchanges();
    let show = venue.create("show", 2, &[SkuOption::IsSale]).unwrap();
    let [adult, child] = venue.tickets(show);
    venue.set_limit(show, 2);
    let old = venue.buy(paid("ann", &[(child, 2)])).unwrap();
    assert!(venue.hold_for(old, cart("ann", &[(adult, 3)])).is_err());
    let hold = venue.hold_for(old, cart("ann", &[(adult, 2)])).unwrap();
    venue.restart();
    assert_eq!((venue.numbers(show), venue.bought("ann", show), venue.status(old)), ([2, 0, 0, 2], 2, Status::Confirmed));
    assert_eq!(venue.hold_for(old, cart("ann", &[(adult, 1)])), Err(Refusal::OrderState { status: Status::Confirmed }), "one at a time");
    assert_eq!(venue.pay(hold, "surcharge", &[]), Err(Refusal::OrderChanged), "it must end the paid order");
    assert_eq!(venue.pay_surcharge(hold, old), Ok(hold));
    assert_eq!((venue.successors[&old], venue.numbers(show), venue.bought("ann", show)), (hold, [2, 0, 0, 2], 2));
    assert_eq!([adult, child].map(|sku| venue.numbers(sku)[3]), [2, 0]);
}

#[test]
fn it_takes_only_the_seats_that_she_lacks() {
    let (venue, hall) = Venue::hall(&[5], &[]);
    let mut venue = venue.with_pending_exchanges();
    let old = venue.buy(seated("ann", hall, &[0, 1])).unwrap();
    for (pays, picture) in [(false, "SS..."), (true, ".SS..")] {
        let hold = venue.hold_for(old, cart("ann", &[(hall, 2)]).preferring(chosen(hall, &[1, 2]))).unwrap();
        venue.restart();
        assert_eq!((venue.picture(hall, 0).as_str(), venue.numbers(hall), venue.bought("ann", hall)), ("SSh..", [5, 2, 1, 2], 2));
        if pays {
            venue.pay_surcharge(hold, old).unwrap();
        } else {
            venue.take_step(hold, Request::Release).unwrap();
        }
        assert_eq!((venue.picture(hall, 0).as_str(), venue.numbers(hall), venue.bought("ann", hall)), (picture, [5, 3, 0, 2], 2));
    }
}

#[test]
fn an_expiry_changes_nothing_else_and_no_late_payment_follows() {
    let (mut venue, [_, small, large]) = shoes(2);
    let old = venue.buy(paid("ann", &[(small, 1)])).unwrap();
    let hold = venue.hold_for(old, cart("ann", &[(large, 1)])).unwrap();
    venue.wait(61_000);
    venue.restart();
    assert_eq!(venue.pay(hold, "surcharge", &[]), Err(Refusal::HoldExpired { refund_required: true }));
    assert_eq!((venue.status(old), venue.numbers(large)), (Status::Confirmed, [2, 2, 0, 0]));
    venue.hold_for(old, cart("ann", &[(large, 1)])).unwrap();
}

#[test]
fn a_pause_lengthens_it_even_if_it_holds_no_unit() {
    let (mut venue, [_, small, _]) = shoes(2);
    let old = venue.buy(paid("ann", &[(small, 2)])).unwrap();
    let hold = venue.hold_for(old, cart("ann", &[(small, 1)])).unwrap();
    venue.halt(small, HaltChange::Pause).unwrap();
    venue.wait(61_000);
    venue.halt(small, HaltChange::Resume).unwrap();
    venue.restart();
    assert_eq!(venue.pay_surcharge(hold, old), Ok(hold));
}

#[test]
fn an_exchange_whose_node_saw_the_order_unpaid_is_outdated() {
    let (mut venue, [_, small, large]) = shoes(2);
    let old = venue.buy(paid("ann", &[(small, 2)])).unwrap();
    let without_books = paid("ann", &[(large, 1)]).with(OrderOption::BooksRead(old.index));
    assert_eq!(venue.replace(old, without_books), Err(Refusal::OrderChanged));
}

#[test]
pub(super) fn a_surcharge_is_refused_if_the_paid_order_has_changed() {
    for change in ["a return", "a cancel", "an exchange", "a call-off"] {
        let (mut venue, [_, small, large]) = shoes(4);
        let old = venue.buy(paid("ann", &[(small, 2)])).unwrap();
        let hold = venue.hold_for(old, cart("ann", &[(small, 1), (large, 1)])).unwrap();
        match change {
            "a return" => venue.give_back(old, 1, best(small)).unwrap(),
            "a cancel" => venue.take_step(old, Request::Cancel).unwrap(),
            "an exchange" => _ = venue.replace(old, paid("ann", &[(small, 3)])).unwrap(),
            _ => venue.halt(small, HaltChange::CallOff).unwrap(),
        }
        let before = (venue.status(old), venue.numbers(small));
        assert_eq!(venue.pay_surcharge(hold, old), RELEASED, "after {change}");
        assert_eq!(((venue.status(old), venue.numbers(small)), venue.numbers(large)), (before, [4, 4, 0, 0]), "after {change}");
        venue.restart();
    }
}

/// What the model knows of a buyer.
#[derive(Default)]
struct Buyer {
    order: Option<OrderRef>,
    /// Her hold, the order that it is to replace, and the line which that order had then.
    hold: Option<(OrderRef, OrderRef, OrderLine)>,
}

impl Buyer {
    fn act(&mut self, venue: &mut Venue, name: &str, kind: u8, (sku, units): (SkuId, u32)) {
        match (kind, self.order, self.hold) {
            (_, None, None) => self.order = venue.buy(paid(name, &[(sku, units)])).ok(),
            (0..4, Some(old), None) => {
                let (had, free) = (venue.line_of(old), venue.numbers(sku)[1]);
                let lacking = units.saturating_sub(if had.sku == sku { had.units } else { 0 });
                self.hold = venue.hold_for(old, cart(name, &[(sku, units)])).ok().map(|hold| (hold, old, had));
                let is_free = u64::from(lacking) <= free;
                assert_eq!((self.hold.is_some(), venue.numbers(sku)[1]), (is_free, if is_free { free - u64::from(lacking) } else { free }));
            }
            (0..3, _, Some((hold, old, had))) => {
                let is_intact = self.order == Some(old) && venue.line_of(old) == had;
                assert_eq!(venue.pay_surcharge(hold, old), if is_intact { Ok(hold) } else { RELEASED });
                (self.order, self.hold) = (if is_intact { Some(hold) } else { self.order }, None);
            }
            (3, _, Some(_)) => self.release(venue),
            (4, Some(order), _) => venue.give_back(order, 1, best(venue.line_of(order).sku)).unwrap(),
            (5, Some(order), _) => venue.take_step(order, Request::Cancel).unwrap(),
            _ => venue.restart(),
        }
        self.order = self.order.filter(|order| venue.status(*order) == Status::Confirmed);
    }

    fn release(&mut self, venue: &mut Venue) {
        if let Some((hold, ..)) = self.hold.take() {
            venue.take_step(hold, Request::Release).unwrap();
        }
    }

    /// Her paid units of `sku`, or of all SKUs.
    fn units(&self, venue: &Venue, sku: Option<SkuId>) -> u32 {
        self.order.map(|order| venue.line_of(order)).filter(|line| sku.is_none_or(|sku| sku == line.sku)).map_or(0, |line| line.units)
    }
}

#[test]
fn a_buyer_has_exactly_one_of_the_two_orders_and_every_unit_is_counted() {
    const NAMES: [&str; 2] = ["ann", "bob"];
    let (runs, mut runner) = (vec((0..2_usize, 0..7_u8, 1..3_usize, 1..4_u32), 30), TestRunner::deterministic());
    for _ in 0..40 {
        let ((mut venue, skus), mut buyers) = (shoes(4), <[Buyer; 2]>::default());
        venue.set_limit(skus[0], 3);
        for (who, kind, size, units) in runs.new_tree(&mut runner).unwrap().current() {
            buyers[who].act(&mut venue, NAMES[who], kind, (skus[size], units));
            for (sku, only) in [(skus[0], None), (skus[1], Some(skus[1])), (skus[2], Some(skus[2]))] {
                assert_eq!(venue.numbers(sku)[3], buyers.iter().map(|buyer| u64::from(buyer.units(&venue, only))).sum::<u64>());
            }
        }
        for (buyer, name) in buyers.iter_mut().zip(NAMES) {
            buyer.release(&mut venue);
            assert_eq!(venue.bought(name, skus[0]), buyer.units(&venue, None));
        }
        assert_eq!(skus.map(|sku| venue.numbers(sku)[2]), [0; 3]);
    }
}
