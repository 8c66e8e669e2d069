//! The seats that new orders get.

use holdfast_inventory::*;

use super::{Venue, best, chosen, preferring, refused, riding, stops};
use crate::world::order;

#[test]
pub(super) fn a_hall_fills_from_the_middle_and_strands_no_single_seat() {
    let (mut venue, hall) = Venue::with(&[3, 8], &[]);
    assert_eq!(venue.get(2, best(hall)), Ok(vec![6, 7]), "a pair strands a seat of the first row");
    assert_eq!(venue.get(3, best(hall)), Ok(vec![0, 1, 2]));
    assert_eq!(venue.get(2, best(hall)), Ok(vec![4, 5]), "stranding never refuses");
    assert_eq!(venue.get(1, best(hall)), Ok(vec![8]));
    assert_eq!(venue.get(4, best(hall)), Err(Refusal::InsufficientStock { sku: hall, available: 3 }));
    assert_eq!([2, 1].map(|units| venue.get(units, best(hall))), [Ok(vec![9, 10]), Ok(vec![3])]);
    assert!(venue.events.iter().any(|event| event.kind == EventKind::SoldOut { sku: hall }));
    assert_eq!(venue.get(1, chosen(hall, &[0])), Err(Refusal::SoldOut { sku: hall, is_final: false }));
}

#[test]
fn parties_of_one_size_fill_a_row_from_level_14_on() {
    let seated = |mut venue: Venue, hall, party| std::iter::from_fn(|| venue.get(party, best(hall)).ok()).count();
    for (seats, party) in (6..=24).chain([63, 64]).flat_map(|seats| (2..=6_u32).map(move |party| (seats, party))) {
        let (venue, hall) = Venue::with(&[seats], &[]);
        assert_eq!(seated(venue.with_remedies(), hall, party), seats / party as usize, "parties of {party} in {seats} seats");
    }
    let (venue, hall) = Venue::with(&[12], &[]);
    assert_eq!(seated(venue.newest(), hall, 2), 5, "level 13 strands both ends");
    let (venue, hall) = Venue::with(&[11], &[]);
    assert_eq!(venue.with_remedies().get(1, best(hall)), Ok(vec![4]), "couples can fill both sides");
}

#[test]
pub(super) fn a_party_sits_in_one_row_or_says_apart() {
    let (mut venue, hall) = Venue::with(&[2, 2], &[]);
    assert_eq!(venue.get(3, best(hall)), refused(hall, SeatRefusal::NotTogether { most: 2 }));
    assert_eq!(venue.get(3, SeatPreference { apart: true, ..best(hall) }), Ok(vec![0, 1, 2]));
}

#[test]
pub(super) fn a_seat_is_sold_again_from_the_stop_where_its_passenger_leaves() {
    let (mut venue, train) = Venue::with(&[1], &[stops(4)]);
    venue.sell(&[(train, 1)], &[riding(train, 0, 2)]).unwrap();
    assert_eq!(venue.get(1, riding(train, 1, 2)), Err(Refusal::SoldOut { sku: train, is_final: true }));
    assert_eq!(venue.get(1, riding(train, 2, 4)), Ok(vec![0]));
    assert_eq!(venue.get(1, best(train)), Err(Refusal::SoldOut { sku: train, is_final: false }));
    let offer = |from, to| venue.state().journey_offer(train, Journey { from, to }).map(|offer| (offer.pool, offer.held));
    assert_eq!([offer(0, 2), offer(1, 3), offer(2, 2), offer(0, 5)], [Some((0, 0)), Some((0, 1)), None, None]);
}

#[test]
fn a_journey_closes_a_gap_before_it_breaks_into_a_free_seat() {
    let (mut venue, train) = Venue::with(&[1, 1, 1], &[stops(3)]);
    for (seat, from) in [(1, 0), (2, 0), (2, 2)] {
        venue.get(1, SeatPreference { journey: Some(Journey { from, to: from + 1 }), ..chosen(train, &[seat]) }).unwrap();
    }
    assert_eq!([(); 3].map(|()| venue.get(1, riding(train, 1, 2)).unwrap()[0]), [2, 1, 0]);
}

#[test]
fn the_lines_of_a_category_sit_together_and_a_basket_gets_all_or_nothing() {
    let (mut venue, stalls) = Venue::with(&[5], &[SkuOption::IsSale]);
    let [adult, child] = venue.tickets(stalls);
    let plan = venue.add_plan(&[1, 1]);
    let (parking, shirt) = (venue.create("parking", 0, &[plan]).unwrap(), venue.create("shirt", 9, &[]).unwrap());
    assert_eq!(venue.hold(&[(adult, 2), (parking, 2)], &[]), refused(parking, SeatRefusal::NotTogether { most: 1 }));
    assert_eq!(venue.picture(adult, 0), ".....");
    let family = venue.hold(&[(child, 1), (shirt, 1), (parking, 1), (adult, 2)], &[]).unwrap();
    let lines: Vec<_> = venue.seats[&family].iter().map(|seated| (seated.sku, seated.map)).collect();
    assert_eq!((lines, venue.seats_of(family)), (vec![(child, stalls), (parking, parking), (adult, stalls)], vec![0, 0, 1, 2]));
    assert_eq!(venue.state().order(family).unwrap().seats, &*venue.seats[&family]);
    let pair = venue.hold(&[(adult, 1), (child, 1)], &[chosen(adult, &[4]), chosen(child, &[3])]).unwrap();
    assert_eq!(venue.seats_of(pair), [4, 3]);
}

#[test]
fn a_sold_out_journey_is_not_called_short_of_a_kind_of_ticket() {
    let (mut venue, train) = Venue::with(&[1], &[SkuOption::IsSale, stops(2)]);
    let saver = venue.create("saver", 2, &[SkuOption::InSale(Some(train))]).unwrap();
    venue.sell(&[(saver, 1)], &[]).unwrap();
    assert_eq!(venue.get(2, best(saver)), Err(Refusal::SoldOut { sku: train, is_final: true }));
}

#[test]
pub(super) fn a_wrong_wish_is_refused_and_changes_nothing() {
    let (mut venue, hall) = Venue::with(&[20], &[SkuOption::IsSale]);
    let ([adult, child], shirt) = (venue.tickets(hall), venue.create("shirt", 9, &[]).unwrap());
    venue.sell(&[(adult, 1)], &[chosen(adult, &[0])]).unwrap();
    let apart = |preference| SeatPreference { apart: true, ..preference };
    for (lines, preferences, why) in [
        (vec![(adult, 2)], vec![chosen(adult, &[1, 1])], SeatRefusal::SameSeat(Seat(1))),
        (vec![(adult, 1), (child, 1)], vec![chosen(adult, &[1]), chosen(child, &[1])], SeatRefusal::SameSeat(Seat(1))),
        (vec![(adult, 2)], vec![chosen(adult, &[1, 0])], SeatRefusal::Taken(Seat(0))),
        (vec![(adult, 1)], vec![chosen(adult, &[20])], SeatRefusal::UnknownSeat(Seat(20))),
        (vec![(adult, 2)], vec![chosen(adult, &[1])], SeatRefusal::Count),
        (vec![(adult, 1)], vec![riding(adult, 1, 0)], SeatRefusal::UnknownJourney),
        (vec![(adult, 1)], vec![riding(adult, 0, 2)], SeatRefusal::UnknownJourney),
        (vec![(adult, 9), (child, 8)], vec![], SeatRefusal::PartyTooLarge),
        (vec![(adult, 1), (child, 1)], vec![chosen(adult, &[1])], SeatRefusal::PartyDiffers),
        (vec![(adult, 1), (child, 1)], vec![apart(best(adult))], SeatRefusal::PartyDiffers),
        (vec![(adult, 1)], vec![apart(chosen(adult, &[1]))], SeatRefusal::PartyDiffers),
    ] {
        assert_eq!(venue.hold(&lines, &preferences), refused(hall, why));
    }
    assert_eq!(venue.get(1, best(shirt)), refused(shirt, SeatRefusal::NoPlan));
    assert_eq!(venue.hold(&[(adult, 1)], &[best(child)]), Err(Refusal::UnknownSku { sku: child }));
    assert_eq!(venue.hold(&[(adult, 1)], &[best(adult), best(adult)]), Err(Refusal::UnknownSku { sku: adult }));
    assert_eq!((venue.picture(hall, 0), venue.state().gauges().orders), (format!("S{}", ".".repeat(19)), 1));
}

#[test]
fn a_refusal_never_counts_more_than_is_left_on_its_path() {
    let mut venue = Venue::new();
    let plan = venue.add_plan(&[2]);
    let shirt = venue.create("shirt", 2, &[]).unwrap();
    let gala = venue.create("gala", 1, &[SkuOption::IsSale]).unwrap();
    let hall = venue.create("hall", 0, &[plan.clone(), SkuOption::InSale(Some(gala))]).unwrap();
    venue.sell(&[(hall, 1)], &[]).unwrap();
    // The hall has a seat left, but its sale is sold out.
    assert_eq!(venue.hold(&[(shirt, 3), (hall, 2)], &[]), Err(Refusal::InsufficientStock { sku: shirt, available: 2 }));

    let train = venue.create("train", 0, &[plan, stops(2), SkuOption::IsSale]).unwrap();
    let saver = venue.create("saver", 3, &[SkuOption::InSale(Some(train))]).unwrap();
    venue.sell(&[(saver, 2)], &[]).unwrap();
    // One `saver` ticket is left, but the train has no seat for it. The refusal must name the train, although the first seat map that lacks
    // seats is the hall's.
    assert_eq!(venue.hold(&[(hall, 2), (saver, 2)], &[]), Err(Refusal::SoldOut { sku: train, is_final: true }));
}

#[test]
fn a_key_covers_its_wish_and_one_annotation_has_seats_and_reference() {
    let (mut venue, hall) = Venue::with(&[4], &[]);
    let noted = OrderOptions::of_order(None, Some("A-1"), None);
    let ask = |seat| preferring(Request::Order(order("ann", "k", &[(hall, 1)])).with(noted.clone()), &[chosen(hall, &[seat])]);
    let first = venue.ask(ask(2)).unwrap();
    let annotation = venue.events[1].kind.annotation();
    assert_eq!((venue.events.len(), annotation.reference(), annotation.seats()), (2, Some("A-1"), &*venue.seats[&first]));
    assert_eq!((venue.ask(ask(2)), venue.ask(ask(3))), (Ok(first), Err(Refusal::KeyReused)));
    assert_eq!(venue.picture(hall, 0), "..h.");
}

#[test]
fn an_entry_scans_a_bounded_number_of_words() {
    let (mut venue, train) = Venue::with(&[64; 64], &[stops(64)]);
    let orders = |from: usize| (from..130).map(|key| Request::Order(order("ann", &key.to_string(), &[(train, 1)]))).collect();
    let (outcomes, fitting) = (venue.batch(orders(0)), MAX_SCAN_WORDS / MAX_MAP_WORDS);
    assert!(outcomes[..fitting].iter().all(|outcome| matches!(outcome, Outcome::Accepted { .. })));
    assert_eq!(outcomes[fitting..], [Outcome::Refused(Refusal::Refilling { sku: train }); 2]);
    assert!(venue.batch(orders(fitting)).iter().all(|outcome| matches!(outcome, Outcome::Accepted { .. })));
}

#[test]
fn replicas_that_gave_other_seats_have_other_digests() {
    let digests = [0, 1].map(|seat| {
        let (mut venue, hall) = Venue::with(&[2], &[]);
        venue.sell(&[(hall, 1)], &[chosen(hall, &[seat])]).unwrap();
        venue.state().digest()
    });
    assert_ne!(digests[0], digests[1]);
}
