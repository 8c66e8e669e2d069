//! What [`Level::CHANGES`] writes, with a fixture of its own.

use holdfast_inventory::*;

use super::run::{self, ask};
use super::values::encoded;
use super::{Line as Written, hex, members};

const FIXTURE: &str = include_str!("../../fixtures/changes.txt");

fn all() -> Vec<Written> {
    let mut run = members::run();
    run.digests.clear();
    run.command(Command::RaiseLevel { to: Level::CHANGES });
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
    [encoded("command", vec![("erase", erase), ("notice", notice)]), refusal, parts, run::digests("", run), more_params()].concat()
}

fn more_params() -> Vec<Written> {
    let mut run = members::run();
    run.command(Command::RaiseLevel { to: Level::CHANGES });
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

#[test]
fn they_are_written_as_they_always_were() {
    let written: Vec<String> = all().into_iter().map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(FIXTURE.lines()), "written is:\n{}", written.join("\n"));
}
