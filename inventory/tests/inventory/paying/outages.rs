//! Tests that outages and postponements stop the right clocks.

use holdfast_inventory::*;

use super::{MINUTE, SOON, caps, shoes};
use crate::changes::cart;
use crate::seats::{HOUR, Venue};

#[test]
pub(super) fn a_hold_keeps_its_time_and_gains_the_outage_once_more() {
    let (mut venue, cap) = caps(2);
    let before = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.pass(10_000);
    venue.pass(2 * MINUTE);
    assert_eq!(venue.events, [], "the time left is kept without an event");
    let after = venue.buy(cart("bob", &[(cap, 1)])).unwrap();
    venue.restart();
    assert_eq!([before, after].map(|order| venue.left(order)), [Some(50_000 + 2 * MINUTE), Some(MINUTE)], "the time left");
    venue.wait(50_000 + 2 * MINUTE - 1);
    assert_eq!([before, after].map(|order| venue.left(order)), [Some(1), None]);
    venue.pass(SOON);
    assert_eq!(venue.numbers(cap), [2, 2, 0, 0]);
}

#[test]
fn the_first_entry_after_an_outage_can_be_the_confirm() {
    let (mut venue, cap) = caps(1);
    venue.set(cap, SettingsPatch { late_confirm: Some(LateConfirm::Refuse), ..SettingsPatch::default() });
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.world.clock += HOUR;
    assert_eq!(venue.pay(order, "p", &[]), Ok(order));
}

#[test]
pub(super) fn the_bonus_is_at_most_ten_minutes_in_a_life() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    let left = [7, 7, 60].map(|minutes| {
        venue.pass(minutes * MINUTE);
        venue.left(order).unwrap() / MINUTE
    });
    assert_eq!(left, [8, 11, 11], "the bonus");
}

#[test]
pub(super) fn a_failover_a_restore_and_a_test_clock_are_no_outage() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.pass(OUTAGE_GAP.0);
    venue.wait(13_000);
    venue.pass(1_000);
    assert_eq!((venue.left(order), venue.state().last_outage()), (Some(34_000), None));
    let at = LogIndex(venue.state().last_index().0 + 1);
    let mut restored = venue.state().clone();
    crate::world::restore(&mut restored, LogIndex(at.0 + 9), false);
    restored.apply(LogIndex(at.0 + 10), &Entry::Command(restored.clock() + Millis(HOUR), Command::Tick));
    assert_eq!((restored.sku(cap).unwrap().held, restored.last_outage()), (0, None), "a restore");
}

#[test]
fn a_restore_keeps_what_an_outage_has_added_but_not_its_report() {
    let (mut venue, cap) = caps(1);
    venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.pass(2 * MINUTE);
    assert!(venue.state().last_outage().is_some());
    let (mut restored, at) = (venue.state().clone(), LogIndex(venue.state().last_index().0 + 9));
    crate::world::restore(&mut restored, at, false);
    restored.apply(LogIndex(at.0 + 1), &Entry::Command(restored.clock() + Millis(2 * MINUTE), Command::Tick));
    assert_eq!((restored.sku(cap).unwrap().held, restored.last_outage()), (1, None));
}

#[test]
fn below_its_level_an_outage_takes_holds() {
    let (venue, cap) = Venue::caps(1);
    let mut venue = venue.with_remedies();
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.pass(MINUTE);
    assert_eq!((venue.status(order), venue.state().last_outage()), (Status::Expired, None));
}

#[test]
fn an_outage_in_a_pause_counts_once() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.halt(cap, HaltChange::Pause).unwrap();
    venue.pass(5_000);
    venue.pass(30_000);
    venue.halt(cap, HaltChange::Resume).unwrap();
    assert_eq!(venue.left(order), Some(MINUTE + 30_000));
}

#[test]
fn a_crash_loop_fills_no_table_and_costs_no_hold_its_time() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    let sizes = [(); 2].map(|()| {
        (0..500).for_each(|_| venue.pass(20_000));
        venue.restart();
        crate::world::bytes(venue.state()).len()
    });
    assert!(sizes[1] < sizes[0] + 200, "{sizes:?}");
    assert_eq!(venue.left(order), Some(MINUTE + MAX_OUTAGE_BONUS.0));
    let report = venue.state().last_outage().unwrap();
    assert_eq!((report.count, report.away, report.holds), (1_000, Millis(20_000_000), 1));
}

#[test]
fn the_report_names_the_times_that_fell_into_the_outage() {
    let (mut venue, [shoe, small, large]) = shoes(1);
    let at = |minutes| Stamp(1_000 + minutes * MINUTE);
    venue.set(small, SettingsPatch { opens_at: Some(Some(at(1))), closes_at: Some(Some(at(9))), ..SettingsPatch::default() });
    venue.set(large, SettingsPatch { closes_at: Some(Some(at(3))), ..SettingsPatch::default() });
    venue.open_line(shoe, LineOrder::Draw { at: at(2), beacon: None }, None);
    venue.pass(5 * MINUTE);
    let missed: Vec<_> = venue.state().last_outage().unwrap().missed.iter().map(|time| (time.at, time.sku, time.kind)).collect();
    assert_eq!(missed, [(at(1), small, MissedKind::Opening), (at(2), shoe, MissedKind::Draw), (at(3), large, MissedKind::Closing)]);
}

#[test]
pub(super) fn an_offer_waits_for_the_new_opening_and_a_cart_does_not() {
    let (mut venue, [shoe, small, large]) = shoes(1);
    let held = venue.buy(cart("cas", &[(large, 1)])).unwrap();
    venue.open_line(shoe, LineOrder::Arrival, None);
    let [ann, bob] = ["ann", "bob"].map(|buyer| venue.join(shoe, buyer, (small, 1), false));
    let offer = venue.offer(ann).unwrap();
    venue.pass(10_000);
    venue.postpone(shoe, venue.state().clock() + Millis(HOUR / 2)).unwrap();
    venue.restart();
    venue.wait(HOUR / 2);
    assert_eq!((venue.left(offer), venue.left(held), venue.offer(bob)), (Some(50_000), None, None), "the offer");
    venue.wait(50_000 + SOON);
    assert!(venue.offer(bob).is_some());
}

#[test]
fn an_offer_runs_again_when_a_postponed_opening_is_brought_forward() {
    let (mut venue, [shoe, small, _]) = shoes(1);
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "ann", (small, 1), false);
    let offer = venue.offer(place).unwrap();
    venue.postpone(shoe, venue.state().clock() + Millis(9 * HOUR)).unwrap();
    venue.wait(2 * MINUTE);
    venue.set(shoe, SettingsPatch { opens_at: Some(None), ..SettingsPatch::default() });
    assert_eq!(venue.left(offer), Some(MINUTE));
    venue.wait(MINUTE + SOON);
    assert_eq!(venue.numbers(small), [1, 1, 0, 0]);
}
