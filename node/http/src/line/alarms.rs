//! Alarms about draws. A waiting line serves nobody until an operator enters the draw's public number, and nothing else reminds the
//! operator.

use holdfast_api::Time;
use holdfast_inventory::{Inventory, LineId, Stamp};
use holdfast_node_access::drand::Round;

use super::board::hours;
use crate::app::App;
use crate::limits::MAX_DRAW_ALARMS;
use crate::port::Port;
use crate::skus::name_of;

/// One sentence for each draw that is overdue or can serve nobody.
pub(crate) fn of_draws<P: Port>(app: &App<P>) -> Vec<String> {
    let (now, inventory) = (app.port.time().now, app.port.inventory());
    let mut late =
        inventory.pending_draws().filter(|&(line, at)| closes_first(&inventory, line, at).is_some() || is_overdue(&inventory, line, now));
    let mut alarms: Vec<String> = late.by_ref().take(MAX_DRAW_ALARMS).map(|(line, at)| sentence(&inventory, line, at)).collect();
    if let more @ 1.. = late.count() {
        alarms.push(format!("further raffles that are overdue or can serve nobody: {more}"));
    }
    alarms
}

/// The SKU's closing time if it is not after `draw_at`, in which case the draw can serve nobody. Such settings are refused, but
/// data from before level 6 may have them.
fn closes_first(inventory: &Inventory, line: LineId, draw_at: Stamp) -> Option<Stamp> {
    inventory.sku(line.sku)?.settings.closes_at.filter(|closes_at| *closes_at <= draw_at)
}

/// Whether the line's phase has opened while its draw still waits for the public number. A round of drand must be published first.
fn is_overdue(inventory: &Inventory, line: LineId, now: Stamp) -> bool {
    let published = || inventory.board(line).and_then(|board| Round::named(board.terms.order.beacon()?)).map(|round| Stamp(round.time().0));
    let opens_at = inventory.sku(line.sku).and_then(|sku| hours(sku, inventory.presale_of_line(line)).0);
    inventory.awaits_number(line) && opens_at.max(published()) <= Some(now)
}

fn sentence(inventory: &Inventory, line: LineId, draw_at: Stamp) -> String {
    let (name, at) = (name_of(inventory, line.sku), Time(draw_at.0));
    if let Some(closes_at) = closes_first(inventory, line, draw_at) {
        return format!("the raffle of {name} at {at} can serve nobody, because the sale closes at {}: move closes_at", Time(closes_at.0));
    }
    let option = inventory.presale_of_line(line).map_or_default(|presale| format!(" --presale {presale}"));
    format!("the raffle of {name} is overdue: it closed at {at}, and nobody is served until `holdfast line draw{option}` enters its number")
}
