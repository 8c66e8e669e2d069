//! Pins the bytes of the seat plans, seat maps and seats of [`Level::L10_SEATS`], by comparing them with `fixtures/seats.txt`.

use holdfast_inventory::*;

use super::run::{self, ask};
use super::values::{SKU, encoded};
use super::{Line as Written, hex, members};
use crate::seats::{rows, stops};
use crate::world::through_bytes;

const FIXTURE: &str = include_str!("../../fixtures/seats.txt");

const JOURNEY: Journey = Journey { from: 1, to: 3 };
const SEAT: Seat = Seat(300);

fn by(command: Command<'static>) -> Command<'static> {
    command.by(Some(Who::new("ann.1")))
}

fn plan() -> Plan {
    let mut rows = rows(&[2, 7, 60]);
    rows[0].at = vec![[0, -1], [300, 7]];
    Plan::new(rows).expect("a plan")
}

fn create(name: &str, more: Option<SkuOption>) -> Command<'static> {
    let create = CreateSku { name: SkuName::new(name).expect("a name"), stock: 0, settings: SettingsPatch::default() };
    by(Command::create_sku(create, more.into_iter().chain([SkuOption::Plan(plan().id())]).collect::<SkuOptions>()))
}

fn block(sku: SkuId) -> Command<'static> {
    let block =
        Block { sku, seats: vec![Seat(8), Seat(1)], blocked: true, reason: "camera".into(), reference: Some("c".into()), key: "k".into() };
    by(Command::Operate(Box::new(OperatorCommand::Block(block))))
}

fn order(key: &str, units: u32, preference: SeatPreference) -> Request<'static> {
    Request::Order(ask("eve", key, &[(preference.sku, units)], false)).with(OrderOption::SeatPreferences(vec![preference]).into())
}

fn values() -> Vec<Written> {
    let preference = SeatPreference { sku: SKU, journey: Some(JOURNEY), seats: [Seat(2), SEAT][..].into(), apart: true };
    let seats: Seats = [Seated { sku: SKU, map: SkuId(1), journey: JOURNEY, seats: preference.seats.clone() }].into();
    let batch = Command::Batch(Batch { session: SessionId(9), seq: Seq(1), requests: vec![order("k", 2, preference)] });
    let options = [OrderOption::Seats(seats.clone()), OrderOption::SeatsBack(seats)].into_iter().collect();
    let events = vec![
        ("seats", EventKind::Annotated { order: OrderRef { index: LogIndex(300), position: 2 }, options }),
        ("blocked", EventKind::Blocked { sku: SKU, seats: vec![SEAT], blocked: true }),
    ];
    let of_seats = [
        SeatRefusal::Taken(SEAT),
        SeatRefusal::NotTogether { most: 3 },
        SeatRefusal::NoPlan,
        SeatRefusal::UnknownSeat(SEAT),
        SeatRefusal::UnknownJourney,
        SeatRefusal::SameSeat(SEAT),
        SeatRefusal::Count,
        SeatRefusal::PartyTooLarge,
        SeatRefusal::PartyDiffers,
        SeatRefusal::NotOwn(SEAT),
    ];
    let of_maps = [
        MapRefusal::UnknownPlan,
        MapRefusal::Fixed,
        MapRefusal::StockWithPlan,
        MapRefusal::StopsWithoutPlan,
        MapRefusal::TwoMaps,
        MapRefusal::TooLarge,
        MapRefusal::Full,
        MapRefusal::NoPlan,
        MapRefusal::UnknownSeat(SEAT),
        MapRefusal::SameSeat(SEAT),
        MapRefusal::NotFree(SEAT),
        MapRefusal::NotBlocked(SEAT),
        MapRefusal::LineOnTrain,
    ];
    [
        encoded(
            "command",
            vec![("add plan", plan().command()), ("create", create("train", Some(stops(3)))), ("block", block(SKU)), ("order", batch)],
        ),
        encoded("event", events),
        encoded("refusal", of_seats.map(|why| ("of seats", Refusal::Seats { sku: SKU, why })).into()),
        encoded("sku refusal", of_maps.map(|why| ("of maps", SkuRefusal::Map(why))).into()),
        encoded("upkeep refusal", vec![("bad plan", UpkeepRefusal::BadPlan), ("plans full", UpkeepRefusal::PlansFull)]),
    ]
    .concat()
}

fn state() -> Vec<Written> {
    let mut run = members::run();
    run.digests.clear();
    run.command(Command::RaiseLevel { to: Level::L10_SEATS });
    run.command(Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(9), attempt: Attempt(1) }));
    let [hall, train] = [0, 1].map(|later| SkuId(run.state.sku_numbers() + later));
    for command in [by(plan().command()), create("hall", None), create("train", Some(stops(3))), block(hall)] {
        run.command(command);
    }
    let riding = SeatPreference { sku: train, journey: Some(JOURNEY), seats: SeatList::new(), apart: false };
    run.batch(1, vec![Request::Order(ask("eve", "k-60", &[(hall, 2)], true)), order("k-61", 3, riding)]);
    let held = run.state.orders().last().and_then(|order| run.state.order(order)).expect("accepted");
    let (order, mut options) = (held.content.expect("held").clone(), OrderOptions::NONE);
    options.set_seats(held.seats);
    options.set_seat_preferences([SeatPreference { sku: train, journey: None, seats: [Seat(3)][..].into(), apart: false }]);
    let content = Content { buyer: "eve".into(), lines: order.lines.clone(), created: order.created, node: order.node };
    let step = Transition { order: order.at, content: Some(content), apply_before: Stamp(u64::MAX) };
    let part = Part { step, caller: "".into(), key: "r".into(), lines: [OrderLine { sku: train, units: 1 }][..].into() };
    run.batch(1, vec![Request::ReleasePart(Box::new(part)).with(options)]);
    (0..4).for_each(|_| run.command(Command::Tick));
    assert_eq!(*through_bytes(&run.state).order(order.at).expect("held").seats[0].seats, [Seat(2), Seat(4)]);
    let is_new = |(name, _): &Written| [11, 22].iter().any(|kind| name.ends_with(&format!("of kind {kind}")));
    let parts = run::parts("", &run.state).into_iter().filter(is_new).map(|(_, bytes)| ("part".into(), bytes)).collect();
    [parts, run::digests("", run)].concat()
}

#[test]
fn they_are_written_as_they_always_were() {
    let written: Vec<String> = values().into_iter().chain(state()).map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(FIXTURE.lines()), "written is:\n{}", written.join("\n"));
}

/// The id of a seat plan must never change, because SKUs, snapshots and operators' files refer to plans by their ids.
#[test]
fn a_released_plan_keeps_its_id() {
    assert_eq!(plan().id().to_string(), "115235188d787c010896bbfa61eafaae");
    assert_eq!(Plan::new(rows(&[2, 3])).expect("a plan").id().to_string(), "7a426b47a5487be39d571ddc7f3325f2");
}
