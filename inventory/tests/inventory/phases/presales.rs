//! The lines of presales, and what happens between two phases.

use holdfast_inventory::*;

use super::{FANS, OPENING, drawn_at, got, join, only, operate, presale, queue, schedule, setting, shoes, tour, until};
use crate::changes::{Draft, cart};

fn of_fan(buyer: &str, lines: &[(SkuId, u32)]) -> Draft {
    cart(buyer, lines).with(OrderOption::Presale("fans".into()))
}

#[test]
pub(super) fn nobody_orders_past_the_line_of_a_presale() {
    let (mut venue, [shoe, small, large]) = shoes(2);
    schedule(&mut venue, shoe, OPENING, vec![presale("fans", 2_000, 5_000), presale("press", 2_000, 5_000)]);
    let later = MoreTerms { joins_at: Some(Stamp(3_000)), ..MoreTerms::default() };
    let fans = operate(&mut venue, shoe, FANS, setting(LineOrder::Arrival, later)).unwrap();
    until(&mut venue, 2_000);
    assert_eq!(join(&mut venue, fans, "ann", 3, &[small]), Err(Refusal::NotOpen { sku: shoe, opens_at: Stamp(3_000) }));
    assert_eq!(venue.buy(of_fan("bob", &[(large, 1)])), Err(Refusal::InLine { sku: shoe, waiting: 0 }));
    until(&mut venue, 3_000);
    join(&mut venue, fans, "ann", 3, &[small]).unwrap();
    assert_eq!(venue.buy(of_fan("bob", &[(large, 1)])), Err(Refusal::InLine { sku: shoe, waiting: 1 }));
    assert!(venue.buy(cart("cas", &[(large, 1)]).with(OrderOption::Presale("press".into()))).is_ok(), "a presale without a line");
    until(&mut venue, OPENING);
    assert!(venue.buy(cart("dee", &[(large, 1)])).is_ok(), "a past line blocks nobody");
}

#[test]
pub(super) fn a_line_keeps_the_limits_of_its_presale_and_can_be_checked_afterwards() {
    let (mut venue, [shoe, small, _]) = shoes(9);
    schedule(&mut venue, shoe, OPENING, vec![Presale { up_to: Some(3), per_buyer_limit: Some(1), ..presale("fans", 2_000, 2_500) }]);
    let [fans, public] = [(FANS, 2_000), (None, 8_000)]
        .map(|(presale, at)| operate(&mut venue, shoe, presale, setting(drawn_at(at), MoreTerms::default())).unwrap());
    assert_eq!(join(&mut venue, fans, "ann", 2, &[small]), Err(Refusal::BuyerLimit { sku: shoe, limit: 1, bought: 0 }));
    let places: Vec<_> = (0..6).map(|fan| join(&mut venue, fans, &fan.to_string(), 1, &[small]).unwrap()).collect();
    until(&mut venue, 2_000);
    let (board, turns) = (venue.state().board(fans).unwrap(), venue.state().turns(fans).unwrap());
    assert_eq!((board.served, board.available), (3, 0), "the ceiling");
    assert!(places.iter().all(|place| got(&venue, *place).is_some() == (turns.rank(place.in_line()) < Rank(3))));

    until(&mut venue, OPENING);
    assert_eq!(join(&mut venue, fans, "late", 1, &[small]), Err(Refusal::Closed { sku: shoe }));
    let (after, loser) = (venue.state().board(fans).unwrap(), fans.place(turns.ticket(Rank(3))));
    let roll = venue.state().receipts(fans, Ticket(0)).fold(EMPTY_ROLL, |roll, receipt| next_roll(&roll, receipt));
    assert_eq!((after.served, after.is_final, after.roll, after.drawn), (3, true, roll, board.drawn));
    assert!(venue.state().place(loser).unwrap().is_final && venue.state().board(public).unwrap().joined == 0, "no head start");
    assert_eq!(venue.change(shoe, SkuOption::Presales(Vec::new())), Err(SaleRefusal::PresaleHasLine.into()), "its line would be lost");
}

#[test]
pub(super) fn a_presale_sells_only_its_goods() {
    let (mut venue, [shoe, small, large]) = tour(2, None);
    assert_eq!(venue.change(shoe, only(&[shoe])), Err(SaleRefusal::NotUnder { sku: shoe }.into()));
    venue.change(shoe, only(&[large])).unwrap();
    until(&mut venue, 2_000);
    let not_yet = Refusal::NotOpen { sku: small, opens_at: Stamp(OPENING) };
    assert_eq!(venue.buy(of_fan("ann", &[(large, 1), (small, 1)])), Err(not_yet));
    let fans = operate(&mut venue, shoe, FANS, queue()).unwrap();
    assert_eq!(join(&mut venue, fans, "ann", 1, &[large, small]), Err(not_yet));
    let ann = join(&mut venue, fans, "ann", 1, &[shoe]).unwrap();
    assert_eq!(got(&venue, ann), Some(large));
    assert_eq!(venue.replace(venue.offer(ann).unwrap(), cart("ann", &[(small, 1)])), Err(not_yet));
}

#[test]
fn an_offer_can_be_changed_after_its_presale_but_takes_nothing_from_the_next_phase() {
    let (mut venue, [shoe, small, large]) = tour(1, None);
    let [fans, public] = [FANS, None].map(|presale| operate(&mut venue, shoe, presale, queue()).unwrap());
    until(&mut venue, 4_900);
    let ann = join(&mut venue, fans, "ann", 1, &[small]).unwrap();
    until(&mut venue, 5_100);
    let changed = venue.replace(venue.offer(ann).unwrap(), cart("ann", &[(large, 1)])).unwrap();
    assert!(venue.events.iter().any(|event| event.kind.annotation().presale() == FANS), "it stays in the presale");
    join(&mut venue, public, "bob", 1, &[small]).unwrap();
    assert_eq!(venue.replace(changed, cart("ann", &[(small, 1)])), Err(Refusal::InLine { sku: shoe, waiting: 1 }));
}

#[test]
fn the_lines_of_overlapping_presales_take_turns() {
    let (mut venue, [shoe, small, _]) = shoes(6);
    schedule(&mut venue, shoe, OPENING, vec![presale("fans", 2_000, 5_000), presale("club", 2_000, 5_000)]);
    let lines = [FANS, Some("club")].map(|presale| operate(&mut venue, shoe, presale, queue()).unwrap());
    for (line, buyer) in lines.into_iter().cycle().zip(0..12) {
        join(&mut venue, line, &buyer.to_string(), 1, &[small]).unwrap();
    }
    until(&mut venue, 2_000);
    assert_eq!(lines.map(|line| venue.state().board(line).unwrap().served), [3, 3]);
}

#[test]
fn a_pause_holds_a_presale_back_and_a_postponement_keeps_its_offers_until_it_resumes() {
    let (mut venue, [shoe, small, large]) = tour(1, None);
    let fans = operate(&mut venue, shoe, FANS, queue()).unwrap();
    let [ann, bob] = ["ann", "bob"].map(|buyer| join(&mut venue, fans, buyer, 1, &[small, large]).unwrap());
    venue.halt(small, HaltChange::Pause).unwrap();
    until(&mut venue, 2_000);
    assert!(venue.state().board(fans).unwrap().held_back.into_iter().eq([small, large]));
    venue.halt(small, HaltChange::Resume).unwrap();
    assert_eq!([ann, bob].map(|place| got(&venue, place)), [Some(small), Some(large)]);
    venue.postpone(shoe, Stamp(OPENING + 10_000)).unwrap();
    until(&mut venue, 12_900);
    assert!(venue.status(venue.offer(ann).unwrap()).is_live());
    until(&mut venue, 13_100);
    assert_eq!(venue.numbers(shoe)[2], 0, "it does not wait for the public opening");
}

#[test]
fn a_presale_keeps_its_line_and_each_line_its_own_places() {
    let (mut venue, [shoe, small, _]) = tour(0, None);
    assert_eq!(operate(&mut venue, shoe, Some("club"), queue()), Err(SaleRefusal::UnknownPresale.into()));
    let closes_first = SkuRefusal::DrawAfterClose { draw_at: Stamp(5_000), closes_at: Stamp(5_000) };
    assert_eq!(operate(&mut venue, shoe, FANS, setting(drawn_at(5_000), MoreTerms::default())), Err(closes_first));
    let lines = [None, FANS].map(|presale| operate(&mut venue, shoe, presale, queue()).unwrap());
    let places = lines.map(|line| join(&mut venue, line, "ann", 1, &[small]).unwrap());
    assert_eq!(venue.change(shoe, SkuOption::Presales(Vec::new())), Err(SaleRefusal::PresaleHasLine.into()));
    assert_eq!((places.map(PlaceRef::in_line), venue.state().tickets_of("ann")), ([Ticket(0); 2], places.to_vec()));
    venue.bar(&places[1..], false);
    assert_eq!(places.map(|place| venue.state().place(place).unwrap().status), [PlaceStatus::Waiting, PlaceStatus::Barred]);

    let erasure = Erasure { orders: Vec::new(), places: places.to_vec() };
    venue.keep_up(venue.state().erasing("ann", erasure, |_| Ok::<_, ()>(None)).unwrap()).unwrap();
    venue.restart();
    assert!(places.iter().all(|place| venue.state().place(*place).unwrap().buyer.is_empty()));
}
