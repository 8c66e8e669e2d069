//! Tests pauses and call-offs.

use holdfast_inventory::HaltChange::{CallOff, Pause, Resume};
use holdfast_inventory::*;

use super::{caps, shoes};
use crate::changes::{cart, paid};
use crate::seats::{HOLD, HOUR, Venue};

/// The milliseconds that a hold has left.
fn left(venue: &Venue, order: OrderRef) -> u64 {
    let Status::Held { until, .. } = venue.status(order) else { panic!("{:?}", venue.status(order)) };
    (until - venue.state().clock()).0
}

#[test]
fn a_pause_keeps_an_offer_and_makes_no_other() {
    let (mut venue, [shoe, small, _]) = shoes(1);
    venue.open_line(shoe, LineOrder::Arrival, None);
    let [first, second] = ["ann", "bob"].map(|buyer| venue.join(shoe, buyer, (small, 1), false));
    let offer = venue.offer(first).unwrap();
    venue.pass(400);
    venue.halt(shoe, Pause).unwrap();
    assert_eq!(venue.action(), "sku pause shoe");
    venue.set_stock(venue.count(small, 2)).unwrap();
    for _ in 0..3 {
        venue.pass(HOUR);
        venue.restart();
        assert_eq!((left(&venue, offer), venue.offer(second)), (HOLD - 400, None));
    }
    venue.halt(shoe, Resume).unwrap();
    venue.pass(0);
    let next = venue.offer(second).unwrap();
    assert_eq!([offer, next].map(|order| left(&venue, order)), [HOLD - 400, HOLD], "a later hold gets nothing");
    venue.expire_all();
    assert_eq!([offer, next].map(|order| venue.statuses[&order]), [Status::Expired; 2]);
}

#[test]
fn a_hold_that_was_overdue_at_the_pause_stays_expired() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.world.clock += HOLD;
    venue.halt(cap, Pause).unwrap();
    venue.expire_all();
    assert_eq!((venue.status(order), venue.numbers(cap)), (Status::Expired, [1, 1, 0, 0]));
}

#[test]
fn history_has_the_later_deadline_of_a_hold_that_is_paid_in_a_pause() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.halt(cap, Pause).unwrap();
    venue.pass(HOUR);
    let until = venue.state().clock() + Millis(HOLD);
    venue.take_step(order, Request::Confirm).unwrap();
    let status = |event: &Event| if let EventKind::Changed { status, .. } = event.kind { Some(status) } else { None };
    assert!(venue.events.iter().filter_map(status).eq([Status::Held { until, extended: false }, Status::Confirmed]));
}

#[test]
fn a_restore_takes_no_time_from_a_hold_that_was_or_is_paused() {
    let (mut venue, [_, small, large]) = shoes(1);
    venue.pass(9 * HOUR);
    let orders = [small, large].map(|size| venue.buy(cart("ann", &[(size, 1)])).unwrap());
    for size in [small, large] {
        venue.halt(size, Pause).unwrap();
    }
    venue.pass(HOUR);
    venue.halt(small, Resume).unwrap();
    venue.world.state.set_time_back(Millis(5 * HOUR));
    venue.world.clock -= 5 * HOUR;
    venue.restart();
    venue.pass(0);
    assert_eq!(orders.map(|order| left(&venue, order)), [HOLD; 2]);
    venue.expire_all();
    assert_eq!((venue.status(orders[0]), left(&venue, orders[1])), (Status::Expired, HOLD));
    venue.halt(large, Resume).unwrap();
    venue.expire_all();
    assert_eq!(venue.statuses[&orders[1]], Status::Expired);
}

#[test]
fn pauses_are_kept_only_while_a_hold_needs_them() {
    let (mut venue, cap) = caps(1);
    venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    let pause_often = |venue: &mut Venue| (0..=MAX_PAUSES).try_for_each(|_| venue.halt(cap, Pause).and_then(|()| venue.halt(cap, Resume)));
    assert_eq!(pause_often(&mut venue), Err(SaleRefusal::TooManyPauses.into()));
    venue.expire_all();
    assert_eq!(pause_often(&mut venue), Ok(()));
}

#[test]
fn a_pause_does_not_let_the_state_forget_what_a_buyer_has() {
    let (mut venue, cap) = caps(9);
    venue.set_limit(cap, 1);
    venue.buy(paid("ann", &[(cap, 1)])).unwrap();
    venue.halt(cap, Pause).unwrap();
    (0..200).for_each(|_| venue.pass(24 * HOUR));
    venue.halt(cap, Resume).unwrap();
    assert_eq!(venue.buy(paid("ann", &[(cap, 1)])), Err(Refusal::BuyerLimit { sku: cap, limit: 1, bought: 1 }));
}

#[test]
fn after_a_call_off_nobody_orders_joins_or_pays() {
    let (mut venue, cap) = caps(3);
    let expired = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.expire_all();
    let (held, sold) = (venue.buy(cart("bob", &[(cap, 1)])).unwrap(), venue.buy(paid("cas", &[(cap, 1)])).unwrap());
    venue.open_line(cap, LineOrder::Arrival, None);
    venue.halt(cap, CallOff).unwrap();
    let began = venue.state().halt_of(cap).unwrap().1;
    assert_eq!(venue.buy(paid("dee", &[(cap, 1)])), Err(Refusal::Closed { sku: cap }));
    assert_eq!(venue.try_join(cap, "dee"), Err(Refusal::Closed { sku: cap }));
    assert_eq!(venue.take_step(expired, Request::Confirm), Err(Refusal::HoldExpired { refund_required: true }));
    assert_eq!(venue.take_step(held, Request::Confirm), Err(Refusal::OrderState { status: Status::Released }));
    venue.take_step(sold, Request::Cancel).unwrap();
    assert_eq!(venue.numbers(cap), [3, 3, 0, 0]);
    venue.restart();
    venue.halt(cap, CallOff).unwrap();
    assert_eq!(venue.state().halt_of(cap).unwrap().1, began, "a second call-off lists the same refunds");
    venue.set_sale(cap, true);
    venue.try_join(cap, "dee").unwrap();
}
