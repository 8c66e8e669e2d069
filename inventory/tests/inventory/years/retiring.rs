//! Tests retired SKUs and sales, and which units a sale offers when some of its goods are closed.

use super::*;

fn retire(world: &mut World, sku: SkuId) -> Result<(), SkuRefusal> {
    let judged = world.state.validate_retirement(sku, None).map(drop);
    let CommandOutcome::Sku(result) = world.give(OperatorCommand::RetireSku { sku, if_version: None }).outcome else { panic!("no SKU") };
    assert_eq!(result.map(drop), judged);
    judged
}

fn stop(world: &mut World, sku: SkuId) {
    world.apply(Command::SetSale { sku, open: false });
}

/// Creates three nested SKUs: the sale `tour` of three units, the sale `floor` of eight in it, and the goods `seat` of two in `floor`.
fn tour(world: &mut World) -> [SkuId; 3] {
    let tour = world.create_under("tour", 3, &[SkuOption::IsSale]);
    let floor = world.create_under("floor", 8, &[SkuOption::IsSale, SkuOption::InSale(Some(tour))]);
    [tour, floor, world.create_under("seat", 2, &[SkuOption::InSale(Some(floor))])]
}

#[test]
fn a_closed_sku_without_holds_frees_its_name_and_keeps_its_units() {
    let (mut world, _) = World::of_years();
    let mug = world.create("mug", 1_000, SettingsPatch::default());
    world.apply(Command::Grant(vec![Grant { sku: mug, session: world.state.session_of(NodeId(2)).unwrap().id, units: 100 }]));
    world.sell_to("ann", mug, 3);
    let Outcome::Accepted { order: held, .. } = world.request(1, Request::Order(order("bob", "k", &[(mug, 2)]))) else { panic!() };
    assert_eq!(retire(&mut world, mug), Err(SkuRefusal::NotClosed));
    stop(&mut world, mug);
    assert_eq!(retire(&mut world, mug), Err(SkuRefusal::HasHolds { held: 2 }));
    world.request(1, Request::Release(world.step(held, false)));
    assert_eq!(world.state.validate_retirement(mug, Some(Version(7))), Err(SkuRefusal::VersionStale { version: Version(1) }));
    assert_eq!(action(&world.give(OperatorCommand::RetireSku { sku: mug, if_version: Some(Version(1)) })), "sku retire mug");
    world.go_on_from_a_snapshot();
    assert_eq!(
        (retire(&mut world, mug), world.pool_and_confirmed(mug), world.state.gauges().skus),
        (Err(SkuRefusal::Unknown), (997, 3), 1)
    );
    assert_eq!(world.request(1, Request::Order(order("bob", "l", &[(mug, 1)]))), Outcome::Refused(Refusal::UnknownSku { sku: mug }));
    assert_ne!(world.create("mug", 5, SettingsPatch::default()), mug);
}

#[test]
pub(super) fn units_of_retired_goods_return_to_their_record_and_their_sales() {
    let (mut world, _) = World::of_years();
    let [tour, floor, seat] = tour(&mut world);
    let orders = ["ann", "bob"].map(|buyer| world.sell_to(buyer, seat, 1));
    stop(&mut world, floor);
    assert_eq!(retire(&mut world, floor), Err(SaleRefusal::NotEmpty { skus: 1 }.into()));
    retire(&mut world, seat).unwrap();
    let session = world.state.session_of(NodeId(1)).unwrap();
    let requests = vec![Request::Cancel(world.step(orders[0], true))];
    let applied = world.apply(Command::Batch(Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests }));
    assert_eq!([tour, floor, seat].map(|sku| world.pool_and_confirmed(sku)), [(2, 1), (7, 1), (1, 1)]);
    assert_eq!((applied.events.len(), applied.touched), (1, vec![tour, floor, seat]), "retired goods are not back in stock");
    assert_eq!(world.state.offer(tour).map(|offer| offer.available()), Some(0));

    retire(&mut world, floor).unwrap();
    stop(&mut world, tour);
    retire(&mut world, tour).unwrap();
    world.pass_minutes(70);
    world.go_on_from_a_snapshot();
    assert_eq!((world.state.retired_under(tour), world.state.retired_under(floor)), (vec![floor, seat], vec![seat]));
    assert_eq!(world.cancel_at_any_age(orders[1], None), changed(orders[1], Status::Cancelled));
    assert_eq!([tour, floor, seat].map(|sku| world.pool_and_confirmed(sku)), [(3, 0), (8, 0), (2, 0)]);
    world.go_on_from_a_snapshot();
}

#[test]
fn a_sale_can_be_removed_once_its_retired_goods_have_no_orders() {
    let (mut world, _) = World::of_years();
    let [tour, floor, seat] = tour(&mut world);
    let order = world.sell_to("ann", seat, 1);
    stop(&mut world, tour);
    retire(&mut world, seat).unwrap();
    let remove = |world: &mut World| world.apply(Command::RemoveSku { sku: floor, if_version: None }).outcome;
    assert_eq!(remove(&mut world), CommandOutcome::Sku(Err(SkuRefusal::InUse { held: 0, confirmed: 1 })));
    world.cancel_at_any_age(order, None);
    assert!(matches!(remove(&mut world), CommandOutcome::Sku(Ok(_))));
    world.go_on_from_a_snapshot();
}

#[test]
fn its_own_line_goes_with_a_sku_but_no_goods_leave_the_running_line_of_a_sale() {
    let (mut world, _) = World::of_years();
    let [tour, _, seat] = tour(&mut world);
    let pin = world.create("pin", 0, SettingsPatch::default());
    for sku in [tour, pin] {
        world.apply(line_of_arrival(sku));
        stop(&mut world, sku);
    }
    world.enter(pin, "ann");
    assert_eq!([retire(&mut world, seat), retire(&mut world, pin)], [Err(SaleRefusal::LineRuns.into()), Ok(())]);
    assert_eq!((world.state.gauges().lines, world.state.gauges().places), (1, 0));
    world.apply(Command::Line(LineCommand::End { sku: tour }));
    assert_eq!(retire(&mut world, seat), Ok(()));
    world.go_on_from_a_snapshot();
}

#[test]
fn a_sale_offers_nothing_of_goods_that_are_stopped_or_past_their_closing() {
    let (mut world, _) = World::of_years();
    let sale = world.create_under("tour", 100, &[SkuOption::IsSale]);
    let [early, late, _] =
        [("early", 1), ("late", 2), ("usual", 4)].map(|(name, stock)| world.create_under(name, stock, &[SkuOption::InSale(Some(sale))]));
    let settings = SettingsPatch { closes_at: Some(Some(Stamp(MINUTE))), ..SettingsPatch::default() };
    world.apply(Command::PatchSku(PatchSku { sku: early, if_version: Version(1), settings }));
    let offered = |world: &World, sku| world.state.offer(sku).unwrap().available();
    assert_eq!(offered(&world, sale), 7);
    world.pass_minutes(1);
    assert_eq!(offered(&world, sale), 6);
    stop(&mut world, late);
    assert_eq!((offered(&world, sale), offered(&world, late)), (4, 2));
}
