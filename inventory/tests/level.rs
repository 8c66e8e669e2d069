//! What a raised level changes, and what it leaves as it was.

#[allow(dead_code)]
mod world;

use holdfast_inventory::*;
use world::{World, order};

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
    world.apply(Command::RaiseLevel { to: Level::SHOPS });
    assert_eq!(world.state.level(), Level::SHOPS);
}

fn confirmed(buyer: &str, lines: &[(SkuId, u32)]) -> Request<'static> {
    Request::Order(OrderRequest { confirm: true, ..order(buyer, &format!("key of {buyer}"), lines) })
}

/// Ticks through all shards of buyers, once a minute.
fn wait(world: &mut World, minutes: u64) {
    for _ in 0..minutes {
        world.clock += MINUTE;
        (0..16).for_each(|_| drop(world.apply(Command::Tick)));
    }
}

fn bytes(state: &Inventory) -> Vec<u8> {
    state.snapshot().flatten().collect()
}

fn read(bytes: &[u8]) -> Result<Inventory, SnapshotError> {
    let mut reader = SnapshotReader::new();
    reader.push(bytes)?;
    reader.finish()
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
    assert_eq!((back.level(), back.digest()), (Level::SHOPS, world.state.digest()));
    assert_eq!(bytes(&back), written);
    // Both go on alike: the next digest of the whole state covers what was read.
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
    world.apply(Command::RaiseLevel { to: Level::RELEASED });
    assert_eq!(world.state.level(), Level::SHOPS);

    let newer = Level(Level::NEWEST.0 + 1);
    let refused = codec::read_command(&codec::encode(&Command::RaiseLevel { to: newer })).expect_err("it is refused");
    assert_eq!(refused.to_string(), "the cluster uses level 5, and this build knows levels up to 4: start a newer build");
}
