//! What [`Level::L6_SAFEGUARDS`] adds to orders: one payment each, the authors of returns, and a buyer's share of the partial returns.

use holdfast_inventory::*;

use crate::world::{World, bytes, order, through_bytes};

fn world_at(level: Level) -> (World, SkuId) {
    let mut world = World::new(Params::default());
    world.raise(level);
    let tee = world.create("tee", 200, SettingsPatch { late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() });
    (world, tee)
}

fn hold(world: &mut World, buyer: &str, sku: SkuId, units: u32) -> OrderRef {
    let key = world.state.last_index().to_string();
    match world.request(1, Request::Order(order(buyer, &key, &[(sku, units)]))) {
        Outcome::Accepted { order, .. } => order,
        other => panic!("not accepted: {other:?}"),
    }
}

fn pay(world: &mut World, order: OrderRef, payment: Option<&str>) -> Outcome {
    let options = payment.map(|id| OrderOption::Payment(id.into())).into_iter().collect();
    world.request(2, Request::Confirm(world.step(order, true)).with(options))
}

fn confirmed(order: OrderRef, changed: bool) -> Outcome {
    Outcome::Transitioned(Transitioned { order, status: Status::Confirmed, changed })
}

fn give_back(world: &World, order: OrderRef, sku: SkuId, by: Author) -> Request<'static> {
    let (key, lines) = (world.state.last_index().to_string().into(), [OrderLine { sku, units: 1 }].into_iter().collect());
    Request::ReleasePart(Box::new(Part { step: world.step(order, true), caller: "".into(), key, lines })).with(OrderOption::By(by).into())
}

fn events_of(world: &mut World, requests: Vec<Request<'_>>) -> Vec<EventKind> {
    let session = world.state.session_of(NodeId(1)).expect("opened");
    let batch = Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests };
    world.apply(Command::Batch(batch)).events.into_iter().map(|event| event.kind).collect()
}

#[test]
fn an_order_keeps_its_first_payment_however_it_was_confirmed() {
    let (mut world, tee) = world_at(Level::L6_SAFEGUARDS);
    let [timely, unnamed, late] = [(); 3].map(|()| hold(&mut world, "ann", tee, 1));
    assert_eq!(pay(&mut world, timely, Some("a")), confirmed(timely, true));
    assert_eq!(pay(&mut world, unnamed, None), confirmed(unnamed, true));
    assert_eq!(pay(&mut world, unnamed, Some("a")), confirmed(unnamed, false));
    world.clock += 3_000_000;
    assert_eq!(pay(&mut world, late, Some("a")), confirmed(late, true));
    world.state = through_bytes(&world.state);
    for order in [timely, unnamed, late] {
        assert_eq!(pay(&mut world, order, Some("b")), Outcome::Refused(Refusal::OtherPayment));
        assert_eq!([Some("a"), None].map(|payment| pay(&mut world, order, payment)), [confirmed(order, false); 2]);
    }
    assert_eq!(world.state.sku(tee).expect("created").confirmed, 3);
}

#[test]
fn payments_from_before_and_after_level_13_are_kept_alike() {
    let (mut world, tee) = world_at(Level::L12_CHAINS);
    let [before, unnamed, after] = [(); 3].map(|()| hold(&mut world, "ann", tee, 1));
    pay(&mut world, before, Some("a"));
    pay(&mut world, unnamed, None);
    world.raise(Level::L13_JOURNALS);
    assert_eq!(pay(&mut world, unnamed, Some("a")), confirmed(unnamed, false));
    assert_eq!(pay(&mut world, after, Some("a")), confirmed(after, true));
    world.state = through_bytes(&world.state);
    for order in [before, unnamed, after] {
        assert_eq!(pay(&mut world, order, Some("b")), Outcome::Refused(Refusal::OtherPayment));
        assert_eq!(["a", "b"].map(|id| world.state.is_paid_by(order, id)), [Some(true), Some(false)]);
    }
}

#[test]
fn a_late_payment_that_was_refunded_never_buys_the_order() {
    let (mut world, tee) = world_at(Level::L6_SAFEGUARDS);
    let [refunded, unnamed] = [(); 2].map(|()| hold(&mut world, "ann", tee, 1));
    world.clock += 700_000;
    let all = hold(&mut world, "bob", tee, 200);
    let expired = Outcome::Refused(Refusal::HoldExpired { refund_required: true });
    assert_eq!([pay(&mut world, refunded, Some("a")), pay(&mut world, unnamed, None)], [expired; 2]);
    world.request(1, Request::Release(world.step(all, true)));
    world.state = through_bytes(&world.state);
    assert_eq!([Some("a"), Some("b"), None].map(|payment| pay(&mut world, refunded, payment)), [expired; 3]);
    assert!(!world.state.has_payment(refunded));
    assert_eq!(pay(&mut world, unnamed, None), confirmed(unnamed, true), "as in the releases");
}

#[test]
fn a_payment_is_forgotten_with_its_order() {
    let (mut world, tee) = world_at(Level::L6_SAFEGUARDS);
    let [kept, cancelled] = [(); 2].map(|()| hold(&mut world, "ann", tee, 1));
    for order in [kept, cancelled] {
        pay(&mut world, order, Some("a"));
    }
    world.request(1, Request::Cancel(world.step(cancelled, true)));
    for (days, has_payment) in [(2, [true, false]), (31, [false, false])] {
        world.clock += days * 86_400_000;
        world.apply(Command::Tick);
        assert_eq!([kept, cancelled].map(|order| world.state.has_payment(order)), has_payment);
    }
}

#[test]
fn below_its_level_and_on_another_step_a_payment_changes_nothing() {
    for (level, step) in [(Level::L5_REPAIRS, Request::Confirm as fn(_) -> _), (Level::L6_SAFEGUARDS, Request::Release)] {
        let (mut world, tee) = world_at(level);
        let order = hold(&mut world, "ann", tee, 1);
        let request: Request<'_> = step(world.step(order, true)).with(OrderOption::Payment("a".into()).into());
        assert_eq!(request.level(), Level::L6_SAFEGUARDS);
        assert_eq!(events_of(&mut world, vec![request]), []);
        assert_eq!(bytes(&through_bytes(&world.state)), bytes(&world.state));
        assert!(!world.state.has_payment(order));
    }
}

#[test]
fn the_returns_of_operators_are_acts_and_those_of_others_are_not() {
    let (mut world, tee) = world_at(Level::L6_SAFEGUARDS);
    let [held, bought, own] = [(); 3].map(|()| hold(&mut world, "ann", tee, 3));
    pay(&mut world, bought, None);
    let operator = || Author::Operator(Who::new("ops.1"));
    let part = give_back(&world, held, tee, operator());
    let mut events = events_of(&mut world, vec![part]);
    let requests = [
        (Request::Release(world.step(held, true)), operator()),
        (Request::Cancel(world.step(bought, true)), operator()),
        // This repeated cancel changes nothing, so it must leave no audit entry.
        (Request::Cancel(world.step(bought, true)), operator()),
        (Request::Release(world.step(own, true)), Author::Buyer),
    ];
    events.extend(events_of(&mut world, requests.map(|(request, by)| request.with(OrderOption::By(by).into())).into()));
    let told = |kind| if let EventKind::Acted(act) = kind { Some(format!("{} {}", act.who, act.action)) } else { None };
    let [held, bought] = [held, bought].map(|order| seal(world.state.secret(), world.state.epoch(), order));
    let expected = [format!("release {held}: tee:1"), format!("release {held}: tee:2"), format!("cancel {bought}: tee:3")];
    assert_eq!(events.into_iter().filter_map(told).collect::<Vec<_>>(), expected.map(|action| format!("ops.1 order {action}")));
}

#[test]
fn a_buyer_has_a_share_of_the_partial_returns_over_all_orders_and_a_shop_has_none() {
    let (mut world, tee) = world_at(Level::L6_SAFEGUARDS);
    let [first, second, others] = ["ann", "ann", "bob"].map(|buyer| hold(&mut world, buyer, tee, 50));
    let is_returned = |world: &mut World, order, by| match world.request(1, give_back(world, order, tee, by)) {
        Outcome::Transitioned(_) => true,
        Outcome::Refused(Refusal::Capacity { of_buyer: true }) => false,
        other => panic!("{other:?}"),
    };
    assert!((0..MAX_PARTS_OF_BUYER).all(|_| is_returned(&mut world, first, Author::Buyer)));
    world.state = through_bytes(&world.state);
    assert!(!is_returned(&mut world, first, Author::Buyer) && !is_returned(&mut world, second, Author::Buyer));
    assert!(is_returned(&mut world, others, Author::Buyer) && is_returned(&mut world, first, Author::Shop));
    world.clock += 2 * 86_400_000;
    let later = hold(&mut world, "ann", tee, 2);
    assert_eq!(world.state.gauges().part_keys, 0);
    assert!(is_returned(&mut world, later, Author::Buyer));
}

#[test]
fn units_that_come_back_say_whether_they_are_on_sale() {
    for level in [Level::L5_REPAIRS, Level::L6_SAFEGUARDS] {
        let (mut world, sku) = world_at(level);
        let order = hold(&mut world, "ann", sku, 200);
        world.apply(Command::SetSale { sku, open: false });
        let release = Request::Release(world.step(order, true));
        let closed = EventKind::Restocked { sku, state: SaleState::Closed };
        let expected = if level == Level::L5_REPAIRS { EventKind::BackInStock { sku } } else { closed };
        assert_eq!(events_of(&mut world, vec![release]).last(), Some(&expected));
    }
}
