//! What follows the rush: the waiting list, a second purchase, and a line that returns.

use holdfast_inventory::*;

use super::{finish, got, join, joining, operate, pay, placed, queue, setting, shoes, until};
use crate::changes::adding;
use crate::seats::Venue;

fn with_list(list: ListTerms) -> PhaseChange {
    setting(LineOrder::Arrival, MoreTerms { waiting_list: Some(list), ..MoreTerms::default() })
}

fn stay(venue: &mut Venue, line: LineId, buyer: &str, goods: SkuId) -> PlaceRef {
    let request = adding(joining(venue, line, buyer, 2, &[goods]), OrderOption::Stay);
    placed(venue, request).unwrap()
}

#[test]
pub(super) fn a_returned_pair_goes_to_the_buyer_who_stayed() {
    let (mut venue, [shoe, small, _]) = shoes(2);
    let line = operate(&mut venue, shoe, None, with_list(ListTerms { opens_at: None, offer_ttl: Some(Millis(60_000)) })).unwrap();
    let first = join(&mut venue, line, "first", 2, &[small]).unwrap();
    let absent: Vec<_> = (0..200).map(|buyer| join(&mut venue, line, &buyer.to_string(), 2, &[small]).unwrap()).collect();
    let ann = join(&mut venue, line, "ann", 2, &[small]).unwrap();
    assert_eq!(stay(&mut venue, line, "ann", small), ann);
    assert_eq!(venue.state().board(line).unwrap().list_began, None, "the held pair may come back");
    pay(&mut venue, first);
    venue.restart();
    venue.take_step(venue.offer(first).unwrap(), Request::Cancel).unwrap();
    assert_eq!(got(&venue, ann), Some(small), "the first offer");
    assert_eq!(venue.status(venue.offer(ann).unwrap()), Status::Held { until: Stamp(61_000), extended: false });
    assert!(venue.state().place(absent[7]).unwrap().flags.has_lapsed);
    assert_eq!(operate(&mut venue, shoe, None, queue()), Err(SkuRefusal::LineFixed));

    let [newcomer, back] = ["new", "7"].map(|buyer| join(&mut venue, line, buyer, 2, &[small]).unwrap());
    venue.take_step(venue.offer(ann).unwrap(), Request::Release).unwrap();
    assert_eq!((back, got(&venue, back), got(&venue, newcomer)), (absent[7], Some(small), None), "her old rank");
    assert_eq!(venue.state().board(line).unwrap().waiting, 1);
}

#[test]
fn a_list_waits_for_plenty_to_sell_but_not_for_holds_once_its_time_has_come() {
    let (mut venue, [shoe, small, _]) = shoes(9);
    let line = operate(&mut venue, shoe, None, with_list(ListTerms::default())).unwrap();
    let first = join(&mut venue, line, "first", 4, &[small]).unwrap();
    let second = join(&mut venue, line, "second", 4, &[small]).unwrap();
    let absent = join(&mut venue, line, "absent", 4, &[small]).unwrap();
    pay(&mut venue, first);
    pay(&mut venue, second);
    assert_eq!(venue.state().board(line).unwrap().list_began, None, "ten units are left");
    join(&mut venue, line, "holder", 1, &[small]).unwrap();
    operate(&mut venue, shoe, None, with_list(ListTerms { opens_at: Some(Stamp(1_500)), offer_ttl: None })).unwrap();
    until(&mut venue, 1_500);
    assert!(venue.state().place(absent).unwrap().flags.has_lapsed);
    placed(&mut venue, Request::ChangePlace(ChangePlace { place: absent, change: PlaceChange::Remove, apply_before: super::NEVER }))
        .unwrap();
    assert_ne!(stay(&mut venue, line, "absent", small), absent, "a removed place does not return");
}

#[test]
pub(super) fn a_paid_buyer_joins_again_only_after_leaving_her_place() {
    let (mut venue, [shoe, small, _]) = shoes(9);
    venue.set_limit(shoe, 3);
    let line = operate(&mut venue, shoe, None, queue()).unwrap();
    let first = join(&mut venue, line, "ann", 1, &[small]).unwrap();
    assert_eq!(finish(&mut venue, first), Err(Refusal::PlaceServed { place: first }));
    pay(&mut venue, first);
    assert_eq!(join(&mut venue, line, "ann", 1, &[small]), Ok(first), "a repeated join");
    assert_eq!(join(&mut venue, line, "ann", 2, &[small]), Err(Refusal::OtherPlace { place: first }));
    finish(&mut venue, first).unwrap();
    venue.restart();
    assert_eq!(join(&mut venue, line, "ann", 3, &[small]), Err(Refusal::BuyerLimit { sku: shoe, limit: 3, bought: 1 }));
    let second = join(&mut venue, line, "ann", 2, &[small]).unwrap();
    pay(&mut venue, second);
    finish(&mut venue, first).unwrap();
    assert_eq!((join(&mut venue, line, "ann", 2, &[small]), venue.bought("ann", shoe)), (Ok(second), 3));
}

#[test]
fn an_ended_line_returns_with_places_of_its_own() {
    let (mut venue, [shoe, small, _]) = shoes(100);
    let mut places = Vec::new();
    for _ in 0..MAX_LINES_OF_SKU {
        let line = operate(&mut venue, shoe, None, queue()).unwrap();
        let place = join(&mut venue, line, "ann", 1, &[small]).unwrap();
        assert!(place.in_line() == Ticket(0) && !places.contains(&place));
        places.push(place);
        operate(&mut venue, shoe, None, PhaseChange::End).unwrap();
    }
    venue.restart();
    assert_eq!((venue.bought("ann", shoe), venue.state().gauges().lines), (MAX_LINES_OF_SKU.into(), 1));
    assert_eq!(operate(&mut venue, shoe, None, queue()), Err(SaleRefusal::TooManyLines.into()));
}
