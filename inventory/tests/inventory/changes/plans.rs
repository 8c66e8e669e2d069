//! Removing a plan.

use holdfast_inventory::*;

use super::{paid, seated};
use crate::seats::{Venue, best, riding, rows, stops};

fn id(lengths: &[usize]) -> PlanId {
    Plan::new(rows(lengths)).unwrap().id()
}

#[test]
fn a_plan_that_no_sku_ever_had_leaves_nothing_and_frees_its_room() {
    let mut venue = Venue::new().raised();
    let more = MoreParamsPatch { max_plans_bytes: Some(5_000), ..MoreParamsPatch::default() };
    venue.keep_up(OperatorCommand::SetParamsWith { patch: ParamsPatch::default(), more }).unwrap();
    let (plan, other) = (venue.add_plan(&[64]), OperatorCommand::AddPlan(rows(&[63]).into()));
    assert_eq!(venue.keep_up(other.clone()), Err(UpkeepRefusal::PlansFull));
    venue.remove_plan(id(&[64]), false).unwrap();
    assert_eq!(venue.action(), format!("plan remove {}", id(&[64])));
    assert!(!crate::world::bytes(venue.state()).windows(16).any(|bytes| bytes == id(&[64]).0));
    assert_eq!(venue.remove_plan(id(&[64]), true), Err(UpkeepRefusal::UnknownPlan));
    assert_eq!(venue.create("hall", 0, &[plan]), Err(MapRefusal::UnknownPlan.into()));
    assert_eq!(venue.keep_up(other), Ok(()));
    venue.restart();
}

#[test]
fn a_live_sku_keeps_its_plan_and_a_former_one_its_names() {
    let mut venue = Venue::new().raised();
    let plan = [venue.add_plan(&[3])];
    let [first, second] = ["monday", "tuesday"].map(|name| venue.create(name, 0, &plan).unwrap());
    venue.retire(first);
    venue.set_sale(second, false);
    for forget_names in [false, true] {
        assert_eq!(venue.remove_plan(id(&[3]), forget_names), Err(UpkeepRefusal::PlanInUse { sku: second }));
    }
    venue.operate(Command::RemoveSku { sku: second, if_version: None }).unwrap();
    assert_eq!(venue.remove_plan(id(&[3]), false), Err(UpkeepRefusal::PlanHasNames { sku: first }));
    assert_eq!(venue.state().plans().count(), 1);
    venue.remove_plan(id(&[3]), true).unwrap();
    venue.restart();
    assert_eq!((venue.state().plans().count(), venue.remove_plan(id(&[3]), true)), (0, Err(UpkeepRefusal::UnknownPlan)));
    assert_eq!(venue.create("friday", 0, &plan), Err(MapRefusal::UnknownPlan.into()));
}

#[test]
pub(super) fn the_orders_of_a_removed_plan_can_still_be_cancelled() {
    let (mut venue, train) = Venue::hall(&[8], &[stops(3)]);
    let cap = venue.create("cap", 9, &[]).unwrap();
    let [young, replaced, old] = [(); 3].map(|()| venue.buy(paid("ann", &[(train, 2)]).preferring(riding(train, 1, 3))).unwrap());
    venue.retire(train);
    venue.remove_plan(id(&[8]), true).unwrap();
    venue.restart();
    let seating = venue.state().seating(train).unwrap();
    assert_eq!((seating.plan.is_removed(), seating.plan.id(), seating.plan.find("r0-1")), (true, id(&[8]), None));
    assert_eq!(seating.ends(venue.seats[&old][0].journey), Some(("s1", "s3")));
    venue.give_back(young, 1, best(train)).unwrap();
    venue.take_step(young, Request::Cancel).unwrap();
    venue.replace(replaced, paid("ann", &[(cap, 1)])).unwrap();
    venue.forget_all();
    venue.take_step(old, Request::Cancel).unwrap();
    assert_eq!(venue.numbers(train)[3], 0);
}

#[test]
fn adding_the_plan_again_restores_the_names() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    let order = venue.buy(seated("ann", hall, &[2])).unwrap();
    venue.retire(hall);
    for _ in 0..2 {
        venue.remove_plan(id(&[3]), true).unwrap();
        venue.restart();
        venue.add_plan(&[3]);
        venue.restart();
        assert_eq!(venue.state().seating(hall).unwrap().names(&venue.seats[&order][0].seats), ["r0-3"]);
    }
    let again = venue.create("seated", 0, &[SkuOption::Plan(id(&[3]))]).unwrap();
    assert_eq!(venue.picture(again, 0), "...");
}

#[test]
fn a_replica_from_a_snapshot_has_the_same_digests_through_removal_and_return() {
    let steps: [fn(&mut Venue); 5] = [
        |venue| venue.retire(SkuId(0)),
        |venue| venue.remove_plan(id(&[3]), true).unwrap(),
        |venue| drop(venue.add_plan(&[4])),
        |venue| venue.remove_plan(id(&[4]), false).unwrap(),
        |venue| drop(venue.add_plan(&[3])),
    ];
    let [mut running, mut restarted] = [(); 2].map(|()| Venue::hall(&[3], &[]).0);
    for step in steps {
        step(&mut running);
        step(&mut restarted);
        restarted.restart();
        // Apply five entries, so that one of them includes the whole state in the digest that is compared below.
        for _ in 0..5 {
            running.pass(0);
            restarted.pass(0);
        }
        assert_eq!(running.state().digest(), restarted.state().digest());
    }
}
