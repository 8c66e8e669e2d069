//! Tests that the seats in the order log are checked against the state: a correct history passes, and a falsified one is detected.

use holdfast_inventory::*;

use super::ledger::tests::ledger_of;
use crate::testing::{HALL, Seller, TRAIN};

fn tickets(seller: &Seller) -> Result<u64, String> {
    ledger_of(&seller.events, &seller.state).and_then(|ledger| ledger.agrees_with(&seller.state).map(|()| ledger.tickets))
}

/// Falsifies the history: applies `change` to the first seated line of the entry that is `back` entries before the last one.
fn reseat(seller: &mut Seller, back: usize, change: impl Fn(&mut Seated)) {
    let entry = seller.events.iter_mut().nth_back(back).unwrap();
    let EventKind::Annotated { options, .. } = &mut entry.events[1].kind else { panic!("no seats in {entry:?}") };
    let mut seats = options.seats().to_vec();
    change(&mut seats[0]);
    options.set_seats(&seats);
}

#[test]
fn every_step_of_an_order_leaves_the_owners_that_the_state_has() {
    let mut seller = Seller::open();
    let first = seller.order(TRAIN, (0, 2), &[0, 1, 2]);
    let second = seller.order(TRAIN, (2, 3), &[0]);
    assert_eq!(tickets(&seller), Ok(4));
    seller.step(Request::Confirm, &first);
    seller.block(TRAIN, &[4, 5], true);
    seller.block(TRAIN, &[4], false);
    assert_eq!(tickets(&seller), Ok(4));
    let first = seller.cancel_seat(&first, 1);
    assert_eq!(tickets(&seller), Ok(3));
    seller.pass(Millis(3_600_000));
    assert_eq!(tickets(&seller), Ok(2), "{second:?} has expired");
    seller.step(Request::Cancel, &first);
    assert_eq!(tickets(&seller), Ok(0));
}

#[test]
fn a_place_in_line_is_served_behind_the_seats_of_its_order() {
    let mut seller = Seller::open();
    let terms = LineTerms { order: LineOrder::Arrival, offer_ttl: None, per_second: None, max_quantity: 2, max_places: 9 };
    seller.apply(Command::Line(LineCommand::Set { sku: HALL, terms, secret: DrawSecret([1; 32]) }));
    seller.ask(Request::Join(Join { sku: HALL, buyer: "bob".into(), quantity: 2, confirm: false, apply_before: Stamp(u64::MAX) }));
    assert_eq!(tickets(&seller), Ok(2));
}

#[test]
fn the_seats_of_a_retired_sku_are_skipped() {
    let mut seller = Seller::open();
    let order = seller.order(HALL, (0, 1), &[0, 1]);
    seller.step(Request::Confirm, &order);
    seller.retire(HALL);
    assert_eq!(tickets(&seller), Ok(0));
    seller.step(Request::Cancel, &order);
    assert_eq!(tickets(&seller), Ok(0));
}

#[test]
fn each_wrong_seat_is_detected() {
    type Falsify = fn(&mut Seller);
    // Each case falsifies one entry of the history below, and names the expected error. `reseat` counts the entries from the end: 0 is the
    // release, 1 the block, 2 the second order, and 3 the first.
    let cases: [(&str, Falsify); 9] = [
        ("A-1 of train is given to an order while it is taken", |seller| reseat(seller, 2, |line| line.journey.from = 1)),
        ("number 99 of train is given for a journey or in a place", |seller| reseat(seller, 2, |line| line.seats[0] = Seat(99))),
        ("A-2 of train is returned by an order that does not have it", |seller| reseat(seller, 0, |line| line.seats[0] = Seat(1))),
        ("A-3 of train is blocked while it is not free", |seller| reseat(seller, 3, |line| line.seats[1] = Seat(2))),
        ("A-2 of train is not free, held, sold or blocked from Ash to Birch", |seller| reseat(seller, 3, |line| line.seats[1] = Seat(3))),
        ("A-1 of train is not free, held, sold or blocked from Birch to Cedar", |seller| reseat(seller, 3, |line| line.journey.to = 1)),
        ("A-3 of train is not free", |seller| seller.events.iter_mut().nth_back(1).unwrap().events.truncate(1)),
        ("A-1 of train is not free, held, sold or blocked from Cedar", |seller| seller.events.last_mut().unwrap().events.truncate(1)),
        ("seats follow no event", |seller| seller.events.last_mut().unwrap().events[0].kind = EventKind::SoldOut { sku: HALL }),
    ];
    for (wanted, falsify) in cases {
        let mut seller = Seller::open();
        seller.order(TRAIN, (0, 2), &[0, 1]);
        let second = seller.order(TRAIN, (2, 3), &[0]);
        seller.block(TRAIN, &[2], true);
        seller.step(Request::Release, &second);
        assert_eq!(tickets(&seller), Ok(2));
        falsify(&mut seller);
        let error = tickets(&seller).unwrap_err();
        assert!(error.contains(wanted), "wanted {wanted:?}: {error}");
    }
}
