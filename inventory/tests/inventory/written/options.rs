//! Pins the bytes of the option lists and the payments of [`Level::L6_SAFEGUARDS`], by comparing them with `fixtures/options.txt`.

use holdfast_inventory::*;

use super::run::{self, ask};
use super::values::{FAR, ORDER, SKU, encoded, written_events};
use super::{Line as Written, hex, members};
use crate::world::through_bytes;

const FIXTURE: &str = include_str!("../../fixtures/options.txt");

fn step(order: OrderRef) -> Transition<'static> {
    Transition { order, content: None, apply_before: Stamp(u64::MAX) }
}

fn paid() -> OrderOptions {
    OrderOption::Payment("pay-1".into()).into()
}

fn by(author: Author) -> OrderOptions {
    OrderOption::By(author).into()
}

fn create() -> Command<'static> {
    let create = CreateSku { name: SkuName::new("cap").expect("a name"), stock: 2, settings: SettingsPatch::default() };
    Command::Operate(Box::new(OperatorCommand::CreateSkuWith { create, options: SkuOption::MaxHoldTtl(Some(Millis(900_000))).into() }))
}

fn values() -> Vec<Written> {
    let batch = |request| Command::Batch(Batch { session: SessionId(9), seq: Seq(1), requests: vec![request] });
    let mut all = OrderOptions::of_order(Some(Millis(70_000)), Some("A-1"), Some("{}"));
    all.set(OrderOption::By(Author::Shop));
    let patch = PatchSku { sku: SKU, if_version: Version(3), settings: SettingsPatch::default() };
    let commands = vec![
        ("order", batch(Request::Order(ask("ann", "key-1", &[(SKU, 1)], false)).with(all))),
        ("confirm", batch(Request::Confirm(step(ORDER)).with(paid()))),
        ("release", batch(Request::Release(step(ORDER)).with(by(Author::Buyer)))),
        ("cancel", batch(Request::Cancel(step(ORDER)).with(by(Author::Operator(Who::new("ann.1")))))),
        ("create sku", create()),
        ("patch sku", Command::Operate(Box::new(OperatorCommand::PatchSkuWith { patch, options: SkuOption::MaxHoldTtl(None).into() }))),
    ];
    let restocked = |state| EventKind::Restocked { sku: SKU, state };
    let events = vec![
        ("annotated", EventKind::annotated(ORDER, paid())),
        ("amended", EventKind::Amended { order: ORDER, status: Status::Confirmed, options: paid() }),
        ("restocked open", restocked(SaleState::Open)),
        ("restocked not open", restocked(SaleState::NotOpen { opens_at: FAR })),
        ("restocked closed", restocked(SaleState::Closed)),
    ];
    [encoded("command", commands), written_events(events), encoded("refusal", vec![("other payment", Refusal::OtherPayment)])].concat()
}

fn state() -> Vec<Written> {
    let mut run = members::run();
    run.command(Command::RaiseLevel { to: Level::L6_SAFEGUARDS });
    run.command(Command::OpenSession(OpenSession { node: NodeId(1), incarnation: Incarnation(9), attempt: Attempt(1) }));
    run.digests.clear();
    run.command(create());
    let cap = run.state.sku_id("cap").expect("created");
    run.batch(1, ["k-30", "k-31"].map(|key| Request::Order(ask("eve", key, &[(cap, 1)], false))).into());
    let (bought, released) = (run.order_at(0), run.order_at(1));
    let operator = by(Author::Operator(Who::new("ann.1")));
    run.batch(1, vec![Request::Confirm(step(bought)).with(paid()), Request::Release(step(released)).with(operator)]);
    (0..4).for_each(|_| run.command(Command::Tick));
    assert!(through_bytes(&run.state).has_payment(bought));
    let is_new = |(name, _): &Written| name.ends_with("of kind 19") || name.ends_with("of kind 137");
    let parts = run::parts("", &run.state).into_iter().filter(is_new).map(|(_, bytes)| ("part".into(), bytes)).collect();
    [parts, run::digests("", run)].concat()
}

#[test]
fn options_and_payments_are_written_as_they_always_were() {
    let written: Vec<String> = values().into_iter().chain(state()).map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(FIXTURE.lines()), "written is:\n{}", written.join("\n"));
}
