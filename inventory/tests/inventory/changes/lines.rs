//! Tests changes of orders, such as replacements, while buyers wait in a waiting line.

use holdfast_inventory::*;

use super::{cart, house, paid, seated};
use crate::seats::Venue;

/// Creates a sold-out shoe sale: Ann has the only small pair and Bob the only large one. The sale then gets a first-come, first-served
/// line.
fn sold_out() -> (Venue, [SkuId; 3], [OrderRef; 2]) {
    let (mut venue, skus @ [shoe, small, large]) = Venue::shoes(1);
    let orders = [("ann", small), ("bob", large)].map(|(buyer, size)| venue.buy(paid(buyer, &[(size, 1)])).unwrap());
    venue.open_line(shoe, LineOrder::Arrival, None);
    (venue, skus, orders)
}

#[test]
fn an_exchange_passes_buyers_whom_the_line_cannot_serve_and_gives_them_its_old_units() {
    let (mut venue, [shoe, small, large], [old, _]) = sold_out();
    let place = venue.join(shoe, "cas", (small, 1), true);
    venue.set_stock(venue.count(large, 3)).unwrap();
    assert_eq!(venue.replace(old, paid("ann", &[(large, 2)])), Err(Refusal::InLine { sku: shoe, waiting: 1 }), "that adds a unit");
    let old = venue.replace(old, paid("dee", &[(small, 1)])).unwrap();
    assert_eq!(venue.offer(place), None, "a transfer gives nothing up");
    let new = venue.replace(old, paid("dee", &[(large, 1)])).unwrap();
    assert_eq!(venue.offer(place).map(|offer| offer.index), Some(new.index));
}

#[test]
pub(super) fn an_exchange_does_not_take_what_its_entry_has_freed_for_the_line() {
    let (mut venue, [shoe, _, large], [of_ann, of_bob]) = sold_out();
    let place = venue.join(shoe, "cas", (large, 1), true);
    let outcomes = venue.batch(vec![venue.step(of_bob, Request::Cancel), venue.replacement(of_ann, paid("ann", &[(large, 1)]))]);
    assert_eq!(outcomes[1], Outcome::Refused(Refusal::InLine { sku: shoe, waiting: 1 }));
    assert_eq!((venue.status(of_ann), venue.offer(place).is_some()), (Status::Confirmed, true));
}

#[test]
fn an_exchange_does_not_take_what_a_paced_line_will_serve() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(2);
    let old = venue.buy(paid("ann", &[(small, 1)])).unwrap();
    venue.open_line(shoe, LineOrder::Arrival, Some(1));
    let [_, second] = ["bob", "cas"].map(|buyer| venue.join(shoe, buyer, (large, 1), true));
    assert_eq!(venue.replace(old, paid("ann", &[(large, 1)])), Err(Refusal::InLine { sku: shoe, waiting: 1 }));
    venue.pass(1_000);
    assert!(venue.offer(second).is_some());
}

#[test]
fn no_exchange_works_until_a_draw_is_made() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(2);
    let (old, exchange) = (venue.buy(paid("ann", &[(small, 1)])).unwrap(), paid("ann", &[(large, 1)]));
    venue.open_line(shoe, LineOrder::Draw { at: Stamp(2_000), beacon: Some("lotto".into()) }, None);
    assert_eq!(venue.replace(old, exchange.clone()), Err(Refusal::InLine { sku: shoe, waiting: 0 }));
    venue.join(shoe, "bob", (large, 1), true);
    venue.pass(2_000);
    assert_eq!(venue.state().frozen_tickets(shoe), Some(1));
    assert_eq!(venue.replace(old, exchange.clone()), Err(Refusal::InLine { sku: shoe, waiting: 1 }), "it waits for its number");
    venue.operate(Command::Line(LineCommand::Draw { sku: shoe, number: "7".into() })).unwrap();
    venue.replace(old, exchange).unwrap();
    assert_eq!(venue.numbers(large), [2, 0, 0, 2]);
}

#[test]
fn after_the_closing_time_a_winner_gets_a_size_that_losers_want() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(1);
    venue.open_line(shoe, LineOrder::Arrival, None);
    let [winner, _, loser] = [("ann", small), ("bob", large), ("cas", large)].map(|(buyer, size)| venue.join(shoe, buyer, (size, 1), true));
    venue.close(shoe);
    venue.set_stock(venue.count(large, 2)).unwrap();
    venue.replace(venue.offer(winner).unwrap(), paid("ann", &[(large, 1)])).unwrap();
    assert_eq!((venue.offer(loser), venue.numbers(small)), (None, [1, 1, 0, 0]));
    let (mark, board) = (venue.state().place(winner).unwrap().mark, venue.state().board(shoe).unwrap());
    assert_eq!((mark.fate, mark.by), (Some(Fate::Returned), Some(Party::Shop)), "the record hides nothing");
    assert_eq!((board.joined, board.served, board.waiting, board.ended), (3, 2, 1, false));
}

#[test]
fn an_offer_is_paid_first_and_then_exchanged() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(1);
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "ann", (small, 1), false);
    let offer = venue.offer(place).unwrap();
    for draft in [cart, paid] {
        assert_eq!(venue.replace(offer, draft("ann", &[(large, 1)])), Err(Refusal::Offered));
    }
    venue.take_step(offer, Request::Confirm).unwrap();
    venue.replace(offer, paid("ann", &[(large, 1)])).unwrap();
    assert_eq!(venue.numbers(large), [1, 0, 0, 1]);
}

#[test]
fn only_the_lines_of_the_new_goods_are_asked() {
    let (mut venue, cap) = Venue::caps(1);
    let (mug, old) = (venue.create("mug", 1, &[]).unwrap(), venue.buy(paid("ann", &[(cap, 1)])).unwrap());
    venue.open_line(cap, LineOrder::Draw { at: Stamp(2_000), beacon: None }, None);
    let place = venue.join(cap, "bob", (cap, 1), true);
    venue.replace(old, paid("ann", &[(mug, 1)])).unwrap();
    venue.pass(2_000);
    assert!(venue.offer(place).is_some());
}

#[test]
fn a_move_that_puts_free_seats_side_by_side_serves_a_party() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    let old = venue.buy(seated("ann", hall, &[1])).unwrap();
    venue.open_line(hall, LineOrder::Arrival, None);
    let place = venue.join(hall, "bob", (hall, 2), true);
    venue.replace(old, seated("ann", hall, &[0])).unwrap();
    assert_eq!(venue.seats_of(venue.offer(place).unwrap()), [1, 2]);
}

#[test]
fn the_line_gets_neither_a_house_seat_nor_a_seat_that_is_written_off() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    venue.block(hall, &[0, 1, 2], true).unwrap();
    venue.open_line(hall, LineOrder::Arrival, None);
    let place = venue.join(hall, "bob", (hall, 1), true);
    let first = venue.buy(house("ann", hall, &[0])).unwrap();
    let second = venue.replace(first, house("ann", hall, &[1]).with(OrderOption::WriteOff)).unwrap();
    assert_eq!((venue.offer(place), venue.picture(hall, 0)), (None, "xSx".into()));
    venue.replace(second, house("ann", hall, &[2])).unwrap();
    assert_eq!(venue.seats_of(venue.offer(place).unwrap()), [1]);
}

#[test]
fn house_seats_wait_for_a_draw() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    venue.block(hall, &[0], true).unwrap();
    venue.open_line(hall, LineOrder::Draw { at: Stamp(2_000), beacon: None }, None);
    assert_eq!(venue.buy(house("ann", hall, &[0])), Err(Refusal::InLine { sku: hall, waiting: 0 }));
}
