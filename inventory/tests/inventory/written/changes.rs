//! Pins the bytes that clusters write from [`Level::L11_CHANGES`] on, by comparing them with `fixtures/changes.txt`.

use holdfast_inventory::*;

use super::run::{self, ask};
use super::values::{SKU, encoded, lines};
use super::{Line as Written, hex, members};
use crate::changes::{cart, paid, seated};
use crate::seats::{Venue, chosen};
use crate::world::through_bytes;

const FIXTURE: &str = include_str!("../../fixtures/changes.txt");

fn all() -> Vec<Written> {
    let mut run = members::run();
    run.digests.clear();
    run.command(Command::RaiseLevel { to: Level::L11_CHANGES });
    run.command(Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(9), attempt: Attempt(1) }));
    let window = ParamsPatch { cancel_window: Some(Millis(1 << 40)), ..ParamsPatch::default() };
    run.command(Command::Operate(Box::new(OperatorCommand::SetParams(window))));
    let cap = SkuId(run.state.sku_numbers());
    run.command(Command::CreateSku(CreateSku { name: SkuName::new("new-cap").unwrap(), stock: 5, settings: SettingsPatch::default() }));
    run.batch(1, vec![Request::Order(ask("eve", "k-60", &[(cap, 1)], true))]);
    let order = run.order_at(0);
    run.clock += 1_000_000;
    let erasure = run.state.erasing("eve", Erasure { orders: vec![order], places: Vec::new() }, |_| Ok::<_, ()>(None));
    let erase = Command::Operate(Box::new(erasure.unwrap()));
    run.command(erase.clone());
    let payment = run.state.masked_options(order, &OrderOption::Payment("pay-1".into()).into());
    let notice = Request::Confirm(Transition { order, content: None, apply_before: Stamp(u64::MAX) }).with(payment);
    let early = Request::Order(ask("fay", "k-61", &[(cap, 1)], false)).with(OrderOption::Presale("fans".into()).into());
    run.batch(1, vec![notice.clone(), early]);
    let is_new = |(name, _): &Written| [137, 139, 140].iter().any(|kind| name.ends_with(&format!("of kind {kind}")));
    let parts: Vec<Written> = run::parts("", &run.state).into_iter().filter(is_new).map(|(_, bytes)| ("part".into(), bytes)).collect();
    assert_eq!(parts.len(), 3);
    (0..4).for_each(|_| run.command(Command::Tick));
    let notice = Command::Batch(Batch { session: SessionId(9), seq: Seq(1), requests: vec![notice] });
    let refusal = encoded("upkeep refusal", vec![("order changed", UpkeepRefusal::OrderChanged)]);
    [
        encoded("command", vec![("erase", erase), ("notice", notice)]),
        refusal,
        parts,
        run::digests("", run),
        more_params(),
        values(),
        state(),
        picture(),
    ]
    .concat()
}

fn more_params() -> Vec<Written> {
    let mut run = members::run();
    run.command(Command::RaiseLevel { to: Level::L11_CHANGES });
    run.digests.clear();
    let more = MoreParamsPatch { max_plans_bytes: Some(1 << 30), max_maps_bytes: Some(1 << 33), max_erased_orders: Some(7) };
    let patch = ParamsPatch { max_skus: Some(9), ..ParamsPatch::default() };
    let set = Command::Operate(Box::new(OperatorCommand::SetParamsWith { patch, more })).by(Some(Who::anyone()));
    run.command(set.clone());
    (0..4).for_each(|_| run.command(Command::Tick));
    let part =
        run::parts("", &run.state).into_iter().filter(|(name, _)| name.ends_with("of kind 23")).map(|(_, bytes)| ("part".into(), bytes));
    let none = MoreParamsPatch { max_erased_orders: Some(0), ..more };
    let refusal = encoded("upkeep refusal", vec![("no room", MoreParams::default().patched(&none).unwrap_err())]);
    [encoded("command", vec![("set params with", set)]), refusal, part.collect(), run::digests("more params ", run)].concat()
}

fn values() -> Vec<Written> {
    let (old, seat) = (OrderRef { index: LogIndex(300), position: 2 }, Seat(300));
    let seats = [Seated { sku: SKU, map: SkuId(1), journey: Journey { from: 1, to: 3 }, seats: [Seat(2), seat][..].into() }].into();
    let forgotten = Some((LogIndex(400), Status::Confirmed));
    let former = Former { buyer: "eve".into(), lines: lines(), seats, created: Stamp(70_000), node: NodeId(3), forgotten };
    let options = [OrderOption::Replaces(old), OrderOption::Former(former.into()), OrderOption::House, OrderOption::WriteOff];
    let replace = Request::Order(ask("fay", "k", &[(SKU, 2)], true)).with(options.into_iter().collect());
    let cancel = Request::Cancel(Transition { order: old, content: None, apply_before: Stamp(9) }).with(OrderOption::WriteOff.into());
    let batch = |request| Command::Batch(Batch { session: SessionId(9), seq: Seq(1), requests: vec![request] });
    let (reason, reference, key) = ("count".into(), Some("c".into()), "k".into());
    let count = SetStock { sku: SKU, stock: 33, if_stock: Some(70_000), close_if_short: true, reason, reference, key };
    let remove = OperatorCommand::RemovePlan { plan: PlanId([7; 16]), forget_names: true };
    let commands = vec![
        ("replace", batch(replace)),
        ("write off", batch(cancel)),
        ("set stock", Command::Operate(Box::new(OperatorCommand::SetStock(count)))),
        ("remove plan", Command::Operate(Box::new(remove))),
    ];
    for (name, command) in &commands {
        assert_eq!(codec::read_command(&codec::encode(command)).expect(name), *command);
    }
    let link = |option: OrderOption| EventKind::Annotated { order: OrderRef { index: LogIndex(7), position: 1 }, options: option.into() };
    let refusals = vec![
        ("replaced", Refusal::Replaced),
        ("offered", Refusal::Offered),
        ("no write-off", Refusal::NoWriteOff { sku: SKU }),
        ("nothing given up", Refusal::NothingGivenUp),
        ("not named", Refusal::Seats { sku: SKU, why: SeatRefusal::NotNamed }),
        ("not blocked", Refusal::Seats { sku: SKU, why: SeatRefusal::NotBlocked(seat) }),
        ("house on train", Refusal::Seats { sku: SKU, why: SeatRefusal::HouseOnTrain }),
    ];
    let of_plans = vec![
        ("unknown plan", UpkeepRefusal::UnknownPlan),
        ("plan in use", UpkeepRefusal::PlanInUse { sku: SKU }),
        ("plan has names", UpkeepRefusal::PlanHasNames { sku: SKU }),
    ];
    [
        encoded("command", commands),
        encoded("event", vec![("replaces", link(OrderOption::Replaces(old))), ("replaced by", link(OrderOption::ReplacedBy(old)))]),
        encoded("refusal", refusals),
        encoded("sku refusal", vec![("stock stale", SkuRefusal::StockStale { stock: 70_000 })]),
        encoded("upkeep refusal", of_plans),
    ]
    .concat()
}

/// The events and the digest of each kind of change, and the whole snapshot after them.
fn state() -> Vec<Written> {
    let ((mut venue, hall), mut written) = (Venue::hall(&[4], &[]), Vec::new());
    let mut note = |name: &str, venue: &Venue| {
        written.push((format!("events of {name}"), codec::encode(&venue.events)));
        written.push((format!("digest after {name}"), venue.state().digest().to_be_bytes().to_vec()));
    };
    let cap = venue.create("cap", 5, &[]).unwrap();
    venue.block(hall, &[3], true).unwrap();
    let (held, sold) = (venue.buy(cart("eve", &[(cap, 1)])).unwrap(), venue.buy(seated("eve", hall, &[0])).unwrap());
    venue.replace(held, cart("eve", &[(cap, 2)])).unwrap();
    note("a changed cart", &venue);
    let house = paid("fay", &[(hall, 1), (cap, 2)]).preferring(chosen(hall, &[3])).with(OrderOption::House).with(OrderOption::WriteOff);
    let sold = venue.replace(sold, house.with(OrderOption::By(Author::Operator(Who::new("ann.1"))))).unwrap();
    note("a move to a house seat", &venue);
    venue.attempt(crate::changes::writing_off(venue.part(sold, 1, crate::seats::best(cap)))).unwrap();
    note("a write-off", &venue);
    venue.set_stock(SetStock { close_if_short: true, if_stock: Some(4), ..venue.count(cap, 1) }).unwrap();
    note("a shortfall", &venue);
    let plan = venue.state().seating(hall).unwrap().plan.id();
    venue.retire(hall);
    venue.remove_plan(plan, true).unwrap();
    note("a removed plan", &venue);
    (0..5).for_each(|_| venue.pass(0));
    note("a hash of the state", &venue);
    [written, run::parts("changed ", &through_bytes(venue.state()))].concat()
}

/// The bytes for a seat plan that is a venue's overview picture: its commands, the digest after them, and its parts of a snapshot.
fn picture() -> Vec<Written> {
    let (mut venue, plan) = (Venue::new().raised(), crate::changes::pictures::picture());
    let options = [SkuOption::Picture(Some(plan.id())), SkuOption::Picture(None)];
    venue.keep_up(plan.addition()).unwrap();
    venue.create("gala", 9, &options[..1]).unwrap();
    (0..5).for_each(|_| venue.pass(0));
    let is_new = |(name, _): &Written| [19, 22].iter().any(|kind| name.ends_with(&format!("of kind {kind}")));
    let parts = run::parts("picture ", venue.state()).into_iter().filter(is_new).collect();
    let singles = vec![
        ("labelled plan".into(), codec::encode(&plan.command())),
        ("id of a labelled plan".into(), plan.id().0.to_vec()),
        ("picture options".into(), codec::encode(&options)),
        ("digest after a picture".into(), venue.state().digest().to_be_bytes().to_vec()),
    ];
    [singles, parts].concat()
}

#[test]
fn they_are_written_as_they_always_were() {
    let written: Vec<String> = all().into_iter().map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(FIXTURE.lines()), "written is:\n{}", written.join("\n"));
}
