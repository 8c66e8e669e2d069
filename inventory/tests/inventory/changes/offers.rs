//! Tests how a winner changes her offer: case by case, and against a model of who waits for what.

use std::collections::BTreeMap;

use holdfast_inventory::*;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::{Draft, cart, paid, word};
use crate::seats::{Venue, chosen};

/// A sale of two sizes with a line.
fn shoes(pairs: u64) -> (Venue, [SkuId; 3]) {
    let (venue, skus) = Venue::shoes(pairs);
    let mut venue = venue.with_remedies();
    venue.open_line(skus[0], LineOrder::Arrival, None);
    (venue, skus)
}

fn win(venue: &mut Venue, sale: SkuId, buyer: &str, wish: (SkuId, u32)) -> (PlaceRef, OrderRef) {
    let place = venue.join(sale, buyer, wish, false);
    (place, venue.offer(place).unwrap())
}

fn own(buyer: &str, lines: &[(SkuId, u32)]) -> Draft {
    cart(buyer, lines).with(OrderOption::By(Author::Buyer))
}

#[test]
fn an_offer_keeps_its_buyer_its_sale_and_its_deadline() {
    let (mut venue, [shoe, small, large]) = shoes(5);
    let (cap, (place, offer)) = (venue.create("cap", 5, &[]).unwrap(), win(&mut venue, shoe, "ann", (small, 2)));
    venue.set_hold(large, 1);
    venue.take_step(offer, Request::Extend).unwrap();
    let (status, one) = (venue.status(offer), [(large, 1)]);
    let timed = own("ann", &one).with(OrderOption::HoldTtl(Millis(1)));
    for draft in [own("ann", &[(small, 2), (large, 1)]), own("ann", &[(cap, 1)]), own("bob", &one), paid("ann", &one), timed] {
        assert_eq!(venue.replace(offer, draft), Err(Refusal::Offered));
    }
    let fewer = venue.replace(offer, own("ann", &one)).unwrap();
    venue.restart();
    let mixed = venue.replace(fewer, own("ann", &[(large, 1), (small, 1)])).unwrap();
    assert_eq!((venue.status(mixed), venue.offer(place)), (status, Some(mixed)));
    assert_eq!(venue.replace(offer, own("ann", &one)), Err(Refusal::Replaced), "a second tab");
    assert_eq!(venue.take_step(offer, Request::Confirm), Err(Refusal::OrderState { status: Status::Released }));
    assert_eq!(venue.join(shoe, "ann", (small, 2), false), place);
    venue.take_step(mixed, Request::Confirm).unwrap();
    let shown = venue.state().place(place).unwrap();
    assert_eq!((shown.mark, shown.exchanged_by), (Mark { fate: Some(Fate::Paid), ..Mark::default() }, Some(Party::Buyer)));
}

#[test]
fn an_offer_changes_from_level_14_on_and_after_its_line_has_ended() {
    let (venue, [shoe, small, large]) = Venue::shoes(5);
    let mut venue = venue.newest();
    venue.open_line(shoe, LineOrder::Arrival, None);
    let (_, offer) = win(&mut venue, shoe, "ann", (small, 1));
    assert_eq!(venue.replace(offer, own("ann", &[(large, 1)])), Err(Refusal::Offered));
    let mut venue = venue.with_remedies();
    let offer = venue.replace(offer, own("ann", &[(large, 1)])).unwrap();
    venue.operate(Command::Line(LineCommand::End { sku: shoe })).unwrap();
    assert_eq!(venue.replace(offer, own("ann", &[(small, 2)])), Err(Refusal::Offered));
    venue.replace(offer, own("ann", &[(small, 1)])).unwrap();
    venue.restart();
}

#[test]
fn the_offer_of_a_removed_winner_stays_as_it_is() {
    let (mut venue, [shoe, small, large]) = shoes(5);
    let (place, offer) = win(&mut venue, shoe, "ann", (small, 2));
    let offer = venue.replace(offer, own("ann", &[(small, 1)])).unwrap();
    let status = venue.status(offer);
    venue.bar(&[place], false);
    venue.restart();
    for draft in [own("ann", &[(small, 2)]), own("ann", &[(large, 1)]), cart("ann", &[(large, 1)])] {
        assert_eq!(venue.replace(offer, draft), Err(Refusal::Offered));
    }
    assert_eq!(venue.status(offer), status);
    venue.bar(&[place], true);
    venue.replace(offer, own("ann", &[(large, 2)])).unwrap();
}

#[test]
fn the_record_blames_an_operator_and_a_shop_that_takes_units_away() {
    let operator = Author::Operator(Who::anyone());
    for (by, units, blamed) in [(Author::Buyer, 1, false), (Author::Shop, 2, false), (Author::Shop, 1, true), (operator, 2, true)] {
        let (mut venue, [shoe, small, large]) = shoes(2);
        let ((place, offer), party) = (win(&mut venue, shoe, "ann", (small, 2)), Party::from(&by));
        let next = venue.join(shoe, "bob", (small, 2), false);
        let new = venue.replace(offer, cart("ann", &[(large, units)]).with(OrderOption::By(by))).unwrap();
        let (shown, mark) =
            (venue.state().place(place).unwrap(), Mark { fate: Some(Fate::Held), by: None, changed_by: blamed.then_some(party) });
        assert_eq!((shown.mark, shown.exchanged_by, venue.offer(next).is_some()), (mark, Some(party), true));
        assert_eq!(venue.replace(new, own("ann", &[(large, 2)])).is_err(), blamed && units == 1);
    }
}

#[test]
fn the_record_names_who_freed_the_unit_that_a_later_rank_changes_to() {
    let (mut venue, [shoe, small, large]) = shoes(2);
    venue.set_stock(venue.count(small, 1)).unwrap();
    let first = venue.join(shoe, "ann", (small, 1), true);
    let (_, offer) = win(&mut venue, shoe, "bob", (large, 1));
    venue.replace(venue.offer(first).unwrap(), paid("ann", &[(large, 1)])).unwrap();
    venue.replace(offer, own("bob", &[(small, 1)])).unwrap();
    assert_eq!(venue.state().place(first).unwrap().mark.changed_by, Some(Party::Shop));
}

#[test]
fn a_halt_refuses_the_change_and_a_pause_still_counts_afterwards() {
    let (mut venue, [shoe, small, large]) = shoes(2);
    let (_, offer) = win(&mut venue, shoe, "ann", (small, 1));
    venue.halt(shoe, HaltChange::Pause).unwrap();
    venue.pass(crate::seats::HOUR);
    assert_eq!(venue.ask(venue.replacement(offer, own("ann", &[(large, 1)]))), Err(Refusal::Closed { sku: shoe }));
    venue.halt(shoe, HaltChange::Resume).unwrap();
    let status = venue.status(offer);
    let offer = venue.replace(offer, own("ann", &[(large, 1)])).unwrap();
    assert_eq!(venue.status(offer), status);
    venue.halt(small, HaltChange::CallOff).unwrap();
    assert_eq!(venue.replace(offer, own("ann", &[(small, 1)])), Err(Refusal::Closed { sku: small }));
}

#[test]
fn seats_are_kept_for_an_earlier_rank_once_they_suffice_for_it() {
    let (venue, hall) = Venue::hall(&[3, 2], &[SkuOption::IsSale]);
    let mut venue = venue.with_remedies();
    let [adult, child] = venue.tickets(hall);
    let at = |goods, seat| own("ann", &[(goods, 1)]).preferring(chosen(goods, &[seat]));
    venue.block(hall, &[0], true).unwrap();
    venue.open_line(hall, LineOrder::Arrival, None);
    let family = venue.join(hall, "bob", (adult, 3), false);
    let (_, offer) = win(&mut venue, hall, "ann", (child, 1));
    let offer = venue.replace(offer, at(adult, 3)).unwrap();
    venue.halt(adult, HaltChange::Pause).unwrap();
    venue.block(hall, &[0], false).unwrap();
    assert_eq!(venue.ask(venue.replacement(offer, at(child, 1))), Err(Refusal::InLine { sku: hall, waiting: 1 }));
    venue.replace(offer, at(child, 3)).unwrap();
    venue.halt(adult, HaltChange::Resume).unwrap();
    assert_eq!(venue.seats_of(venue.offer(family).unwrap()), [0, 1, 2]);
}

const PAIRS: u32 = 4;

/// A buyer of the model. Her position in the list is her rank.
struct Fan {
    place: PlaceRef,
    size: usize,
    quantity: u32,
    waits: bool,
    /// The units of each size in her offer.
    has: [u32; 2],
}

fn free(fans: &[Fan], size: usize) -> u32 {
    PAIRS - fans.iter().map(|fan| fan.has[size]).sum::<u32>()
}

fn predict(fans: &[Fan], rank: usize, wanted: [u32; 2]) -> &'static str {
    let added = |size: usize| wanted[size].saturating_sub(fans[rank].has[size]);
    if wanted[0] + wanted[1] > fans[rank].quantity {
        "Offered"
    } else if (0..2).any(|size| added(size) > free(fans, size)) {
        "short"
    } else if fans[..rank].iter().any(|fan| fan.waits && added(fan.size) > 0) {
        "InLine"
    } else {
        "changed"
    }
}

#[test]
fn changed_offers_follow_the_model() {
    let (mut runner, mut counts) = (TestRunner::deterministic(), BTreeMap::<&str, u32>::new());
    let steps = prop::collection::vec((0_u8..12, 0_usize..1_000, 0_usize..2, 1_u32..5, 0_u32..2), 60);
    for _ in 0..60 {
        let ((mut venue, [shoe, sizes @ ..]), mut fans) = (shoes(PAIRS.into()), Vec::<Fan>::new());
        for (step, pick, size, quantity, other) in steps.new_tree(&mut runner).unwrap().current() {
            let live: Vec<usize> = (0..fans.len()).filter(|rank| fans[*rank].has != [0; 2] || step < 5 && fans[*rank].waits).collect();
            match (step, live.get(pick % live.len().max(1)).map(|rank| (*rank, venue.offer(fans[*rank].place)))) {
                (0..3, _) | (_, None) => {
                    let place = venue.join(shoe, &fans.len().to_string(), (sizes[size], quantity), false);
                    fans.push(Fan { place, size, quantity, waits: true, has: [0; 2] });
                }
                (_, Some((rank, None))) => {
                    venue.batch(vec![Request::Leave { place: fans[rank].place, apply_before: Stamp(u64::MAX) }]);
                    fans[rank].waits = false;
                }
                (3..5, Some((rank, Some(offer)))) => {
                    venue.take_step(offer, Request::Release).unwrap();
                    fans[rank].has = [0; 2];
                }
                (_, Some((rank, Some(offer)))) => {
                    let mut wanted = [other; 2];
                    wanted[size] = quantity.div_ceil(3);
                    let lines: Vec<_> = sizes.into_iter().zip(wanted).filter(|(_, units)| *units > 0).collect();
                    let (expected, result) = (predict(&fans, rank, wanted), venue.replace(offer, own(&rank.to_string(), &lines)));
                    let got = match result {
                        Ok(_) => "changed".into(),
                        Err(Refusal::SoldOut { .. } | Refusal::InsufficientStock { .. }) => "short".into(),
                        Err(refusal) => word(&refusal),
                    };
                    assert_eq!(got, expected);
                    *counts.entry(expected).or_default() += 1;
                    fans[rank].has = result.map_or(fans[rank].has, |_| wanted);
                }
            }
            while let Some(rank) = fans.iter().position(|fan| fan.waits && fan.quantity <= free(&fans, fan.size)) {
                let fan = &mut fans[rank];
                (fan.waits, fan.has[fan.size]) = (false, fan.quantity);
            }
            for (rank, fan) in fans.iter().enumerate() {
                assert_eq!(sizes.map(|size| venue.bought(&rank.to_string(), size)), fan.has);
            }
        }
        venue.restart();
    }
    assert!(counts.len() == 4 && counts.values().all(|count| *count >= 20), "{counts:?}");
}
