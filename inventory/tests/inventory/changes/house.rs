//! Orders for blocked seats.

use holdfast_inventory::*;

use super::{adding, house, paid, seated};
use crate::seats::{Venue, chosen, refused, stops};

#[test]
fn house_seats_are_sold_without_ever_being_on_sale() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    venue.block(hall, &[0, 1, 2], true).unwrap();
    venue.close(hall);
    let draft = house("ann", hall, &[0, 2]).keyed("critic");
    let order = venue.buy(draft.clone()).unwrap();
    assert_eq!((venue.story(), venue.deltas()), ("Adjusted Blocked Accepted Annotated".into(), vec![(hall, 2)]));
    assert_eq!(venue.events[1].kind, EventKind::Blocked { sku: hall, seats: vec![Seat(0), Seat(2)], blocked: false });
    assert_eq!(venue.batch(vec![draft.request()]), [Outcome::Replayed { order }]);
    assert_eq!(venue.buy(seated("ann", hall, &[0, 2]).keyed("critic")), Err(Refusal::KeyReused));
    venue.restart();
    assert_eq!((venue.picture(hall, 0), venue.numbers(hall)), ("SxS".into(), [2, 0, 0, 2]));
    venue.take_step(order, Request::Cancel).unwrap();
    assert_eq!(venue.picture(hall, 0), ".x.", "the state alone does not know them");
}

#[test]
fn it_names_only_blocked_seats_and_those_of_the_old_order() {
    let (mut venue, hall) = Venue::hall(&[5], &[]);
    let cap = venue.create("cap", 9, &[]).unwrap();
    venue.block(hall, &[0], true).unwrap();
    let old = venue.buy(seated("ann", hall, &[1, 2])).unwrap();
    venue.buy(seated("bob", hall, &[3])).unwrap();
    for other in [3, 4] {
        assert_eq!(venue.replace(old, house("ann", hall, &[0, other])), refused(hall, SeatRefusal::NotBlocked(Seat(other))));
    }
    assert_eq!(venue.buy(house("ann", hall, &[0, 1])), refused(hall, SeatRefusal::NotBlocked(Seat(1))));
    assert_eq!(venue.buy(house("ann", hall, &[0, 0])), refused(hall, SeatRefusal::SameSeat(Seat(0))));
    assert_eq!(venue.buy(house("ann", hall, &[5])), refused(hall, SeatRefusal::UnknownSeat(Seat(5))));
    assert_eq!(venue.buy(house("ann", SkuId(9), &[0])), Err(Refusal::UnknownSku { sku: SkuId(9) }));
    for (sku, why) in [(hall, SeatRefusal::NotNamed), (cap, SeatRefusal::NoPlan)] {
        assert_eq!(venue.buy(paid("ann", &[(sku, 1)]).with(OrderOption::House)), refused(sku, why));
    }
    venue.replace(old, house("ann", hall, &[0, 1])).unwrap();
    assert_eq!((venue.picture(hall, 0), venue.deltas()), ("SS.S.".into(), vec![(hall, 1)]));
}

#[test]
fn a_train_has_no_house_seats() {
    let (mut venue, train) = Venue::hall(&[2], &[stops(2)]);
    venue.block(train, &[0], true).unwrap();
    assert_eq!(venue.buy(house("ann", train, &[0])), refused(train, SeatRefusal::HouseOnTrain));
}

#[test]
fn only_the_stock_of_the_sku_with_the_plan_grows() {
    let mut venue = Venue::new().raised();
    let (tour, plan) = (venue.create("tour", 2, &[SkuOption::IsSale]).unwrap(), venue.add_plan(&[3]));
    let night = venue.create("night", 0, &[plan, SkuOption::IsSale, SkuOption::InSale(Some(tour))]).unwrap();
    let [adult, child] =
        [("adult", 9), ("child", 1)].map(|(name, stock)| venue.create(name, stock, &[SkuOption::InSale(Some(night))]).unwrap());
    venue.block(night, &[0, 1, 2], true).unwrap();
    assert_eq!(venue.buy(house("ann", child, &[0, 1])), Err(Refusal::InsufficientStock { sku: child, available: 1 }));
    let family = paid("ann", &[(adult, 1), (child, 1)]).preferring(chosen(adult, &[0])).preferring(chosen(child, &[1]));
    venue.buy(family.with(OrderOption::House)).unwrap();
    assert_eq!(venue.deltas(), [(night, 2)]);
    assert_eq!([tour, night, adult, child].map(|sku| venue.numbers(sku)), [[2, 0, 0, 2], [2, 0, 0, 2], [9, 8, 0, 1], [1, 0, 0, 1]]);
    assert_eq!(venue.buy(house("bob", adult, &[2])), Err(Refusal::SoldOut { sku: tour, is_final: true }));
}

#[test]
fn limits_a_stop_and_the_opening_count() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    venue.block(hall, &[0, 1], true).unwrap();
    venue.set_limit(hall, 1);
    assert_eq!(venue.buy(house("ann", hall, &[0, 1])), Err(Refusal::BuyerLimit { sku: hall, limit: 1, bought: 0 }));
    venue.set_sale(hall, false);
    assert_eq!(venue.buy(house("ann", hall, &[0])), Err(Refusal::Closed { sku: hall }));
    venue.set_sale(hall, true);
    let (opens_at, fans) = (venue.presell(hall, Some(1), None), || OrderOption::Presale("fans".into()));
    assert_eq!(venue.buy(house("ann", hall, &[0])), Err(Refusal::NotOpen { sku: hall, opens_at }));
    venue.buy(house("ann", hall, &[0]).with(fans())).unwrap();
    assert_eq!(venue.buy(house("bob", hall, &[1]).with(fans())), Err(Refusal::PresaleFull { sku: hall, opens_at }));
}

#[test]
fn other_goods_beside_house_seats_are_judged_as_usual() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    let cap = venue.create("cap", 9, &[]).unwrap();
    venue.block(hall, &[0], true).unwrap();
    venue.close(cap);
    let both = paid("ann", &[(hall, 1), (cap, 1)]).preferring(chosen(hall, &[0])).with(OrderOption::House);
    assert_eq!(venue.buy(both), Err(Refusal::Closed { sku: cap }));
}

fn house_seats(hall: SkuId, seats: &[u32]) -> OrderOption {
    let seats = seats.iter().copied().map(Seat).collect();
    OrderOption::HouseSeats(vec![Seated { sku: hall, map: hall, journey: Journey::HALL, seats }].into())
}

#[test]
fn a_return_blocks_only_the_house_seats_that_it_gives_up() {
    let (mut venue, hall) = Venue::hall(&[6], &[]);
    let order = venue.buy(seated("ann", hall, &[0, 1, 2, 3, 4])).unwrap();
    let named = || house_seats(hall, &[0, 1, 2, 5]);
    assert_eq!(venue.attempt(adding(venue.step(order, Request::Cancel), named())), Err(Refusal::UnknownOrder), "below its level");
    venue.apply(Command::RaiseLevel { to: Level::L16_DEFAULTS });

    let part = venue.part(order, 2, chosen(hall, &[0, 4]));
    venue.ask(adding(part.clone(), named())).unwrap();
    assert_eq!((venue.picture(hall, 0), venue.deltas()), ("xSSS..".into(), vec![(hall, -1)]));
    assert_eq!(venue.batch(vec![part]), [Outcome::Replayed { order }]);

    let given = venue.replace(order, seated("bob", hall, &[1, 2, 3]).with(named())).unwrap();
    assert_eq!((venue.picture(hall, 0), venue.deltas()), ("xSSS..".into(), vec![]));
    let draft = seated("bob", hall, &[2, 4]).keyed("move");
    let moved = venue.replace(given, draft.clone().with(named())).unwrap();
    assert_eq!(venue.picture(hall, 0), "xxS.S.");
    assert_eq!(venue.batch(vec![draft.with(OrderOption::Replaces(given)).request()]), [Outcome::Replayed { order: moved }]);

    for _ in 0..2 {
        venue.ask(adding(venue.step(moved, Request::Cancel), named())).unwrap();
        venue.restart();
        assert_eq!((venue.picture(hall, 0), venue.numbers(hall)), ("xxx...".into(), [3, 3, 0, 0]));
    }
}

#[test]
fn the_option_of_house_seats_is_written_as_it_always_was() {
    assert_eq!(codec::encode(&house_seats(SkuId(7), &[2, 5])), [33, 1, 7, 7, 0, 1, 2, 2, 5]);
}
