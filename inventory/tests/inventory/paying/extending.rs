//! Tests extensions until a time.

use holdfast_inventory::*;

use super::{MINUTE, caps, shoes};
use crate::changes::{adding, cart};
use crate::seats::Venue;

/// Asks that the hold lasts this long from now, and returns the time that it then has.
fn extend(venue: &mut Venue, order: OrderRef, millis: u64) -> Result<u64, Refusal> {
    let until = OrderOption::Until { until: venue.state().clock() + Millis(millis), began: venue.world.contents[&order].created };
    venue.attempt(adding(venue.step(order, Request::Extend), until))?;
    Ok(venue.left(order).unwrap())
}

#[test]
pub(super) fn a_hold_lasts_until_the_time_within_the_longest_hold_and_one_extension() {
    let (mut venue, cap) = caps(1);
    venue.change(cap, SkuOption::MaxHoldTtl(Some(Millis(30 * MINUTE)))).unwrap();
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    assert_eq!([20, 5, 30].map(|minutes| extend(&mut venue, order, minutes * MINUTE)), [20, 20, 30].map(|minutes| Ok(minutes * MINUTE)));
    assert_eq!(extend(&mut venue, order, 31 * MINUTE + 1), Err(Refusal::HoldTooLong { sku: cap, most: Millis(31 * MINUTE) }));
    assert_eq!(extend(&mut venue, order, 31 * MINUTE), Ok(31 * MINUTE));
    venue.take_step(order, Request::Extend).unwrap();
    venue.restart();
    assert_eq!(venue.left(order), Some(31 * MINUTE), "the plain extension is used");
    venue.wait(31 * MINUTE);
    assert_eq!(venue.status(order), Status::Expired);
}

#[test]
fn a_sku_that_sets_no_longest_hold_allows_an_hour_from_level_16_on() {
    let (mut venue, cap) = caps(2);
    let [ann, bob] = ["ann", "bob"].map(|buyer| venue.buy(cart(buyer, &[(cap, 1)])).unwrap());
    let too_long = |minutes: u64| Err(Refusal::HoldTooLong { sku: cap, most: Millis(minutes * MINUTE) });
    assert_eq!(extend(&mut venue, ann, 35 * MINUTE), too_long(2));
    venue.apply(Command::RaiseLevel { to: Level::L16_DEFAULTS });
    assert_eq!(extend(&mut venue, ann, 35 * MINUTE), Ok(35 * MINUTE));
    assert_eq!(extend(&mut venue, ann, 61 * MINUTE + 1), too_long(61));
    venue.change(cap, SkuOption::MaxHoldTtl(Some(Millis(5 * MINUTE)))).unwrap();
    assert_eq!(extend(&mut venue, bob, 35 * MINUTE), too_long(6));
}

#[test]
fn an_offer_is_extended_after_its_winner_has_used_her_own_extension() {
    let (mut venue, [shoe, small, _]) = shoes(1);
    venue.change(small, SkuOption::MaxHoldTtl(Some(Millis(30 * MINUTE)))).unwrap();
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "ann", (small, 1), false);
    let offer = venue.offer(place).unwrap();
    venue.take_step(offer, Request::Extend).unwrap();
    assert_eq!(extend(&mut venue, offer, 29 * MINUTE), Ok(29 * MINUTE));
}

#[test]
fn the_time_of_an_outage_does_not_count() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.pass(20 * MINUTE);
    assert_eq!(extend(&mut venue, order, 12 * MINUTE), Ok(12 * MINUTE));
    assert!(matches!(extend(&mut venue, order, 12 * MINUTE + 1), Err(Refusal::HoldTooLong { .. })));
}

#[test]
fn an_offer_outlasts_a_later_opening_however_that_was_set() {
    for is_patch in [false, true] {
        let (mut venue, [shoe, small, _]) = shoes(1);
        venue.open_line(shoe, LineOrder::Arrival, None);
        let place = venue.join(shoe, "ann", (small, 1), false);
        let (offer, opens_at) = (venue.offer(place).unwrap(), venue.state().clock() + Millis(50 * MINUTE));
        if is_patch {
            venue.set(shoe, SettingsPatch { opens_at: Some(Some(opens_at)), ..SettingsPatch::default() });
        } else {
            venue.postpone(shoe, opens_at).unwrap();
        }
        assert_eq!(extend(&mut venue, offer, 40 * MINUTE), Ok(51 * MINUTE));
    }
}
