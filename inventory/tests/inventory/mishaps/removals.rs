//! Tests removing buyers from a line for good, and taking that back.

use holdfast_inventory::*;

use super::caps;
use crate::seats::Venue;

/// A draw in one second for three caps, with the places of Ann, Bob and Cas.
fn raffle() -> (Venue, SkuId, [PlaceRef; 3]) {
    let (mut venue, cap) = caps(3);
    venue.open_line(cap, LineOrder::Draw { at: Stamp(2_000), beacon: Some("lotto".into()) }, None);
    let places = ["ann", "bob", "cas"].map(|buyer| venue.try_join(cap, buyer).unwrap());
    (venue, cap, places)
}

fn draw(venue: &mut Venue, sku: SkuId) {
    venue.pass(1_000);
    venue.operate(Command::Line(LineCommand::Draw { sku, number: "7".into() })).unwrap();
    venue.pass(0);
}

#[test]
fn a_removed_buyer_gets_no_new_chance_and_the_record_says_so() {
    let (mut venue, cap, places @ [ann, bob, _]) = raffle();
    venue.bar(&[ann, bob, bob], false);
    assert_eq!(venue.action(), "line remove cap: buyers=3");
    venue.restart();
    assert_eq!(venue.try_join(cap, "ann"), Err(Refusal::Removed { place: ann, for_good: true }));
    draw(&mut venue, cap);
    assert_eq!(venue.try_join(cap, "bob"), Err(Refusal::Removed { place: bob, for_good: true }));
    assert_eq!(places.map(|place| venue.offer(place).is_some()), [false, false, true]);
    let (mark, board) = (venue.state().place(ann).unwrap().mark, venue.state().board(cap).unwrap());
    assert_eq!((mark.fate, mark.by, board.removed, board.waiting), (Some(Fate::Removed), Some(Party::Operator), 2, 0));
}

#[test]
fn a_place_comes_back_only_before_the_list_freezes() {
    let (mut venue, cap, places @ [ann, bob, _]) = raffle();
    venue.bar(&[ann, bob], false);
    assert_eq!(venue.state().barring(ann, true), Barring::Restored);
    venue.bar(&[ann], true);
    venue.pass(1_000);
    assert_eq!(venue.state().barring(bob, true), Barring::Lifted);
    venue.bar(&[bob], true);
    draw(&mut venue, cap);
    assert_eq!(places.map(|place| venue.offer(place).is_some()), [true, false, true]);
    assert_eq!(venue.state().board(cap).unwrap().removed, 1);
    assert_eq!(venue.try_join(cap, "bob").unwrap().ticket, Ticket(3), "behind the draw");
}

#[test]
fn a_winner_keeps_the_order() {
    let (mut venue, cap, [ann, ..]) = raffle();
    draw(&mut venue, cap);
    assert_eq!(venue.state().barring(ann, false), Barring::Served);
    venue.bar(&[ann], false);
    assert_eq!((venue.status(venue.offer(ann).unwrap()), venue.state().board(cap).unwrap().removed), (Status::Confirmed, 0));
}

#[test]
fn an_erasure_reaches_the_name_of_a_removed_buyer() {
    let (mut venue, cap, _) = raffle();
    let (name, has) = ("bot@example.org", |venue: &Venue| crate::world::bytes(venue.state()).windows(4).any(|text| text == b"bot@"));
    let place = venue.try_join(cap, name).unwrap();
    venue.bar(&[place], false);
    assert!(has(&venue));
    venue.keep_up(OperatorCommand::Erase(Erasure { orders: Vec::new(), places: vec![place] })).unwrap();
    assert!(!has(&venue));
    venue.bar(&[place], true);
    draw(&mut venue, cap);
    assert_eq!((venue.offer(place), venue.state().place(place).unwrap().mark.fate), (None, Some(Fate::Removed)));
}
