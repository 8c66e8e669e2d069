//! Tests the rules for the new order of a replacement: its units and seats, opening hours, buyer limits and presales.

use holdfast_inventory::*;

use super::{cart, paid, seated};
use crate::seats::{Venue, chosen, refused, riding, stops};

#[test]
fn added_units_are_judged_like_a_new_order() {
    let (mut venue, cap) = Venue::caps(4);
    let old = venue.buy(paid("ann", &[(cap, 2)])).unwrap();
    assert_eq!(venue.replace(old, paid("ann", &[(cap, 5)])), Err(Refusal::InsufficientStock { sku: cap, available: 2 }));
    venue.set_limit(cap, 3);
    assert_eq!(venue.replace(old, paid("ann", &[(cap, 4)])), Err(Refusal::BuyerLimit { sku: cap, limit: 3, bought: 2 }));
    let new = venue.replace(old, paid("ann", &[(cap, 3)])).unwrap();
    venue.set_limit(cap, 9);
    venue.buy(cart("bob", &[(cap, 1)])).unwrap();
    assert_eq!(venue.replace(new, paid("ann", &[(cap, 4)])), Err(Refusal::SoldOut { sku: cap, is_final: false }));
    venue.close(cap);
    assert_eq!(venue.replace(new, paid("ann", &[(cap, 4)])), Err(Refusal::Closed { sku: cap }));
}

#[test]
fn a_size_is_exchanged_at_the_limit_in_a_full_sale_and_after_the_closing_time() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(1);
    venue.set_limit(shoe, 1);
    let [of_ann, of_bob] = [("ann", small), ("bob", large)].map(|(buyer, size)| venue.buy(paid(buyer, &[(size, 1)])).unwrap());
    assert_eq!(venue.replace(of_ann, paid("ann", &[(large, 1)])), Err(Refusal::SoldOut { sku: large, is_final: true }));
    venue.take_step(of_bob, Request::Cancel).unwrap();
    venue.set_stock(venue.count(shoe, 1)).unwrap();
    venue.close(shoe);
    venue.close(large);
    assert_eq!(venue.replace(of_ann, paid("ann", &[(shoe, 1)])), Err(Refusal::NotGoods { sku: shoe }));
    venue.replace(of_ann, paid("ann", &[(large, 1)])).unwrap();
    assert_eq!([shoe, small, large].map(|sku| venue.numbers(sku)), [[1, 0, 0, 1], [1, 1, 0, 0], [1, 0, 0, 1]]);
    assert_eq!([shoe, small, large].map(|sku| venue.bought("ann", sku)), [1, 0, 1]);
}

#[test]
fn each_top_sale_and_each_sku_outside_sales_is_judged_by_itself() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(5);
    let cap = venue.create("cap", 5, &[]).unwrap();
    let old = venue.buy(paid("ann", &[(small, 1), (cap, 2)])).unwrap();
    venue.close(shoe);
    assert_eq!(venue.replace(old, paid("ann", &[(small, 1), (large, 1)])), Err(Refusal::Closed { sku: shoe }), "caps are no credit");
    let new = venue.replace(old, paid("ann", &[(large, 1), (cap, 3)])).unwrap();
    venue.close(cap);
    assert_eq!(venue.replace(new, paid("ann", &[(cap, 4)])), Err(Refusal::Closed { sku: cap }));
}

#[test]
pub(super) fn a_new_seat_is_free_or_in_the_old_order() {
    for confirm in [false, true] {
        let (mut venue, hall) = Venue::hall(&[5], &[]);
        let draft = |seats: &[u32]| if confirm { paid } else { cart }("ann", &[(hall, 2)]).preferring(chosen(hall, seats));
        let old = venue.buy(draft(&[1, 2])).unwrap();
        venue.buy(seated("bob", hall, &[3])).unwrap();
        venue.block(hall, &[4], true).unwrap();
        venue.close(hall);
        for taken in [3, 4] {
            assert_eq!(venue.replace(old, draft(&[2, taken])), refused(hall, SeatRefusal::Taken(Seat(taken))));
        }
        let new = venue.replace(old, draft(&[0, 1])).unwrap();
        assert_eq!(venue.story(), "Changed Annotated Accepted Annotated");
        assert_eq!((venue.seats_of(old), venue.seats_of(new)), (vec![1, 2], vec![0, 1]));
        assert_eq!(venue.picture(hall, 0), if confirm { "SS.Sx" } else { "hh.Sx" });
        assert_eq!(venue.state().sku(hall).unwrap().changed_at, new.index, "the digest and a line see the move");
    }
}

#[test]
fn the_search_counts_the_old_seats_as_free() {
    let (mut venue, hall) = Venue::hall(&[3, 2], &[]);
    let old = venue.buy(seated("ann", hall, &[1])).unwrap();
    assert_eq!(venue.replace(old, paid("ann", &[(hall, 4)])), refused(hall, SeatRefusal::NotTogether { most: 3 }));
    venue.replace(old, paid("ann", &[(hall, 3)])).unwrap();
    assert_eq!(venue.picture(hall, 0), "SSS..");
}

#[test]
fn a_journey_may_overlap_the_old_one() {
    let (mut venue, train) = Venue::hall(&[1], &[stops(4)]);
    let trip = |buyer, from, to| paid(buyer, &[(train, 1)]).preferring(riding(train, from, to));
    let old = venue.buy(trip("ann", 0, 2)).unwrap();
    venue.buy(trip("bob", 3, 4)).unwrap();
    assert_eq!(venue.replace(old, trip("ann", 1, 4)), Err(Refusal::SoldOut { sku: train, is_final: true }));
    venue.replace(old, trip("ann", 1, 3)).unwrap();
    assert_eq!([0, 1, 2, 3].map(|leg| venue.picture(train, leg)), [".", "S", "S", "S"]);
}

#[test]
fn a_transfer_counts_for_the_new_buyer_and_frees_the_limit_of_the_giver() {
    let (mut venue, hall) = Venue::hall(&[5], &[]);
    venue.set_limit(hall, 2);
    let old = venue.buy(seated("ann", hall, &[0, 1])).unwrap();
    venue.buy(seated("bob", hall, &[2])).unwrap();
    assert_eq!(venue.replace(old, seated("bob", hall, &[0, 1])), Err(Refusal::BuyerLimit { sku: hall, limit: 2, bought: 1 }));
    let new = venue.replace(old, seated("cas", hall, &[0, 1])).unwrap();
    assert_eq!(
        ["ann", "cas"].map(|buyer| (venue.bought(buyer, hall), venue.state().buyer_latest(buyer))),
        [(0, Some(old)), (2, Some(new))]
    );
    venue.buy(seated("ann", hall, &[3, 4])).unwrap();
    venue.close(hall);
    venue.replace(new, seated("dee", hall, &[0, 1])).unwrap();
    assert_eq!((venue.picture(hall, 0), venue.story()), ("SSSSS".into(), "Changed Annotated Accepted Annotated".into()), "never on sale");
}

#[test]
fn a_lowered_limit_refuses_only_a_count_that_grows() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(9);
    let old = venue.buy(paid("ann", &[(small, 4)])).unwrap();
    venue.set_limit(shoe, 1);
    venue.set_limit(large, 2);
    assert_eq!(venue.replace(old, paid("ann", &[(small, 5)])), Err(Refusal::BuyerLimit { sku: shoe, limit: 1, bought: 4 }));
    assert_eq!(venue.replace(old, paid("ann", &[(large, 3)])), Err(Refusal::BuyerLimit { sku: large, limit: 2, bought: 0 }));
    venue.replace(old, paid("ann", &[(small, 2), (large, 2)])).unwrap();
    assert_eq!(venue.bought("ann", shoe), 4);
}

#[test]
fn before_the_opening_a_change_needs_the_presale_whose_bounds_refuse_only_growth() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(9);
    let (opens_at, fans) = (venue.presell(shoe, Some(3), Some(2)), || OrderOption::Presale("fans".into()));
    let [of_ann, of_bob] = [("ann", 2), ("bob", 1)].map(|(buyer, units)| venue.buy(cart(buyer, &[(small, units)]).with(fans())).unwrap());
    assert_eq!(venue.replace(of_ann, cart("ann", &[(large, 2)])), Err(Refusal::NotOpen { sku: shoe, opens_at }));
    assert_eq!(venue.replace(of_ann, cart("ann", &[(large, 3)]).with(fans())), Err(Refusal::BuyerLimit { sku: shoe, limit: 2, bought: 2 }));
    assert_eq!(venue.replace(of_bob, cart("bob", &[(small, 2)]).with(fans())), Err(Refusal::PresaleFull { sku: shoe, opens_at }));
    let new = venue.replace(of_ann, cart("ann", &[(large, 2)]).with(fans())).unwrap();
    venue.expire_all();
    assert_eq!(venue.take_step(new, Request::Confirm), Ok(()), "a late confirm knows the presale of the new hold");
    venue.set_sale(shoe, false);
    assert_eq!(venue.replace(new, paid("ann", &[(small, 2)]).with(fans())), Err(Refusal::Closed { sku: shoe }));
}

#[test]
fn a_stopped_sale_must_be_opened_first_and_a_past_closing_time_keeps_the_public_out() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(2);
    let old = venue.buy(paid("ann", &[(small, 1)])).unwrap();
    venue.close(shoe);
    for sku in [shoe, large] {
        venue.set_sale(sku, false);
        assert_eq!(venue.replace(old, paid("ann", &[(large, 1)])), Err(Refusal::Closed { sku }));
        venue.set_sale(sku, true);
    }
    venue.set_sale(small, false);
    venue.replace(old, paid("ann", &[(large, 1)])).unwrap();
    assert_eq!(venue.buy(paid("bob", &[(large, 1)])), Err(Refusal::Closed { sku: shoe }));
}
