//! Cancels of old orders, settings that change, retired SKUs and erased buyers.

use holdfast_client::api::OrderStatus::{Cancelled, Confirmed};
use holdfast_client::api::{FeedChange, ProblemKind, ProblemType};
use holdfast_client::oracle::Invariant::{I5, I6, I7, I8, I10, I12, I17};
use holdfast_client::oracle::Outcome::{Done, Refused, Unknown};
use holdfast_client::oracle::{Answer, Asked, Call, Deed, Heard, Line, Outcome, Step, text_in};

use super::world::{World, held_by_ann, new_order, refusal};

const WINDOW: &str = "cancel_window_ms";

/// A run in which ann buys three units at index 10, with a cancel window of 100 ms. `shown` is her name in the cluster's events, which is
/// empty after an erasure.
fn sold_to(shown: &str) -> World {
    let mut world = World::with_tees(9, None);
    world.history.found_with(WINDOW, 100);
    world.bought(10, "a", shown, &[("tee", 3)]);
    let got = world.told("a", |order| order.buyer = "ann".into());
    world.order_at_once((5, 15), "k", "ann", &[("tee", 3)], got);
    world
}

impl World {
    fn cancels_part(&mut self, key: &str, units: u32, outcome: Outcome) {
        let (order, key, sku) = (self.name("a"), self.name(key), self.name("tee"));
        self.act((190, 300), Deed::CancelPart { order, key, lines: vec![Line { sku, units }] }, outcome);
    }

    fn cancels_at_any_age(&mut self, heard: Heard) {
        let asked = Asked::Step { order: self.name("a"), step: Step::Cancel };
        self.history.record_any_age(Call { began_us: 190_000, ended_us: 300_000, node: 1, asked, heard });
    }

    fn sets_window(&mut self, when: (u64, u64), value: u64, outcome: Outcome) {
        self.act(when, Deed::Set { setting: WINDOW, value }, outcome);
    }

    fn retires(&mut self, outcome: Outcome) {
        let sku = self.name("tee");
        self.act((19, 21), Deed::Retire { sku }, outcome);
    }

    fn erases(&mut self, buyer: &str, outcome: Outcome) {
        let buyer = self.name(buyer);
        self.act((90, 110), Deed::Erase { buyer }, outcome);
    }

    fn reads(&mut self, index: u64, buyer: &str) {
        let heard = self.told("a", |order| (order.buyer, order.index) = (buyer.into(), index));
        let order = self.name("a");
        self.call((index - 1, index), Asked::Read { order }, heard);
    }
}

#[test]
fn an_old_order_is_cancelled_once_and_only_with_any_age() {
    let mut world = sold_to("ann");
    world.becomes(200, "a", Cancelled);
    let got = world.got("a", 200, Cancelled);
    world.cancels_at_any_age(got);
    world.cancels_at_any_age(got);
    world.accepted();
    world.becomes(201, "a", Cancelled);
    world.refused(I12, "from cancelled to cancelled");

    let mut world = sold_to("ann");
    world.takes(200, "a", Step::Cancel, Cancelled);
    world.refused(I12, "in a window of 100 ms");
    world.sets_window((20, 30), 500, Done(25));
    world.accepted();
    world.sets_window((40, 50), 150, Done(45));
    world.refused(I12, "in a window of 150 ms");
}

#[test]
fn an_order_is_too_old_only_after_the_window_and_never_with_any_age() {
    let refused_at = |index: u64| {
        let mut world = sold_to("ann");
        world.step((index - 1, index), "a", Step::Cancel, refusal(ProblemType::UnknownOrder, Some(index)));
        world.holds(index + 1, "bob", &[("tee", 1)]);
        world
    };
    refused_at(200).accepted();
    let mut world = refused_at(50);
    world.refused(I6, "called unknown");
    world.sets_window((20, 30), 10, Unknown);
    world.accepted();

    let mut world = sold_to("ann");
    world.cancels_at_any_age(refusal(ProblemType::UnknownOrder, Some(200)));
    world.refused(I6, "called unknown");
    let mut world = sold_to("ann");
    world.cancels_part("p", 1, Refused(ProblemType::UnknownOrder.into()));
    world.refused(I6, "called unknown");
}

#[test]
fn a_key_returns_its_units_once() {
    let mut world = sold_to("ann");
    world.cancels_part("p", 1, Done(200));
    world.cancels_part("p", 1, Done(202));
    world.refused(I5, "not returned by then");
    world.reduced(200, "a", &[("tee", 1)], &[("tee", 2)]);
    world.accepted();
    world.reduced(201, "a", &[("tee", 1)], &[("tee", 1)]);
    world.refused(I8, "1 keys returned 2 times");
    world.cancels_part("q", 1, Unknown);
    world.accepted();
    world.becomes(202, "a", Cancelled);
    world.refused(I8, "2 keys returned 3 times");
    world.cancels_part("r", 1, Done(202));
    world.accepted();
}

#[test]
fn two_keys_cannot_both_return_the_same_units_and_a_refused_one_returns_none() {
    let mut world = sold_to("ann");
    world.reduced(200, "a", &[("tee", 2)], &[("tee", 1)]);
    world.cancels_part("p", 2, Refused(ProblemType::Stale.into()));
    world.refused(I7, "no client asked to return 2 tee");
    world.cancels_part("p", 2, Done(200));
    world.accepted();
    world.cancels_part("q", 2, Done(201));
    world.refused(I5, "not returned by then");
}

#[test]
fn a_read_shows_a_setting_that_was_set_and_not_replaced() {
    let shown = |value: u64, index: u64| {
        let mut world = sold_to("ann");
        world.sets_window((20, 21), 7, Unknown);
        world.sets_window((22, 23), 8, Refused(ProblemType::Malformed.into()));
        world.sets_window((30, 31), 200, Done(30));
        world.sets_window((40, 41), 300, Done(40));
        world.sets_window((70, 71), 400, Done(70));
        world.act((50, 51), Deed::Show { setting: WINDOW, value }, Done(index));
        world
    };
    for (value, index) in [(300, 50), (7, 50), (200, 35), (100, 29)] {
        shown(value, index).accepted();
    }
    for (value, index) in [(200, 50), (100, 30), (8, 50), (400, 50)] {
        shown(value, index).refused(I6, "the setting is one of");
    }
}

#[test]
fn a_retired_sku_is_unknown_and_takes_only_cancels() {
    let mut world = sold_to("ann");
    world.denies(30, "bob", &[("tee", 1)], (ProblemType::UnknownSku, "tee"), None);
    world.refused(I17, "unknown-sku");
    world.retires(Done(20));
    world.takes(40, "a", Step::Cancel, Cancelled);
    world.accepted();
    world.holds(50, "bob", &[("tee", 1)]);
    world.refused(I7, "after the retirement");

    let mut world = held_by_ann();
    world.retires(Refused(ProblemKind::SkuActive));
    world.accepted();
    world.retires(Done(20));
    world.refused(I12, "with holds");
}

#[test]
fn an_erasure_leaves_no_name_in_the_ledger_and_touches_no_other_buyer() {
    let mut world = sold_to("ann");
    world.erases("ann", Unknown);
    world.accepted();
    world.erases("ann", Done(100));
    world.refused(I5, "the ledger has the name");

    let mut world = sold_to("");
    world.erases("bob", Done(100));
    world.erases("ann", Refused(ProblemKind::BuyerActive));
    world.refused(I7, "no client asked to erase");
    world.erases("ann", Done(100));
    world.holds(200, "ann", &[("tee", 1)]);
    world.accepted();
}

#[test]
fn answers_have_the_name_before_an_erasure_and_not_after_it() {
    let read = |index: u64, buyer: &str| {
        let mut world = sold_to("");
        world.erases("ann", Done(100));
        world.holds(150, "bob", &[("tee", 1)]);
        world.reads(index, buyer);
        world
    };
    for (index, buyer) in [(50, "ann"), (105, "ann"), (120, "ann"), (95, ""), (200, "")] {
        read(index, buyer).accepted();
    }
    read(200, "ann").refused(I5, "an answer has the name");
    read(50, "").refused(I7, "shown as erased");
}

#[test]
fn an_erased_order_that_nobody_heard_of_needs_an_open_key_and_keeps_no_text_and_no_hold() {
    let mut world = sold_to("");
    world.erases("ann", Done(100));
    world.bought(20, "b", "", &[("tee", 1)]);
    world.order_at_once((16, 30), "other", "bob", &[("tee", 1)], Heard::Nothing);
    world.refused(I7, "no attempt is left");
    world.order_at_once((16, 30), "lost", "ann", &[("tee", 1)], Heard::Nothing);
    world.accepted();

    let mut world = World::with_tees(9, None);
    world.erases("ann", Done(100));
    let mut order = new_order(10, "a", "", &[("tee", 1)]);
    (order.status, order.reference) = (Confirmed, Some("ann's".into()));
    world.event(10, 10, FeedChange::of_status(order));
    world.order_at_once((5, 15), "k", "ann", &[("tee", 1)], Heard::Nothing);
    world.refused(I10, "keeps a text");

    let mut world = World::with_tees(9, None);
    world.erases("ann", Done(100));
    world.held(10, "a", "", &[("tee", 1)]);
    world.order((5, 15), "k", "ann", &[("tee", 1)], Heard::Nothing);
    world.refused(I12, "erased while it is held");
}

#[test]
fn texts_are_found_between_any_bytes_and_answers_are_read() {
    assert_eq!(text_in(b"\xe2\x82ann-7\xff", ["bob-7", "ann-7"]), Some("ann-7"));
    assert_eq!(text_in(b"ann-\x007", ["ann-7"]), None);
    let of = |status: u16, body: &str| Outcome::of(Some(Answer { status, replayed: false, body: body.as_bytes() }));
    assert_eq!(of(200, r#"{"index":7,"orders":2}"#), Done(7));
    assert_eq!(of(409, r#"{"type":"urn:holdfast:problem:buyer-active","status":409}"#), Refused(ProblemKind::BuyerActive));
    assert_eq!([of(503, r#"{"type":"urn:holdfast:problem:outcome-unknown","status":503}"#), Outcome::of(None)], [Unknown; 2]);
}
