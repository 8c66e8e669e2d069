//! Tests the state's tables that have fixed limits: each refuses new items at the limit that [`Fills`] reports, and the remedy for a full
//! table makes room again.

use holdfast_inventory::*;

use super::line_of_arrival;
use crate::world::{World, order};

#[test]
fn adjustments_have_room_again_when_their_keys_are_forgotten() {
    let (mut world, sku) = World::of_years();
    let adjust = |world: &mut World, key: u64| {
        let adjust = AdjustStock { sku, delta: 1, reason: "delivery".into(), reference: None, key: key.to_string().into() };
        world.apply(Command::AdjustStock(adjust)).outcome
    };
    let refused = (0..2_000_000).find(|key| adjust(&mut world, *key) == CommandOutcome::Sku(Err(SkuRefusal::Capacity))).unwrap();
    assert_eq!(world.state.fills().adjustments, Fill { used: refused, limit: refused });
    world.pass_minutes(7);
    assert!(matches!(adjust(&mut world, refused), CommandOutcome::Sku(Ok(_))));
}

#[test]
fn partial_returns_of_tokens_end_first_and_all_have_room_again_when_their_keys_are_forgotten() {
    let (mut world, _) = World::of_years();
    let sku = world.create("bulk", 1 << 30, SettingsPatch::default());
    world.apply(Command::SetMode { skus: vec![sku], mode: Mode::Pooled });
    // Releases `units` units of a new order, each in a partial return of its own. Returns whether the table of partial returns had room for
    // the last one.
    let give_back = |world: &mut World, units: u32, by: Author| {
        let (name, session) = (world.state.last_index().to_string(), world.state.session_of(NodeId(1)).unwrap().id);
        let Outcome::Accepted { order, .. } = world.request(1, Request::Order(order(&name, "k", &[(sku, 1_000)]))) else { panic!() };
        let part = |unit: u32| {
            let mut step = world.step(order, true);
            step.content.as_mut().unwrap().lines[0].units -= unit;
            let part = Part {
                step,
                caller: "".into(),
                key: format!("{name}-{unit}").into(),
                lines: OrderLines::from([OrderLine { sku, units: 1 }]),
            };
            Request::ReleasePart(Box::new(part)).with(OrderOption::By(by.clone()).into())
        };
        let batch =
            Batch { session, seq: Seq(world.state.session(session).unwrap().last_seq.0 + 1), requests: (0..units).map(part).collect() };
        let applied = world.apply(Command::Batch(batch));
        let CommandOutcome::Batch(BatchApplied { result: BatchResult::Judged(judged), .. }) = applied.outcome else { panic!() };
        match judged.outcomes.last().unwrap() {
            Outcome::Transitioned(_) => true,
            Outcome::Refused(Refusal::Capacity { of_buyer: false }) => false,
            other => panic!("{other:?}"),
        }
    };
    (0..999).for_each(|_| assert!(give_back(&mut world, 500, Author::Shop)));
    assert!(give_back(&mut world, 498, Author::Shop) && !world.state.fills().parts_by_tokens.is_full());
    assert!(give_back(&mut world, 1, Author::Buyer) && world.state.fills().parts_by_tokens.is_full());
    assert!(!give_back(&mut world, 1, Author::Buyer));
    (0..1_000).for_each(|_| assert!(!world.state.fills().parts.is_full() && give_back(&mut world, 500, Author::Shop)));
    assert!(world.state.fills().parts.is_full() && !give_back(&mut world, 1, Author::Shop));
    world.pass_minutes(7);
    while world.state.fills().parts.used > 0 {
        world.apply(Command::Tick);
    }
    assert!(give_back(&mut world, 1, Author::Shop) && give_back(&mut world, 1, Author::Buyer));
}

#[test]
fn the_end_of_a_line_frees_its_places() {
    let (mut world, tee) = World::of_years();
    world.apply(line_of_arrival(tee));
    world.enter(tee, "ann");
    world.enter(tee, "bob");
    let used = |world: &World| [world.state.fills().lines.used, world.state.fills().places.used];
    assert_eq!(used(&world), [1, 2]);
    world.apply(Command::Line(LineCommand::End { sku: tee }));
    assert_eq!(used(&world), [0, 0]);
}
