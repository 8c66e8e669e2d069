//! Tests orders with options of their own, such as a hold time, and the removal of SKUs.

use holdfast_inventory::*;

use crate::world::{World, order, through_bytes};

fn world() -> World {
    let mut world = World::new(Params { pooled_below_per_node: 1, ..Params::default() });
    world.apply(Command::RaiseLevel { to: Level::L1_SHOPS });
    world
}

fn answer(world: &mut World, command: Command<'_>) -> Result<SkuDone, SkuRefusal> {
    match world.apply(command).outcome {
        CommandOutcome::Sku(result) => result,
        other => panic!("{other:?}"),
    }
}

fn create(world: &mut World, name: &str, hold: u64, most: Option<u64>) -> SkuId {
    let settings = SettingsPatch { hold_ttl: Some(Millis(hold)), ..SettingsPatch::default() };
    let create = CreateSku { name: SkuName::of_text(name).expect("a name"), stock: 20, settings };
    answer(world, Command::create_sku(create, MoreSettings { max_hold_ttl: most.map(|most| Some(Millis(most))) })).expect("created").sku
}

fn with(ask: OrderRequest<'static>, hold_ttl: Option<u64>, reference: Option<&'static str>) -> Request<'static> {
    Request::Order(ask).with(OrderOptions::of_order(hold_ttl.map(Millis), reference, None))
}

fn held_until(outcome: Outcome) -> u64 {
    match outcome {
        Outcome::Accepted { status: Status::Held { until, .. }, .. } => until.0,
        other => panic!("not held: {other:?}"),
    }
}

#[test]
fn an_order_is_held_as_long_as_it_asks_for_if_its_skus_allow_it() {
    let mut world = world();
    let [short, long, never] = [("short", 1_000, None), ("long", 1_000, Some(9_000)), ("never", 0, None)]
        .map(|(name, hold, most)| create(&mut world, name, hold, most));
    let clock = world.clock;
    let mut ask = |key, skus: &[SkuId], ttl| {
        let lines: Vec<_> = skus.iter().map(|&sku| (sku, 1)).collect();
        world.request(1, with(order("ann", key, &lines), ttl, None))
    };
    assert_eq!(held_until(ask("a", &[long], Some(9_000))), clock + 9_000);
    assert_eq!(held_until(ask("b", &[long], None)), clock + 1_000);
    assert_eq!(held_until(ask("c", &[long, short], Some(500))), clock + 500);
    let too_long = |sku, most| Outcome::Refused(Refusal::HoldTooLong { sku, most: Millis(most) });
    assert_eq!(ask("d", &[long], Some(9_001)), too_long(long, 9_000));
    assert_eq!(ask("d", &[long, short], Some(1_001)), too_long(short, 1_000));
    assert_eq!(ask("d", &[never, long], Some(1)), too_long(never, 0));
    assert!(matches!(ask("d", &[long], Some(0)), Outcome::Accepted { status: Status::Confirmed, .. }));
}

#[test]
fn a_retry_with_the_same_terms_is_a_replay_and_one_with_others_is_refused() {
    let mut world = world();
    let tee = create(&mut world, "tee", 1_000, None);
    let ask = || order("ann", "k", &[(tee, 1)]);
    let Outcome::Accepted { order: first, .. } = world.request(1, with(ask(), Some(700), Some("A-1"))) else { panic!("not accepted") };
    assert_eq!(world.request(1, with(ask(), Some(700), Some("A-1"))), Outcome::Replayed { order: first });
    for other in [with(ask(), Some(700), None), with(ask(), None, Some("A-1")), with(ask(), Some(700), Some("A-2")), Request::Order(ask())]
    {
        assert_eq!(world.request(1, other), Outcome::Refused(Refusal::KeyReused));
    }
    let key = world.state.key_hash("shop", "ann", "k");
    assert_eq!(world.state.order_of_key(key), Some(first));
}

#[test]
fn a_note_is_recorded_behind_its_order_and_one_out_of_bounds_is_refused() {
    let mut world = world();
    let tee = create(&mut world, "tee", 1_000, None);
    let session = world.state.session_of(NodeId(1)).expect("open").id;
    let requests = vec![
        with(order("ann", "a", &[(tee, 1)]), None, Some("A-1")),
        with(order("ann", "b", &[(tee, 1)]), None, Some("")),
        with(OrderRequest { confirm: true, ..order("ann", "c", &[(tee, 1)]) }, Some(5), None),
        Request::Order(order("ann", "d", &[(tee, 1)])),
    ];
    let applied = world.apply(Command::Batch(Batch { session, seq: Seq(1), requests }));
    let [first, note, last] = &applied.events[..] else { panic!("{:?}", applied.events) };
    let (EventKind::Accepted { order, .. }, EventKind::Accepted { .. }) = (&first.kind, &last.kind) else { panic!("{first:?}, {last:?}") };
    assert_eq!(note.kind, EventKind::Noted { order: order.at, reference: Some("A-1".into()), metadata: None });
}

#[test]
fn a_sku_is_removed_with_its_slices_and_its_name_is_free_again() {
    let mut world = world();
    let tee = create(&mut world, "Tee, größer", 1_000, None);
    let session = world.state.session_of(NodeId(1)).expect("open").id;
    world.apply(Command::Grant(vec![Grant { sku: tee, session, units: 7 }]));
    let Outcome::Accepted { order: held, .. } = world.request(1, Request::Order(order("ann", "k", &[(tee, 2)]))) else { panic!("refused") };
    let remove = |if_version: Option<u64>| Command::RemoveSku { sku: tee, if_version: if_version.map(Version) };
    assert_eq!(answer(&mut world, remove(Some(9))), Err(SkuRefusal::VersionStale { version: Version(1) }));
    assert_eq!(answer(&mut world, remove(None)), Err(SkuRefusal::InUse { held: 2, confirmed: 0 }));
    let step = world.step(held, true);
    world.request(1, Request::Release(step));

    let applied = world.apply(remove(Some(1)));
    let removed = EventKind::Adjusted { sku: tee, delta: -20, stock: 0, reason: "SKU removed".into(), reference: None };
    assert_eq!(applied.events.iter().map(|event| &event.kind).collect::<Vec<_>>(), [&removed, &EventKind::SoldOut { sku: tee }]);
    assert_eq!(answer(&mut world, remove(None)), Err(SkuRefusal::Unknown));
    assert_eq!((world.state.sku(tee), world.state.skus().count(), world.state.sku_numbers()), (None, 0, 1));
    assert_eq!(world.state.sku_or_removed(tee).expect("for history").name.as_str(), "Tee, größer");

    // Commands and requests for the SKU that were still in flight when it was removed have no effect.
    world.apply(Command::Grant(vec![Grant { sku: tee, session, units: 1 }]));
    world.apply(Command::SetMode { skus: vec![tee], mode: Mode::Pooled });
    assert_eq!(world.request(1, Request::Return { sku: tee, units: 7 }), Outcome::Returned { sku: tee, units: 0 });
    assert_eq!(world.request(1, Request::Order(order("ann", "l", &[(tee, 1)]))), Outcome::Refused(Refusal::UnknownSku { sku: tee }));

    let again = create(&mut world, "Tee, größer", 1_000, None);
    assert_eq!((again, world.state.sku_id("Tee, größer")), (SkuId(1), Some(SkuId(1))));
    world.apply(Command::CloseSession { session });
}

#[test]
fn a_snapshot_keeps_removed_skus_and_the_longest_hold() {
    let mut world = world();
    let gone = create(&mut world, "tee", 1_000, None);
    answer(&mut world, Command::RemoveSku { sku: gone, if_version: None }).expect("unused");
    let tee = create(&mut world, "tee", 1_000, Some(5_000));
    let state = through_bytes(&world.state);
    assert_eq!((state.sku(gone), state.sku_id("tee")), (None, Some(tee)));
    assert_eq!(state.sku(tee).expect("created").settings.longest_hold(), Millis(5_000));
}

#[test]
fn below_the_level_the_new_commands_have_no_effect() {
    let mut world = World::new(Params::default());
    let tee = world.create("tee", 20, SettingsPatch::default());
    let create = CreateSku { name: SkuName::new("mug").expect("a name"), stock: 1, settings: SettingsPatch::default() };
    let more = MoreSettings { max_hold_ttl: Some(Some(Millis(1))) };
    let patch = PatchSku { sku: tee, if_version: Version(1), settings: SettingsPatch::default() };
    let commands =
        [Command::CreateSkuWith { create, more }, Command::PatchSkuWith { patch, more }, Command::RemoveSku { sku: tee, if_version: None }];
    for command in commands {
        assert_eq!(command.level(), Level::L1_SHOPS);
        assert_eq!(answer(&mut world, command), Err(SkuRefusal::OutOfBounds));
    }
    assert_eq!(world.request(1, with(order("ann", "k", &[(tee, 1)]), Some(1), None)), Outcome::Refused(Refusal::UnknownOrder));
    let long = |chars: usize| SettingsPatch { title: Some(Some("é".repeat(chars).into())), ..SettingsPatch::default() };
    let mut title = |chars, version| {
        let patch = PatchSku { sku: tee, if_version: Version(version), settings: long(chars) };
        let command = Command::PatchSku(patch);
        (command.level(), answer(&mut world, command).is_ok())
    };
    assert_eq!([title(200, 1), title(201, 2)], [(Level::L0_FIRST_RELEASE, true), (Level::L1_SHOPS, false)]);
}
