//! Tests orders that staff enter, beside lines, presales, seats and erasures.

use holdfast_inventory::*;

use super::{caps, imported, passing, shoes};
use crate::changes::{adding, house, paid, seated};
use crate::seats::{HOUR, Venue};

#[test]
fn a_line_is_passed_only_by_name_and_its_board_counts_the_units() {
    let (mut venue, [shoe, small, large]) = shoes(3);
    venue.open_line(shoe, LineOrder::Draw { at: Stamp(HOUR), beacon: None }, None);
    venue.join(shoe, "bob", (small, 1), true);
    venue.set_sale(shoe, false);
    let draft = |passes| paid("ann", &[(small, 2)]).with(passing(passes));
    assert_eq!(venue.buy(draft(Passes::LINE)), Err(Refusal::Closed { sku: shoe }));
    assert_eq!(venue.buy(draft(Passes::HOURS)), Err(Refusal::InLine { sku: shoe, waiting: 1 }), "closing the sale hides nothing");
    let order = venue.buy(draft(Passes::HOURS | Passes::LINE)).unwrap();
    assert!(venue.action().starts_with("order box-office sale") && venue.action().contains("pass=hours line"), "{}", venue.action());
    venue.replace(order, paid("ann", &[(small, 2), (large, 1)]).with(passing(Passes::ALL))).unwrap();
    venue.restart();
    assert_eq!(venue.state().board(shoe).unwrap().passed, 3);
}

#[test]
fn passing_a_presale_does_not_pass_the_hours() {
    let (mut venue, cap) = caps(9);
    let opens_at = venue.presell(cap, Some(1), Some(1));
    let draft = paid("ann", &[(cap, 2)]).with(passing(Passes::PRESALE));
    venue.buy(draft.clone()).unwrap();
    venue.change(cap, SkuOption::Presales(Vec::new())).unwrap();
    assert_eq!(venue.buy(draft), Err(Refusal::NotOpen { sku: cap, opens_at }));
}

#[test]
fn a_taken_seat_is_never_passed_and_a_blocked_one_only_as_a_house_seat() {
    let (venue, hall) = Venue::hall(&[4], &[]);
    let mut venue = venue.newest();
    venue.buy(seated("bob", hall, &[0])).unwrap();
    venue.block(hall, &[1], true).unwrap();
    assert!(matches!(venue.buy(house("ann", hall, &[0, 1]).with(imported(1, true))), Err(Refusal::Seats { .. })));
    assert!(matches!(venue.buy(seated("ann", hall, &[1]).with(imported(1, true))), Err(Refusal::Seats { .. })));
    venue.buy(house("ann", hall, &[1, 2]).with(imported(1, true))).unwrap();
    assert_eq!((&*venue.picture(hall, 0), venue.numbers(hall)), ("SSS.", [4, 1, 0, 3]));
}

#[test]
fn units_that_an_import_brings_are_never_offered_to_the_line() {
    let (mut venue, [shoe, small, _]) = shoes(0);
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "bob", (small, 1), true);
    venue.buy(paid("ann", &[(small, 2)]).with(imported(1, true))).unwrap();
    assert_eq!(venue.deltas().into_iter().map(|(_, delta)| delta).collect::<Vec<_>>(), [2, 2]);
    venue.pass(1_000);
    assert_eq!((venue.offer(place), venue.numbers(small), venue.numbers(shoe)), (None, [2, 0, 0, 2], [102, 100, 0, 2]));
}

#[test]
fn an_entered_order_keeps_its_payment() {
    let (mut venue, cap) = caps(1);
    let payment = |id: &str| OrderOption::Payment(id.into());
    let order = venue.buy(paid("ann", &[(cap, 1)]).with(imported(1, false)).with(payment("p1"))).unwrap();
    assert_eq!(venue.ask(adding(venue.step(order, Request::Confirm), payment("p1"))), Ok(order));
    assert!(venue.ask(adding(venue.step(order, Request::Confirm), payment("p2"))).is_err());
}

#[test]
fn the_id_of_an_import_outlives_its_order_and_ends_with_its_skus() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(paid("ann", &[(cap, 1)]).with(imported(1, false))).unwrap();
    venue.take_step(order, Request::Cancel).unwrap();
    venue.forget_all();
    venue.keep_up(OperatorCommand::Erase(Erasure { orders: vec![order], places: Vec::new() })).unwrap();
    (0..40).for_each(|_| venue.pass(24 * HOUR));
    venue.restart();
    assert_eq!(venue.buy(paid("bob", &[(cap, 1)]).with(imported(1, true))), Ok(order));
    assert_eq!(venue.numbers(cap), [1, 1, 0, 0]);
    venue.retire(cap);
    assert_eq!(venue.state().imported(KeyHash(1)), None);
    (0..2_000).for_each(|_| venue.pass(0));
    assert_eq!(venue.state().fill_of_imports().used, 0);
    venue.restart();
}

#[test]
fn below_its_level_no_order_is_entered() {
    let (venue, cap) = Venue::caps(1);
    let mut venue = venue.with_chains();
    assert!(venue.buy(paid("ann", &[(cap, 1)]).with(passing(Passes::ALL))).is_err());
    assert!(venue.halt(cap, HaltChange::Pause).is_err());
}
