//! How far a call-off is. It is computed from the state alone, so every node says the same, and a node without a leader too.

use holdfast_api::alarms::limits::ALARM_CALL_OFF_STALL;
use holdfast_api::{CallOffInfo, CallOffState};
use holdfast_inventory::{CallOffUnits, Inventory, Obstacle, SkuId, Stamp, Stuck};

use super::choice;
use crate::app::App;
use crate::port::Port;
use crate::skus::{halt, name_of};

/// The call-off of a SKU, with its goods.
pub(super) fn with_items<P: Port>(app: &App<P>, sku: SkuId) -> CallOffInfo {
    let (now, inventory) = (app.port.time().now, app.port.inventory());
    let mut info = summary(&inventory, sku, now);
    info.items = inventory.goods_with_retired(sku).map(|goods| choice::item(&inventory, goods, now)).filter(choice::has_units).collect();
    info
}

/// The call-offs that are not done, alarms first.
pub(crate) fn unfinished<P: Port>(app: &App<P>) -> Vec<CallOffInfo> {
    let (now, inventory) = (app.port.time().now, app.port.inventory());
    let with_units = inventory.called_off_skus().filter(|sku| sku.held + sku.confirmed > 0);
    let mut all: Vec<_> = with_units.map(|sku| summary(&inventory, sku.id, now)).filter(|info| info.state != CallOffState::Done).collect();
    all.sort_by_key(|info| !info.state.is_alarm());
    all
}

/// The state of the SKU's call-off, if it or a sale above it has one.
pub(crate) fn state(inventory: &Inventory, sku: SkuId, now: Stamp) -> Option<CallOffState> {
    inventory.is_called_off(sku).then(|| state_of(inventory, &inventory.call_off_units(sku), now))
}

fn state_of(inventory: &Inventory, units: &CallOffUnits, now: Stamp) -> CallOffState {
    // No leader can work during an outage or a catch-up.
    let active_at = inventory.call_offs_active_at().max(inventory.last_outage().map(|outage| outage.ended));
    let active_at = active_at.filter(|_| !inventory.restores().is_catching_up());
    let has_stalled = active_at.is_some_and(|at| u128::from(now.0.saturating_sub(at.0)) >= ALARM_CALL_OFF_STALL.as_millis());
    match units {
        CallOffUnits { undecided: 1.., .. } => CallOffState::Undecided,
        CallOffUnits { running: 1.., .. } if !has_stalled => CallOffState::Running,
        CallOffUnits { running: 0, stuck: 0, .. } => CallOffState::Done,
        _ => CallOffState::Stuck,
    }
}

fn summary(inventory: &Inventory, sku: SkuId, now: Stamp) -> CallOffInfo {
    let (name, units, mut info) = (name_of(inventory, sku), inventory.call_off_units(sku), CallOffInfo::default());
    (info.units_left, info.units_total, info.units_spared) = (units.left, units.total, units.spared);
    if inventory.is_called_off(sku) {
        (info.state, info.halt) = (state_of(inventory, &units, now), halt::to_api(inventory, sku));
    }
    let left = units.left;
    info.detail = match info.state {
        CallOffState::Undecided => format!(
            "{name} is called off, but nobody has said what happens to its paid orders, so none is cancelled: refund them with `holdfast \
             sku call-off {name} --apply`, or add `--keep-orders`. Over HTTP, send \"orders\":\"refund\" or \"keep\""
        ),
        CallOffState::Running => format!("{name} is called off, and the cluster is cancelling its orders. Units left: {left}"),
        CallOffState::Stuck => {
            let stuck = given_up(inventory, sku).filter(|_| units.running == 0);
            let orders = stuck.iter().flat_map(|(_, stuck)| &stuck.orders);
            info.stuck_orders = orders.map(|order| inventory.order_id(*order)).collect();
            let why = stuck.map_or_else(stalled, |(by, stuck)| way_out(&name_of(inventory, by), stuck.obstacle));
            format!("the call-off of {name} is stuck (units left: {left}): {why}")
        }
        CallOffState::Done => format!("{name} is called off, and no order is left to cancel. Paid units that stay sold: {}", units.spared),
        _ => format!("{name} is not called off"),
    };
    info.sku = name;
    info
}

/// The first decision on the SKU's goods that the leader has given up on, with the SKU whose call-off has made it.
fn given_up(inventory: &Inventory, sku: SkuId) -> Option<(SkuId, &Stuck)> {
    inventory.goods_with_retired(sku).find_map(|goods| {
        let decided = inventory.decided(goods.id).filter(|decided| decided.ruling.units_left(goods) > 0)?;
        Some((decided.by, decided.stuck.as_ref()?))
    })
}

fn stalled() -> String {
    let minutes = ALARM_CALL_OFF_STALL.as_secs() / 60;
    format!("no order was cancelled for {minutes} minutes. The leader keeps trying: fix the other alarms, and read its log")
}

fn way_out(name: &str, obstacle: Obstacle) -> String {
    let repeat = format!("`holdfast sku call-off {name} --apply`");
    match obstacle {
        Obstacle::Erased => format!(
            "orders of erased buyers have other goods too, and can only be cancelled whole. Run {repeat} with `--whole-orders`, or with \
             `--keep-orders` to leave them"
        ),
        Obstacle::Lost => format!(
            "the history of its last orders is lost or dropped. Refund their buyers from your shop's records, and then run {repeat} with \
             `--keep-orders`. If you have filled the history from a backup, run it without"
        ),
        Obstacle::Refused => format!("its last orders could not be cancelled. Run {repeat} again, or with `--keep-orders` to leave them"),
    }
}
