//! Tests what raising the cluster level changes, and what it leaves as it was.

use holdfast_inventory::*;

use crate::world::{World, bytes, order, read};

const MINUTE: u64 = 60_000;

fn params() -> Params {
    Params {
        idempotency_ttl: Millis(10 * MINUTE),
        idempotency_after_end: Millis(MINUTE),
        cancel_window: Millis(MINUTE),
        buyer_retention: Millis(20 * MINUTE),
        ..Params::default()
    }
}

fn raise(world: &mut World) {
    world.apply(Command::RaiseLevel { to: Level::L1_SHOPS });
    assert_eq!(world.state.level(), Level::L1_SHOPS);
}

fn confirmed(buyer: &str, lines: &[(SkuId, u32)]) -> Request<'static> {
    Request::Order(OrderRequest { confirm: true, ..order(buyer, &format!("key of {buyer}"), lines) })
}

/// Lets `minutes` pass. Each minute has 16 ticks, so that the state's cleanup visits every shard of its table of buyers.
fn wait(world: &mut World, minutes: u64) {
    for _ in 0..minutes {
        world.clock += MINUTE;
        (0..16).for_each(|_| drop(world.apply(Command::Tick)));
    }
}

#[test]
fn a_shop_that_never_closes_a_sku_forgets_the_buyers_that_no_limit_needs() {
    let mut world = World::new(params());
    let free = world.create("free", 100, SettingsPatch::default());
    let limited = world.create("limited", 100, SettingsPatch { per_buyer_limit: Some(Some(2)), ..SettingsPatch::default() });
    raise(&mut world);
    world.request(1, confirmed("ann", &[(free, 1)]));
    world.request(1, confirmed("bob", &[(free, 1), (limited, 2)]));
    wait(&mut world, 29);
    assert_eq!(world.state.gauges().buyers, 2, "keys are forgotten after ten minutes, and buyers twenty later");
    wait(&mut world, 4);
    assert_eq!(world.state.gauges().buyers, 1);
    let more = world.request(1, Request::Order(order("bob", "once more", &[(limited, 1)])));
    assert_eq!(more, Outcome::Refused(Refusal::BuyerLimit { sku: limited, limit: 2, bought: 2 }));
}

#[test]
fn below_the_level_such_buyers_stay() {
    let mut world = World::new(params());
    let free = world.create("free", 100, SettingsPatch::default());
    world.request(1, confirmed("ann", &[(free, 1)]));
    wait(&mut world, 60);
    assert_eq!(world.state.gauges().buyers, 1);
}

#[test]
fn a_snapshot_says_its_level_and_older_builds_refuse_it_by_its_version() {
    let mut world = World::new(params());
    wait(&mut world, 2);
    assert_eq!(bytes(&world.state)[4..6], [3, 0], "without a raised level the format stays");
    raise(&mut world);
    wait(&mut world, 40);
    let written = bytes(&world.state);
    assert_eq!(written[4..6], [4, 0]);
    let back = read(&written).expect("own bytes");
    assert_eq!((back.level(), back.digest()), (Level::L1_SHOPS, world.state.digest()));
    assert_eq!(bytes(&back), written);
    // The original and the restored state must stay equal. Apply enough ticks for the digest to include the whole state once more, so that
    // it covers everything that was read from the snapshot.
    let (mut one, mut two) = (world.state.clone(), back);
    for index in (one.last_index().0 + 1..).take(2_000) {
        let tick = Entry::Command(Stamp(world.clock + index * 100), Command::Tick);
        one.apply(LogIndex(index), &tick);
        two.apply(LogIndex(index), &tick);
    }
    assert_eq!(one.digest(), two.digest());
}

#[test]
fn a_level_never_falls_and_one_that_this_build_does_not_know_is_not_read() {
    let mut world = World::new(params());
    raise(&mut world);
    world.apply(Command::RaiseLevel { to: Level::L0_FIRST_RELEASE });
    assert_eq!(world.state.level(), Level::L1_SHOPS);

    let newer = Level(Level::NEWEST.0 + 1);
    let refused = codec::read_command(&codec::encode(&Command::RaiseLevel { to: newer })).expect_err("it is refused");
    assert_eq!(refused.to_string(), "the cluster uses level 17, and this build knows levels up to 16: start a newer build");
}

/// Creates a cluster whose clock starts at `began`, and that has a record of every kind that expires or is forgotten after some time.
fn busy(level: Level, began: u64) -> World {
    let mut world = World::new(Params { cancel_window: Millis(15 * MINUTE), default_hold_ttl: Millis(14 * MINUTE), ..params() });
    world.clock = began;
    world.raise(level);
    let [tee, mug] = ["tee", "mug"].map(|name| world.create(name, 100, SettingsPatch::default()));
    world.request(1, confirmed("ann", &[(mug, 1)]));
    world.apply(Command::SetSale { sku: mug, open: false });
    wait(&mut world, 12);
    world.request(1, Request::Order(order("bob", "held", &[(tee, 1)])));
    let Outcome::Accepted { order, .. } = world.request(1, confirmed("eve", &[(tee, 2)])) else { panic!("not accepted") };
    let lines = [OrderLine { sku: tee, units: 1 }].into_iter().collect();
    world.request(1, Request::CancelPart(Box::new(Part { step: world.step(order, true), caller: "shop".into(), key: "r".into(), lines })));
    world.apply(Command::AdjustStock(AdjustStock { sku: tee, delta: 1, reason: "found".into(), reference: None, key: "a".into() }));
    world
}

#[test]
fn at_every_level_a_state_whose_time_was_set_back_ages_like_one_whose_time_was_right() {
    const RIGHT: u64 = 1_000 * MINUTE;
    const YEAR: u64 = 365 * 24 * 60 * MINUTE;
    let part = |world: &World| world.state.find_part_key(world.state.key_hash("shop", "eve", "r")).is_some();
    for level in (0..=Level::NEWEST.0).map(Level) {
        let (mut right, mut reset) = (busy(level, RIGHT), busy(level, RIGHT + YEAR));
        reset.state.set_time_back(Millis(YEAR));
        reset.state = read(&bytes(&reset.state)).expect("its sums are right");
        reset.clock -= YEAR;
        let statuses = |world: &World| world.state.orders().map(|at| world.state.order(at).map(|now| now.status)).collect::<Vec<_>>();
        let seen = |world: &World| (world.state.clock(), world.state.gauges(), statuses(world), world.state.next_deadline(), part(world));
        assert_eq!((right.state.gauges().keyless_orders, right.state.gauges().held_orders), (1, 1));
        for minute in 0..45 {
            assert_eq!(seen(&reset), seen(&right), "level {level}, minute {minute}");
            for world in [&mut right, &mut reset] {
                // From level 15 on, the first minute is an outage.
                if minute > 0 {
                    world.apply(Command::SkipTime { until: Stamp(world.clock) });
                }
                wait(world, 1);
            }
        }
        assert_eq!((reset.state.gauges().orders, reset.state.gauges().adjustments, part(&reset)), (0, 0, false));
    }
}
