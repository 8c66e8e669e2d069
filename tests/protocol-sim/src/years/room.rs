//! Changes of the room for plans, maps and erased orders. No later SKU of a run has a plan, so a copy of the state tries one.

use holdfast_inventory::{
    Command, CommandOutcome, CreateSku, DEFAULT_ERASED_ORDERS, DEFAULT_MAPS_BYTES, DEFAULT_PLANS_BYTES, Entry, Inventory, LogIndex,
    MapRefusal, MoreParams, MoreParamsPatch, Plan, Row, SettingsPatch, SkuName, SkuOption, SkuOptions, SkuRefusal, UpkeepRefusal,
};

use crate::node;
use crate::random::Random;
use crate::violation::{Checked, hold};

/// A plan or a map never fits one byte, and always fits the larger values. Zero is not allowed.
pub(super) fn draw(random: &mut Random) -> MoreParamsPatch {
    let mut bytes = |default| random.one([None, None, None, Some(0), Some(1), Some(1), Some(1), Some(default), Some(1 << 33)]);
    let (max_plans_bytes, max_maps_bytes) = (bytes(DEFAULT_PLANS_BYTES), bytes(DEFAULT_MAPS_BYTES));
    MoreParamsPatch {
        max_plans_bytes,
        max_maps_bytes,
        max_erased_orders: random.one([None, Some(1), Some(1), Some(DEFAULT_ERASED_ORDERS)]),
    }
}

/// A node that has read a snapshot of `head` refuses a new plan and a new map exactly if there is no room.
pub(super) fn decides(head: &Inventory, room: MoreParams) -> Checked {
    let mut state = node::copy(head)?;
    let mut apply = |command| state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(head.clock(), command)).outcome;
    let plan = Plan::new([Row { name: "trial".into(), seats: vec!["1".into()], at: Vec::new() }]).expect("a plain plan");
    let added = apply(plan.command());
    let is_refused = added == CommandOutcome::Upkeep(Err(UpkeepRefusal::PlansFull));
    hold!(SettingsHold, is_refused == (room.max_plans_bytes == 1), "with {room:?} a new plan comes to {added:?}");
    let Some(plan) = head.plans().next().map(|plan| plan.id()).or((!is_refused).then(|| plan.id())) else { return Ok(()) };
    let create = CreateSku { name: SkuName::new("trial").expect("a name"), stock: 0, settings: SettingsPatch::default() };
    let created = apply(Command::create_sku(create, SkuOptions::from_iter([SkuOption::Plan(plan)])));
    let is_true = match created {
        CommandOutcome::Sku(Ok(_)) => room.max_maps_bytes > 1,
        CommandOutcome::Sku(Err(SkuRefusal::Map(MapRefusal::Full))) => room.max_maps_bytes == 1,
        _ => head.fills().skus.is_full(),
    };
    hold!(SettingsHold, is_true, "with {room:?} a new map comes to {created:?}");
    Ok(())
}
