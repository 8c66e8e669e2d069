//! Sales: one capacity and one limit over many goods, and refusals and reads that name a sale.

use holdfast_client::api::OrderStatus::{Confirmed, Released};
use holdfast_client::api::ProblemKind::NotGoods;
use holdfast_client::api::ProblemType::{BuyerLimit, InsufficientStock, SoldOut};
use holdfast_client::api::{FeedChange, ProblemType};
use holdfast_client::oracle::{Asked, Heard, Invariant, Step};

use super::world::{Lines, World};

/// A sale `tour` of five units, at most three per buyer. It contains `tee` (four units) and the sale `floor` (three units). `floor`
/// contains `adult` (plenty) and `child` (two units).
fn tour() -> World {
    let mut world = World::default();
    world.sku("tour", 5, Some(3));
    world.sku_in("tour", "tee", 4, None);
    world.sku_in("tour", "floor", 3, None);
    world.sku_in("floor", "adult", 99, None);
    world.sku_in("floor", "child", 2, None);
    world
}

/// The sale `tour`, after ann has held two units of `floor` and bob two of `tee`.
fn nearly_full() -> World {
    let mut world = tour();
    world.holds(10, "ann", &[("adult", 1), ("child", 1)]);
    world.holds(20, "bob", &[("tee", 2)]);
    world
}

#[test]
fn goods_share_the_capacity_of_each_sale_above_them() {
    let ordered = |mut world: World, lines: Lines<'_>| {
        world.holds(30, "cy", lines);
        world
    };
    ordered(nearly_full(), &[("adult", 1)]).accepted();
    ordered(nearly_full(), &[("adult", 1), ("tee", 1)]).refused(Invariant::I2, "tour has");
    let mut world = tour();
    world.holds(10, "ann", &[("child", 2)]);
    ordered(world, &[("adult", 2)]).refused(Invariant::I2, "floor has");
}

#[test]
fn the_limit_counts_all_goods_and_returns_lower_it() {
    let then = |returns: fn(&mut World)| {
        let mut world = tour();
        world.holds(10, "ann", &[("adult", 1), ("child", 1)]);
        returns(&mut world);
        world.holds(30, "ann", &[("tee", 2)]);
        world
    };
    then(|_| ()).refused(Invariant::I11, "4 units of one buyer with a limit of 3");
    then(|world| world.takes(20, "o10", Step::Confirm, Confirmed)).refused(Invariant::I11, "4 units");
    then(|world| world.takes(20, "o10", Step::Release, Released)).accepted();
    then(|world| world.reduced(20, "o10", &[("child", 1)], &[("adult", 1)])).accepted();
}

#[test]
fn a_sale_is_not_ordered_itself() {
    let mut world = tour();
    world.denies(5, "ann", &[("floor", 1)], (NotGoods, "floor"), None);
    world.accepted();
    world.holds(10, "ann", &[("floor", 1)]);
    world.refused(Invariant::I7, "floor is a sale");
    let mut world = tour();
    world.denies(5, "ann", &[("adult", 1)], (NotGoods, "floor"), None);
    world.refused(Invariant::I17, "not-goods");
}

#[test]
fn a_refusal_that_names_a_sale_must_be_true_of_it() {
    let denied = |buyer, lines: Lines<'_>, refusal: (ProblemType, &str), left| {
        let mut world = nearly_full();
        world.denies(30, buyer, lines, refusal, left);
        world
    };
    denied("cy", &[("adult", 1), ("tee", 1)], (InsufficientStock, "tour"), Some(1)).accepted();
    denied("cy", &[("adult", 1), ("child", 1)], (InsufficientStock, "floor"), Some(1)).accepted();
    denied("cy", &[("adult", 1)], (InsufficientStock, "tour"), Some(1)).refused(Invariant::I17, "1 left (tour)");
    denied("cy", &[("adult", 1)], (SoldOut, "tour"), None).refused(Invariant::I17, "sold-out");
    // `tee` is not in the sale `floor`, so a refusal of tees must not name that sale.
    denied("cy", &[("tee", 2)], (InsufficientStock, "floor"), Some(1)).refused(Invariant::I17, "(floor)");
    // A refusal that reports two available tees is wrong: `tee` has two units left, but the sale `tour` has room for only one.
    denied("cy", &[("tee", 3)], (InsufficientStock, "tee"), Some(2)).refused(Invariant::I17, "2 left (tee)");
    denied("ann", &[("tee", 2)], (BuyerLimit, "tour"), None).accepted();
    denied("ann", &[("tee", 1)], (BuyerLimit, "tour"), None).refused(Invariant::I11, "the limit was not reached");
    denied("ann", &[("tee", 2)], (BuyerLimit, "tee"), None).refused(Invariant::I11, "the limit was not reached");
}

#[test]
fn a_sale_sells_out_by_its_own_number() {
    let told = |sku: &str| {
        let mut world = nearly_full();
        world.holds(30, "cy", &[("tee", 1)]);
        world.event(30, 30, FeedChange::sold_out(sku.into()));
        world.denies(40, "di", &[("adult", 1)], (SoldOut, sku), None);
        world
    };
    told("tour").accepted();
    told("floor").refused(Invariant::I17, "has units left");
}

#[test]
fn availability_is_the_least_on_the_path_and_at_most_what_lies_under_a_sale() {
    let shown = |mut world: World, sku, available, held| {
        let sku = world.name(sku);
        world.call((50, 60), Asked::Look { sku }, Heard::Available { index: 50, available, held });
        world
    };
    shown(tour(), "adult", 3, 0).accepted();
    shown(nearly_full(), "tee", 1, 3).accepted();
    shown(nearly_full(), "tee", 2, 2).refused(Invariant::I16, "1 to offer");
    let roomy = || {
        let mut world = World::with_tees(9, None);
        world.sku_in("tee", "small", 2, None);
        world.sku_in("tee", "large", 3, None);
        world
    };
    shown(roomy(), "tee", 5, 0).accepted();
    shown(roomy(), "tee", 9, 0).refused(Invariant::I16, "5 to offer");
    // Holds of other SKUs fill the sale, so `adult` is not available. Its availability must report held units although nobody holds `adult`
    // itself, because it can be bought again if those holds end.
    let full = || {
        let mut world = tour();
        world.holds(10, "ann", &[("child", 2)]);
        world.holds(20, "bob", &[("tee", 3)]);
        world
    };
    shown(full(), "adult", 0, 3).accepted();
    shown(full(), "adult", 0, 0).refused(Invariant::I16, "0 to offer");
}

#[test]
fn the_audit_of_a_sale_has_the_sums_under_it_and_no_slices() {
    let closed = |held, is_pooled: bool| {
        let mut world = World::with_tees(9, None);
        world.sku_in("tee", "small", 5, None);
        world.sku_in("tee", "large", 5, None);
        world.holds(10, "ann", &[("small", 1), ("large", 2)]);
        let closing = world.close(9, held, 0);
        closing.counters[0].skus[0].held = 3;
        closing.counters[0].skus[0].available = 6;
        if is_pooled {
            let audit = &mut closing.audits[0].1;
            audit.pool = audit.slices.remove(0).units;
        }
        world
    };
    closed(3, true).accepted();
    closed(2, true).refused(Invariant::I6, "the audit differs");
    closed(3, false).refused(Invariant::I18, "stay pooled");
}
