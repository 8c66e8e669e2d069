//! Tests cancels at any age. A node reads the order from history and then proposes the cancel. Whatever happens in between, no unit may be
//! returned twice.

use super::*;
use crate::bench::Bench;

const CHANGED: Outcome = Outcome::Refused(Refusal::OrderChanged);

/// Creates two orders, of three and of four units, and waits until the state has forgotten them. Returns the order of three.
fn forgotten() -> (World, SkuId, OrderRef) {
    let (mut world, tee) = World::of_years();
    let order = world.sell_to("ann", tee, 3);
    world.sell_to("bob", tee, 4);
    world.pass_minutes(70);
    assert!(world.state.order(order).is_none());
    (world, tee, order)
}

fn batch(world: &mut World, requests: Vec<Request<'_>>) -> (Vec<Outcome>, Vec<EventKind>) {
    let session = world.state.session_of(NodeId(1)).unwrap();
    let applied = world.apply(Command::Batch(Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests }));
    let CommandOutcome::Batch(BatchApplied { result: BatchResult::Judged(judged), .. }) = applied.outcome else { panic!("not judged") };
    (judged.outcomes.clone(), applied.events.into_iter().map(|event| event.kind).collect())
}

#[test]
pub(super) fn a_forgotten_order_is_cancelled_with_an_event() {
    let (mut world, tee, order) = forgotten();
    assert_eq!(world.request(1, Request::Cancel(world.step(order, true))), Outcome::Refused(Refusal::UnknownOrder));
    let cancel = world.read_for_cancel(order, None);
    let event = EventKind::Changed { order, status: Status::Cancelled, content: None };
    assert_eq!(batch(&mut world, vec![cancel]), (vec![changed(order, Status::Cancelled)], vec![event]));
    assert_eq!((world.pool_and_confirmed(tee), world.state.buyer_units(world.state.buyer_hash("ann"), tee)), ((6, 4), 0));
    assert_eq!(world.state.last_cancel_in_slot(order), world.state.last_index());
}

#[test]
pub(super) fn two_nodes_cancel_a_forgotten_order_once() {
    let (mut world, tee, order) = forgotten();
    let (whole, part) = (world.read_for_cancel(order, None), world.read_for_cancel(order, Some(("r", 1))));
    let (outcomes, _) = batch(&mut world, vec![whole.clone(), whole.clone()]);
    assert_eq!(outcomes, [changed(order, Status::Cancelled), CHANGED], "also within one entry");
    world.go_on_from_a_snapshot();
    assert_eq!([world.request(2, whole), world.request(2, part)], [CHANGED; 2]);
    assert_eq!(world.pool_and_confirmed(tee), (6, 4));
}

#[test]
pub(super) fn an_order_that_is_cancelled_and_forgotten_after_the_read_returns_once() {
    for part in [None, Some(("r", 2))] {
        let (mut world, tee) = World::of_years();
        let order = world.sell_to("ann", tee, 3);
        world.sell_to("bob", tee, 4);
        let slow = world.read_for_cancel(order, None);
        let ordinary = world.read_for_cancel(order, part).with(OrderOptions::NONE);
        assert!(matches!(world.request(2, ordinary), Outcome::Transitioned(Transitioned { changed: true, .. })));
        world.pass_minutes(70);
        assert_eq!(world.request(1, slow), CHANGED);
    }
}

#[test]
fn a_read_from_before_the_raise_is_refused_because_no_slot_has_the_cancels_of_that_time() {
    let mut world = World::new(params());
    world.raise(Level::L8_MERCHANTS);
    let tee = world.create("tee", 10, SettingsPatch::default());
    let order = world.sell_to("ann", tee, 3);
    world.sell_to("bob", tee, 4);
    let slow = world.read_for_cancel(order, None);
    assert_eq!(world.request(2, Request::Cancel(world.step(order, true))), changed(order, Status::Cancelled));
    world.raise(Level::L9_YEARS);
    world.pass_minutes(70);
    assert_eq!(world.request(1, slow), CHANGED);
}

#[test]
fn an_order_that_is_only_forgotten_after_the_read_is_cancelled() {
    let (mut world, tee) = World::of_years();
    let order = world.sell_to("ann", tee, 3);
    let slow = world.read_for_cancel(order, None);
    world.pass_minutes(70);
    assert_eq!((world.request(1, slow), world.pool_and_confirmed(tee)), (changed(order, Status::Cancelled), (10, 0)));
}

#[test]
fn a_remembered_order_is_judged_by_its_record_without_its_age() {
    let (mut world, tee) = World::of_years();
    let order = world.sell_to("ann", tee, 3);
    world.keep_up(OperatorCommand::SetParams(ParamsPatch { cancel_window: Some(Millis(0)), ..ParamsPatch::default() })).unwrap();
    let slow = world.read_for_cancel(order, None);
    assert_eq!(world.request(1, slow.clone().with(OrderOptions::NONE)), Outcome::Refused(Refusal::UnknownOrder));
    assert_eq!(world.cancel_at_any_age(order, Some(("r", 1))), changed(order, Status::Confirmed));
    assert_eq!(world.request(1, slow), CHANGED);
    assert_eq!(world.cancel_at_any_age(order, None), changed(order, Status::Cancelled));
    let again = Outcome::Transitioned(Transitioned { order, status: Status::Cancelled, changed: false });
    assert_eq!((world.cancel_at_any_age(order, None), world.pool_and_confirmed(tee)), (again, (10, 0)));
}

#[test]
fn only_an_order_that_was_read_as_confirmed_returns_units() {
    let (mut world, tee, order) = forgotten();
    for (status, outcome) in [
        (Status::Held { until: Stamp(5), extended: false }, CHANGED),
        (Status::Released, Outcome::Refused(Refusal::OrderState { status: Status::Released })),
        (Status::Expired, Outcome::Refused(Refusal::OrderState { status: Status::Expired })),
        (Status::Cancelled, Outcome::Transitioned(Transitioned { order, status: Status::Cancelled, changed: false })),
    ] {
        let option = OrderOption::Forgotten { read_at: world.state.last_index(), status };
        assert_eq!(world.request(1, Request::Cancel(world.step(order, true)).with(option.into())), outcome);
    }
    assert_eq!(world.pool_and_confirmed(tee), (3, 7));
}

#[test]
fn a_partial_return_of_a_forgotten_order_is_made_once_for_its_key() {
    let (mut world, tee, order) = forgotten();
    let first = world.read_for_cancel(order, Some(("r", 1)));
    assert_eq!(world.request(1, first.clone()), changed(order, Status::Confirmed));
    assert_eq!([world.request(2, first), world.cancel_at_any_age(order, Some(("r", 1)))], [Outcome::Replayed { order }; 2]);
    assert_eq!(world.cancel_at_any_age(order, Some(("r", 2))), Outcome::Refused(Refusal::KeyReused));
    assert_eq!(world.cancel_at_any_age(order, Some(("s", 3))), Outcome::Refused(Refusal::MoreThanLeft { sku: tee, left: 2 }));
    assert_eq!(world.cancel_at_any_age(order, Some(("s", 2))), changed(order, Status::Cancelled));
    assert_eq!(world.pool_and_confirmed(tee), (6, 4));
}

#[test]
fn a_false_content_stops_nobody_neither_at_once_nor_at_the_true_cancel() {
    let (mut world, tee, old) = forgotten();
    let sale = world.create_under("tour", 5, &[SkuOption::IsSale]);
    let young = world.sell_to("cas", tee, 2);
    let mut claim = |lines: &[(SkuId, u32)], read_at: Option<u64>| {
        let read_at = read_at.map_or(world.state.last_index(), LogIndex);
        let mut step = world.step(old, true);
        step.content.as_mut().unwrap().lines = lines.iter().map(|&(sku, units)| OrderLine { sku, units }).collect();
        world.request(1, Request::Cancel(step).with(OrderOption::Forgotten { read_at, status: Status::Confirmed }.into()))
    };
    for lines in [&[][..], &[(sale, 1)], &[(SkuId(9), 1)], &[(tee, 5), (tee, 5)], &[(tee, 0)]] {
        assert_eq!(claim(lines, None), Outcome::Refused(Refusal::UnknownOrder), "{lines:?}");
    }
    for read_at in [old.index.0 - 1, 1_000] {
        assert_eq!(claim(&[(tee, 3)], Some(read_at)), Outcome::Refused(Refusal::UnknownOrder), "read at {read_at}");
    }
    assert_eq!(claim(&[(tee, 10)], None), Outcome::Refused(Refusal::MoreThanLeft { sku: tee, left: 9 }));
    assert_eq!(claim(&[(tee, 8)], None), changed(old, Status::Cancelled));
    assert_eq!(world.request(1, Request::Cancel(world.step(young, true))), Outcome::Refused(Refusal::MoreThanLeft { sku: tee, left: 1 }));
}

#[test]
fn the_unit_of_a_forgotten_offer_goes_through_its_sale_to_the_next_in_line() {
    let (mut world, _) = World::of_years();
    let tour = world.create_under("tour", 1, &[SkuOption::IsSale]);
    let seat = world.create_under("seat", 5, &[SkuOption::InSale(Some(tour))]);
    world.apply(line_of_arrival(tour));
    let [ann, bob] = ["ann", "bob"].map(|buyer| {
        let join = Join { sku: tour, buyer: buyer.into(), quantity: 1, confirm: true, apply_before: Stamp(u64::MAX) };
        world.request(1, Request::Join(join).with(OrderOption::Choices([seat][..].into()).into()));
        world.state.place_of(tour, buyer).unwrap()
    });
    let order = world.state.place(ann).unwrap().order.unwrap();
    world.pass_minutes(70);
    assert_eq!(world.cancel_at_any_age(order, None), changed(order, Status::Cancelled));
    let [ann, bob] = [ann, bob].map(|place| world.state.place(place).unwrap());
    assert_eq!((ann.mark.fate, ann.mark.by, bob.status), (Some(Fate::Returned), Some(Party::Shop), PlaceStatus::Served));
    assert_eq!([tour, seat].map(|sku| world.pool_and_confirmed(sku)), [(0, 1), (4, 1)]);
}

#[test]
fn a_restored_state_keeps_its_slots_and_cancels_by_a_read_of_its_own() {
    let (mut world, tee, order) = forgotten();
    let slow = world.read_for_cancel(order, None);
    world.cancel_at_any_age(order, Some(("r", 1)));
    let (mut state, step) = (through_bytes(&world.state), world.step(order, true));
    crate::world::restore(&mut state, LogIndex(1 << 32), false);
    let payments = OrderOption::Payments(ChainPayments::default().into());
    let read = OrderOption::Forgotten { read_at: state.last_index(), status: Status::Confirmed };
    let (slow, fresh) =
        (crate::changes::adding(slow, payments.clone()), Request::Cancel(step).with([read, payments].into_iter().collect()));
    let open = Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) });
    let batch = Command::Batch(Batch { session: SessionId((1 << 32) + 1), seq: Seq(1), requests: vec![slow, fresh] });
    let [_, applied] =
        [open, batch].map(|command| state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(state.clock(), command)));
    let CommandOutcome::Batch(BatchApplied { result: BatchResult::Judged(judged), .. }) = applied.outcome else { panic!("not judged") };
    assert_eq!((&judged.outcomes[..], state.sku(tee).unwrap().confirmed), (&[CHANGED, changed(order, Status::Cancelled)][..], 4));
}

#[test]
fn a_desk_passes_the_cancel_of_an_order_that_its_state_does_not_know_on_to_apply() {
    let mut bench = Bench::ready(100, 50);
    let records = [1, 2].map(|node| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true }).into();
    bench.commit(&Command::RaiseWithMembers { to: Level::L9_YEARS, records });
    bench.sell_elsewhere("k", 2);
    let (order, created) = (OrderRef { index: bench.inventory.last_index(), position: 0 }, bench.stamp());
    bench.commit(&Command::SetSale { sku: SkuId(0), open: false });
    bench.commit(&Command::Operate(Box::new(OperatorCommand::RetireSku { sku: SkuId(0), if_version: None })));
    bench.now = bench.now.after(Millis(40 * 24 * 60 * MINUTE));
    bench.commit(&Command::Tick);
    bench.prove();
    assert!(bench.inventory.order(order).is_none() && bench.inventory.sku(SkuId(0)).is_none());
    let content =
        Content { buyer: "ann".into(), lines: [OrderLine { sku: SkuId(0), units: 2 }].into_iter().collect(), created, node: NodeId(2) };
    let option = OrderOption::Forgotten { read_at: bench.inventory.last_index(), status: Status::Confirmed };
    let cancel = Request::Cancel(Transition { order, content: Some(content), apply_before: Stamp(u64::MAX) }).with(option.into());
    bench.admit("cancel", BuyerRequest::new(cancel, &Hashes::new(*bench.inventory.secret())));
    bench.commit_proposal(bench.proposed.len() - 1);
    assert!(bench.transcript().contains("cancel: Transitioned"));
    assert_eq!(bench.inventory.sku_or_removed(SkuId(0)).map(|sku| sku.pool), Some(100));
}
