//! Parameters that change while the cluster sells, and their bounds.

use super::*;

fn set(world: &mut World, patch: ParamsPatch) -> Result<bool, UpkeepRefusal> {
    world.keep_up(OperatorCommand::SetParams(patch)).map(|done| done.changed)
}

#[test]
fn a_lower_capacity_refuses_what_is_new_and_evicts_nothing() {
    let (mut world, tee) = World::of_years();
    let orders = ["ann", "bob"].map(|buyer| world.sell_to(buyer, tee, 1));
    let patch = ParamsPatch { max_orders: Some(1), max_orders_per_buyer: Some(1), max_skus: Some(1), ..ParamsPatch::default() };
    assert_eq!(action(&world.give(OperatorCommand::SetParams(patch))), "settings set: max_orders=1, max_orders_per_buyer=1, max_skus=1");
    assert_eq!(set(&mut world, patch), Ok(false));
    world.go_on_from_a_snapshot();
    assert_eq!(world.request(1, Request::Order(order("cas", "k", &[(tee, 1)]))), Outcome::Refused(Refusal::Capacity { of_buyer: false }));
    assert!(orders.iter().all(|order| world.state.order(*order).is_some()));
    assert_eq!(set(&mut world, ParamsPatch { max_orders: Some(3), ..ParamsPatch::default() }), Ok(true));
    world.sell_to("cas", tee, 1);
}

#[test]
fn a_new_window_counts_for_the_orders_that_still_have_their_key() {
    let (mut world, tee) = World::of_years();
    let keyless = world.sell_to("ann", tee, 1);
    world.pass_minutes(10);
    let keyed = world.sell_to("bob", tee, 1);
    set(&mut world, ParamsPatch { cancel_window: Some(Millis(MINUTE)), ..ParamsPatch::default() }).unwrap();
    world.pass_minutes(10);
    assert_eq!([keyless, keyed].map(|order| world.state.order(order).is_some()), [true, false]);
    world.pass_minutes(50);
    assert_eq!((world.state.gauges().orders, world.state.gauges().keyless_orders), (0, 0));
}

#[test]
pub(super) fn the_longest_hold_only_rises() {
    let (mut world, _) = World::of_years();
    let now = params().max_hold_ttl;
    let longest = |ms| ParamsPatch { max_hold_ttl: Some(Millis(ms)), ..ParamsPatch::default() };
    assert_eq!(set(&mut world, longest(now.0 - 1)), Err(UpkeepRefusal::HoldLowered { now }));
    assert_eq!(set(&mut world, longest(now.0 + 1)), Ok(true));
    world.create("long", 1, SettingsPatch { hold_ttl: Some(Millis(now.0 + 1)), ..SettingsPatch::default() });
}

#[test]
fn a_change_is_in_the_digest_at_once() {
    let digest = |max_skus| {
        let mut world = World::new(Params::default());
        world.raise(Level::L9_YEARS);
        world.apply(Command::Operate(Box::new(OperatorCommand::SetParams(ParamsPatch { max_skus, ..ParamsPatch::default() }))));
        world.state.digest()
    };
    assert_ne!(digest(Some(5)), digest(Some(6)));
}

#[test]
fn a_change_out_of_bounds_names_the_bound_and_changes_nothing() {
    let (mut world, _) = World::of_years();
    let none = ParamsPatch::default();
    for (patch, words) in [
        (ParamsPatch { max_skus: Some(0), cancel_window: Some(Millis(1)), ..none }, "max_skus must be 1 or more; it is 0"),
        (ParamsPatch { max_orders: Some(9), ..none }, "max_orders_per_buyer must be at most orders.max_orders (9); it is 100000"),
        (
            ParamsPatch { default_hold_ttl: Some(Millis(604_800_001)), ..none },
            "default_hold_ttl_ms must be at most orders.max_hold_ttl_ms (604800000); it is 604800001",
        ),
    ] {
        assert_eq!(set(&mut world, patch).unwrap_err().to_string(), words);
    }
    assert_eq!(*world.state.params(), params());
}

#[test]
fn a_flaw_of_a_fixed_parameter_fails_the_check_and_refuses_no_change() {
    let flawed = Params { max_lines: 17, ..Params::default() };
    let flaw = flawed.check().unwrap_err();
    assert_eq!((flaw.key(), flaw.to_string().as_str()), ("orders.max_lines", "must be 16 or less; it is 17"));
    assert_eq!((Params::default().check(), flawed.patched(&ParamsPatch::default())), (Ok(()), Ok(flawed)));
}
