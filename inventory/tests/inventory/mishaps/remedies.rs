//! Tests the rules of [`Level::L14_REMEDIES`] case by case, and plants a bug in each.

use holdfast_inventory::HaltChange::{CallOff, Pause, Resume};
use holdfast_inventory::*;

use super::postponing::{at, hours, set_hours};
use super::{imported, passing};
use crate::changes::{cart, paid};
use crate::seats::{HOUR, Venue};

fn shoes(pairs: u64) -> (Venue, [SkuId; 3]) {
    let (venue, skus) = super::shoes(pairs);
    (venue.with_remedies(), skus)
}

/// Returns the index of the cancel.
fn cancel(venue: &mut Venue, order: OrderRef) -> LogIndex {
    venue.take_step(order, Request::Cancel).unwrap();
    venue.state().last_index()
}

fn restore(venue: &mut Venue) {
    venue.world.restore(true);
    venue.restart();
}

fn pass_months(venue: &mut Venue) {
    (0..2_000).for_each(|_| venue.pass(HOUR));
}

#[test]
fn a_refund_stays_due_after_a_reopening_a_second_call_off_a_move_and_a_restore() {
    let (mut venue, [shoe, small, _]) = super::shoes(9);
    let other = venue.create("other", 9, &[SkuOption::IsSale]).unwrap();
    let orders = ["ann", "bob", "cas", "dee"].map(|buyer| venue.buy(paid(buyer, &[(small, 1)])).unwrap());
    let early = cancel(&mut venue, orders[0]);
    venue.halt(shoe, CallOff).unwrap();
    let first = cancel(&mut venue, orders[1]);
    let mut venue = venue.with_remedies();
    venue.set_sale(shoe, true);
    let between = cancel(&mut venue, orders[2]);
    venue.halt(shoe, CallOff).unwrap();
    let second = cancel(&mut venue, orders[3]);
    venue.change(small, SkuOption::InSale(Some(other))).unwrap();
    let order = venue.buy(paid("eve", &[(small, 1)])).unwrap();
    let moved = cancel(&mut venue, order);
    restore(&mut venue);
    let marks = |list| [early, first, between, second, moved].map(|index| venue.state().is_in_call_off(list, small, index));
    let due = [false, true, false, true, false];
    assert_eq!([shoe, small, other].map(marks), [due, due, [false; 5]], "the refunds that are due");
    assert_eq!(venue.state().moved_from(shoe), [small]);
}

#[test]
fn called_off_goods_are_retired_only_after_their_cancels() {
    let (mut venue, [shoe, small, _]) = shoes(1);
    let order = venue.buy(paid("ann", &[(small, 1)])).unwrap();
    venue.halt(shoe, CallOff).unwrap();
    assert_eq!(venue.state().validate_retirement(small, None).err(), Some(SkuRefusal::InUse { held: 0, confirmed: 1 }));
    let index = cancel(&mut venue, order);
    venue.retire(small);
    assert!(venue.state().is_in_call_off(shoe, small, index));
}

#[test]
fn opening_ends_a_later_close_and_then_the_halt() {
    for (change, word) in [(Pause, "paused"), (CallOff, "called off")] {
        let (mut venue, [shoe, small, _]) = shoes(1);
        venue.halt(shoe, change).unwrap();
        venue.set_sale(shoe, false);
        venue.restart();
        venue.set_sale(shoe, true);
        assert_eq!(venue.action(), format!("sku open shoe: still {word}"));
        assert_eq!(venue.buy(paid("ann", &[(small, 1)])), Err(Refusal::Closed { sku: shoe }));
        venue.set_sale(shoe, true);
        venue.buy(paid("ann", &[(small, 1)])).unwrap();
    }
}

#[test]
fn a_close_of_a_lower_level_counts_as_later_too_and_a_restore_closes_nothing() {
    let (mut venue, [shoe, small, large]) = super::shoes(1);
    venue.open_line(shoe, LineOrder::Arrival, None);
    venue.set_sale(large, false);
    venue.pass(1);
    for sku in [shoe, small, large] {
        venue.halt(sku, Pause).unwrap();
    }
    venue.set_sale(small, false);
    let mut venue = venue.with_remedies();
    let later = |venue: &Venue| [shoe, small, large].map(|sku| venue.state().is_closed_since_halt(sku));
    assert_eq!(later(&venue), [false, true, false]);
    restore(&mut venue);
    assert_eq!(later(&venue), [false, true, false]);
}

#[test]
fn paused_goods_hold_back_only_the_goods_that_compete_with_them() {
    for (capacity, is_served) in [(1, false), (2, true)] {
        let (mut venue, [shoe, small, large]) = shoes(5);
        venue.set_stock(venue.count(shoe, capacity)).unwrap();
        venue.open_line(shoe, LineOrder::Arrival, None);
        venue.halt(small, Pause).unwrap();
        let [first, second] = [("ann", small), ("bob", large)].map(|(buyer, size)| venue.join(shoe, buyer, (size, 1), true));
        for open in [false, true] {
            venue.set_sale(small, open);
        }
        assert_eq!(venue.offer(second).is_some(), is_served);
        venue.halt(small, Resume).unwrap();
        assert!(venue.offer(first).is_some());
    }
}

#[test]
fn a_buyer_who_waits_for_called_off_goods_blocks_nobody() {
    let (mut venue, [shoe, small, large]) = shoes(2);
    let late = venue.buy(cart("ann", &[(large, 1)])).unwrap();
    venue.expire_all();
    venue.open_line(shoe, LineOrder::Arrival, None);
    venue.join(shoe, "bob", (small, 3), true);
    venue.halt(small, CallOff).unwrap();
    venue.buy(paid("cas", &[(large, 1)])).unwrap();
    venue.take_step(late, Request::Confirm).unwrap();
}

#[test]
fn putting_off_an_open_sale_counts_from_now_and_leaves_the_past() {
    let (mut venue, [shoe, small, large]) = shoes(1);
    venue.presell(shoe, None, None);
    set_hours(&mut venue, small, [None, Some(at(20))]);
    set_hours(&mut venue, large, [Some(at(20)), Some(at(40))]);
    venue.pass(30 * HOUR);
    venue.postpone(shoe, at(32)).unwrap();
    assert_eq!([small, large].map(|sku| hours(&venue, sku)), [[None, Some(at(20))], [Some(at(20)), Some(at(42))]], "past times");
    let presale = &venue.state().sku(shoe).unwrap().settings.options.presales()[0];
    assert_eq!((presale.opens_at, presale.closes_at), (at(0), Some(at(1))));
}

#[test]
fn a_closing_time_in_a_pause_makes_no_loser_and_lets_no_late_payment_pass() {
    let (mut venue, [shoe, small, _]) = shoes(1);
    let late = venue.buy(cart("ann", &[(small, 1)])).unwrap();
    venue.expire_all();
    let now = venue.state().clock();
    set_hours(&mut venue, shoe, [None, Some(now + Millis(10))]);
    venue.open_line(shoe, LineOrder::Arrival, None);
    venue.halt(shoe, Pause).unwrap();
    let place = venue.join(shoe, "bob", (small, 1), true);
    venue.pass(30);
    assert!(!venue.state().place(place).unwrap().is_final);
    assert_eq!(venue.take_step(late, Request::Confirm), Err(Refusal::HoldExpired { refund_required: true }));
    let later = venue.state().overrun(venue.state().sku(shoe).unwrap(), venue.state().clock())[0].1.closes_at;
    assert_eq!(later, Some(now + Millis(40)));
    set_hours(&mut venue, shoe, [None, later]);
    venue.halt(shoe, Resume).unwrap();
    assert!(venue.offer(place).is_some());
}

#[test]
fn a_presale_gets_back_the_time_of_a_pause_and_no_more_although_buyers_wait() {
    let (mut venue, [shoe, small, _]) = shoes(1);
    venue.presell(shoe, None, None);
    venue.open_line(shoe, LineOrder::Arrival, None);
    venue.join(shoe, "bob", (small, 1), true);
    venue.halt(shoe, Pause).unwrap();
    venue.pass(2 * HOUR);
    let sale = venue.state().sku(shoe).unwrap().clone();
    assert_eq!(venue.state().overrun(&sale, at(2))[0].1.opens_at, Some(at(3)));
    for (opening, result) in [(at(4), Err(SaleRefusal::PresaleWithLine.into())), (at(3), Ok(()))] {
        let settings = SettingsPatch { opens_at: Some(Some(opening)), ..SettingsPatch::default() };
        assert_eq!(venue.operate(Command::PatchSku(PatchSku { sku: shoe, if_version: sale.version, settings })).map(drop), result);
    }
}

#[test]
fn imported_counts_are_kept_until_the_sale_has_sold() {
    for (mut venue, [shoe, small, _]) in [shoes(9), super::shoes(9)] {
        venue.set_limit(shoe, 1);
        venue.set_sale(shoe, false);
        venue.buy(paid("ann", &[(small, 1)]).with(imported(1, false))).unwrap();
        let mut venue = venue.with_remedies();
        venue.restart();
        pass_months(&mut venue);
        assert_eq!((venue.bought("ann", shoe), venue.state().forgets_counts(shoe)), (1, false), "an imported count");
        venue.set_sale(shoe, true);
        venue.buy(paid("bob", &[(small, 1)])).unwrap();
        venue.set_sale(shoe, false);
        pass_months(&mut venue);
        assert_eq!((venue.bought("ann", shoe), venue.state().forgets_counts(shoe)), (0, true));
    }
}

#[test]
fn a_limit_keeps_its_counts_for_a_year_after_a_close_from_level_16_on() {
    let (mut venue, [shoe, small, _]) = shoes(9);
    venue.apply(Command::RaiseLevel { to: Level::L16_DEFAULTS });
    venue.set_limit(shoe, 1);
    venue.buy(paid("ann", &[(small, 1)])).unwrap();
    venue.set_sale(shoe, false);
    let seen = |venue: &Venue| (venue.bought("ann", shoe), venue.bought("ann", small), venue.state().forgets_counts(shoe));
    (0..365).for_each(|_| venue.pass(24 * HOUR));
    assert_eq!(seen(&venue), (1, 0, false));
    (0..48).for_each(|_| venue.pass(2 * HOUR));
    assert_eq!(seen(&venue), (0, 0, true));
}

#[test]
fn an_entered_order_settles_a_place_that_has_chosen_its_goods() {
    let (mut venue, [shoe, small, large]) = shoes(2);
    venue.set_sale(shoe, false);
    venue.open_line(shoe, LineOrder::Arrival, None);
    let [ann, bob] = ["ann", "bob"].map(|buyer| venue.join(shoe, buyer, (small, 1), true));
    let order = venue.buy(paid("ann", &[(small, 1)]).with(imported(1, false))).unwrap();
    venue.buy(paid("bob", &[(large, 1)]).with(imported(2, false))).unwrap();
    venue.restart();
    assert_eq!([ann, bob].map(|place| venue.offer(place)), [Some(order), None], "the settled places");
    venue.set_sale(shoe, true);
    assert_eq!(["ann", "bob"].map(|buyer| venue.bought(buyer, small)), [1, 1]);
    assert_eq!(venue.join(shoe, "ann", (small, 1), true), ann);
}

#[test]
fn a_smaller_order_of_the_box_office_lowers_the_place() {
    let (mut venue, [shoe, small, _]) = shoes(3);
    venue.set_sale(shoe, false);
    venue.open_line(shoe, LineOrder::Arrival, None);
    venue.join(shoe, "ann", (small, 3), true);
    venue.buy(paid("ann", &[(small, 1)]).with(passing(Passes::ALL))).unwrap();
    venue.set_sale(shoe, true);
    assert_eq!(venue.bought("ann", small), 3);
}

#[test]
fn pausing_goods_that_were_closed_holds_nothing_back() {
    let (mut venue, [shoe, small, large]) = shoes(5);
    venue.set_stock(venue.count(shoe, 1)).unwrap();
    venue.open_line(shoe, LineOrder::Arrival, None);
    venue.set_sale(small, false);
    venue.pass(1);
    venue.halt(small, Pause).unwrap();
    let [_, second] = [("ann", small), ("bob", large)].map(|(buyer, size)| venue.join(shoe, buyer, (size, 1), true));
    assert!(venue.offer(second).is_some());
}

#[test]
fn an_import_that_is_taken_back_gives_the_turn_back() {
    for has_passed in [false, true] {
        let (mut venue, [shoe, small, _]) = shoes(2);
        venue.set_sale(shoe, false);
        venue.open_line(shoe, LineOrder::Arrival, None);
        let places = ["ann", "bob", "cas"].map(|buyer| venue.join(shoe, buyer, (small, 1), true));
        let order = venue.buy(paid("ann", &[(small, 1)]).with(imported(1, false))).unwrap();
        venue.set_sale(shoe, has_passed);
        venue.ask(venue.taking_back(order, 1, &[], &[])).unwrap();
        venue.restart();
        venue.set_sale(shoe, true);
        assert_eq!(places.map(|place| venue.offer(place) > Some(order)), [true, true, false]);
    }
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let tests: [Catch<Planted>; 9] = [
        (Planted::ForgetCallOff, a_refund_stays_due_after_a_reopening_a_second_call_off_a_move_and_a_restore, "that are due"),
        (Planted::ForgetMove, a_refund_stays_due_after_a_reopening_a_second_call_off_a_move_and_a_restore, "that are due"),
        (Planted::RetireUnrefunded, called_off_goods_are_retired_only_after_their_cancels, "InUse"),
        (Planted::OpenEndsAnyHalt, opening_ends_a_later_close_and_then_the_halt, "still paused"),
        (Planted::PausedIsSoldOut, super::winners::a_pause_changes_no_winner, "other winners"),
        (Planted::CalledOffBlocks, a_buyer_who_waits_for_called_off_goods_blocks_nobody, "InLine"),
        (Planted::PostponePast, putting_off_an_open_sale_counts_from_now_and_leaves_the_past, "past times"),
        (Planted::ForgetImportedCounts, imported_counts_are_kept_until_the_sale_has_sold, "an imported count"),
        (Planted::EnteredKeepsPlace, an_entered_order_settles_a_place_that_has_chosen_its_goods, "the settled places"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
