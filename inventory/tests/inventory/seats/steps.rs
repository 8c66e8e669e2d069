//! Tests what later steps on an order, such as a confirm or a cancel, do to its seats.

use holdfast_inventory::*;

use super::{Venue, best, chosen, numbers, refused, riding, stops};

const REFUND: Result<(), Refusal> = Err(Refusal::HoldExpired { refund_required: true });

#[test]
fn a_hold_keeps_its_seats_across_a_restart_until_it_ends() {
    let (mut venue, hall) = Venue::with(&[3], &[]);
    let [paid, released, expired] = [0, 1, 2].map(|seat| venue.hold(&[(hall, 1)], &[chosen(hall, &[seat])]).unwrap());
    venue.restart();
    venue.take_step(expired, Request::Extend).unwrap();
    venue.ask(Request::Confirm(venue.world.step(paid, false)).with(OrderOption::Payment("pi_1".into()).into())).unwrap();
    let annotation = venue.events[1].kind.annotation();
    assert_eq!((venue.events.len(), annotation.payment(), numbers(annotation.seats())), (2, Some("pi_1"), vec![0]));
    venue.take_step(released, Request::Release).unwrap();
    assert_eq!(venue.picture(hall, 0), "S.h");
    venue.expire_all();
    assert_eq!(venue.picture(hall, 0), "S..");
    let content = &venue.world.contents[&paid];
    assert_eq!([&*venue.seats[&paid], &[]].map(|seats| venue.state().is_current(content, seats)), [Some(true), Some(false)]);
}

#[test]
pub(super) fn a_late_confirm_gets_the_same_seats_or_none() {
    let (mut venue, hall) = Venue::with(&[6], &[]);
    let [lucky, late] = [[0, 1], [2, 3]].map(|seats| venue.hold(&[(hall, 2)], &[chosen(hall, &seats)]).unwrap());
    venue.expire_all();
    venue.sell(&[(hall, 1)], &[chosen(hall, &[3])]).unwrap();
    assert_eq!(venue.ask(Request::Confirm(venue.world.step(lucky, true))), Err(Refusal::OrderChanged), "it lacks its seats");
    assert_eq!([lucky, late].map(|order| venue.take_step(order, Request::Confirm)), [Ok(()), REFUND]);
    assert_eq!(venue.picture(hall, 0), "SS.S..");
}

#[test]
fn a_late_confirm_requires_a_refund_if_its_goods_have_moved_to_or_from_a_map() {
    let (mut venue, hall) = Venue::with(&[4], &[SkuOption::IsSale]);
    let ([leaves, _], enters) = (venue.tickets(hall), venue.create("standing", 9, &[]).unwrap());
    let orders = [leaves, enters].map(|sku| venue.hold(&[(sku, 1)], &[]).unwrap());
    venue.expire_all();
    venue.change(leaves, SkuOption::InSale(None)).unwrap();
    venue.change(enters, SkuOption::InSale(Some(hall))).unwrap();
    assert_eq!(orders.map(|order| venue.take_step(order, Request::Confirm)), [REFUND; 2]);
}

#[test]
pub(super) fn a_partial_return_frees_the_named_seats_or_the_last_ones() {
    let (mut venue, hall) = Venue::with(&[6], &[]);
    let order = venue.hold(&[(hall, 5)], &[chosen(hall, &[0, 1, 2, 3, 4])]).unwrap();
    let stale = venue.step(order, Request::Confirm);
    venue.give_back(order, 1, chosen(hall, &[1])).unwrap();
    assert_eq!(venue.picture(hall, 0), "h.hhh.", "it frees the named seat");
    assert_eq!((numbers(venue.events[1].kind.annotation().seats_back()), venue.seats_of(order)), (vec![1], vec![0, 2, 3, 4]));
    assert_eq!(venue.ask(stale), Err(Refusal::OrderChanged));
    venue.take_step(order, Request::Confirm).unwrap();
    venue.give_back(order, 2, best(hall)).unwrap();
    assert_eq!(venue.picture(hall, 0), "S.S...");
    venue.give_back(order, 2, chosen(hall, &[2, 0])).unwrap();
    assert_eq!((venue.picture(hall, 0).as_str(), venue.state().order(order).unwrap().status.status), ("......", Status::Cancelled));
}

#[test]
fn a_return_names_only_seats_of_its_own_line() {
    let (mut venue, hall) = Venue::with(&[6], &[SkuOption::IsSale]);
    let [adult, child] = venue.tickets(hall);
    let order = venue.sell(&[(adult, 2), (child, 1)], &[chosen(adult, &[0, 1]), chosen(child, &[2])]).unwrap();
    venue.sell(&[(adult, 1)], &[chosen(adult, &[3])]).unwrap();
    for seat in [2, 3, 4, 99] {
        assert_eq!(venue.give_back(order, 1, chosen(adult, &[seat])), refused(hall, SeatRefusal::NotOwn(Seat(seat))));
    }
    assert_eq!(venue.give_back(order, 2, chosen(adult, &[0])), refused(hall, SeatRefusal::Count));
    assert_eq!(venue.give_back(order, 2, chosen(adult, &[0, 0])), refused(hall, SeatRefusal::SameSeat(Seat(0))));
    let [first, other] = [0, 1].map(|seat| venue.part(order, 1, chosen(adult, &[seat])));
    assert_eq!([first.clone(), first, other].map(|part| venue.ask(part)), [Ok(order), Ok(order), Err(Refusal::KeyReused)]);
    assert_eq!(venue.picture(hall, 0), ".SSS..");
}

#[test]
fn a_hold_goes_on_when_only_lines_without_seats_are_left() {
    let (mut venue, hall) = Venue::with(&[1], &[]);
    let shirt = venue.create("shirt", 9, &[]).unwrap();
    let order = venue.hold(&[(hall, 1), (shirt, 2)], &[]).unwrap();
    assert_eq!(venue.give_back(order, 1, chosen(shirt, &[0])), refused(shirt, SeatRefusal::NoPlan));
    venue.give_back(order, 1, best(shirt)).unwrap();
    venue.give_back(order, 1, best(hall)).unwrap();
    assert_eq!(venue.seats_of(order), [0; 0]);
    venue.restart();
    venue.take_step(order, Request::Confirm).unwrap();
    venue.take_step(order, Request::Cancel).unwrap();
    assert_eq!(venue.picture(hall, 0), ".");
}

#[test]
fn a_forgotten_order_returns_its_seats_for_its_journey_also_after_an_erasure() {
    let (mut venue, train) = Venue::with(&[2], &[stops(2)]);
    let [first, _] = [0, 1].map(|from| venue.sell(&[(train, 2)], &[riding(train, from, from + 1)]).unwrap());
    let mut annotation = venue.events[1].kind.clone();
    venue.forget_all();
    venue.give_back(first, 1, best(train)).unwrap();
    let erasure = Erasure { orders: venue.seats.keys().copied().collect(), places: Vec::new() };
    venue.apply(Command::Operate(Box::new(OperatorCommand::Erase(erasure))));
    assert!(venue.state().erased().contains(first) && !mask(&mut annotation, venue.state().erased()));
    assert_eq!([0, 1].map(|leg| venue.picture(train, leg)), ["S.", "SS"]);
    venue.take_step(first, Request::Cancel).unwrap();
    assert_eq!([0, 1].map(|leg| venue.picture(train, leg)), ["..", "SS"]);
}

#[test]
fn a_false_content_frees_no_seat_that_is_free_held_or_blocked() {
    let (mut venue, hall) = Venue::with(&[5], &[]);
    let liar = venue.sell(&[(hall, 1)], &[chosen(hall, &[0])]).unwrap();
    venue.forget_all();
    let victim = venue.sell(&[(hall, 1)], &[chosen(hall, &[1])]).unwrap();
    venue.hold(&[(hall, 1)], &[chosen(hall, &[2])]).unwrap();
    venue.block(hall, &[3], true).unwrap();
    let mut cancel = |seats: &[u32]| {
        let seated = Seated { sku: hall, map: hall, journey: Journey::HALL, seats: chosen(hall, seats).seats };
        venue.seats.insert(liar, (!seats.is_empty()).then_some(seated).into_iter().collect());
        venue.take_step(liar, Request::Cancel)
    };
    for seat in [2, 3, 4] {
        assert_eq!(cancel(&[seat]), refused(hall, SeatRefusal::NotOwn(Seat(seat))));
    }
    assert_eq!([&[][..], &[0, 1], &[5]].map(&mut cancel), [Err(Refusal::OrderChanged); 3]);
    assert_eq!(cancel(&[1]), Ok(()), "apply believes a seat that is sold");
    assert_eq!(venue.take_step(victim, Request::Cancel), refused(hall, SeatRefusal::NotOwn(Seat(1))));
    venue.expire_all();
    assert_eq!(venue.picture(hall, 0), "S..x.");
}
