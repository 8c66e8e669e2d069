//! Tests write-offs: cancels and replacements whose returned units do not go back on sale.

use holdfast_inventory::*;

use super::{paid, seated, writing_off};
use crate::seats::{Venue, best, chosen, stops};

fn cancel(venue: &mut Venue, order: OrderRef) -> Result<OrderRef, Refusal> {
    venue.attempt(writing_off(venue.step(order, Request::Cancel)))
}

#[test]
pub(super) fn a_cancel_writes_its_units_off_once() {
    let (mut venue, cap) = Venue::caps(9);
    let [damaged, whole] = [(); 2].map(|()| venue.buy(paid("ann", &[(cap, 2)])).unwrap());
    cancel(&mut venue, damaged).unwrap();
    let (reason, id) = ("returned and not restocked".into(), seal(venue.state().secret(), venue.state().epoch(), damaged));
    assert_eq!(venue.story(), "Changed Adjusted");
    assert_eq!(venue.events[1].kind, EventKind::Adjusted { sku: cap, delta: -2, stock: 7, reason, reference: Some((*id).into()) });
    venue.take_step(whole, Request::Cancel).unwrap();
    for order in [damaged, whole] {
        cancel(&mut venue, order).unwrap();
        assert_eq!((venue.numbers(cap), venue.story()), ([7, 7, 0, 0], String::new()), "a repeated cancel writes nothing off");
    }
    assert_eq!(venue.bought("ann", cap), 0);
}

#[test]
fn the_key_of_a_partial_return_covers_the_write_off() {
    let (mut venue, cap) = Venue::caps(3);
    let order = venue.buy(paid("ann", &[(cap, 3)])).unwrap();
    let part = venue.part(order, 1, best(cap));
    venue.attempt(writing_off(part.clone())).unwrap();
    assert_eq!(venue.story(), "Reduced Adjusted", "a sold-out SKU is not restocked for a moment");
    assert_eq!(venue.batch(vec![writing_off(part.clone())]), [Outcome::Replayed { order }]);
    assert_eq!((venue.attempt(part), venue.numbers(cap)), (Err(Refusal::KeyReused), [2, 0, 0, 2]));
    venue.attempt(writing_off(venue.part(order, 2, best(cap)))).unwrap();
    assert_eq!((venue.status(order), venue.numbers(cap)), (Status::Cancelled, [0; 4]));
}

#[test]
pub(super) fn returned_seats_are_blocked_in_the_sku_that_has_the_plan() {
    let (mut venue, night) = Venue::hall(&[4], &[SkuOption::IsSale]);
    let [adult, _] = venue.tickets(night);
    let order = venue.buy(seated("ann", adult, &[0, 1, 2])).unwrap();
    venue.attempt(writing_off(venue.part(order, 1, chosen(adult, &[1])))).unwrap();
    assert_eq!((venue.picture(night, 0), venue.deltas()), ("SxS.".into(), vec![(night, -1)]), "the seat stays off sale");
    cancel(&mut venue, order).unwrap();
    assert_eq!(venue.story(), "Changed Annotated Adjusted Blocked");
    venue.restart();
    assert_eq!([night, adult].map(|sku| venue.numbers(sku)), [[1, 1, 0, 0], [100_000, 100_000, 0, 0]]);
    venue.block(night, &[0, 2], false).unwrap();
    assert_eq!(venue.picture(night, 0), ".x..");
}

#[test]
fn goods_in_a_sale_lose_the_unit_and_the_sale_gets_its_capacity_back() {
    let (mut venue, [shoe, small, _]) = Venue::shoes(1);
    let order = venue.buy(paid("ann", &[(small, 1)])).unwrap();
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "bob", (small, 1), true);
    cancel(&mut venue, order).unwrap();
    assert_eq!(([shoe, small].map(|sku| venue.numbers(sku)), venue.offer(place)), ([[100, 100, 0, 0], [0; 4]], None));
}

#[test]
fn a_train_and_seatless_goods_without_a_limit_are_refused() {
    let (mut venue, train) = Venue::hall(&[4], &[stops(2)]);
    let (day, cap) = (venue.create("day", 9, &[SkuOption::IsSale]).unwrap(), venue.create("cap", 9, &[]).unwrap());
    let pass = venue.create("pass", venue.state().params().max_stock, &[SkuOption::InSale(Some(day))]).unwrap();
    for sku in [train, pass] {
        let (order, refusal) = (venue.buy(paid("ann", &[(cap, 1), (sku, 2)])).unwrap(), Err(Refusal::NoWriteOff { sku }));
        assert_eq!(cancel(&mut venue, order), refusal);
        assert_eq!(venue.attempt(writing_off(venue.part(order, 1, best(sku)))), refusal);
        assert_eq!(venue.replace(order, paid("ann", &[(cap, 1)]).with(OrderOption::WriteOff)), refusal);
        venue.attempt(writing_off(venue.part(order, 1, best(cap)))).unwrap();
        assert_eq!(venue.deltas(), [(cap, -1)]);
    }
}

#[test]
fn a_replacement_writes_off_only_what_the_new_order_lacks() {
    let (mut venue, [_, small, large]) = Venue::shoes(3);
    let old = venue.buy(paid("ann", &[(small, 3)])).unwrap();
    assert_eq!(venue.replace(old, paid("bob", &[(small, 3), (large, 1)]).with(OrderOption::WriteOff)), Err(Refusal::NothingGivenUp));
    let draft = paid("ann", &[(small, 2), (large, 1)]).with(OrderOption::WriteOff).keyed("torn");
    let new = venue.replace(old, draft.clone()).unwrap();
    assert_eq!(venue.story(), "Changed Annotated Accepted Annotated Adjusted");
    assert_eq!(venue.replace(old, draft), Ok(new));
    assert_eq!([small, large].map(|sku| venue.numbers(sku)), [[2, 0, 0, 2], [3, 2, 0, 1]]);
}

#[test]
fn a_move_blocks_only_the_seats_that_it_leaves() {
    let (mut venue, night) = Venue::hall(&[4], &[SkuOption::IsSale]);
    let [adult, child] = venue.tickets(night);
    let old = venue.buy(seated("ann", adult, &[0, 1])).unwrap();
    assert_eq!(venue.replace(old, seated("ann", child, &[0, 1]).with(OrderOption::WriteOff)), Err(Refusal::NothingGivenUp));
    venue.replace(old, seated("ann", child, &[1, 2]).with(OrderOption::WriteOff)).unwrap();
    assert_eq!((venue.picture(night, 0), venue.deltas()), ("xSS.".into(), vec![(night, -1)]));
}

#[test]
fn retired_skus_are_skipped() {
    let (mut venue, hall) = Venue::hall(&[4], &[]);
    let [cap, mug] = ["cap", "mug"].map(|name| venue.create(name, 4, &[]).unwrap());
    let order = venue.buy(paid("ann", &[(hall, 1), (cap, 1), (mug, 1)])).unwrap();
    venue.retire(hall);
    venue.retire(cap);
    cancel(&mut venue, order).unwrap();
    assert_eq!(venue.deltas(), [(mug, -1)]);
    venue.restart();
    assert_eq!([hall, cap].map(|sku| venue.numbers(sku)), [[4, 4, 0, 0]; 2]);
}

#[test]
fn the_seat_of_retired_goods_is_blocked_in_their_live_sale() {
    let (mut venue, night) = Venue::hall(&[2], &[SkuOption::IsSale]);
    let [early, _] = venue.tickets(night);
    let order = venue.buy(seated("ann", early, &[0])).unwrap();
    venue.retire(early);
    cancel(&mut venue, order).unwrap();
    venue.restart();
    assert_eq!((venue.picture(night, 0), venue.numbers(night)), ("x.".into(), [1, 1, 0, 0]));
}
