//! What operators do with plans and maps.

use holdfast_inventory::*;

use super::{Venue, best, chosen, refused, riding, rows, stops};
use crate::world::World;

fn breaks<T>(rule: MapRefusal) -> Result<T, SkuRefusal> {
    Err(SkuRefusal::Map(rule))
}

fn retire(venue: &mut Venue, sku: SkuId) {
    venue.operate(Command::SetSale { sku, open: false }).unwrap();
    venue.operate(Command::Operate(Box::new(OperatorCommand::RetireSku { sku, if_version: None }))).unwrap();
}

#[test]
fn below_its_level_nothing_of_it_has_an_effect() {
    let mut venue = Venue { world: World::new(Params::default()), ..Venue::new() };
    venue.world.raise(Level::L9_YEARS);
    let (plan, shirt) = (Plan::new(rows(&[1])).unwrap(), venue.create("shirt", 9, &[]).unwrap());
    assert_eq!(
        (plan.command().level(), venue.apply(plan.command())),
        (Level::L10_SEATS, CommandOutcome::Upkeep(Err(UpkeepRefusal::Level)))
    );
    assert_eq!(venue.create("hall", 0, &[SkuOption::Plan(plan.id())]), Err(SkuRefusal::OutOfBounds));
    assert_eq!(venue.block(shirt, &[0], true), Err(SkuRefusal::OutOfBounds));
    assert_eq!(venue.get(1, best(shirt)), Err(Refusal::UnknownOrder));
}

#[test]
fn a_plan_is_added_once() {
    let (mut venue, plan) = (Venue::new(), Plan::new(rows(&[2, 3])).unwrap());
    for changed in [true, false] {
        let outcome = venue.apply(plan.command().by(Some(Who::anyone())));
        assert_eq!(outcome, CommandOutcome::Upkeep(Ok(UpkeepDone { changed, ..UpkeepDone::default() })));
        assert_eq!(venue.action(), format!("plan add {}: seats=5", plan.id()));
    }
    let wrong = Command::Operate(Box::new(OperatorCommand::AddPlan(rows(&[0]).into())));
    assert_eq!(venue.apply(wrong), CommandOutcome::Upkeep(Err(UpkeepRefusal::BadPlan)));
    venue.restart();
    assert_eq!(venue.state().plans().map(|plan| plan.id()).collect::<Vec<_>>(), [plan.id()]);
}

#[test]
fn plan_and_stops_are_fixed_and_a_path_has_one_map() {
    let (mut venue, sale) = Venue::with(&[2], &[SkuOption::IsSale]);
    let (plan, in_sale) = (venue.add_plan(&[64; 65]), SkuOption::InSale(Some(sale)));
    assert_eq!(venue.create("a", 0, &[SkuOption::Plan(PlanId([0; 16]))]), breaks(MapRefusal::UnknownPlan));
    assert_eq!(venue.create("a", 1, std::slice::from_ref(&plan)), breaks(MapRefusal::StockWithPlan));
    assert_eq!(venue.create("a", 0, &[stops(1)]), breaks(MapRefusal::StopsWithoutPlan));
    assert_eq!(venue.create("a", 0, &[plan.clone(), in_sale.clone()]), breaks(MapRefusal::TwoMaps));
    assert_eq!(venue.create("a", 0, &[plan.clone(), stops(64)]), breaks(MapRefusal::TooLarge));
    for wrong in [stops(0), stops(65), SkuOption::Stops(["a".into(), "a".into()].into()), SkuOption::Stops(["a".into(), "".into()].into())]
    {
        assert_eq!(venue.create("a", 0, &[plan.clone(), wrong]), Err(SkuRefusal::OutOfBounds));
    }
    let train = venue.create("train", 0, &[plan.clone(), stops(2)]).unwrap();
    assert!(
        venue.action().ends_with(", stops=[s0; s1; s2], late_confirm=reacquire") && !venue.action().contains("stock"),
        "{}",
        venue.action()
    );
    assert_eq!([venue.change(train, stops(3)), venue.change(sale, plan)], [breaks(MapRefusal::Fixed); 2]);
    assert_eq!(venue.change(train, in_sale), breaks(MapRefusal::TwoMaps));
    let adjust = AdjustStock { sku: sale, delta: 1, reason: "more".into(), reference: None, key: "k".into() };
    assert_eq!(venue.operate(Command::AdjustStock(adjust)), breaks(MapRefusal::StockWithPlan));
    venue.apply(Command::SetMode { skus: vec![train], mode: Mode::Sliced });
    let train = venue.state().sku(train).unwrap();
    assert_eq!((train.mode, train.stays_pooled(), train.stock), (Mode::Pooled, true, Params::default().max_stock));
}

#[test]
pub(super) fn blocked_seats_leave_the_stock_and_come_back() {
    let (mut venue, hall) = Venue::with(&[5], &[]);
    let done = venue.block_as("k", hall, &[3, 1], true).unwrap();
    let adjusted = EventKind::Adjusted { sku: hall, delta: -2, stock: 3, reason: "camera".into(), reference: None };
    let blocked = EventKind::Blocked { sku: hall, seats: vec![Seat(1), Seat(3)], blocked: true };
    assert_eq!((&venue.events[0].kind, &venue.events[1].kind), (&adjusted, &blocked));
    assert_eq!(venue.action(), "sku block seated: seats=2, camera");
    venue.world.state = crate::world::read(&crate::world::bytes(venue.state())).unwrap();
    assert_eq!((venue.picture(hall, 0).as_str(), venue.state().blocked_seats(hall)), (".x.x.", 2), "after a restart");
    assert_eq!(venue.block_as("k", hall, &[1, 3], true), Ok(SkuDone { replayed: true, ..done }));
    assert_eq!(venue.block_as("k", hall, &[1, 3], false), Err(SkuRefusal::KeyReused));
    assert_eq!(venue.get(1, chosen(hall, &[1])), refused(hall, SeatRefusal::Taken(Seat(1))));
    assert_eq!(venue.block(hall, &[0, 1], false), breaks(MapRefusal::NotBlocked(Seat(0))));
    assert_eq!(venue.block(hall, &[0, 1], true), breaks(MapRefusal::NotFree(Seat(1))));
    assert_eq!(venue.block(hall, &[0, 0], true), breaks(MapRefusal::SameSeat(Seat(0))));
    assert_eq!(venue.block(hall, &[5], true), breaks(MapRefusal::UnknownSeat(Seat(5))));
    assert_eq!([venue.block(hall, &[], true), venue.block(hall, &[0; MAX_BLOCK_SEATS + 1], true)], [Err(SkuRefusal::OutOfBounds); 2]);
    venue.block(hall, &[1], false).unwrap();
    assert_eq!((venue.get(3, best(hall)), venue.state().sku(hall).unwrap().stock), (Ok(vec![0, 1, 2]), 4));
}

#[test]
fn a_seat_of_a_train_is_blocked_only_if_it_is_free_on_all_legs() {
    let (mut venue, train) = Venue::with(&[2], &[SkuOption::IsSale, stops(2)]);
    let [adult, _] = venue.tickets(train);
    assert_eq!(venue.get(1, riding(adult, 1, 2)), Ok(vec![0]));
    assert_eq!(
        [venue.block(train, &[0], true), venue.block(adult, &[1], true)],
        [MapRefusal::NotFree(Seat(0)), MapRefusal::NoPlan].map(breaks)
    );
    venue.block(train, &[1], true).unwrap();
    assert!(matches!(venue.events[0].kind, EventKind::Adjusted { delta: 0, .. }));
    assert_eq!([0, 1].map(|leg| venue.picture(train, leg)), [".x", "hx"]);
}

#[test]
fn retiring_and_removing_free_the_map_and_keep_the_names() {
    let (mut venue, hall) = Venue::with(&[4], &[SkuOption::IsSale]);
    let [adult, child] = venue.tickets(hall);
    let [early, late] = [0, 1].map(|seat| venue.sell(&[(adult, 1)], &[chosen(adult, &[seat])]).unwrap());
    retire(&mut venue, adult);
    venue.take_step(early, Request::Cancel).unwrap();
    assert_eq!(venue.picture(child, 0), ".S..", "retired goods return their seats to the sale");
    venue.operate(Command::RemoveSku { sku: child, if_version: None }).unwrap();
    retire(&mut venue, hall);
    let plan = venue.add_plan(&[4]);
    let unused = venue.create("unused", 0, &[plan]).unwrap();
    venue.operate(Command::RemoveSku { sku: unused, if_version: None }).unwrap();
    venue.restart();
    assert_eq!((venue.state().gauges().maps, venue.state().seat_map(hall, Journey::HALL)), (0, None));
    venue.take_step(late, Request::Cancel).unwrap();
    assert_eq!([hall, unused].map(|sku| venue.state().seating(sku).unwrap().names(&[Seat(1)])), [["r0-2"]; 2]);
}

#[test]
fn a_restore_keeps_the_seats_and_stops_no_sku() {
    let (mut venue, hall) = Venue::with(&[4], &[]);
    let shirt = venue.create("shirt", 9, &[]).unwrap();
    venue.hold(&[(hall, 1)], &[chosen(hall, &[0])]).unwrap();
    venue.world.restore(true);
    venue.restart();
    assert_eq!([hall, shirt].map(|sku| venue.state().sku(sku).unwrap().stopped.is_some()), [false, false]);
    assert_eq!(venue.picture(hall, 0), "h...");
}
