//! Tests late payments beside lines and seats.

use holdfast_inventory::*;

use super::{MINUTE, REFUND, SOON, shoes};
use crate::changes::{cart, paid, seated};
use crate::seats::{HOUR, Venue, chosen};

#[test]
pub(super) fn a_late_payment_passes_only_buyers_who_do_not_need_its_units() {
    // The sale's capacity, what a party of two waits for, and whether the late payment buys its pair.
    for (case, capacity, waits_for, passes) in
        [("other goods", 9, 2, true), ("the same goods", 9, 1, false), ("shared capacity", 1, 2, false)]
    {
        let (mut venue, skus @ [shoe, small, _]) = shoes(1);
        venue.set_stock(venue.count(shoe, capacity)).unwrap();
        let late = venue.buy(cart("ann", &[(small, 1)])).unwrap();
        venue.wait(MINUTE + SOON);
        venue.open_line(shoe, LineOrder::Arrival, None);
        venue.join(shoe, "bob", (skus[waits_for], 2), true);
        assert_eq!(venue.pay(late, "p", &[]), if passes { Ok(late) } else { REFUND }, "{case}");
    }
}

#[test]
fn a_pending_draw_refuses_and_the_payment_stays_refused() {
    let (mut venue, [shoe, small, _]) = shoes(5);
    let late = venue.buy(cart("ann", &[(small, 1)])).unwrap();
    venue.wait(MINUTE + SOON);
    venue.open_line(shoe, LineOrder::Draw { at: Stamp(HOUR / 2), beacon: None }, None);
    assert_eq!(venue.pay(late, "p", &[]), REFUND);
    venue.wait(HOUR / 2);
    assert_eq!(venue.pay(late, "p", &[]), REFUND);
}

fn hall(rows: &[usize]) -> (Venue, SkuId) {
    let (venue, hall) = Venue::hall(rows, &[]);
    (venue.with_payments(), hall)
}

#[test]
pub(super) fn other_seats_are_given_only_on_request_and_never_for_named_ones() {
    let (mut venue, hall) = hall(&[2, 2, 2, 3]);
    let [asks, silent] = ["ann", "bob"].map(|buyer| venue.buy(cart(buyer, &[(hall, 2)])).unwrap());
    let named = venue.buy(cart("cas", &[(hall, 2)]).preferring(chosen(hall, &[4, 5]))).unwrap();
    venue.expire_all();
    venue.buy(seated("dee", hall, &[0, 2, 4])).unwrap();
    venue.restart();
    assert_eq!(venue.pay(silent, "p1", &[]), REFUND);
    assert_eq!(venue.pay(named, "p2", &[OrderOption::Reseat]), REFUND, "named seats");
    assert_eq!(venue.pay(asks, "p3", &[OrderOption::Reseat]), Ok(asks));
    let seats = venue.seats_of(asks);
    assert!(seats[0] >= 6 && seats[1] == seats[0] + 1, "side by side: {seats:?}");
    venue.take_step(asks, Request::Cancel).unwrap();
    assert_eq!(venue.picture(hall, 0), "S.S.S....");
}

#[test]
fn free_seats_stay_and_a_party_is_never_split() {
    let (mut venue, hall) = hall(&[2, 2, 1, 1]);
    let [stays, split] = ["ann", "bob"].map(|buyer| venue.buy(cart(buyer, &[(hall, 2)])).unwrap());
    venue.expire_all();
    assert_eq!((venue.pay(stays, "p1", &[OrderOption::Reseat]), venue.seats_of(stays)), (Ok(stays), vec![0, 1]));
    venue.buy(paid("cas", &[(hall, 1)]).preferring(chosen(hall, &[2]))).unwrap();
    assert_eq!(venue.pay(split, "p2", &[OrderOption::Reseat]), REFUND);
}

#[test]
fn an_order_from_before_the_level_keeps_its_seats() {
    let (mut venue, hall) = Venue::hall(&[2], &[]);
    let old = venue.buy(cart("ann", &[(hall, 1)])).unwrap();
    venue.expire_all();
    let mut venue = venue.with_payments();
    venue.buy(seated("bob", hall, &venue.seats_of(old))).unwrap();
    assert_eq!(venue.pay(old, "p", &[OrderOption::Reseat]), REFUND);
}
