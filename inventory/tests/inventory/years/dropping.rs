//! Dropping the oldest history.

use super::*;

fn drop_before(world: &mut World, index: LogIndex) -> Result<bool, UpkeepRefusal> {
    world.keep_up(OperatorCommand::DropHistory { index, at: Stamp(7) }).map(|done| done.changed)
}

fn behind(order: OrderRef) -> LogIndex {
    LogIndex(order.index.0 + 1)
}

/// Two orders that the state has forgotten, and one that it remembers.
fn with_past() -> (World, SkuId, [OrderRef; 3]) {
    let (mut world, tee) = World::of_years();
    let (first, second) = (world.sell_to("ann", tee, 2), world.sell_to("bob", tee, 2));
    world.pass_minutes(70);
    assert_eq!(drop_before(&mut world, behind(first)), Err(UpkeepRefusal::Level));
    world.raise(Level::L12_CHAINS);
    let young = world.sell_to("ann", tee, 1);
    (world, tee, [first, second, young])
}

#[test]
fn the_begin_only_rises_and_never_passes_a_remembered_order() {
    let (mut world, tee, [first, second, young]) = with_past();
    assert_eq!((world.state.droppable_before(), world.state.history_begin()), (young.index, None));
    assert_eq!(drop_before(&mut world, behind(young)), Err(UpkeepRefusal::OrderRemembered));
    assert_eq!(drop_before(&mut world, LogIndex(999)), Err(UpkeepRefusal::OutOfBounds));
    assert_eq!([second, second, first].map(|order| drop_before(&mut world, behind(order))), [Ok(true), Ok(false), Ok(false)]);
    world.go_on_from_a_snapshot();
    assert_eq!(world.state.history_begin().map(|begin| (begin.index, begin.at)), Some((behind(second), Stamp(7))));
    assert_eq!([first, second, young].map(|order| world.state.erased().contains(order)), [true, true, false]);
    assert!(world.state.last_erasure().is_some(), "the nodes must clean their disks");
    assert_eq!(world.pool_and_confirmed(tee), (5, 5));
}

#[test]
fn erased_orders_and_accepted_gaps_of_dropped_history_are_forgotten() {
    let (mut world, _, [first, second, _]) = with_past();
    world.keep_up(OperatorCommand::Erase(Erasure { orders: vec![first, second], places: Vec::new() })).unwrap();
    world.give(OperatorCommand::AcceptGaps(vec![
        Gap { from: LogIndex(1), through: LogIndex(1) },
        Gap { from: first.index, through: second.index },
    ]));
    drop_before(&mut world, second.index).unwrap();
    world.go_on_from_a_snapshot();
    assert!(world.state.erased().iter().eq([second]) && world.state.erased().contains(first));
    assert!(world.state.accepted_gaps().iter().map(|(gap, _)| gap).eq([Gap { from: second.index, through: second.index }]));
}

#[test]
fn payments_that_a_lower_level_has_dropped_stay_hidden() {
    let (mut world, _, [first, second, _]) = with_past();
    let named = |world: &mut World| {
        world.go_on_from_a_snapshot();
        [first, second].map(|order| {
            let payments = vec![Paid { order, payment: "card".into() }];
            let refund = RefundDue { payments, ..RefundDue::new(RefundId(1), order, RefundReason::Late) };
            !mask_refund(&mut refund.into(), world.state.erased())
        })
    };
    drop_before(&mut world, behind(first)).unwrap();
    world.raise(Level::DROPS_KEEP_PAYMENTS);
    assert_eq!(named(&mut world), [false, true]);
    drop_before(&mut world, behind(second)).unwrap();
    assert_eq!(named(&mut world), [false, true]);
}

#[test]
pub(super) fn a_cancel_that_was_read_before_the_drop_returns_nothing() {
    let (mut world, tee, [first, second, _]) = with_past();
    let (dropped, kept) = (world.read_for_cancel(first, None), world.read_for_cancel(second, None));
    drop_before(&mut world, second.index).unwrap();
    assert_eq!(world.request(1, dropped), Outcome::Refused(Refusal::OrderChanged));
    assert_eq!((world.request(1, kept), world.pool_and_confirmed(tee)), (changed(second, Status::Cancelled), (7, 3)));
}
