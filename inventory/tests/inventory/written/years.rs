//! Pins the bytes of the cancels at any age, settings, retirements and erasures of [`Level::L9_YEARS`], by comparing them with
//! `fixtures/years.txt`.

use holdfast_inventory::*;

use super::run::{self, ask};
use super::values::{SKU, encoded};
use super::{Line as Written, hex, members};
use crate::world::through_bytes;

const FIXTURE: &str = include_str!("../../fixtures/years.txt");

const PATCH: ParamsPatch = ParamsPatch {
    max_orders: Some(70_000),
    max_orders_per_buyer: Some(300),
    max_skus: Some(9),
    cancel_window: Some(Millis(1)),
    default_hold_ttl: Some(Millis(2)),
    max_hold_ttl: Some(Millis(1 << 40)),
};

fn by(command: OperatorCommand) -> Command<'static> {
    Command::Operate(Box::new(command)).by(Some(Who::new("ann.1")))
}

fn cancel(order: OrderRef, sku: SkuId, read_at: LogIndex) -> Request<'static> {
    let content =
        Content { buyer: "".into(), lines: [OrderLine { sku, units: 1 }].into_iter().collect(), created: Stamp(7), node: NodeId(1) };
    let step = Transition { order, content: Some(content), apply_before: Stamp(u64::MAX) };
    Request::Cancel(step).with(OrderOption::Forgotten { read_at, status: Status::Confirmed }.into())
}

fn values() -> Vec<Written> {
    let order = OrderRef { index: LogIndex(300), position: 2 };
    let commands = vec![
        ("cancel", Command::Batch(Batch { session: SessionId(9), seq: Seq(1), requests: vec![cancel(order, SKU, LogIndex(70_000))] })),
        ("set params", by(OperatorCommand::SetParams(PATCH))),
        ("retire", by(OperatorCommand::RetireSku { sku: SKU, if_version: Some(Version(3)) })),
        ("erase", by(OperatorCommand::Erase(Erasure { orders: vec![order], places: vec![PlaceRef { sku: SKU, ticket: Ticket(4) }] }))),
        ("note backup", by(OperatorCommand::NoteBackup { index: LogIndex(300) })),
    ];
    let none = ParamsPatch::default();
    let flawed = [
        ParamsPatch { default_hold_ttl: Some(Millis(1 << 40)), ..none },
        ParamsPatch { max_orders: Some(0), ..none },
        ParamsPatch { max_orders: Some(1), ..none },
        ParamsPatch { max_skus: Some(0), ..none },
        ParamsPatch { max_hold_ttl: Some(Millis(1)), ..none },
    ];
    let others = [UpkeepRefusal::Level, UpkeepRefusal::BuyerActive { order }, UpkeepRefusal::TooManyErased, UpkeepRefusal::OutOfBounds];
    let of_upkeep = flawed.map(|patch| Params::default().patched(&patch).unwrap_err()).into_iter().chain(others);
    [
        encoded("command", commands),
        encoded("refusal", vec![("erased", Refusal::Erased)]),
        encoded("sku refusal", vec![("not closed", SkuRefusal::NotClosed), ("has holds", SkuRefusal::HasHolds { held: 300 })]),
        encoded("act refusal", of_upkeep.map(|refusal| ("of upkeep", AuditRefusal::Upkeep(refusal))).collect()),
        encoded("outcome", vec![("upkeep", UpkeepDone { changed: true, orders: 300, places: 2 })]),
    ]
    .concat()
}

fn state() -> Vec<Written> {
    let mut run = members::run();
    run.digests.clear();
    run.command(Command::RaiseLevel { to: Level::L9_YEARS });
    run.command(Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(9), attempt: Attempt(1) }));
    run.command(by(OperatorCommand::SetParams(PATCH)));
    let [cap, hat] = [0, 1].map(|later| SkuId(run.state.sku_numbers() + later));
    for (name, stock) in [("old-cap", 5), ("old-hat", 0)] {
        run.command(Command::CreateSku(CreateSku { name: SkuName::new(name).expect("a name"), stock, settings: SettingsPatch::default() }));
    }
    let terms = LineTerms { order: LineOrder::Arrival, offer_ttl: None, per_second: None, max_quantity: 1, max_places: 9 };
    run.command(Command::Line(LineCommand::Set { sku: hat, terms, secret: DrawSecret([8; 32]) }));
    let join = Join { sku: hat, buyer: "eve".into(), quantity: 1, confirm: false, apply_before: Stamp(u64::MAX) };
    run.batch(1, vec![Request::Order(ask("eve", "k-50", &[(cap, 1)], true)), Request::Join(join)]);
    let order = run.order_at(0);
    run.command(Command::SetSale { sku: cap, open: false });
    run.command(by(OperatorCommand::RetireSku { sku: cap, if_version: None }));
    run.clock += 1_000_000;
    run.command(by(OperatorCommand::Erase(Erasure { orders: vec![order], places: run.state.tickets_of("eve") })));
    run.batch(1, vec![cancel(order, cap, run.state.last_index())]);
    run.command(by(OperatorCommand::NoteBackup { index: run.state.last_index() }));
    (0..4).for_each(|_| run.command(Command::Tick));
    let read = through_bytes(&run.state);
    assert_eq!((read.erased().len(), read.retired_skus().map(|sku| sku.pool).sum::<u64>(), read.board(hat).unwrap().removed), (1, 5, 1));
    let is_new = |(name, _): &Written| [17, 20, 21, 138].iter().any(|kind| name.ends_with(&format!("of kind {kind}")));
    let parts = run::parts("", &run.state).into_iter().filter(is_new).map(|(_, bytes)| ("part".into(), bytes)).collect();
    [parts, run::digests("", run)].concat()
}

#[test]
fn they_are_written_as_they_always_were() {
    let written: Vec<String> = values().into_iter().chain(state()).map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(FIXTURE.lines()), "written is:\n{}", written.join("\n"));
}
