//! The oracle rejects a cluster's events (the ledger) if they contradict each other, or the nodes' final audits and metrics.

use holdfast_client::api::{ChangeEvent, EventId, FeedChange, OrderStatus, Time};
use holdfast_client::oracle::{Asked, Heard, Invariant, Step};

use super::world::World;

const ONE: &[(&str, u32)] = &[("tee", 1)];

/// Records an order that is confirmed at once, and the call that placed it.
fn sold(world: &mut World, index: u64, id: &str, buyer: &str) {
    world.bought(index, id, buyer, ONE);
    let got = world.got(id, index, OrderStatus::Confirmed);
    world.order_at_once((index - 1, index + 1), &format!("k-{id}"), buyer, ONE, got);
}

/// Sets the SKU's hold time to `hold_ms`, and records a held order and the call that placed it.
fn holding(world: &mut World, index: u64, id: &str, hold_ms: u64) {
    world.hold(hold_ms);
    world.held_for(index, id, "ann", ONE, hold_ms);
    let got = world.got(id, index, OrderStatus::Held);
    world.order((index - 1, index + 1), &format!("k-{id}"), "ann", ONE, got);
}

#[test]
fn a_unit_sold_twice_is_found_out() {
    let mut world = World::with_tees(1, None);
    sold(&mut world, 10, "a", "ann");
    sold(&mut world, 20, "b", "bob");
    world.refused(Invariant::I2, "oversold by order b");
}

#[test]
fn stock_that_does_not_follow_from_its_adjustments_is_found_out() {
    let mut world = World::with_tees(1, None);
    world.adjusted(10, 5, 7, "shelf");
    let (sku, reference) = (world.name("tee"), world.name("shelf"));
    world.call((8, 11), Asked::Adjust { sku, delta: 5, reference }, Heard::Adjusted { index: 10 });
    world.refused(Invariant::I2, "does not match its adjustments");
}

#[test]
fn an_order_that_changes_its_content_is_found_out() {
    let mut world = World::with_tees(9, None);
    holding(&mut world, 10, "a", 1_000_000);
    let mut other = World::with_tees(9, None);
    other.held(10, "a", "bob", ONE);
    world.step((11, 20), "a", Step::Release, Heard::Nothing);
    let order = holdfast_client::api::OrderInfo::new("a".into(), OrderStatus::Released, "bob".into(), Vec::new(), Time(10), 1, 12);
    world.event(12, 12, FeedChange::of_status(order));
    world.refused(Invariant::I10, "different content");
}

#[test]
fn an_event_that_cannot_be_read_is_told_and_makes_ledgers_differ() {
    let mut world = World::with_tees(9, None);
    world.event(12, 12, FeedChange::back_in_stock("tee".into(), None));
    world.accepted();
    world.event(13, 13, FeedChange::Unknown);
    world.refused(Invariant::I10, "unknown type at index 13");
    let [one, mut other] = [&["a"], &["a"]].map(|ids| world.other_ledger(ids));
    assert_eq!(one.difference(&other), None);
    let event = ChangeEvent::new(EventId { index: 13, position: 0 }, Time(13), FeedChange::Unknown);
    other.push(&event, &mut world.history.names);
    assert!(one.difference(&other).unwrap().contains("flaws"));
}

#[test]
fn a_buyer_past_the_limit_is_found_out() {
    let mut world = World::with_tees(9, Some(1));
    sold(&mut world, 10, "a", "ann");
    sold(&mut world, 20, "b", "ann");
    world.refused(Invariant::I11, "2 units of one buyer with a limit of 1");
}

#[test]
fn units_that_come_back_twice_are_found_out() {
    let mut world = World::with_tees(9, None);
    holding(&mut world, 10, "a", 1_000_000);
    world.step((11, 30), "a", Step::Release, Heard::Nothing);
    world.becomes(20, "a", OrderStatus::Released);
    world.becomes(25, "a", OrderStatus::Released);
    world.refused(Invariant::I12, "from released to released");
}

#[test]
fn a_partial_return_that_does_not_add_up_is_found_out() {
    let ann_holds_three = || {
        let mut world = World::with_tees(9, None);
        world.held(10, "a", "ann", &[("tee", 3)]);
        world.order((9, 11), "k", "ann", &[("tee", 3)], Heard::Nothing);
        world
    };
    let mut world = ann_holds_three();
    world.reduced(20, "a", &[("tee", 1)], &[("tee", 2)]);
    world.accepted();
    let audit = &mut world.close(9, 2, 0).audits[0].1;
    (audit.held, audit.slices[0].units) = (3, 6);
    world.refused(Invariant::I6, "differs from the ledger");

    let mut world = ann_holds_three();
    world.reduced(20, "a", &[("tee", 1)], &[("tee", 3)]);
    world.refused(Invariant::I10, "the units of a do not add up");

    let mut world = ann_holds_three();
    world.step((11, 30), "a", Step::Release, Heard::Nothing);
    world.becomes(20, "a", OrderStatus::Released);
    world.reduced(25, "a", &[("tee", 1)], &[("tee", 2)]);
    world.refused(Invariant::I12, "which is released");
}

#[test]
fn an_answer_with_units_that_were_returned_before_is_found_out() {
    let mut world = World::with_tees(9, None);
    world.held(10, "a", "ann", &[("tee", 3)]);
    world.order((9, 11), "k", "ann", &[("tee", 3)], Heard::Nothing);
    let old = world.told("a", |order| order.index = 25);
    world.reduced(20, "a", &[("tee", 1)], &[("tee", 2)]);
    let order = world.name("a");
    world.call((24, 26), Asked::Read { order }, old);
    world.refused(Invariant::I5, "different content");
}

#[test]
fn log_time_that_goes_back_is_found_out() {
    let mut world = World::with_tees(9, None);
    holding(&mut world, 10, "a", 1_000_000);
    world.step((11, 30), "a", Step::Release, Heard::Nothing);
    world.becomes_at(20, 9, "a", OrderStatus::Released);
    world.refused(Invariant::I13, "goes back");
}

#[test]
fn a_hold_that_ends_before_its_deadline_is_found_out() {
    let mut world = World::with_tees(9, None);
    holding(&mut world, 10, "a", 500);
    world.becomes(509, "a", OrderStatus::Expired);
    world.refused(Invariant::I13, "expired early");
}

#[test]
fn a_hold_that_no_entry_ends_is_found_out() {
    let mut world = World::with_tees(9, None);
    holding(&mut world, 10, "a", 500);
    sold(&mut world, 100_000, "b", "bob");
    let judgement = world.judge();
    assert!(judgement.violations.iter().all(|violation| violation.invariant == Invariant::I13), "{judgement}");
    assert!(judgement.to_string().contains("still held 99490 ms after its deadline"), "{judgement}");
}

#[test]
fn holds_that_a_clock_off_by_an_hour_ends_are_found_out() {
    let mut world = World::with_tees(9, None);
    holding(&mut world, 10, "a", 600_000);
    // By cluster time the hold has run out, but only one second has passed on the clients' clock.
    world.becomes_at(1_000, 700_000, "a", OrderStatus::Expired);
    let read = world.got("a", 1_000, OrderStatus::Expired);
    let order = world.name("a");
    world.call((1_005, 1_010), Asked::Read { order }, read);
    world.refused(Invariant::I13, "expired after Some(1001000) µs");
}

#[test]
fn a_slice_of_a_session_that_is_over_is_stranded() {
    let mut world = World::with_tees(9, None);
    sold(&mut world, 10, "a", "ann");
    world.close(9, 0, 1).sessions.insert(1, 77);
    world.refused(Invariant::I18, "belongs to none of the sessions");
}

#[test]
fn books_that_are_not_the_ledgers_are_found_out() {
    let mut world = World::with_tees(9, None);
    sold(&mut world, 10, "a", "ann");
    let closing = world.close(9, 0, 1);
    closing.audits[0].1.confirmed = 2;
    closing.audits[0].1.slices[0].units = 7;
    world.refused(Invariant::I6, "differs from the ledger");
}

#[test]
fn books_that_do_not_add_up_are_found_out() {
    let mut world = World::with_tees(9, None);
    sold(&mut world, 10, "a", "ann");
    world.close(9, 0, 1).audits[0].1.pool = 1;
    world.refused(Invariant::I2, "does not add up");
}

#[test]
fn metrics_that_are_not_true_are_found_out() {
    let sold_one = || {
        let mut world = World::with_tees(9, None);
        sold(&mut world, 10, "a", "ann");
        world
    };
    let mut world = sold_one();
    world.close(9, 0, 1).counters[0].accepted = 2;
    world.refused(Invariant::I24, "counts 2 accepted");
    let mut world = sold_one();
    world.close(9, 0, 1).counters[0].accepted = 0;
    world.refused(Invariant::I24, "counts 0 accepted");
    let mut world = sold_one();
    world.close(9, 0, 1).counters[0].skus[0].available = 9;
    world.refused(Invariant::I24, "instead of");
}
