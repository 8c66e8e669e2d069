//! Partial returns: what they do to an order, its units, its keys and its content.

use holdfast_inventory::*;

use crate::world::{World, order, through_bytes};

const MINUTE: u64 = 60_000;

fn world() -> (World, SkuId, SkuId) {
    let mut world = World::new(Params { pooled_below_per_node: 1, ..Params::default() });
    world.apply(Command::RaiseLevel { to: Level::L1_SHOPS });
    let settings = SettingsPatch { per_buyer_limit: Some(Some(6)), late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() };
    let tee = world.create("tee", 20, settings.clone());
    let mug = world.create("mug", 20, settings);
    (world, tee, mug)
}

fn lines(lines: &[(SkuId, u32)]) -> OrderLines {
    lines.iter().map(|&(sku, units)| OrderLine { sku, units }).collect()
}

fn accepted(outcome: Outcome) -> OrderRef {
    match outcome {
        Outcome::Accepted { order, .. } => order,
        other => panic!("not accepted: {other:?}"),
    }
}

fn part(world: &World, order: OrderRef, key: &str, returned: &[(SkuId, u32)]) -> Box<Part<'static>> {
    Box::new(Part { step: world.step(order, true), caller: "shop".into(), key: key.to_owned().into(), lines: lines(returned) })
}

fn release(world: &mut World, order: OrderRef, key: &str, returned: &[(SkuId, u32)]) -> Outcome {
    let part = part(world, order, key, returned);
    world.request(1, Request::ReleasePart(part))
}

fn cancel(world: &mut World, order: OrderRef, key: &str, returned: &[(SkuId, u32)]) -> Outcome {
    let part = part(world, order, key, returned);
    world.request(1, Request::CancelPart(part))
}

/// Pool, held and confirmed units.
fn units(world: &World, sku: SkuId) -> (u64, u64, u64) {
    let sku = world.state.sku(sku).expect("created");
    (sku.pool, sku.held, sku.confirmed)
}

fn changed(order: OrderRef, status: Status) -> Outcome {
    Outcome::Transitioned(Transitioned { order, status, changed: true })
}

#[test]
fn a_held_order_keeps_the_rest_until_nothing_is_left() {
    let (mut world, tee, mug) = world();
    let held = accepted(world.request(1, Request::Order(order("ann", "k", &[(tee, 3), (mug, 2)]))));
    let status = world.state.order(held).expect("held").status.status;
    assert_eq!(release(&mut world, held, "r-1", &[(mug, 2), (tee, 1)]), changed(held, status));
    assert_eq!((units(&world, tee), units(&world, mug)), ((18, 2, 0), (20, 0, 0)));
    assert_eq!(world.state.buyer_units(world.state.buyer_hash("ann"), tee), 2);
    let content = world.state.order(held).expect("held").content.expect("the state has it").clone();
    assert_eq!((&content.lines, world.state.is_current(&content, &[])), (&lines(&[(tee, 2)]), Some(true)));

    assert_eq!(release(&mut world, held, "r-2", &[(mug, 1)]), Outcome::Refused(Refusal::MoreThanLeft { sku: mug, left: 0 }));
    assert_eq!(release(&mut world, held, "r-2", &[(tee, 2)]), changed(held, Status::Released));
    assert_eq!(units(&world, tee), (20, 0, 0));
    assert_eq!(release(&mut world, held, "r-3", &[(tee, 1)]), Outcome::Refused(Refusal::OrderState { status: Status::Released }));
}

#[test]
fn a_repeated_return_returns_nothing_more_and_its_key_takes_no_other() {
    let (mut world, tee, mug) = world();
    let first = accepted(world.request(1, Request::Order(order("ann", "k", &[(tee, 3), (mug, 2)]))));
    let second = accepted(world.request(1, Request::Order(order("ann", "l", &[(tee, 3)]))));
    let before = part(&world, first, "r", &[(tee, 1), (mug, 1)]);
    let outcome = world.request(1, Request::ReleasePart(before.clone()));
    assert!(matches!(outcome, Outcome::Transitioned(Transitioned { changed: true, .. })));
    let replayed = Outcome::Replayed { order: first };
    assert_eq!(world.request(1, Request::ReleasePart(before)), replayed, "with the content of the first attempt");
    assert_eq!(release(&mut world, first, "r", &[(mug, 1), (tee, 1)]), replayed, "with the lines in another order");
    for (order, lines) in [(first, &[(tee, 1)][..]), (second, &[(tee, 1), (mug, 1)])] {
        assert_eq!(release(&mut world, order, "r", lines), Outcome::Refused(Refusal::KeyReused));
    }
    assert_eq!(units(&world, tee), (15, 5, 0));
    // Orders and partial returns have separate idempotency keys, so an order may use the key of a partial return.
    accepted(world.request(1, Request::Order(order("bob", "r", &[(tee, 1)]))));

    world.clock += Params::default().idempotency_ttl.0 + 2 * MINUTE;
    world.apply(Command::Tick);
    assert_eq!(world.state.gauges().part_keys, 0);
}

#[test]
fn a_command_that_read_the_order_before_the_return_is_told_to_read_it_again() {
    let (mut world, tee, _) = world();
    let held = accepted(world.request(1, Request::Order(order("ann", "k", &[(tee, 3)]))));
    let outdated = world.step(held, true);
    release(&mut world, held, "r", &[(tee, 1)]);
    let steps: [fn(Transition<'static>) -> Request<'static>; 4] = [Request::Confirm, Request::Release, Request::Extend, Request::Cancel];
    for step in steps {
        assert_eq!(world.request(1, step(outdated.clone())), Outcome::Refused(Refusal::OrderChanged));
    }
    let current = world.step(held, true);
    assert_eq!(world.request(1, Request::Confirm(current.clone())), changed(held, Status::Confirmed));

    assert_eq!(cancel(&mut world, held, "c", &[(tee, 1)]), changed(held, Status::Confirmed));
    assert_eq!(units(&world, tee), (19, 0, 1));
    for outdated in [outdated, current] {
        assert_eq!(world.request(1, Request::Cancel(outdated)), Outcome::Refused(Refusal::OrderChanged), "it would return too much");
    }
    let current = world.step(held, true);
    assert_eq!(world.request(1, Request::Cancel(current)), changed(held, Status::Cancelled));
    assert_eq!(units(&world, tee), (20, 0, 0));
}

#[test]
fn a_late_confirm_takes_what_was_left() {
    let (mut world, tee, _) = world();
    let held = accepted(world.request(1, Request::Order(order("ann", "k", &[(tee, 3)]))));
    let outdated = world.step(held, true);
    release(&mut world, held, "r", &[(tee, 1)]);
    world.clock += Params::default().default_hold_ttl.0;
    assert_eq!(release(&mut world, held, "late", &[(tee, 1)]), Outcome::Refused(Refusal::OrderState { status: Status::Expired }));
    assert_eq!(units(&world, tee), (20, 0, 0));
    assert_eq!(world.request(1, Request::Confirm(outdated)), Outcome::Refused(Refusal::OrderChanged));
    let current = world.step(held, true);
    assert_eq!(world.request(1, Request::Confirm(current)), changed(held, Status::Confirmed));
    assert_eq!(units(&world, tee), (18, 0, 2));
}

#[test]
fn a_part_of_a_confirmed_order_can_be_cancelled_as_long_as_all_of_it() {
    let (mut world, tee, _) = world();
    let bought = accepted(world.request(1, Request::Order(OrderRequest { confirm: true, ..order("ann", "k", &[(tee, 3)]) })));
    assert!(matches!(release(&mut world, bought, "r", &[(tee, 1)]), Outcome::Refused(Refusal::OrderState { status: Status::Confirmed })));
    world.clock += Params::default().cancel_window.0 - 1;
    assert_eq!(cancel(&mut world, bought, "c-1", &[(tee, 1)]), changed(bought, Status::Confirmed));
    world.clock += 1;
    assert_eq!(
        cancel(&mut world, bought, "c-2", &[(tee, 1)]),
        Outcome::Refused(Refusal::UnknownOrder),
        "a return does not begin the window anew"
    );
}

#[test]
fn below_the_level_an_order_is_returned_whole_or_not_at_all() {
    let mut world = World::new(Params::default());
    let tee = world.create("tee", 20, SettingsPatch::default());
    let held = accepted(world.request(1, Request::Order(order("ann", "k", &[(tee, 3)]))));
    assert_eq!(release(&mut world, held, "r", &[(tee, 1)]), Outcome::Refused(Refusal::UnknownOrder));
    let (mut wrong, right) = (world.step(held, true), world.step(held, true));
    wrong.content.as_mut().expect("a content").lines[0].units = 9;
    assert!(matches!(world.request(1, Request::Confirm(wrong)), Outcome::Transitioned(_)), "a held order needs no content");
    assert!(matches!(world.request(1, Request::Cancel(right)), Outcome::Transitioned(_)));
}

#[test]
fn a_snapshot_keeps_reduced_orders_and_the_keys_of_returns() {
    let (mut world, tee, _) = world();
    let held = accepted(world.request(1, Request::Order(order("ann", "k", &[(tee, 3)]))));
    let part = part(&world, held, "r", &[(tee, 1)]);
    world.request(1, Request::ReleasePart(part.clone()));
    world.state = through_bytes(&world.state);
    assert_eq!(world.request(1, Request::ReleasePart(part)), Outcome::Replayed { order: held });
    assert_eq!(release(&mut world, held, "s", &[(tee, 2)]), changed(held, Status::Released));
}

/// The leader schedules its ticks by `next_forgetting`. If that left out a kind of record, a quiet cluster would forget such records late.
#[test]
fn the_next_forgetting_names_each_kind_of_record_in_its_turn() {
    let (mut world, tee, _) = world();
    let paid = accepted(world.request(1, Request::Order(OrderRequest { confirm: true, ..order("ann", "order", &[(tee, 2)]) })));
    world.clock += 10 * MINUTE;
    cancel(&mut world, paid, "part", &[(tee, 1)]);
    world.clock += 10 * MINUTE;
    world.apply(Command::AdjustStock(AdjustStock { sku: tee, delta: 1, reason: "count".into(), reference: None, key: "count".into() }));
    let remembered = |Gauges { keys, part_keys, adjustments, orders, .. }| [keys, part_keys, adjustments, orders];
    assert_eq!(remembered(world.state.gauges()), [1, 1, 1, 1]);
    for left in [[0, 1, 1, 1], [0, 0, 1, 1], [0, 0, 0, 1], [0, 0, 0, 0]] {
        world.clock = world.state.next_forgetting().expect("a record is remembered").0;
        world.apply(Command::Tick);
        assert_eq!(remembered(world.state.gauges()), left);
    }
    assert_eq!(world.state.next_forgetting(), None);
}
