//! Tests changes of orders over the life of a cluster: before its level allows them, for forgotten and erased orders, for retired SKUs, and
//! after a restore.

use holdfast_inventory::*;

use super::{adding, cart, house, paid, seated, writing_off};
use crate::seats::{HOUR, Venue, best};
use crate::world::through_bytes;

#[test]
fn below_the_level_every_change_is_refused() {
    let (mut venue, hall) = Venue::with(&[3], &[]);
    let (cap, SkuOption::Plan(unused)) = (venue.create("cap", 9, &[]).unwrap(), venue.add_plan(&[4])) else { panic!("no plan") };
    venue.block(hall, &[0], true).unwrap();
    let (held, sold) = (venue.buy(cart("ann", &[(cap, 1)])).unwrap(), venue.buy(paid("ann", &[(cap, 2)])).unwrap());
    let requests = [
        venue.replacement(held, cart("ann", &[(cap, 2)]).keyed("cart")),
        venue.request(house("ann", hall, &[0])),
        writing_off(venue.part(sold, 1, best(cap))),
        writing_off(venue.step(sold, Request::Cancel)),
    ];
    for request in &requests {
        assert_eq!((request.level(), venue.attempt(request.clone())), (Level::L11_CHANGES, Err(Refusal::UnknownOrder)));
    }
    assert_eq!((venue.set_stock(venue.count(cap, 5)), venue.story()), (Err(SkuRefusal::OutOfBounds), String::new()));
    assert_eq!((venue.remove_plan(unused, true), venue.story()), (Err(UpkeepRefusal::Level), String::new()));
    let mut venue = venue.raised();
    for request in &requests[..3] {
        venue.attempt(request.clone()).unwrap();
    }
    assert_eq!((venue.remove_plan(unused, false), venue.numbers(cap)), (Ok(()), [8, 5, 2, 1]));
}

#[test]
fn a_snapshot_keeps_the_mark_the_deadline_and_the_seats() {
    let (mut venue, hall) = Venue::hall(&[4], &[]);
    let old = venue.buy(cart("ann", &[(hall, 1)])).unwrap();
    venue.take_step(old, Request::Extend).unwrap();
    let status = venue.status(old);
    let new = venue.replace(old, cart("bob", &[(hall, 4)])).unwrap();
    let digest = venue.state().digest();
    venue.restart();
    assert_eq!((venue.state().digest(), venue.state().is_replaced(old), venue.status(new)), (digest, true, status));
    assert_eq!(venue.picture(hall, 0), "hhhh");
    venue.expire_all();
    assert_eq!(venue.picture(hall, 0), "....");
}

#[test]
fn beyond_the_cancel_window_only_a_replacement_at_any_age_works() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    let old = venue.buy(seated("ann", hall, &[0])).unwrap();
    let usual = adding(venue.replacement(old, seated("ann", hall, &[1])), venue.former(old, false));
    venue.pass(HOUR);
    assert_eq!((venue.attempt(usual.clone()), venue.status(old)), (Err(Refusal::UnknownOrder), Status::Confirmed));
    venue.forget_all();
    assert_eq!(venue.attempt(usual), Err(Refusal::UnknownOrder));
    let new = venue.replace(old, seated("ann", hall, &[1]).with(OrderOption::WriteOff)).unwrap();
    assert_eq!((venue.picture(hall, 0), venue.successors[&old], venue.bought("ann", hall)), ("xS.".into(), new, 1));
}

#[test]
fn a_forgotten_order_has_at_most_one_successor_and_returns_its_units_once() {
    let (mut venue, cap) = Venue::caps(9);
    let [old, _] = [(); 2].map(|()| venue.buy(paid("ann", &[(cap, 2)])).unwrap());
    venue.forget_all();
    let [one, two, three] = ["ann", "bob", "cas"].map(|buyer| venue.replacement(old, paid(buyer, &[(cap, 1)])));
    let cancel = venue.step(old, Request::Cancel);
    assert!(matches!(venue.batch(vec![one, two])[..], [Outcome::Accepted { .. }, Outcome::Refused(Refusal::OrderChanged)]));
    venue.restart();
    assert_eq!([three, cancel].map(|stale| venue.attempt(stale)), [Err(Refusal::OrderChanged); 2]);
    assert_eq!(venue.replace(old, paid("cas", &[(cap, 1)])), Err(Refusal::OrderState { status: Status::Cancelled }));
    assert_eq!(venue.numbers(cap), [9, 6, 0, 3]);
}

#[test]
fn a_false_content_of_a_forgotten_order_frees_only_what_is_sold() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    let old = venue.buy(seated("ann", hall, &[0])).unwrap();
    venue.forget_all();
    let (order, seated_as) = (venue.world.contents[&old].clone(), venue.seats[&old][0].clone());
    let mut told = |units, seats: &[u32]| {
        let order = Order { lines: [OrderLine { sku: hall, units }][..].into(), ..order.clone() };
        let seats = [Seated { seats: seats.iter().copied().map(Seat).collect(), ..seated_as }];
        let former = Former::option(&order, &seats, Some((venue.state().last_index(), Status::Confirmed)));
        venue.attempt(adding(venue.replacement(old, seated("ann", hall, &[2])), former))
    };
    assert_eq!(told(2, &[0, 1]), Err(Refusal::MoreThanLeft { sku: hall, left: 1 }));
    assert_eq!(told(1, &[1]), Err(Refusal::Seats { sku: hall, why: SeatRefusal::NotOwn(Seat(1)) }));
    assert_eq!([told(1, &[]), told(1, &[3])], [Err(Refusal::OrderChanged); 2]);
    assert_eq!(told(0, &[]), Err(Refusal::UnknownOrder));
}

#[test]
fn a_forgotten_count_is_no_credit_beyond_the_old_order() {
    let (mut venue, cap) = Venue::caps(9);
    let old = venue.buy(paid("ann", &[(cap, 2)])).unwrap();
    (0..40).for_each(|_| venue.pass(24 * HOUR));
    assert_eq!(venue.bought("ann", cap), 0);
    venue.set_limit(cap, 2);
    assert_eq!(venue.replace(old, paid("ann", &[(cap, 3)])), Err(Refusal::BuyerLimit { sku: cap, limit: 2, bought: 0 }));
    venue.replace(old, paid("ann", &[(cap, 2)])).unwrap();
    assert_eq!(venue.bought("ann", cap), 2);
}

#[test]
fn an_erased_order_is_not_replaced_but_can_be_written_off() {
    for is_forgotten in [false, true] {
        let (mut venue, cap) = Venue::caps(9);
        let window = Some(Millis(if is_forgotten { HOUR } else { 99 * HOUR }));
        venue.keep_up(OperatorCommand::SetParams(ParamsPatch { cancel_window: window, ..ParamsPatch::default() })).unwrap();
        let old = venue.buy(paid("ann", &[(cap, 2)])).unwrap();
        (0..2).for_each(|_| venue.pass(2 * HOUR));
        assert_eq!(venue.state().order(old).is_none(), is_forgotten);
        let (named, mut content) = (venue.replacement(old, paid("bob", &[(cap, 2)])), venue.world.contents[&old].clone());
        let erasure = Erasure { orders: vec![old], places: Vec::new() };
        venue.keep_up(venue.state().erasing("ann", erasure, |_| Ok::<_, ()>(Some((content.clone(), Vec::new())))).unwrap()).unwrap();
        assert_eq!(venue.attempt(named), Err(if is_forgotten { Refusal::Erased } else { Refusal::OrderChanged }));
        let erased_at = venue.state().last_index();
        assert_eq!(venue.state().last_erasure().unwrap().index, erased_at, "the log has the name again, and must be cleaned past it");
        mask_order(&mut content, venue.state().erased());
        venue.world.contents.insert(old, content);
        assert_eq!(venue.replace(old, paid("bob", &[(cap, 2)])), Err(Refusal::Erased));
        assert_eq!(venue.state().last_erasure().unwrap().index, erased_at);
        venue.attempt(writing_off(venue.step(old, Request::Cancel))).unwrap();
        assert_eq!(venue.numbers(cap), [7, 7, 0, 0]);
    }
}

#[test]
fn retired_goods_can_be_exchanged_but_not_bought_again() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(2);
    let [old, other] = [(); 2].map(|()| venue.buy(paid("ann", &[(small, 1)])).unwrap());
    venue.retire(small);
    let namesake = venue.create("42", 0, &[SkuOption::InSale(Some(shoe))]).unwrap();
    venue.close(shoe);
    assert_eq!(venue.replace(old, paid("bob", &[(small, 1)])), Err(Refusal::UnknownSku { sku: small }));
    assert_eq!(venue.replace(old, paid("bob", &[(namesake, 1)])), Err(Refusal::SoldOut { sku: namesake, is_final: true }));
    venue.replace(old, paid("ann", &[(large, 1)])).unwrap();
    venue.replace(other, paid("ann", &[(large, 1)]).with(OrderOption::WriteOff)).unwrap();
    venue.restart();
    assert_eq!([shoe, small, large].map(|sku| venue.numbers(sku)), [[100, 98, 0, 2], [2, 2, 0, 0], [2, 0, 0, 2]]);
}

#[test]
fn a_restore_revives_a_replaced_order_and_the_shop_repeats_the_change() {
    let (mut venue, hall) = Venue::hall(&[4], &[]);
    let old = venue.buy(seated("ann", hall, &[0])).unwrap();
    let backup = through_bytes(venue.state());
    let change = venue.replacement(old, seated("ann", hall, &[1]));
    venue.attempt(change.clone()).unwrap();
    venue.buy(seated("bob", hall, &[3])).unwrap();
    venue.world.state = backup;
    venue.world.restore(false);
    venue.successors.clear();
    assert_eq!((venue.status(old), venue.picture(hall, 0)), (Status::Confirmed, "S...".into()));
    venue.block(hall, &[3], true).unwrap();
    venue.close(hall);
    venue.buy(house("bob", hall, &[3])).unwrap();
    venue.attempt(change).unwrap();
    assert_eq!((venue.buy(seated("cas", hall, &[0])), venue.picture(hall, 0)), (Err(Refusal::Closed { sku: hall }), ".S.S".into()));
}
